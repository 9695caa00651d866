# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
- apiVersion: kubevirt.io/v1
  kind: KubeVirt
  metadata:
    creationTimestamp: '2026-11-30T10:00:00Z'
    name: kubevirt
    namespace: kubevirt
    resourceVersion: '100'
    uid: eb394eab-ae63-5e0e-a678-318de333285c
  spec:
    configuration: {}
  status:
    observedKubeVirtVersion: v1.7.0
    phase: Deployed
    targetKubeVirtVersion: v1.7.0
- apiVersion: v1
  kind: Namespace
  metadata:
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      kubernetes.io/metadata.name: prod
    name: prod
    resourceVersion: '100'
    uid: a35d1ec8-89e5-5fd6-a9a3-89448e902890
- apiVersion: v1
  kind: Node
  metadata:
    annotations:
      kubevirt.io/heartbeat: '2026-12-01T10:00:00Z'
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      cpu-feature.node.kubevirt.io/aes: 'true'
      cpu-feature.node.kubevirt.io/avx2: 'true'
      cpu-feature.node.kubevirt.io/avx512f: 'true'
      cpu-feature.node.kubevirt.io/hypervisor: 'true'
      cpu-feature.node.kubevirt.io/x2apic: 'true'
      cpu-model-migration.node.kubevirt.io/EPYC-Genoa: 'true'
      cpu-model.node.kubevirt.io/EPYC-Genoa: 'true'
      cpu-vendor.node.kubevirt.io/AMD: 'true'
      host-model-cpu.node.kubevirt.io/EPYC-Genoa: 'true'
      host-model-required-features.node.kubevirt.io/hypervisor: 'true'
      host-model-required-features.node.kubevirt.io/x2apic: 'true'
      kubernetes.io/arch: amd64
      kubernetes.io/hostname: n1
      kubernetes.io/os: linux
      kubevirt.io/schedulable: 'true'
      machine-type.node.kubevirt.io/pc-q35-rhel9.6.0: 'true'
      machine-type.node.kubevirt.io/q35: 'true'
    name: n1
    resourceVersion: '100'
    uid: 5b35000f-86af-556b-abb1-aa1a12568b04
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
      cpu-feature.node.kubevirt.io/avx2: 'true'
      cpu-feature.node.kubevirt.io/avx512f: 'true'
      cpu-feature.node.kubevirt.io/hypervisor: 'true'
      cpu-feature.node.kubevirt.io/x2apic: 'true'
      cpu-model-migration.node.kubevirt.io/EPYC-Genoa: 'true'
      cpu-model.node.kubevirt.io/EPYC-Genoa: 'true'
      cpu-vendor.node.kubevirt.io/AMD: 'true'
      host-model-cpu.node.kubevirt.io/EPYC-Genoa: 'true'
      host-model-required-features.node.kubevirt.io/hypervisor: 'true'
      host-model-required-features.node.kubevirt.io/x2apic: 'true'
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
- apiVersion: kubevirt.io/v1
  kind: VirtualMachineInstance
  metadata:
    creationTimestamp: '2026-11-30T11:46:40Z'
    labels:
      app: app
      kubevirt.io/nodeName: n1
    name: app
    namespace: prod
    resourceVersion: '100'
    uid: 3913ee58-9fc3-52aa-9165-10fc982efa66
  spec:
    architecture: amd64
    domain:
      cpu:
        cores: 2
        model: host-model
        sockets: 1
        threads: 1
      devices:
        disks: []
        interfaces:
        - masquerade: {}
          name: default
      machine:
        type: q35
      memory:
        guest: 4Gi
      resources: {}
    evictionStrategy: LiveMigrate
    networks:
    - name: default
      pod: {}
    terminationGracePeriodSeconds: 30
    volumes: []
  status:
    activePods:
      356f2386-5963-5a02-9bea-3a6eb191da9b: n1
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: Ready
    - lastProbeTime: null
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: LiveMigratable
    - lastProbeTime: null
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: StorageLiveMigratable
    launcherContainerImageVersion: images.example/kubevirt/virt-launcher:v1.7.0
    machine:
      type: pc-q35-rhel9.6.0
    memory:
      guestAtBoot: 4Gi
      guestCurrent: 4Gi
      guestRequested: 4Gi
    migrationMethod: LiveMigration
    migrationTransport: Unix
    nodeName: n1
    phase: Running
    phaseTransitionTimestamps:
    - phase: Running
      phaseTransitionTimestamp: '2026-11-30T11:46:40Z'
    selinuxContext: none
    volumeStatus: []
- apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      kubevirt.io/domain: app
    creationTimestamp: '2026-11-30T11:46:40Z'
    labels:
      app: app
      kubevirt.io: virt-launcher
      kubevirt.io/created-by: 3913ee58-9fc3-52aa-9165-10fc982efa66
      kubevirt.io/nodeName: n1
      vm.kubevirt.io/name: app
    name: virt-launcher-app-aaaaa
    namespace: prod
    ownerReferences:
    - apiVersion: kubevirt.io/v1
      blockOwnerDeletion: true
      controller: true
      kind: VirtualMachineInstance
      name: app
      uid: 3913ee58-9fc3-52aa-9165-10fc982efa66
    resourceVersion: '100'
    uid: 356f2386-5963-5a02-9bea-3a6eb191da9b
  spec:
    containers:
    - image: images.example/kubevirt/virt-launcher:v1.7.0
      name: compute
      resources:
        limits:
          devices.kubevirt.io/kvm: '1'
          devices.kubevirt.io/tun: '1'
          devices.kubevirt.io/vhost-net: '1'
        requests:
          cpu: 200m
          devices.kubevirt.io/kvm: '1'
          devices.kubevirt.io/tun: '1'
          devices.kubevirt.io/vhost-net: '1'
          ephemeral-storage: 50M
          memory: 4376Mi
    nodeName: n1
    nodeSelector:
      kubernetes.io/arch: amd64
      kubevirt.io/schedulable: 'true'
      machine-type.node.kubevirt.io/q35: 'true'
    priority: 0
    restartPolicy: Never
    schedulerName: default-scheduler
    terminationGracePeriodSeconds: 60
    volumes:
    - emptyDir: {}
      name: private
  status:
    conditions:
    - lastProbeTime: null
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: PodScheduled
    - lastProbeTime: null
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: Ready
    containerStatuses:
    - name: compute
      ready: true
      restartCount: 0
      state:
        running:
          startedAt: '2026-11-30T11:46:40Z'
    phase: Running
    qosClass: Burstable
    startTime: '2026-11-30T11:46:40Z'
kind: List
