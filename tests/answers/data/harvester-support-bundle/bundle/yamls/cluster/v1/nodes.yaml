# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
- apiVersion: v1
  kind: Node
  metadata:
    annotations:
      kubevirt.io/heartbeat: '2026-12-01T10:00:00Z'
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      cpu-feature.node.kubevirt.io/aes: 'true'
      cpu-feature.node.kubevirt.io/avx: 'true'
      cpu-feature.node.kubevirt.io/avx2: 'true'
      cpu-feature.node.kubevirt.io/md-clear: 'true'
      cpu-feature.node.kubevirt.io/ssbd: 'true'
      cpu-model-migration.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-model.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-vendor.node.kubevirt.io/Intel: 'true'
      host-model-cpu.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      host-model-required-features.node.kubevirt.io/md-clear: 'true'
      host-model-required-features.node.kubevirt.io/ssbd: 'true'
      kubernetes.io/arch: amd64
      kubernetes.io/hostname: n1
      kubernetes.io/os: linux
      kubevirt.io/schedulable: 'true'
      machine-type.node.kubevirt.io/pc-q35-rhel9.6.0: 'true'
      machine-type.node.kubevirt.io/q35: 'true'
    name: n1
    resourceVersion: '100'
    uid: 5b35000f-86af-556b-abb1-aa1a12568b04
  spec:
    taints:
    - effect: NoSchedule
      key: node.kubernetes.io/unschedulable
      timeAdded: '2026-12-01T09:30:00Z'
    unschedulable: true
  status:
    allocatable:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    capacity:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    conditions:
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'True'
      type: Ready
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: MemoryPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: DiskPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: PIDPressure
- apiVersion: v1
  kind: Node
  metadata:
    annotations:
      kubevirt.io/heartbeat: '2026-12-01T10:00:00Z'
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      cpu-feature.node.kubevirt.io/aes: 'true'
      cpu-feature.node.kubevirt.io/avx: 'true'
      cpu-feature.node.kubevirt.io/avx2: 'true'
      cpu-feature.node.kubevirt.io/md-clear: 'true'
      cpu-feature.node.kubevirt.io/ssbd: 'true'
      cpu-model-migration.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-model.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-vendor.node.kubevirt.io/Intel: 'true'
      host-model-cpu.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      host-model-required-features.node.kubevirt.io/md-clear: 'true'
      host-model-required-features.node.kubevirt.io/ssbd: 'true'
      kubernetes.io/arch: amd64
      kubernetes.io/hostname: n2
      kubernetes.io/os: linux
      kubevirt.io/schedulable: 'true'
      machine-type.node.kubevirt.io/pc-q35-rhel9.6.0: 'true'
      machine-type.node.kubevirt.io/q35: 'true'
    name: n2
    resourceVersion: '100'
    uid: 938eda51-0893-51ad-8e71-93ad4327703b
  spec: {}
  status:
    allocatable:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    capacity:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    conditions:
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'True'
      type: Ready
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: MemoryPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: DiskPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: PIDPressure
- apiVersion: v1
  kind: Node
  metadata:
    annotations:
      kubevirt.io/heartbeat: '2026-12-01T10:00:00Z'
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      cpu-feature.node.kubevirt.io/aes: 'true'
      cpu-feature.node.kubevirt.io/avx: 'true'
      cpu-feature.node.kubevirt.io/avx2: 'true'
      cpu-feature.node.kubevirt.io/md-clear: 'true'
      cpu-feature.node.kubevirt.io/ssbd: 'true'
      cpu-model-migration.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-model.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      cpu-vendor.node.kubevirt.io/Intel: 'true'
      host-model-cpu.node.kubevirt.io/Skylake-Server-IBRS: 'true'
      host-model-required-features.node.kubevirt.io/md-clear: 'true'
      host-model-required-features.node.kubevirt.io/ssbd: 'true'
      kubernetes.io/arch: amd64
      kubernetes.io/hostname: n3
      kubernetes.io/os: linux
      kubevirt.io/schedulable: 'true'
      machine-type.node.kubevirt.io/pc-q35-rhel9.6.0: 'true'
      machine-type.node.kubevirt.io/q35: 'true'
    name: n3
    resourceVersion: '100'
    uid: b09f21e9-456e-5a8c-bd41-45effaebcc5f
  spec: {}
  status:
    allocatable:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    capacity:
      cpu: '32'
      devices.kubevirt.io/kvm: 1k
      devices.kubevirt.io/tun: 1k
      devices.kubevirt.io/vhost-net: 1k
      ephemeral-storage: 400Gi
      memory: 128Gi
      pods: '110'
    conditions:
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'True'
      type: Ready
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: MemoryPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: DiskPressure
    - lastHeartbeatTime: '2026-12-01T10:00:00Z'
      lastTransitionTime: '2026-11-30T10:00:00Z'
      status: 'False'
      type: PIDPressure
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
