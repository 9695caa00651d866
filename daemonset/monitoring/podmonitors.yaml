# SPDX-License-Identifier: Apache-2.0
# The alerts and the dashboard rely on the job names, and on the agents' label `node`.
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: virt-scout-aggregator
  namespace: virt-scout
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-aggregator
  podMetricsEndpoints:
    - port: http
      interval: 30s
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: virt-scout-agent
  namespace: virt-scout
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-agent
  podMetricsEndpoints:
    - port: http
      interval: 30s
      relabelings:
        - action: replace
          sourceLabels: [__meta_kubernetes_pod_node_name]
          targetLabel: node
