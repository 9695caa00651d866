# SPDX-License-Identifier: Apache-2.0
apiVersion: v1
kind: ServiceAccount
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
---
# One token proves to the aggregator which node the agent speaks for. Another reads the kubelet's settings (roles.yaml).
apiVersion: v1
kind: ServiceAccount
metadata:
  name: virt-scout-agent
  namespace: virt-scout
automountServiceAccountToken: false
