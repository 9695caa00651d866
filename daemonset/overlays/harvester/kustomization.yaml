# SPDX-License-Identifier: Apache-2.0
# virt-scout on Harvester, whose nodes run RKE2.
# kubectl apply -k daemonset/overlays/harvester
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../rke2
