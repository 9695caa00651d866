{{- /* SPDX-License-Identifier: Apache-2.0
Each set of rules alerts when its metrics are absent, so it is installed only together with its pods. */ -}}
{{- if .Values.monitoring.enabled -}}
  {{- $folders := list -}}
  {{- $objects := list -}}
  {{- if not (include "virt-scout.exporterFlag" (list . "only")) -}}
    {{- $folders = append $folders "monitoring" -}}
    {{- $metadata := dict "name" "virt-scout-dashboard" "namespace" .Values.namespace.name "labels" (dict "grafana_dashboard" "1") -}}
    {{- $data := dict "virt-scout.json" (.Files.Get "manifests/monitoring/dashboard.json") -}}
    {{- $objects = list (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data) -}}
  {{- end -}}
  {{- if include "virt-scout.exporterFlag" (list . "enabled") -}}
    {{- $folders = append $folders "exporter/monitoring" -}}
  {{- end -}}
  {{- range $folder := $folders -}}
    {{- range ($.Files.Get (printf "manifests/%s/kustomization.yaml" $folder) | fromYaml).resources -}}
      {{- $objects = concat $objects (include "virt-scout.read" (list $ (print $folder "/" .)) | fromJsonArray) -}}
    {{- end -}}
  {{- end -}}
  {{- range $objects -}}
    {{- $_ := mergeOverwrite .metadata (dict "labels" (deepCopy ($.Values.monitoring.labels | default dict))) -}}
    {{- include "virt-scout.print" (list $ .) -}}
  {{- end -}}
{{- end -}}
