# SPDX-License-Identifier: Apache-2.0
# virt-scout on OpenShift and OKD: SecurityContextConstraints, CRI-O's storage and the kubelet's files.
# kubectl apply -k daemonset/overlays/openshift
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
  - scc.yaml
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
          hostPath: {path: /etc/kubernetes/kubelet.conf, type: File}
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
          hostPath: {path: /etc/openshift/kubelet.conf.d, type: DirectoryOrCreate}
  - patch: |-
      apiVersion: apps/v1
      kind: DaemonSet
      metadata:
        name: virt-scout-agent
        namespace: virt-scout
      spec:
        template:
          metadata:
            annotations:
              openshift.io/required-scc: privileged
          spec:
            volumes:
              - name: images
                hostPath:
                  path: /var/lib/containers/storage/virt-scout
  - patch: |-
      apiVersion: apps/v1
      kind: Deployment
      metadata:
        name: virt-scout-aggregator
        namespace: virt-scout
      spec:
        template:
          metadata:
            annotations:
              openshift.io/required-scc: nonroot-v2
  - patch: |-
      apiVersion: v1
      kind: Namespace
      metadata:
        name: virt-scout
        annotations:
          # The cluster's default node selector must not keep agents off nodes that run VMs.
          openshift.io/node-selector: ""
        labels:
          security.openshift.io/scc.podSecurityLabelSync: "false"
          pod-security.kubernetes.io/audit: privileged
          pod-security.kubernetes.io/warn: privileged
