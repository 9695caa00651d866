# SPDX-License-Identifier: Apache-2.0
# virt-scout on k3s. From 1.32 its kubelet has drop-in files and no main file; before, it has flags alone.
# kubectl apply -k daemonset/overlays/k3s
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
      - op: add
        path: /spec/template/spec/containers/0/args/-
        value: --kubelet-config-dir=/kubelet-config-dir
      - op: add
        path: /spec/template/spec/containers/0/volumeMounts/-
        value: {name: kubelet-config-dir, mountPath: /kubelet-config-dir, readOnly: true}
      - op: add
        path: /spec/template/spec/volumes/-
        value:
          name: kubelet-config-dir
          hostPath: {path: /var/lib/rancher/k3s/agent/etc/kubelet.conf.d, type: DirectoryOrCreate}
  - patch: |-
      apiVersion: apps/v1
      kind: DaemonSet
      metadata:
        name: virt-scout-agent
        namespace: virt-scout
      spec:
        template:
          spec:
            volumes:
              - name: images
                hostPath:
                  path: /var/lib/rancher/k3s/agent/containerd/virt-scout
