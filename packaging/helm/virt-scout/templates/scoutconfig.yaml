{{- /* SPDX-License-Identifier: Apache-2.0
It has only the fields that the values set, so that kubectl and `scoutctl trust import` can own the others. */ -}}
{{- $mode := .Values.evacuation.mode -}}
{{- if kindIs "bool" $mode -}}{{- $mode = "off" -}}{{- end -}}
{{- $spec := deepCopy (.Values.scoutConfig.spec | default dict) -}}
{{- if hasKey ($spec.evacuation | default dict) "mode" -}}
  {{- fail "set evacuation.mode instead of scoutConfig.spec.evacuation.mode" -}}
{{- end -}}
{{- if $mode -}}{{- $spec = merge $spec (dict "evacuation" (dict "mode" $mode)) -}}{{- end -}}
{{- with .Values.evacuation.plugin -}}{{- $spec = mergeOverwrite $spec (dict "evacuation" (dict "plugin" .)) -}}{{- end -}}
{{- if include "virt-scout.exporterFlag" (list . "only") -}}
  {{- if or $spec .Values.preflight.enabled -}}
    {{- fail "evacuation.mode, evacuation.plugin, scoutConfig.spec and preflight.enabled need the agents; set exporter.only=false" -}}
  {{- end -}}
{{- else if .Values.scoutConfig.create -}}
  {{- $config := include "virt-scout.read" (list . "scoutconfig.yaml") | fromJsonArray | first -}}
  {{- include "virt-scout.print" (list . (set $config "spec" $spec)) -}}
{{- else if $spec -}}
  {{- fail "evacuation.mode, evacuation.plugin and scoutConfig.spec need scoutConfig.create=true; set them in your own ScoutConfig instead" -}}
{{- end -}}
