# SPDX-License-Identifier: Apache-2.0
# Settings of virt-scout-agent; each is also a flag. What is commented out is the default, or an example where it says so.
# Check after a change: virt-scout-agent --check-config

# node-name: the host's name
# libvirt-uri: qemu:///embed
# guests-uri: qemu:///system      # an example: whose guests are watched; needs access to that socket
# pods-dir: /var/lib/kubelet/pods  # an example, of a KubeVirt node, in the place of guests-uri: whose VMs are watched
# hook-socket: /var/run/kubevirt/plugins/virt-scout.sock  # an example, of a KubeVirt node: its VMs are moved before it kills them
# events-socket: /run/virt-scout/events.sock  # an example, of a KubeVirt node: where virt-scout-listener connects
# migration-bandwidth: 1250M       # bytes per second that a live migration gets at best
# state-dir: /var/lib/virt-scout
# labeller-dir: /var/lib/kubevirt-node-labeller
# host-root: /
# kubelet-root: /var/lib/kubelet   # an example, of a node with a kubelet: its evictions are seen coming
# kubelet-config: /var/lib/kubelet/config.yaml
# kubelet-config-dir: /etc/kubernetes/kubelet.conf.d  # an example: the kubelet's --config-dir
# kubelet-address: 127.0.0.1       # an example: its /configz is preferred to the files; needs the next two
# kubelet-token-file: /etc/virt-scout/kubelet.token  # an example
# kubelet-ca: /etc/kubernetes/pki/ca.crt  # an example
# images-dir: /var/lib/containerd  # an example: the container runtime's, where images have a disk of their own
# cgroup-root: /sys/fs/cgroup
# probe-interval: 10m
# listen-http: 127.0.0.1:9291
# log-level: info
# log-format: logfmt

# An aggregator on this host. For one on another host: its address, and the three TLS files.
aggregator-address: 127.0.0.1:9286
plaintext: true
# tls-ca: /etc/virt-scout/ca.pem
# tls-cert: /etc/virt-scout/node.pem
# tls-key: /etc/virt-scout/node.key
