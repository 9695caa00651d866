# SPDX-License-Identifier: Apache-2.0
# Three VMs of an invented cluster run on icelake-1. The kubelet of skylake-1 evicted an earlier launcher of db.
apiVersion: kubevirt.io/v1
kind: KubeVirt
metadata: {name: kubevirt, namespace: kubevirt, uid: kubevirt}
spec: {configuration: {evictionStrategy: LiveMigrate}}
status: {phase: Deployed, observedKubeVirtVersion: v1.9.0}
---
apiVersion: storage.k8s.io/v1
kind: CSINodeList
items:
- {metadata: {name: icelake-1}, spec: {drivers: []}}
- {metadata: {name: icelake-2}, spec: {drivers: []}}
- {metadata: {name: icelake-3}, spec: {drivers: []}}
- {metadata: {name: skylake-1}, spec: {drivers: []}}
---
apiVersion: kubevirt.io/v1
kind: VirtualMachineInstanceList
items:
- metadata: {name: web, namespace: shop, uid: web}
  spec:
    architecture: amd64
    domain: {cpu: {model: host-model, cores: 2}, memory: {guest: 4Gi}, machine: {type: q35}}
  status:
    phase: Running
    nodeName: icelake-1
    activePods: {web-pod: icelake-1}
    machine: {type: pc-q35-7.2}
    conditions:
    - {type: LiveMigratable, status: "True"}
- metadata: {name: db, namespace: shop, uid: db}
  spec:
    architecture: amd64
    domain: {cpu: {model: Skylake-Server-noTSX-IBRS, cores: 8}, memory: {guest: 16Gi}, machine: {type: q35}}
  status:
    phase: Running
    nodeName: icelake-1
    activePods: {db-pod: icelake-1}
    machine: {type: pc-q35-7.2}
    conditions:
    - {type: LiveMigratable, status: "True"}
- metadata: {name: reports, namespace: shop, uid: reports}
  spec:
    architecture: amd64
    domain: {cpu: {model: host-model, cores: 2}, memory: {guest: 4Gi}, machine: {type: q35}, devices: {hostDevices: [{name: gpu, deviceName: example.org/gpu}]}}
  status:
    phase: Running
    nodeName: icelake-1
    activePods: {reports-pod: icelake-1}
    machine: {type: pc-q35-7.2}
    conditions:
    - {type: LiveMigratable, status: "False", reason: HostDeviceNotLiveMigratable, message: VMI uses a PCI host devices}
---
apiVersion: v1
kind: PodList
items:
- metadata:
    name: virt-launcher-web-abcde
    namespace: shop
    uid: web-pod
    creationTimestamp: "2026-03-02T02:51:10Z"
    labels: {kubevirt.io: virt-launcher, kubevirt.io/created-by: web}
    annotations: {kubevirt.io/domain: web}
  spec:
    nodeName: icelake-1
    containers:
    - name: compute
      resources: {requests: {cpu: 200m, memory: 4396Mi, devices.kubevirt.io/kvm: "1"}}
  status: {phase: Running}
- metadata:
    name: virt-launcher-db-abcde
    namespace: shop
    uid: db-pod
    creationTimestamp: "2026-03-02T02:51:10Z"
    labels: {kubevirt.io: virt-launcher, kubevirt.io/created-by: db}
    annotations: {kubevirt.io/domain: db}
  spec:
    nodeName: icelake-1
    containers:
    - name: compute
      resources: {requests: {cpu: 800m, memory: 16684Mi, devices.kubevirt.io/kvm: "1"}}
  status: {phase: Running}
- metadata:
    name: virt-launcher-reports-abcde
    namespace: shop
    uid: reports-pod
    creationTimestamp: "2026-03-02T02:51:10Z"
    labels: {kubevirt.io: virt-launcher, kubevirt.io/created-by: reports}
    annotations: {kubevirt.io/domain: reports}
  spec:
    nodeName: icelake-1
    containers:
    - name: compute
      resources: {requests: {cpu: 200m, memory: 4396Mi, devices.kubevirt.io/kvm: "1"}}
  status: {phase: Running}
- metadata:
    name: virt-launcher-db-fghij
    namespace: shop
    uid: earlier-db-pod
    creationTimestamp: "2026-03-01T09:00:00Z"
    labels: {kubevirt.io: virt-launcher, kubevirt.io/created-by: earlier-db}
    annotations: {kubevirt.io/domain: db}
  spec: {nodeName: skylake-1, containers: [{name: compute}]}
  status:
    phase: Failed
    reason: Evicted
    message: "The node was low on resource: memory. "
    containerStatuses:
    - name: compute
      state: {terminated: {exitCode: 137, reason: Error, finishedAt: "2026-03-02T02:51:01Z"}}
- metadata: {name: nightly-build, namespace: ci, uid: nightly-build}
  spec: {nodeName: skylake-1, containers: [{name: build, resources: {requests: {cpu: "4", memory: 8Gi}}}]}
  status: {phase: Running}
