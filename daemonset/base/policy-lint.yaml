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
  # Gives the target a minute to report a guest that left before virt-handler could record the migration's start. It acts
  # only in evacuation mode act. If the aggregator does not answer, the VMI fails.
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
      - name: failed-by-virt-handler
        expression: >-
          object.?status.?phase.orValue('') == 'Failed' && oldObject.?status.?phase.orValue('') == 'Running' &&
          request.userInfo.username.endsWith(':kubevirt-handler')
      - name: start-not-recorded
        expression: >-
          oldObject.?status.?migrationState.?targetNodeAddress.hasValue() &&
          !oldObject.?status.?migrationState.?startTimestamp.hasValue()
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 3
    admissionReviewVersions: [v1]
