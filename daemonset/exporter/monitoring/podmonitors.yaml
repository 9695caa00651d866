# SPDX-License-Identifier: Apache-2.0
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: virt-scout-exporter
  namespace: virt-scout
spec:
  jobLabel: app.kubernetes.io/name
  selector:
    matchLabels:
      app.kubernetes.io/name: virt-scout-exporter
  podMetricsEndpoints:
    - port: http
      interval: 30s
