# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
- apiVersion: v1
  count: 1
  eventTime: 'null'
  firstTimestamp: '2026-12-01T09:50:04Z'
  involvedObject:
    apiVersion: kubevirt.io/v1
    kind: VirtualMachineInstanceMigration
    name: kubevirt-evacuation-f0
    namespace: prod
    uid: 7388092e-b399-51c2-9927-7d55f1730c4a
  kind: Event
  lastTimestamp: '2026-12-01T09:50:04Z'
  message: source node reported migration failed
  metadata:
    creationTimestamp: '2026-12-01T09:50:04Z'
    name: kubevirt-evacuation-f0.f65d4b17
    namespace: prod
    resourceVersion: '100'
    uid: 1e8af2db-8bbd-5b3d-b39b-eb2ef35ecba2
  reason: FailedMigration
  reportingComponent: virtualmachine-controller
  reportingInstance: 'null'
  source:
    component: virtualmachine-controller
  type: Warning
- apiVersion: v1
  count: 1
  eventTime: 'null'
  firstTimestamp: '2026-12-01T09:50:04Z'
  involvedObject:
    apiVersion: kubevirt.io/v1
    kind: VirtualMachineInstance
    name: app
    namespace: prod
    uid: 3913ee58-9fc3-52aa-9165-10fc982efa66
  kind: Event
  lastTimestamp: '2026-12-01T09:50:04Z'
  message: 'VirtualMachineInstance migration uid 7388092e-b399-51c2-9927-7d55f1730c4a
    failed. reason:virError(Code=1, Domain=7, Message=''internal error: client socket
    is closed'')'
  metadata:
    creationTimestamp: '2026-12-01T09:50:04Z'
    name: app.4256ecd3
    namespace: prod
    resourceVersion: '100'
    uid: 7b33a044-d7f1-57d0-9d10-48715129a483
  reason: Migrated
  reportingComponent: virt-handler
  reportingInstance: 'null'
  source:
    component: virt-handler
  type: Warning
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
