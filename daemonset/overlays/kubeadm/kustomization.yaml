# SPDX-License-Identifier: Apache-2.0
# virt-scout on kubeadm. The kubelet's file is the fallback for its /configz.
# kubectl apply -k daemonset/overlays/kubeadm
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
  - target:
      kind: DaemonSet
      name: virt-scout-agent
    patch: |-
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --kubelet-config=/kubelet-config
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: kubelet-config, mountPath: /kubelet-config, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: kubelet-config
          hostPath: {path: /var/lib/kubelet/config.yaml, type: File}
