# SPDX-License-Identifier: Apache-2.0
# RBAC cannot give a right to one label: with `patch` on nodes alone whoever holds the aggregator's
# token could steer any workload. This takes all of it away again but the level label and the two
# annotations that name CPU profiles. It holds for accounts of that name in every namespace: an overlay
# that moves them must not open it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-nodes
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [nodes, nodes/status]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  variables:
    - name: level
      expression: "'kubevirt/host-model-migratability-level'"
    - name: before
      expression: oldObject.?metadata.labels.orValue({})
    - name: after
      expression: object.?metadata.labels.orValue({})
    - name: ours
      expression: "['virt-scout.io/cpu-profile', 'virt-scout.io/cpu-profile-before']"
    - name: notesBefore
      expression: oldObject.?metadata.annotations.orValue({})
    - name: notesAfter
      expression: object.?metadata.annotations.orValue({})
  validations:
    - expression: request.operation == 'UPDATE' && request.?subResource.orValue('') == ''
      message: virt-scout's aggregator may update nodes, but may not create or delete them or change their status
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.after.all(k, k == variables.level ||
        (k in variables.before && variables.before[k] == variables.after[k]))
        && variables.before.all(k, k == variables.level || k in variables.after))
      messageExpression: "'virt-scout may change only this node label: ' + variables.level"
      reason: Forbidden
    - expression: >-
        !(variables.level in variables.after) ||
        variables.after[variables.level].matches('^([0-9]|[1-9][0-9]|100)$')
      messageExpression: "variables.level + ' must be a number from 0 to 100'"
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.notesAfter.all(k, k in variables.ours ||
        (k in variables.notesBefore && variables.notesBefore[k] == variables.notesAfter[k]))
        && variables.notesBefore.all(k, k in variables.ours || k in variables.notesAfter))
      messageExpression: "'virt-scout may change only these node annotations: ' + variables.ours.join(' and ')"
      reason: Forbidden
    - expression: >-
        variables.ours.all(k, !(k in variables.notesAfter)
        || (k in variables.notesBefore && variables.notesBefore[k] == variables.notesAfter[k])
        || variables.notesAfter[k].matches('^cpu-[0-9a-f]{40}$'))
      messageExpression: "variables.ours.join(' and ') + ' must be names of CPUProfiles'"
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.spec == oldObject.spec && object.status == oldObject.status
        && object.?metadata.finalizers.orValue([]) == oldObject.?metadata.finalizers.orValue([])
        && object.?metadata.ownerReferences.orValue([])
        == oldObject.?metadata.ownerReferences.orValue([]))
      message: virt-scout may change a node's level label and CPU profiles and nothing else
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-nodes
spec:
  policyName: virt-scout-aggregator-nodes
  validationActions: [Deny]
---
# With `patch` on a webhook whoever holds that token could have every object of the cluster pass by him.
# This leaves the CA bundle of it.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-webhook
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [admissionregistration.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  validations:
    - expression: request.operation == 'UPDATE'
      message: virt-scout's aggregator may update its webhook, but may not create or delete webhooks
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.?webhooks.orValue([]).size() == oldObject.?webhooks.orValue([]).size()
        && object.?webhooks.orValue([]).all(w, oldObject.webhooks.exists(o, o.name == w.name
        && o.rules == w.rules && o.?objectSelector == w.?objectSelector
        && o.?namespaceSelector == w.?namespaceSelector && o.?matchConditions == w.?matchConditions
        && o.?matchPolicy == w.?matchPolicy && o.?failurePolicy == w.?failurePolicy
        && o.?reinvocationPolicy == w.?reinvocationPolicy && o.?timeoutSeconds == w.?timeoutSeconds
        && o.sideEffects == w.sideEffects && o.admissionReviewVersions == w.admissionReviewVersions
        && o.clientConfig.?url == w.clientConfig.?url
        && o.clientConfig.?service == w.clientConfig.?service)))
      message: virt-scout may change the caBundle of its webhook and nothing else
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.?metadata.labels == oldObject.?metadata.labels
        && object.?metadata.annotations == oldObject.?metadata.annotations
        && object.?metadata.finalizers == oldObject.?metadata.finalizers
        && object.?metadata.ownerReferences == oldObject.?metadata.ownerReferences)
      message: virt-scout may change the caBundle of its webhook and nothing else
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-webhook
spec:
  policyName: virt-scout-aggregator-webhook
  validationActions: [Deny]
