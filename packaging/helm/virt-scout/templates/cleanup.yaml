{{- /* SPDX-License-Identifier: Apache-2.0
Runs `scoutctl cleanup` after Helm has deleted the release, when the aggregators have lost their rights.
It runs in the release's namespace, because virt-scout's own may be gone by then. */ -}}
{{- define "virt-scout.cleanupObjects" -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: virt-scout-cleanup
  namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  name: virt-scout-cleanup
rules:
  - apiGroups: [apps]
    resources: [deployments]
    resourceNames: [virt-scout-aggregator]
    verbs: [list]
  - apiGroups: [rbac.authorization.k8s.io]
    resources: [clusterrolebindings]
    resourceNames: [virt-scout-aggregator]
    verbs: [list]
  - apiGroups: [""]
    resources: [nodes]
    verbs: [list, patch]
  - apiGroups: [migrations.kubevirt.io]
    resources: [migrationpolicies]
    verbs: [list, delete]
  - apiGroups: [plugin.kubevirt.io]
    resources: [plugins]
    resourceNames: [virt-scout]
    verbs: [list, delete]
  - apiGroups: [apiregistration.k8s.io]
    resources: [apiservices]
    resourceNames: [v1alpha1.query.virt-scout.io]
    verbs: [list, delete]
  - apiGroups: [admissionregistration.k8s.io]
    resources: [mutatingwebhookconfigurations, validatingwebhookconfigurations]
    resourceNames: [virt-scout-first, virt-scout-grace, virt-scout-target, virt-scout-policies]
    verbs: [list, delete]
  - apiGroups: [apiextensions.k8s.io]
    resources: [customresourcedefinitions]
    resourceNames: [cpuprofiles.virt-scout.io, migrationpreflights.virt-scout.io, scoutconfigs.virt-scout.io]
    verbs: [list, delete]
  # A Role cannot be created in a namespace that is being deleted.
  - apiGroups: [coordination.k8s.io]
    resources: [leases]
    resourceNames: [virt-scout-aggregator]
    verbs: [list, delete]
  - apiGroups: [""]
    resources: [configmaps, secrets]
    resourceNames: [virt-scout-ca]
    verbs: [list, delete]
  {{- if eq .Values.distribution "openshift" }}
  - apiGroups: [security.openshift.io]
    resources: [securitycontextconstraints]
    resourceNames: [nonroot-v2]
    verbs: [use]
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  name: virt-scout-cleanup
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: virt-scout-cleanup
subjects:
  - kind: ServiceAccount
    name: virt-scout-cleanup
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: virt-scout-cleanup
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook-weight: "1"
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 3
  # A Job that cannot start must not run at some later time. This is below Helm's default timeout.
  activeDeadlineSeconds: 280
  ttlSecondsAfterFinished: 3600
  template:
    metadata: {}
    spec:
      serviceAccountName: virt-scout-cleanup
      restartPolicy: Never
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        runAsGroup: 65532
        seccompProfile:
          type: RuntimeDefault
      containers:
        - name: cleanup
          command: [scoutctl, cleanup, {{ print "--namespace=" .Values.namespace.name | quote }}]
          resources:
            requests: {cpu: 10m, memory: 32Mi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop: [ALL]
{{- end -}}

{{- /* kubectl would start a hook at once, so by default `helm template` prints none. `lookup` finds nothing there. */ -}}
{{- $when := .Values.uninstallJob | default "auto" -}}
{{- if include "virt-scout.exporterFlag" (list . "only") -}}{{- $when = "never" -}}{{- end -}}
{{- if or (eq $when "always") (and (eq $when "auto") (lookup "v1" "Namespace" "" "kube-system")) -}}
  {{- $objects := list -}}
  {{- /* The Job's account gets the aggregator's limits on nodes and MigrationPolicies. */ -}}
  {{- range include "virt-scout.read" (list . "base/fences.yaml") | replace "virt-scout-aggregator" "virt-scout-cleanup" | fromJsonArray -}}
    {{- if has .metadata.name (list "virt-scout-cleanup-nodes" "virt-scout-cleanup-policies") -}}
      {{- $objects = append $objects . -}}
    {{- end -}}
  {{- end -}}
  {{- range include "virt-scout.cleanupObjects" . | splitList "\n---\n" -}}
    {{- $objects = append $objects (fromYaml .) -}}
  {{- end -}}

  {{- $template := (last $objects).spec.template -}}
  {{- $aggregator := include "virt-scout.read" (list . "base/aggregator.yaml") | fromJsonArray | first -}}
  {{- $_ := set $template.spec "affinity" (pick $aggregator.spec.template.spec.affinity "nodeAffinity") -}}
  {{- $placement := pick .Values.aggregator "nodeSelector" "tolerations" -}}
  {{- $_ := set $placement "affinity" (pick (.Values.aggregator.affinity | default dict) "nodeAffinity") -}}
  {{- include "virt-scout.place" (list . $template.spec $placement) -}}
  {{- include "virt-scout.setImage" (list . $template.spec) -}}
  {{- include "virt-scout.addMetadata" (list $template "labels" .Values.commonLabels) -}}

  {{- $hook := dict "helm.sh/hook" "post-delete" "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded" -}}
  {{- range $objects -}}
    {{- include "virt-scout.addMetadata" (list . "annotations" $hook) -}}
    {{- include "virt-scout.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
