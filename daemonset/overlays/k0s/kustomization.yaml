# SPDX-License-Identifier: Apache-2.0
# virt-scout on k0s, which keeps pods and images below /var/lib/k0s.
# kubectl apply -k daemonset/overlays/k0s
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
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
              - name: pods
                hostPath:
                  path: /var/lib/k0s/kubelet/pods
              - name: images
                hostPath:
                  path: /var/lib/k0s/containerd/virt-scout
