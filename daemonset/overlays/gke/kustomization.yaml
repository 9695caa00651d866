# SPDX-License-Identifier: Apache-2.0
# virt-scout on GKE Standard. GKE requires a ResourceQuota only for the system-*-critical classes, which are not used.
# kubectl apply -k daemonset/overlays/gke
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
  - target:
      kind: DaemonSet
      name: virt-scout-agent
    patch: |-
      # The cluster's CA signs the kubelet's certificate.
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --kubelet-ca=/var/run/secrets/kubelet/ca.crt
