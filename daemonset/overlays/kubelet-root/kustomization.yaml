# SPDX-License-Identifier: Apache-2.0
# virt-scout where the kubelet does not keep its pods in /var/lib/kubelet: put the folder `pods` below its --root-dir
# into `path`. Here it is k0s's. kubectl apply -k daemonset/overlays/kubelet-root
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
                  type: Directory