---
# The same of the APIService, by which he would hear what users ask.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-api
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [apiregistration.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [apiservices, apiservices/status]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  validations:
    - expression: request.operation == 'UPDATE' && request.?subResource.orValue('') == ''
      message: virt-scout's aggregator may update its APIService, but may not create or delete one or change its status
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.spec.?service == oldObject.spec.?service && object.spec.?group == oldObject.spec.?group
        && object.spec.?version == oldObject.spec.?version
        && object.spec.?insecureSkipTLSVerify == oldObject.spec.?insecureSkipTLSVerify
        && object.spec.groupPriorityMinimum == oldObject.spec.groupPriorityMinimum
        && object.spec.versionPriority == oldObject.spec.versionPriority
        && object.?metadata.labels == oldObject.?metadata.labels
        && object.?metadata.annotations == oldObject.?metadata.annotations
        && object.?metadata.finalizers == oldObject.?metadata.finalizers
        && object.?metadata.ownerReferences == oldObject.?metadata.ownerReferences)
      message: virt-scout may change the caBundle of its APIService and nothing else
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-api
spec:
  policyName: virt-scout-aggregator-api
  validationActions: [Deny]
---
# With `patch` on VMIs he could change any annotation that others act on. This leaves the mark by which KubeVirt moves a
# VM away from the node that it runs on, and two annotations: one makes KubeVirt look at a VMI again, and the other
# selects it for the webhook failure.virt-scout.io.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-vmis
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [virtualmachineinstances, virtualmachineinstances/status]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  variables:
    - name: ours
      expression: "['virt-scout.io/released', 'virt-scout.io/evacuating-until']"
    - name: notesBefore
      expression: oldObject.?metadata.annotations.orValue({})
    - name: notesAfter
      expression: object.?metadata.annotations.orValue({})
    - name: statusBefore
      expression: oldObject.?status.orValue({})
    - name: statusAfter
      expression: object.?status.orValue({})
  validations:
    - expression: request.operation == 'UPDATE' && request.?subResource.orValue('') == ''
      message: virt-scout's aggregator may update VMIs, but may not create or delete them
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.notesAfter.all(k, k in variables.ours ||
        (k in variables.notesBefore && variables.notesBefore[k] == variables.notesAfter[k]))
        && variables.notesBefore.all(k, k in variables.ours || k in variables.notesAfter))
      messageExpression: "'virt-scout may change only these VMI annotations: ' + variables.ours.join(' and ')"
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.statusAfter.all(k, k == 'evacuationNodeName' ||
        (k in variables.statusBefore && variables.statusBefore[k] == variables.statusAfter[k]))
        && variables.statusBefore.all(k, k == 'evacuationNodeName' || k in variables.statusAfter))
      message: virt-scout may change only evacuationNodeName in the status of a VMI
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        variables.statusAfter.?evacuationNodeName.orValue('')
        in [variables.statusBefore.?evacuationNodeName.orValue(''), variables.statusBefore.?nodeName.orValue('')]
      message: virt-scout may mark a VMI for evacuation only from its current node
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.?spec == oldObject.?spec
        && object.?metadata.labels == oldObject.?metadata.labels
        && object.?metadata.finalizers == oldObject.?metadata.finalizers
        && object.?metadata.ownerReferences == oldObject.?metadata.ownerReferences)
      message: virt-scout may change a VMI's evacuation mark and its own annotation and nothing else
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-vmis
spec:
  policyName: virt-scout-aggregator-vmis
  validationActions: [Deny]
