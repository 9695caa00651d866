{{- /* SPDX-License-Identifier: Apache-2.0
The objects of daemonset/, which the folder `manifests` links to. Helm installs the folder `crds` by itself. */ -}}
{{- $files := list -}}
{{- range (.Files.Get "manifests/base/kustomization.yaml" | fromYaml).resources -}}
  {{- if not (hasPrefix "crds/" .) -}}{{- $files = append $files (print "base/" .) -}}{{- end -}}
{{- end -}}
{{- if eq .Values.distribution "openshift" -}}
  {{- $files = append $files "overlays/openshift/scc.yaml" -}}
{{- end -}}
{{- if .Values.preflight.enabled -}}
  {{- range without (.Files.Get "manifests/overlays/preflight/kustomization.yaml" | fromYaml).resources "../../base" -}}
    {{- $files = append $files (print "overlays/preflight/" .) -}}
  {{- end -}}
{{- end -}}
{{- if .Values.queryApi.enabled -}}
  {{- $files = append $files "query-api/apiservice.yaml" -}}
{{- end -}}
{{- if include "virt-scout.exporterFlag" (list . "only") -}}
  {{- $files = list "base/namespace.yaml" -}}
{{- end -}}

{{- range $file := $files -}}
  {{- range include "virt-scout.read" (list $ $file) | fromJsonArray -}}
    {{- $wanted := true -}}
    {{- if eq .kind "DaemonSet" -}}
      {{- include "virt-scout.agent" (list $ .) -}}
    {{- else if eq .kind "Deployment" -}}
      {{- include "virt-scout.aggregator" (list $ .) -}}
    {{- else if and (eq .kind "PodDisruptionBudget") (eq (int $.Values.aggregator.replicas) 1) -}}
      {{- /* Otherwise the only replica would block every drain of its node. */ -}}
      {{- $_ := set .spec "minAvailable" 0 -}}
    {{- else if eq .kind "Namespace" -}}
      {{- include "virt-scout.namespace" (list $ .) -}}
      {{- $wanted = include "virt-scout.ownsNamespace" $ -}}
    {{- else if hasSuffix "WebhookConfiguration" .kind -}}
      {{- $wanted = $.Values.webhooks.enabled -}}
    {{- end -}}
    {{- if $wanted -}}{{- include "virt-scout.print" (list $ .) -}}{{- end -}}
  {{- end -}}
{{- end -}}
