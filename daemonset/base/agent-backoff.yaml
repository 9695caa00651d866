# SPDX-License-Identifier: Apache-2.0
# A kubelet rejects new pods under disk or PID pressure and during a shutdown. The DaemonSet controller deletes failed
# pods with a back-off, but with maxSurge it replaces them at once, several times a second. This policy keeps the
# replacement Pending until the failed pod is deleted, so that the back-off applies.
#
# It rejects the binding and not the creation, because a failed creation also holds up the pods of other nodes.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-agent-backoff
spec:
  failurePolicy: Ignore
  paramKind:
    apiVersion: v1
    kind: Pod
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE]
        resources: [pods/binding]
  matchConditions:
    - name: failed-agent-on-the-node
      expression: >-
        request.name.startsWith('virt-scout-agent-') && params.?spec.nodeName.orValue('') == object.target.name
        && params.?status.phase.orValue('') == 'Failed'
  validations:
    # The controller ignores a failed pod that is being deleted, and never deletes one that it does not own.
    - expression: >-
        has(params.metadata.deletionTimestamp)
        || !params.metadata.?ownerReferences.orValue([]).exists(owner, owner.kind == 'DaemonSet')
      messageExpression: "'waiting for Kubernetes to delete the failed pod ' + params.metadata.name"
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-agent-backoff
spec:
  policyName: virt-scout-agent-backoff
  validationActions: [Deny]
  # Searched in the namespace of the pod that is bound. Version 0.7.0 may have left hundreds of failed pods, which lack
  # this label and so do not keep an agent from its node.
  paramRef:
    selector:
      matchLabels:
        virt-scout.io/backoff: agent
    parameterNotFoundAction: Allow
