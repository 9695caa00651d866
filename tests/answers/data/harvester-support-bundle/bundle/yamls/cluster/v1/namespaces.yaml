# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
items:
- apiVersion: v1
  kind: Namespace
  metadata:
    creationTimestamp: '2026-11-30T10:00:00Z'
    labels:
      kubernetes.io/metadata.name: prod
    name: prod
    resourceVersion: '100'
    uid: a35d1ec8-89e5-5fd6-a9a3-89448e902890
kind: List
metadata:
  continue: 'null'
  resourceVersion: '999'
