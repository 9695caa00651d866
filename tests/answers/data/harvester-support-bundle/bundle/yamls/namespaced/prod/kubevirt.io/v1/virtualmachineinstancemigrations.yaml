# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
- apiVersion: kubevirt.io/v1
  kind: VirtualMachineInstanceMigration
  metadata:
    annotations:
      kubevirt.io/evacuationMigration: n1
    creationTimestamp: '2026-12-01T09:49:50Z'
    labels:
      kubevirt.io/vmi-name: app
    name: kubevirt-evacuation-f0
    namespace: prod
    resourceVersion: '100'
    uid: 7388092e-b399-51c2-9927-7d55f1730c4a
  spec:
    vmiName: app
  status:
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
    phase: Failed
    phaseTransitionTimestamps:
    - phase: Pending
      phaseTransitionTimestamp: '2026-12-01T09:49:50Z'
    - phase: Scheduling
      phaseTransitionTimestamp: '2026-12-01T09:49:52Z'
    - phase: Scheduled
      phaseTransitionTimestamp: '2026-12-01T09:49:54Z'
    - phase: PreparingTarget
      phaseTransitionTimestamp: '2026-12-01T09:49:56Z'
    - phase: TargetReady
      phaseTransitionTimestamp: '2026-12-01T09:49:58Z'
    - phase: Running
      phaseTransitionTimestamp: '2026-12-01T09:50:00Z'
    - phase: Failed
      phaseTransitionTimestamp: '2026-12-01T09:50:04Z'
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
