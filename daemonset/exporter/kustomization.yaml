# SPDX-License-Identifier: Apache-2.0
# Serves the findings of `scoutctl check` as metrics. It needs only the namespace virt-scout (docs/guide/monitor.md).
# kubectl apply -k daemonset/exporter
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - exporter.yaml
components:
  - ../base/image-name
