# SPDX-License-Identifier: Apache-2.0
# virt-scout on Talos. Its D-Bus serves one client at a time, and that must be the kubelet, so the agent does not get it.
# kubectl apply -k daemonset/overlays/talos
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
          hostPath: {path: /etc/kubernetes/kubelet.yaml, type: File}
      # spc_t is a type of container-selinux, which Talos does not use.
      - op: remove
        path: /spec/template/spec/containers/0/securityContext/seLinuxOptions
      - op: remove
        path: /spec/template/spec/containers/1/securityContext/seLinuxOptions
  - patch: |-
      apiVersion: apps/v1
      kind: DaemonSet
      metadata:
        name: virt-scout-agent
        namespace: virt-scout
      spec:
        template:
          spec:
            containers:
              - name: agent
                volumeMounts:
                  - mountPath: /host-dbus
                    $patch: delete
            volumes:
              - name: dbus
                $patch: delete
