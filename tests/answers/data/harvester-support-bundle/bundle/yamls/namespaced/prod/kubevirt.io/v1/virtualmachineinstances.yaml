# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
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
      c60ef578-3131-5f71-a28c-fc8d80019a44: n2
    conditions:
    - lastProbeTime: 'null'
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: Ready
    - lastProbeTime: 'null'
      lastTransitionTime: 'null'
      status: 'True'
      type: LiveMigratable
    - lastProbeTime: 'null'
      lastTransitionTime: 'null'
      status: 'True'
      type: StorageLiveMigratable
    evacuationNodeName: n1
    launcherContainerImageVersion: images.example/kubevirt/virt-launcher:v1.9.0
    machine:
      type: pc-q35-rhel9.6.0
    memory:
      guestAtBoot: 4Gi
      guestCurrent: 4Gi
      guestRequested: 4Gi
    migrationMethod: LiveMigration
    migrationState:
      completed: true
      endTimestamp: '2026-12-01T09:50:04Z'
      failed: true
      failureReason: 'virError(Code=1, Domain=7, Message=''internal error: client
        socket is closed'')'
      migrationUid: 7388092e-b399-51c2-9927-7d55f1730c4a
      mode: PreCopy
      sourceNode: n1
      sourcePod: virt-launcher-app-aaaaa
      startTimestamp: '2026-12-01T09:50:00Z'
      targetNode: n2
      targetPod: virt-launcher-app-tttt0
    migrationTransport: Unix
    nodeName: n1
    phase: Running
    phaseTransitionTimestamps:
    - phase: Running
      phaseTransitionTimestamp: '2026-11-30T11:46:40Z'
    selinuxContext: none
    volumeStatus: []
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
