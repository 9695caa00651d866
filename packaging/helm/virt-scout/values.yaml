# SPDX-License-Identifier: Apache-2.0
image:
  repository: docker.io/library/virt-scout
  # Defaults to the chart's version. Append -libvirt for the variant with libvirt's embedded driver.
  tag: ""
  # Such as sha256:…. It replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
  # Names of Secrets. They must exist in virt-scout's namespace and in the release's namespace.
  pullSecrets: []

namespace:
  name: virt-scout
  # Create the namespace with its Pod Security labels, and delete it at uninstall.
  # The chart never creates or deletes the release's own namespace.
  create: true

# kubeadm, k3s, rke2, harvester, talos, openshift, gke, k0s, eks or other
distribution: other

# Paths on the nodes. Each replaces the distribution's path.
kubelet:
  # The kubelet's --root-dir
  rootDir: ""
  # Its --config and --config-dir. The agent needs them before Kubernetes 1.33.
  configFile: ""
  configDir: ""
containerRuntime:
  # The folder in which it keeps images
  rootDir: ""

evacuation:
  # act, observe or "off". If it is empty, the chart does not manage the mode, which defaults to observe.
  mode: ""

scoutConfig:
  # Set it to false to manage the ScoutConfig yourself.
  create: true
  # Other fields of its spec
  spec: {}

# The API server must reach the aggregators on port 8443 for these two.
queryApi:
  enabled: true
webhooks:
  enabled: true

# Checks of migrations to other clusters
preflight:
  enabled: false

# PodMonitors, alert rules and a Grafana dashboard. They need the Prometheus operator.
monitoring:
  enabled: false
  # For example, release: kube-prometheus-stack
  labels: {}

agent:
  extraArgs: []
  # Merged into the default requests and limits
  resources: {}

aggregator:
  extraArgs: []
  resources: {}
  # These two also apply to the Job that runs at uninstall.
  nodeSelector: {}
  tolerations: []
