# SPDX-License-Identifier: Apache-2.0
# Settings of virt-scout-aggregator; each is also a flag, and --help shows them all.
# Check after a change: virt-scout-aggregator --check-config

standalone: true

# Agents of this host only. For agents of other hosts: listen-grpc: 0.0.0.0:9286, and the three TLS
# files instead of plaintext.
listen-grpc: 127.0.0.1:9286
plaintext: true
# tls-ca: /etc/virt-scout/ca.pem
# tls-cert: /etc/virt-scout/aggregator.pem
# tls-key: /etc/virt-scout/aggregator.key

# What is commented out below is the default.
# query-socket: /run/virt-scout/aggregator.sock  # for scoutctl, as a member of the group virt-scout
# listen-http: 127.0.0.1:8080                    # health and metrics
# state-dir: /var/lib/virt-scout
# snapshot-file: aggregator.snapshot
# snapshot-every: 30s
# stale-after: 35s   # without a report for this long, a node is stale
# gone-after: 1d     # no result relies on the node any more
# forget-after: 7d   # the node is removed
# log-level: info
# log-format: logfmt
