# SPDX-License-Identifier: Apache-2.0
# Of its own: NetworkPolicies and quotas of KubeVirt's namespace are not meant for us. Agents mount
# folders of the host, which only this level admits; the aggregator would pass as restricted.
apiVersion: v1
kind: Namespace
metadata:
  name: virt-scout
  labels:
    pod-security.kubernetes.io/enforce: privileged
