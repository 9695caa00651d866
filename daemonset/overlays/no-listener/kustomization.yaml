# SPDX-License-Identifier: Apache-2.0
# virt-scout without libvirt's domain events. kubectl apply -k daemonset/overlays/no-listener
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../../base
patches:
  - target:
      kind: DaemonSet
      name: virt-scout-agent
    patch: |-
      - op: test
        path: /spec/template/spec/containers/0/args/8
        value: --events-socket=/run/virt-scout-events/events.sock
      - op: replace
        path: /spec/template/spec/containers/0/args/8
        value: --events-socket=
      - op: remove
        path: /spec/template/spec/containers/1
