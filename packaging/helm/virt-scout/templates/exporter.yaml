{{- /* SPDX-License-Identifier: Apache-2.0 */ -}}
{{- if include "virt-scout.exporterFlag" (list . "enabled") -}}
  {{- $values := .Values.exporter -}}
  {{- $objects := include "virt-scout.read" (list . "exporter/exporter.yaml") | fromJsonArray -}}
  {{- $deployment := last $objects -}}
  {{- $pod := $deployment.spec.template.spec -}}
  {{- $container := first $pod.containers -}}
  {{- with $values.accept -}}
    {{- /* The exporter reads the file for each check, so a change needs no restart. */ -}}
    {{- $metadata := dict "name" "virt-scout-exporter" "namespace" $.Values.namespace.name -}}
    {{- $data := dict "accept.yaml" (toYaml (dict "accept" .)) -}}
    {{- $objects = append $objects (dict "apiVersion" "v1" "kind" "ConfigMap" "metadata" $metadata "data" $data) -}}
    {{- $_ := set $pod "volumes" (list (dict "name" "accept" "configMap" (dict "name" $metadata.name))) -}}
    {{- $_ := set $container "volumeMounts" (list (dict "name" "accept" "mountPath" "/etc/virt-scout" "readOnly" true)) -}}
    {{- include "virt-scout.append" (list $container "args" "--accept=/etc/virt-scout/accept.yaml") -}}
  {{- end -}}
  {{- if $values.ignoreAcceptAnnotations -}}
    {{- include "virt-scout.append" (list $container "args" "--ignore-accept-annotations") -}}
  {{- end -}}
  {{- if eq .Values.distribution "openshift" -}}
    {{- /* The default SCC assigns the user. */ -}}
    {{- $_ := set $pod "securityContext" (omit $pod.securityContext "runAsUser" "runAsGroup") -}}
  {{- end -}}
  {{- include "virt-scout.workload" (list . $deployment $values "restricted-v2") -}}
  {{- range $objects -}}{{- include "virt-scout.print" (list $ .) -}}{{- end -}}
{{- end -}}