---
# Of migrations he makes plain ones, and takes back what has not ended. On all of them he writes who wanted them, and how
# they ended, and nothing else.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-migrations
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [virtualmachineinstancemigrations, virtualmachineinstancemigrations/status]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  variables:
    - name: ours
      expression: >-
        ['virt-scout.io/migration-cause', 'virt-scout.io/requested-by', 'virt-scout.io/migration-mode',
        'virt-scout.io/migration-stats', 'virt-scout.io/preflight-result']
    - name: notesBefore
      expression: oldObject.?metadata.annotations.orValue({})
    - name: notesAfter
      expression: object.?metadata.annotations.orValue({})
  validations:
    - expression: >-
        request.operation != 'UPDATE' || object.?status == oldObject.?status ||
        (has(object.status) && has(oldObject.status) && oldObject.status.all(k, k in object.status)
        && object.status.all(k, k == 'preFlightCheckResult' ||
        (k in oldObject.status && oldObject.status[k] == object.status[k])))
      message: virt-scout's aggregator may change only preFlightCheckResult in the status of a migration
      reason: Forbidden
    - expression: >-
        request.operation != 'CREATE' ||
        (object.metadata.name.startsWith('virt-scout-') && has(object.spec.vmiName)
        && object.spec.all(k, k in ['vmiName', 'addedNodeSelector']))
      message: a migration created by virt-scout must be named virt-scout-… and may specify only its VMI
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.notesAfter.all(k, k in variables.ours ||
        (k in variables.notesBefore && variables.notesBefore[k] == variables.notesAfter[k]))
        && variables.notesBefore.all(k, k in variables.ours || k in variables.notesAfter))
      messageExpression: "'virt-scout may change only these migration annotations: ' + variables.ours.join(', ')"
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (variables.notesAfter[?'virt-scout.io/migration-cause'].orValue('user') in ['user', 'drain', 'descheduler',
        'node-pressure', 'forecast', 'shutdown', 'taint', 'preemption', 'launcher-update', 'hotplug', 'volume',
        'cross-cluster']
        && variables.notesAfter[?'virt-scout.io/migration-mode'].orValue('PreCopy') in ['PreCopy', 'PostCopy', 'Paused']
        && variables.notesAfter[?'virt-scout.io/requested-by'].orValue('').size() <= 253)
      message: virt-scout must use known values for the requester and the mode of a migration
      reason: Forbidden
    - expression: >-
        request.operation != 'UPDATE' ||
        (object.?spec == oldObject.?spec
        && object.?metadata.labels == oldObject.?metadata.labels
        && object.?metadata.finalizers == oldObject.?metadata.finalizers
        && object.?metadata.ownerReferences == oldObject.?metadata.ownerReferences)
      message: virt-scout may change its own annotations on a migration and nothing else
      reason: Forbidden
    - expression: >-
        request.operation != 'DELETE' || !(oldObject.?status.phase.orValue('') in ['Succeeded', 'Failed'])
      message: virt-scout may not delete a migration that has ended
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-migrations
spec:
  policyName: virt-scout-aggregator-migrations
  validationActions: [Deny]
---
# Of pods he removes targets of migrations, and evicts launchers: KubeVirt's webhook is asked about those by name.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-pods
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [""]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [pods, pods/eviction]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  validations:
    - expression: >-
        (request.operation == 'CREATE' && request.?subResource.orValue('') == 'eviction')
        || (request.operation == 'DELETE' && request.?subResource.orValue('') == '')
      message: virt-scout's aggregator may not create or update pods
      reason: Forbidden
    - expression: request.operation != 'CREATE' || request.name.startsWith('virt-launcher')
      message: virt-scout may evict only launcher pods
      reason: Forbidden
    # No pod has this version. KubeVirt's webhook still turns the eviction into a migration, but one that the webhook
    # lets pass fails with a conflict instead of deleting the pod.
    - expression: >-
        request.operation != 'CREATE' || request.?dryRun.orValue(false)
        || object.?deleteOptions.?preconditions.?resourceVersion.orValue('') == '1'
      message: virt-scout's evictions must not be able to delete a pod
      reason: Forbidden
    - expression: >-
        request.operation != 'DELETE' ||
        (oldObject.?metadata.labels['kubevirt.io'].orValue('') == 'virt-launcher'
        && oldObject.?metadata.labels['kubevirt.io/migrationJobUID'].orValue('') != '')
      message: virt-scout may delete only the target pods of migrations
      reason: Forbidden
    # A target keeps that label for life. KubeVirt annotates it when the guest starts to run there, and then copies the
    # VMI's label kubevirt.io/nodeName, which named the source node until then.
    - expression: >-
        request.operation != 'DELETE' ||
        (!('kubevirt.io/migration-target-ready-timestamp' in oldObject.metadata.?annotations.orValue({}))
        && oldObject.?metadata.labels['kubevirt.io/nodeName'].orValue('-') != oldObject.spec.?nodeName.orValue(''))
      message: virt-scout may not delete a pod in which a VM runs
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-pods
spec:
  policyName: virt-scout-aggregator-pods
  validationActions: [Deny]
