# SPDX-License-Identifier: Apache-2.0
# What each distribution changes in the agent. It must match daemonset/overlays (tests/e2e/chart_test.py).
kubeadm:
  configFile: /var/lib/kubelet/config.yaml
k3s:
  verifyKubelet: true
  configDir: /var/lib/rancher/k3s/agent/etc/kubelet.conf.d
  imagesDir: /var/lib/rancher/k3s/agent/containerd
rke2: &rke2
  verifyKubelet: true
  configDir: /var/lib/rancher/rke2/agent/etc/kubelet.conf.d
  imagesDir: /var/lib/rancher/rke2/agent/containerd
harvester: *rke2
talos:
  configFile: /etc/kubernetes/kubelet.yaml
openshift:
  configFile: /etc/kubernetes/kubelet.conf
  configDir: /etc/openshift/kubelet.conf.d
  imagesDir: /var/lib/containers/storage
gke:
  verifyKubelet: true
k0s:
  rootDir: /var/lib/k0s/kubelet
  imagesDir: /var/lib/k0s/containerd
eks: {}
other: {}
