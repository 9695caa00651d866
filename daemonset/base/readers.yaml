# SPDX-License-Identifier: Apache-2.0
# Read-only roles for people who run scoutctl. They are bound to nobody, and grant no access to Secrets.
#
# For a cluster operator. Bind it with a ClusterRoleBinding.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-cluster-reader
rules:
  # lib/cluster/source/kinds.cpp: the commands that evaluate VMs and nodes
  - apiGroups: [""]
    resources: [limitranges, namespaces, nodes, persistentvolumeclaims, persistentvolumes, pods, resourcequotas]
    verbs: [get, list, watch]
  - apiGroups: [kubevirt.io]
    resources: [kubevirts, virtualmachineinstancemigrations, virtualmachineinstances, virtualmachines]
    verbs: [get, list, watch]
  - {apiGroups: [admissionregistration.k8s.io], resources: [validatingwebhookconfigurations], verbs: [get, list, watch]}
  - {apiGroups: [cdi.kubevirt.io], resources: [datavolumes, storageprofiles], verbs: [get, list, watch]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, list, watch]}
  - {apiGroups: [k8s.cni.cncf.io], resources: [network-attachment-definitions], verbs: [get, list, watch]}
  - {apiGroups: [longhorn.io], resources: [replicas, settings, volumes], verbs: [get, list, watch]}
  - {apiGroups: [machineconfiguration.openshift.io], resources: [machineconfigpools], verbs: [get, list, watch]}
  - {apiGroups: [migrations.kubevirt.io], resources: [migrationpolicies], verbs: [get, list, watch]}
  - {apiGroups: [plugin.kubevirt.io], resources: [plugins], verbs: [get, list, watch]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch]}
  - {apiGroups: [storage.k8s.io], resources: [csinodes, csistoragecapacities, storageclasses, volumeattachments], verbs: [get, list, watch]}
  - {apiGroups: [virt-scout.io], resources: [cpuprofiles, scoutconfigs], verbs: [get, list, watch]}
  # cli/setup/doctor_input.cpp
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingadmissionpolicies, validatingadmissionpolicybindings]
    verbs: [list]
  - {apiGroups: [""], resources: [configmaps], resourceNames: [kubeadm-config, virt-scout-ca], verbs: [list]}
  - {apiGroups: [""], resources: [services], resourceNames: [virt-scout-aggregator], verbs: [list]}
  - {apiGroups: [apiextensions.k8s.io], resources: [customresourcedefinitions], verbs: [list]}
  - {apiGroups: [apiregistration.k8s.io], resources: [apiservices], verbs: [list]}
  - {apiGroups: [apps], resources: [daemonsets, deployments], verbs: [list]}
  - {apiGroups: [coordination.k8s.io], resources: [leases], resourceNames: [virt-scout-aggregator], verbs: [list]}
  - {apiGroups: [hco.kubevirt.io], resources: [hyperconvergeds], verbs: [list]}
  # lib/collect/lists.cpp: what a dump holds for pre-flight
  - {apiGroups: [""], resources: [configmaps], resourceNames: [kubevirt-ca], verbs: [list]}
  - {apiGroups: [""], resources: [serviceaccounts], verbs: [list]}
  - {apiGroups: [networking.k8s.io], resources: [networkpolicies], verbs: [list]}
  - {apiGroups: [resource.k8s.io], resources: [resourceclaims, resourceclaimtemplates], verbs: [list]}
  - {apiGroups: [scheduling.k8s.io], resources: [priorityclasses], verbs: [list]}
  # The query API, as in virt-scout-fleet-viewer. `measurements` is left out, because it starts work in the launchers.
  - apiGroups: [query.virt-scout.io]
    resources: [nodes, virtualmachineinstances, protection, pressure, matrix, baseline, status, dirtyrates]
    verbs: [get, list]
  - apiGroups: [query.virt-scout.io]
    resources:
      - nodes/where
      - nodes/upgradeimpact
      - virtualmachineinstances/where
      - virtualmachineinstances/why
      - pods/why
      - virtualmachineinstances/protection
      - virtualmachineinstances/migration
    verbs: [get]
---
# For the owner of VMs. Bind it with a RoleBinding in their namespace.
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-namespace-reader
rules:
  - {apiGroups: [""], resources: [persistentvolumeclaims, pods, resourcequotas], verbs: [get, list, watch]}
  - apiGroups: [kubevirt.io]
    resources: [virtualmachineinstancemigrations, virtualmachineinstances, virtualmachines]
    verbs: [get, list, watch]
  - {apiGroups: [cdi.kubevirt.io], resources: [datavolumes], verbs: [get, list, watch]}
  - {apiGroups: [events.k8s.io], resources: [events], verbs: [get, list, watch]}
  - {apiGroups: [k8s.cni.cncf.io], resources: [network-attachment-definitions], verbs: [get, list, watch]}
  - {apiGroups: [policy], resources: [poddisruptionbudgets], verbs: [get, list, watch]}
  # `why` reads the logs of launcher pods.
  - {apiGroups: [""], resources: [pods/log], verbs: [get]}
  # The query API, as in virt-scout-query-view
  - {apiGroups: [query.virt-scout.io], resources: [virtualmachineinstances, protection], verbs: [list]}
  - apiGroups: [query.virt-scout.io]
    resources:
      - virtualmachineinstances/where
      - virtualmachineinstances/protection
      - virtualmachineinstances/migration
      - virtualmachineinstances/why
      - pods/why
    verbs: [get]
