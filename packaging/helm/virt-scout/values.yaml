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
  # The architectures that the image has. Pods run only on nodes with one of these in the label kubernetes.io/arch.
  architectures: [amd64, arm64]

# Labels for all objects and pods, except the CRDs in the folder `crds`. They are never part of a selector.
commonLabels: {}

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
  # auto, always or never: whether KubeVirt's Plugin also delays stops. Empty means auto: only with webhooks.enabled=false.
  # With the Plugin, simulated faults killed 11 of 1,872 guests that stock KubeVirt shuts down cleanly.
  plugin: ""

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

# The Job that runs `scoutctl cleanup` at uninstall: auto, always or never.
# With auto, a release has the Job, and the output of `helm template` does not.
uninstallJob: auto

agent:
  extraArgs: []
  # Merged into the default requests and limits
  resources: {}
  podLabels: {}
  podAnnotations: {}
  # VMs are not protected on nodes that have no agent.
  nodeSelector: {}
  # Added to the chart's own affinity
  affinity: {}
  # An agent that does not tolerate a NoExecute taint is evicted together with the VMs that it should save.
  tolerations:
    - operator: Exists

# The container of the agent's pod that receives libvirt's domain events
listener:
  enabled: true
  resources: {}

aggregator:
  # One replica leads. With a single replica, no VM is protected while it restarts.
  replicas: 2
  extraArgs: []
  resources: {}
  podLabels: {}
  podAnnotations: {}
  # The node selector, the node affinity and the tolerations also apply to the uninstall Job.
  nodeSelector: {}
  # Added to the chart's own affinity
  affinity: {}
  tolerations: []

# A read-only Deployment that serves the findings of `scoutctl check` as metrics. With monitoring.enabled, it has three alerts.
exporter:
  enabled: false
  # Install nothing else: no agents, aggregators, webhooks or write rights. No VM is protected.
  only: false
  # The entries of an accept file, such as {finding: drain-blocked/pinned, subjects: [vm/erp/license], reason: USB dongle}
  accept: []
  # Ignore the annotation virt-scout.io/accept, which the owners of VMs can write.
  ignoreAcceptAnnotations: false
  # Such as --platform=talos, --drain-deadline=5m or --interval=2m
  extraArgs: []
  resources: {}
  podLabels: {}
  podAnnotations: {}
  nodeSelector: {}
  affinity: {}
  tolerations: []
