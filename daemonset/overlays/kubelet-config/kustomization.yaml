# SPDX-License-Identifier: Apache-2.0
# virt-scout with the kubelet's file as the fallback for its /configz: put the file that its --config names into
# `path`. Here it is OpenShift's. Of a kubelet with --config-dir mount that folder the same way, and name it with
# --kubelet-config-dir. kubectl apply -k daemonset/overlays/kubelet-config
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
      # A file, for its folder has the node's keys, too. One that was replaced is seen when the agent's pod is made anew.
      - op: add
        path: /spec/template/spec/volumes/-
        value: {name: kubelet-config, hostPath: {path: /etc/kubernetes/kubelet.conf, type: File}}
