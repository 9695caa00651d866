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
    observedKubeVirtVersion: v1.9.0
    phase: Deployed
    targetKubeVirtVersion: v1.9.0
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
