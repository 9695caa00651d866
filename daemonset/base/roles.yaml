# SPDX-License-Identifier: Apache-2.0
# What the aggregator may do. Each rule names the source that needs it.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-aggregator
rules:
  # aggregator/runtime/cluster_objects.cpp: informers
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, watch]
  - apiGroups: [kubevirt.io]
    resources: [kubevirts]
    verbs: [list, watch]
  - apiGroups: [virt-scout.io]
    resources: [scoutconfigs]
    verbs: [list, watch]
  # ... for what users ask, and for VMs that are moved; aggregator/query/guest_wishes.cpp: one launcher as it is. Of pods the launchers alone are read, which RBAC cannot say.
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstances, virtualmachineinstancemigrations]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [pods]
    verbs: [get, list, watch]
  # ... of policies and of the namespaces that they choose, for how long a migration would take;
  # aggregator/evacuation/grace_admission.cpp: of namespaces; aggregator/policy/policy_admission.cpp: of policies
  - apiGroups: [migrations.kubevirt.io]
    resources: [migrationpolicies]
    verbs: [list, watch]
  - apiGroups: [""]
    resources: [namespaces]
    verbs: [list, watch]
  # ... and of our own node hook, which aggregator/evacuation/hook_keeper.cpp keeps. It is made by server-side apply, which names
  # what it creates.
  - apiGroups: [plugin.kubevirt.io]
    resources: [plugins]
    resourceNames: [virt-scout]
    verbs: [list, watch, create, patch, delete]
  # aggregator/evacuation/hook_keeper.cpp: this role itself, with which the hook's object goes at uninstall
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterroles]
    resourceNames: [virt-scout-aggregator]
    verbs: [get]
  # lib/cluster/evacuation/evacuation_acts.cpp, for the agent of the node on which the VM runs; fenced by fences.yaml. The VMI is read
  # live; its mark and the annotation that lets its stop go on are patched. aggregator/evacuation/source_pod_admission.cpp reads it too
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstances]
    verbs: [get, patch]
  # ... KubeVirt's webhook makes an evacuation of an eviction
  - apiGroups: [""]
    resources: [pods/eviction]
    verbs: [create]
  # ... where it does not, a migration of ours; and what was begun too late is taken back
  # aggregator/pressure/pressure_relief.cpp: one of ours away from a node that is expected to run short, if spec.pressure.mode is act
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstancemigrations]
    verbs: [create, delete]
  - apiGroups: [subresources.kubevirt.io]
    resources: [virtualmachineinstances/evacuate, virtualmachineinstances/evacuate/cancel]
    verbs: [update]
  # ... only replicas of 0.8.0 use this, during an upgrade: they delete the target pod of a cancelled migration
  - apiGroups: [""]
    resources: [pods]
    verbs: [delete]
  # aggregator/diagnosis/migration_causes.cpp: who wanted a migration is written on it, as its annotations, fenced to them by
  # fences.yaml; informers keep too little of it to tell
  # aggregator/migrate/target_admission.cpp: the term that a target pod is aimed by, where it is not known as the pod has it
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstancemigrations]
    verbs: [get, patch]
  # lib/cluster/evacuation/evacuation_acts.cpp: a move that needs more than its policy allows gets one of its own, if
  # spec.evacuation.escalation says so. get: it is a copy of the one in force, also of fields that informers do not keep;
  # create and delete: fenced by fences.yaml to those of single moves, none is ever changed;
  # aggregator/policy/tuned_policies.cpp: and those whose time is over are deleted
  - apiGroups: [migrations.kubevirt.io]
    resources: [migrationpolicies]
    verbs: [get, create, delete]
  # aggregator/levels/level_labels.cpp: the level label and the annotations that name CPU profiles, fenced to
  # them by fences.yaml
  - apiGroups: [""]
    resources: [nodes]
    verbs: [patch]
  # aggregator/levels/cpu_profiles.cpp
  - apiGroups: [virt-scout.io]
    resources: [cpuprofiles]
    verbs: [list, watch, create, patch, delete]
  # aggregator/runtime/live_settings.cpp
  - apiGroups: [virt-scout.io]
    resources: [scoutconfigs/status]
    verbs: [patch]
  # aggregator/levels/placement_admission.cpp: Events on VMIs, in whatever namespace they are;
  # aggregator/levels/cpu_profiles.cpp: on nodes; aggregator/policy/tuned_policies.cpp: on policies; aggregator/evacuation/evacuation_desk.cpp, aggregator/diagnosis/launcher_ends.cpp,
  # aggregator/diagnosis/migration_causes.cpp: on VMIs. Those of a launcher that ended, of its VMI and its node are listed by
  # lib/cluster/model/told_events.cpp: nothing else tells of a kubelet's kill
  - apiGroups: [events.k8s.io]
    resources: [events]
    verbs: [list, create, patch]
  # aggregator/auth/serving_certificates.cpp: the CA bundle in our own webhooks
  # aggregator/runtime/live_settings.cpp: whether the webhook for the preStop hook exists
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations]
    resourceNames: [virt-scout-first, virt-scout-grace, virt-scout-target]
    verbs: [get, patch]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [validatingwebhookconfigurations]
    resourceNames: [virt-scout-policies]
    verbs: [get, patch]
  # ... and in our own API
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1alpha1.query.virt-scout.io]
    verbs: [get, patch]
  # aggregator/auth/access_reviews.cpp: whether users may have the answers that they ask for
  - apiGroups: [authorization.k8s.io]
    resources: [subjectaccessreviews]
    verbs: [create]
  # aggregator/auth/front_proxy.cpp: how API servers tell whose request it is that they forward. It lies in kube-system; a
  # RoleBinding there would be moved by an overlay that sets the namespace.
  - apiGroups: [""]
    resources: [configmaps]
    resourceNames: [extension-apiserver-authentication]
    verbs: [list, watch]
  # aggregator/auth/cluster_token_owners.cpp: whether a token that an agent shows is in force. The keys that it is signed by
  # are for every account to read (system:service-account-issuer-discovery).
  - apiGroups: [authentication.k8s.io]
    resources: [tokenreviews]
    verbs: [create]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: virt-scout-aggregator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: virt-scout-aggregator
subjects:
  - kind: ServiceAccount
    name: virt-scout-aggregator
    namespace: virt-scout
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
rules:
  # lib/kube/lease/lease_client.cpp. RBAC cannot name what is created.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    verbs: [create]
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [virt-scout-aggregator]
    verbs: [get, update]
  # aggregator/auth/serving_certificates.cpp: the CA, and its certificate for agents. Made by
  # server-side apply, which names what it creates: who may POST secrets may have any account's token.
  - apiGroups: [""]
    resources: [secrets, configmaps]
    resourceNames: [virt-scout-ca]
    verbs: [get, create, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: virt-scout-aggregator
subjects:
  - kind: ServiceAccount
    name: virt-scout-aggregator
    namespace: virt-scout
---
# agent/pressure/kubelet_client.cpp: the kubelet's effective configuration and its version. Never add nodes/proxy, which
# allows running commands in every pod.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-agent
rules:
  - apiGroups: [""]
    resources: [nodes/configz, nodes/statusz]
    verbs: [get]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: virt-scout-agent
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: virt-scout-agent
subjects:
  - kind: ServiceAccount
    name: virt-scout-agent
    namespace: virt-scout
