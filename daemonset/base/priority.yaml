# SPDX-License-Identifier: Apache-2.0
# The priority of virt-handler, and the highest that a class may have. The system-*-critical classes would cost VMs:
# both the scheduler and the kubelet preempt other pods to make room for them.
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: virt-scout
value: 1000000000
preemptionPolicy: Never
description: virt-scout's agent and aggregator. They outlast VMs under node pressure and never preempt one.
