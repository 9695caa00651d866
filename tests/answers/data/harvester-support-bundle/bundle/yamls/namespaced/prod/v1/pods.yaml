# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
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
    - image: images.example/kubevirt/virt-launcher:v1.9.0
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
    - lastProbeTime: 'null'
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: PodScheduled
    - lastProbeTime: 'null'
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
- apiVersion: v1
  kind: Pod
  metadata:
    annotations:
      kubevirt.io/domain: app
      kubevirt.io/migrationJobName: kubevirt-evacuation-f0
    creationTimestamp: '2026-12-01T09:49:50Z'
    labels:
      app: app
      kubevirt.io: virt-launcher
      kubevirt.io/created-by: 3913ee58-9fc3-52aa-9165-10fc982efa66
      kubevirt.io/migrationJobUID: 7388092e-b399-51c2-9927-7d55f1730c4a
      kubevirt.io/nodeName: n1
      vm.kubevirt.io/name: app
    name: virt-launcher-app-tttt0
    namespace: prod
    ownerReferences:
    - apiVersion: kubevirt.io/v1
      blockOwnerDeletion: true
      controller: true
      kind: VirtualMachineInstance
      name: app
      uid: 3913ee58-9fc3-52aa-9165-10fc982efa66
    resourceVersion: '100'
    uid: c60ef578-3131-5f71-a28c-fc8d80019a44
  spec:
    containers:
    - image: images.example/kubevirt/virt-launcher:v1.9.0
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
    nodeName: n2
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
    - lastProbeTime: 'null'
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: PodScheduled
    - lastProbeTime: 'null'
      lastTransitionTime: '2026-11-30T11:46:40Z'
      status: 'True'
      type: Ready
    containerStatuses:
    - name: compute
      ready: false
      restartCount: 0
      state:
        terminated:
          exitCode: 1
          finishedAt: '2026-12-01T09:50:10Z'
          reason: Error
    phase: Failed
    qosClass: Burstable
    startTime: '2026-12-01T09:49:50Z'
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
