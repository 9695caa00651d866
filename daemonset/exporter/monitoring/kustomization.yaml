# SPDX-License-Identifier: Apache-2.0
# Scraping and alerts for the exporter. Needs the Prometheus operator (docs/guide/monitor.md).
# kubectl apply -k daemonset/exporter/monitoring
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: virt-scout
resources:
  - podmonitors.yaml
  - prometheusrule.yaml
