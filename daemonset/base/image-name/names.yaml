# SPDX-License-Identifier: Apache-2.0
# Kustomize leaves local-config objects out of its output.
apiVersion: virt-scout.io/v1alpha1
kind: ImageName
metadata:
  name: virt-scout:0.9.0
  namespace: virt-scout
  annotations:
    config.kubernetes.io/local-config: "true"
---
apiVersion: virt-scout.io/v1alpha1
kind: ImageName
metadata:
  name: virt-scout:0.9.0-libvirt
  namespace: virt-scout
  annotations:
    config.kubernetes.io/local-config: "true"