---
# Of the plugins of KubeVirt he keeps one, which asks our agents before a VM is stopped, and nothing else: a plugin may
# change every VM that starts, and one whose condition fails keeps every VM from being stopped.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-plugin
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [plugin.kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [plugins, plugins/*]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  variables:
    - name: hooks
      expression: object.?spec.nodeHooks.orValue([])
    - name: specBefore
      expression: oldObject.?spec.orValue({})
  validations:
    - expression: >-
        object.metadata.name == 'virt-scout' && object.?spec.orValue({}).all(k, k == 'nodeHooks' ||
        (request.operation == 'UPDATE' && k in variables.specBefore && variables.specBefore[k] == object.spec[k]))
        && (object.?metadata.finalizers.orValue([]).size() == 0 || (request.operation == 'UPDATE'
        && object.?metadata.finalizers == oldObject.?metadata.finalizers))
      message: virt-scout's plugin may contain a node hook and nothing else
      reason: Forbidden
    - expression: >-
        variables.hooks.size() == 1 && variables.hooks.all(h,
        h.socket == '/var/run/kubevirt/plugins/virt-scout.sock' && h.permittedHooks in [['PreVMStop'], ['OnVMStop']]
        && h.?failureStrategy.orValue('') == 'Fail' && h.?timeout.orValue('') == '5s'
        && (h.?condition.orValue('').matches('^vmi[.]status[.]phase == "Running" && !has[(]vmi[.]metadata[.]deletionTimestamp[)]( &&
        ![(]vmi[.]status[.]nodeName in \\[("[a-z0-9.-]+"(, )?)+\\][)])?$')
        || h.permittedHooks == ['OnVMStop']
        && h.?condition.orValue('').matches('^vmi[.]Status[.]Phase == "Running" && !has[(]vmi[.]DeletionTimestamp[)]( &&
        ![(]vmi[.]Status[.]NodeName in \\[("[a-z0-9.-]+"(, )?)+\\][)])?$')))
      message: virt-scout's node hook may only call its agents about running VMs that are being stopped
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-plugin
spec:
  policyName: virt-scout-aggregator-plugin
  validationActions: [Deny]
---
# Of migration policies he makes those for single moves, each for one namespace and one node. He removes these, and those
# of users that say themselves when they end; whether that time is over a fence cannot tell.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: virt-scout-aggregator-policies
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [migrations.kubevirt.io]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: [migrationpolicies, migrationpolicies/status]
  matchConditions:
    - name: by-the-aggregator
      expression: request.userInfo.username.matches('^system:serviceaccount:[^:]+:virt-scout-aggregator$')
  variables:
    - name: policy
      expression: "request.operation == 'DELETE' ? oldObject : object"
    - name: moveOf
      expression: variables.policy.?metadata.labels['virt-scout.io/move-of'].orValue('')
    - name: isOfMove
      expression: variables.moveOf != '' && variables.policy.metadata.name == 'virt-scout-move-' + variables.moveOf
    - name: isTuned
      expression: >-
        variables.policy.?metadata.labels['virt-scout.io/tune'].orValue('') == 'true'
        && variables.policy.?metadata.annotations['virt-scout.io/expires'].orValue('') != ''
    - name: selectors
      expression: variables.policy.?spec.selectors.orValue({})
  validations:
    - expression: request.operation in ['CREATE', 'DELETE'] && request.?subResource.orValue('') == ''
      message: virt-scout's aggregator may create and delete migration policies, but may not update them
      reason: Forbidden
    - expression: request.operation != 'CREATE' || variables.isOfMove
      message: a migration policy created by virt-scout must be named virt-scout-move-… and labelled with the uid of its VMI
      reason: Forbidden
    - expression: request.operation != 'DELETE' || variables.isOfMove || variables.isTuned
      message: virt-scout may delete only the policies of single migrations, and those labelled virt-scout.io/tune that have an expiry
      reason: Forbidden
    - expression: >-
        request.operation != 'CREATE' ||
        (variables.selectors.?namespaceSelector['kubernetes.io/metadata.name'].orValue('') != ''
        && variables.selectors.?virtualMachineInstanceSelector['kubevirt.io/nodeName'].orValue('') != '')
      message: a migration policy created by virt-scout must select one namespace and one node
      reason: Forbidden
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: virt-scout-aggregator-policies
spec:
  policyName: virt-scout-aggregator-policies
  validationActions: [Deny]
