{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if .Values.monitoring.enabled -}}
  {{- $objects := list -}}
  {{- range (.Files.Get "manifests/monitoring/kustomization.yaml" | fromYaml).resources -}}
    {{- $objects = concat $objects (include "virt-scout.read" (list $ (print "monitoring/" .)) | fromJsonArray) -}}
  {{- end -}}
  {{- $metadata := dict "name" "virt-scout-dashboard" "namespace" .Values.namespace.name "labels" (dict "grafana_dashboard" "1") -}}
  {{- $data := dict "virt-scout.json" (.Files.Get "manifests/monitoring/dashboard.json") -}}
  {{- range append $objects (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data) -}}
    {{- $_ := mergeOverwrite .metadata (dict "labels" (deepCopy ($.Values.monitoring.labels | default dict))) -}}
    {{- include "virt-scout.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
