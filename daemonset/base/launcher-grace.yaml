# SPDX-License-Identifier: Apache-2.0
# Webhooks for new launcher pods. The first two raise the grace period if the VM or its namespace asks for that. The
# third adds the preStop hook in evacuation mode act. If the aggregator does not answer, the pod is created unchanged.
# The aggregator fills in the caBundle.
apiVersion: admissionregistration.k8s.io/v1
kind: MutatingWebhookConfiguration
metadata:
  name: virt-scout-grace
webhooks:
  - name: vm.grace.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /grace
        port: 8443
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
    objectSelector:
      matchLabels:
        kubevirt.io: virt-launcher
    matchConditions:
      # An annotation of the VM's template, which KubeVirt copies to its launchers.
      - name: wanted
        expression: "'virt-scout.io/launcher-grace-seconds' in object.metadata.?annotations.orValue({})"
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    admissionReviewVersions: [v1]
  - name: namespace.grace.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /grace
        port: 8443
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
    objectSelector:
      matchLabels:
        kubevirt.io: virt-launcher
    namespaceSelector:
      matchExpressions:
        - {key: virt-scout.io/launcher-grace-seconds, operator: Exists}
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    admissionReviewVersions: [v1]
  - name: prestop.virt-scout.io
    clientConfig:
      service:
        name: virt-scout-aggregator
        namespace: virt-scout
        path: /prestop
        port: 8443
    rules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods]
        scope: Namespaced
    objectSelector:
      matchLabels:
        kubevirt.io: virt-launcher
    # Other webhooks, KubeVirt's among them, may add virtiofs containers or preStop hooks after this one.
    reinvocationPolicy: IfNeeded
    sideEffects: None
    failurePolicy: Ignore
    timeoutSeconds: 5
    admissionReviewVersions: [v1]
