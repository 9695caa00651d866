# SPDX-License-Identifier: Apache-2.0
# No other built-in SCC admits host paths together with added capabilities. The agent's container is not privileged.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: virt-scout-agent-scc
  namespace: virt-scout
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:openshift:scc:privileged
subjects:
  - kind: ServiceAccount
    name: virt-scout-agent
    namespace: virt-scout
---
# The aggregator has a fixed UID, which restricted-v2 refuses.
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: virt-scout-aggregator-scc
  namespace: virt-scout
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: system:openshift:scc:nonroot-v2
subjects:
  - kind: ServiceAccount
    name: virt-scout-aggregator
    namespace: virt-scout
