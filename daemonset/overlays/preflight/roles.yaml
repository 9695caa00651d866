# SPDX-License-Identifier: Apache-2.0
# What the aggregator needs for pre-flight beside its other rights. Each rule names the source that needs it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-preflight
rules:
  # lib/preflight/live.cpp
  - apiGroups: [""]
    resources: [limitranges, persistentvolumeclaims, persistentvolumes, resourcequotas]
    verbs: [list]
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [kubevirt-ca]
    verbs: [get]
  - apiGroups: [""]
    resources: [persistentvolumeclaims, serviceaccounts]
    verbs: [get]
  - apiGroups: [scheduling.k8s.io]
    resources: [priorityclasses]
    verbs: [get]
  - apiGroups: [storage.k8s.io]
    resources: [csinodes, csistoragecapacities, storageclasses, volumeattachments]
    verbs: [list]
  - apiGroups: [cdi.kubevirt.io]
    resources: [datavolumes, storageprofiles]
    verbs: [list]
  - apiGroups: [networking.k8s.io]
    resources: [networkpolicies]
    verbs: [list]
  - apiGroups: [k8s.cni.cncf.io]
    resources: [network-attachment-definitions]
    verbs: [get]
  - apiGroups: [resource.k8s.io]
    resources: [resourceclaims, resourceclaimtemplates]
    verbs: [get]
  # ... and aggregator/preflight/crossings.cpp: whether a VM that has left is halted
  - apiGroups: [kubevirt.io]
    resources: [virtualmachines]
    verbs: [get, list]
  # aggregator/preflight/preflight_objects.cpp; of a migration's status its preFlightCheckResult alone, by fences.yaml of the base
  - apiGroups: [virt-scout.io]
    resources: [migrationpreflights]
    verbs: [get, list, watch, create]
  - apiGroups: [virt-scout.io]
    resources: [migrationpreflights/status]
    verbs: [patch]
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstancemigrations/status]
    verbs: [patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: virt-scout-preflight
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: virt-scout-preflight
subjects:
  - kind: ServiceAccount
    name: virt-scout-aggregator
    namespace: virt-scout
---
# Bound to nobody. Give it to the aggregator by a RoleBinding in each namespace whose Secrets and ConfigMaps it shall
# compare, and in which it shall try admission (lib/preflight/live.cpp).
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-preflight-namespace
rules:
  - apiGroups: [""]
    resources: [configmaps, secrets]
    verbs: [get]
  - apiGroups: [kubevirt.io]
    resources: [virtualmachines]
    verbs: [create]
---
# RBAC knows no dry runs.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-dry-runs
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE]
        resources: [virtualmachines]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  validations:
    - expression: request.?dryRun.orValue(false)
      message: virt-scout may create VMs only as a dry run
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-dry-runs
spec:
  policyName: virt-scout-aggregator-dry-runs
  validationActions: [Deny]
---
# For whoever moves VMs between clusters: bind it with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-preflight-user
rules:
  - apiGroups: [query.virt-scout.io]
    resources: [preflight, virtualmachineinstances/preflight, nodes/probe]
    verbs: [get, list]
  - apiGroups: [virt-scout.io]
    resources: [migrationpreflights]
    verbs: [get, list, watch, create, update, patch, delete]
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstances]
    verbs: [get, list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list]
