# SPDX-License-Identifier: Apache-2.0
# Asks the aggregator about MigrationPolicies that are made, or of which the spec is changed, but not about its own. It
# says what is wrong with them; whether such a policy is refused is in spec.policies.lint of the ScoutConfig. If it does
# not answer, policies are made as without it. The aggregator fills in the caBundle.
# The other two webhooks keep KubeVirt from failing a VMI that has migrated.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata:
  name: virt-scout-policies
webhooks:
  - name: lint.policies.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /policies
        port: 8443
    rules:
      - apiGroups: [migrations.kubevirt.io]
        apiVersions: [v1alpha1]
        operations: [CREATE, UPDATE]
        resources: [migrationpolicies]
        scope: Cluster
    matchConditions:
      - name: of-others
        expression: "!request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')"
      - name: says-something-new
        expression: request.operation == 'CREATE' || object.?spec != oldObject.?spec
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    admissionReviewVersions: [v1]
  # Keeps the source pod until its VMI has changed node. In evacuation mode act, it delays the deletion by at most two
  # minutes. If the aggregator does not answer, the pod is deleted.
  - name: source.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /source
        port: 8443
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [DELETE]
        resources: [pods]
        scope: Namespaced
    objectSelector:
      matchLabels:
        kubevirt.io: virt-launcher
    matchConditions:
      # Any deletion of a finished pod removes the object at once. The kubelet deletes no others.
      - name: finished
        expression: oldObject.?status.?phase.orValue('') in ['Succeeded', 'Failed']
      # The API server validates a deletion twice. The second time, it has already accepted it.
      - name: not-yet-accepted
        expression: oldObject.metadata.?deletionGracePeriodSeconds.orValue(1) != 0
    sideEffects: None
    failurePolicy: Ignore
    # The kubelet reports no pod's status while it waits.
    timeoutSeconds: 3
    admissionReviewVersions: [v1]
  # In evacuation mode act, gives the target of a migration a minute to report the guest before the VMI fails. A failure
  # cannot be undone and KubeVirt retries the write, so it is also refused if the aggregator does not respond.
  - name: failure.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /failure
        port: 8443
    rules:
      - apiGroups: [kubevirt.io]
        apiVersions: [v1]
        operations: [UPDATE]
        resources: [virtualmachineinstances]
        scope: Namespaced
    matchConditions:
      # The leader annotates the VMIs that it evacuates. Any later time in the status shows that the annotation has expired.
      # All are in UTC. They are compared as text, because an error in parsing would refuse the write.
      - name: being-evacuated
        expression: >-
          object.?status.?phase.orValue('') == 'Failed' &&
          [oldObject.metadata.?annotations[?'virt-scout.io/evacuating-until'].orValue('')].all(until, until != '' &&
          !object.?status.?conditions.orValue([]).exists(c,
          type(c.?lastTransitionTime.orValue(null)) == string && c.lastTransitionTime > until) &&
          !object.?status.?phaseTransitionTimestamps.orValue([]).exists(p,
          type(p.?phaseTransitionTimestamp.orValue(null)) == string && p.phaseTransitionTimestamp > until))
      - name: fails-after-hand-off
        expression: >-
          object.?status.?phase.orValue('') == 'Failed' && oldObject.?status.?phase.orValue('') == 'Running' &&
          !has(oldObject.metadata.deletionTimestamp) &&
          oldObject.?status.?migrationState.?targetNodeAddress.hasValue() &&
          !object.?status.?migrationState.?failed.orValue(false)
      # virt-handler has not recorded the start, or virt-controller misses a stopped source pod while the target's exists.
      - name: guest-may-have-moved
        expression: >-
          request.userInfo.username.endsWith(':kubevirt-handler')
          ? !oldObject.?status.?migrationState.?startTimestamp.hasValue()
          : oldObject.?status.?conditions.orValue([]).exists(c, c.?reason.orValue('') == 'PodTerminating') &&
          object.?status.?conditions.orValue([]).exists(c, c.?reason.orValue('') == 'PodNotExists') &&
          object.?status.?activePods.orValue({}).exists(uid,
          object.status.activePods[uid] == oldObject.?status.?migrationState.?targetNode.orValue(''))
      # Ends the refusals without an aggregator, because KubeVirt before 1.8 may never mark the migration as failed.
      # CEL has no clock, but each write carries its time. An hour is the longest launcher-grace-seconds.
      - name: pod-stopped-recently
        expression: >-
          !oldObject.?status.?conditions.orValue([]).exists(stop,
          stop.?reason.orValue('') == 'PodTerminating' && type(stop.?lastTransitionTime.orValue(null)) == string && (
          object.?status.?conditions.orValue([]).exists(c,
          c.?reason.orValue('') == 'PodNotExists' && type(c.?lastTransitionTime.orValue(null)) == string &&
          timestamp(c.lastTransitionTime) - timestamp(stop.lastTransitionTime) > duration('10m')) ||
          object.?status.?phaseTransitionTimestamps.orValue([]).exists(p,
          type(p.?phaseTransitionTimestamp.orValue(null)) == string &&
          timestamp(p.phaseTransitionTimestamp) - timestamp(stop.lastTransitionTime) > duration('1h'))))
    sideEffects: None
    failurePolicy: Fail
    timeoutSeconds: 3
    admissionReviewVersions: [v1]
