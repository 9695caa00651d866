{{- /* SPDX-License-Identifier: Apache-2.0
Stops an install or upgrade that would go wrong. `lookup` finds nothing under `helm template`. */ -}}

{{- /* Helm never upgrades the folder `crds`, and an old CRD drops the fields that it does not know. */ -}}
{{- range $path, $_ := .Files.Glob "crds/*.yaml" -}}
  {{- $wanted := $.Files.Get $path | fromYaml -}}
  {{- $live := lookup $wanted.apiVersion $wanted.kind "" $wanted.metadata.name -}}
  {{- if and $live (ne (toJson $live.spec.versions) (toJson $wanted.spec.versions)) -}}
    {{- fail (printf "the CRD %s differs from the chart's. Run this first: helm show crds %s-%s.tgz | kubectl apply --server-side --force-conflicts -f -" $wanted.metadata.name $.Chart.Name $.Chart.Version) -}}
  {{- end -}}
{{- end -}}

{{- $name := .Values.namespace.name -}}
{{- $only := include "virt-scout.exporterFlag" (list . "only") -}}
{{- if and $only (not .Values.exporter.enabled) -}}
  {{- fail "exporter.only needs exporter.enabled=true" -}}
{{- end -}}
{{- /* Without the uninstall Job, virt-handler would keep calling a hook that no agent answers. */ -}}
{{- if and $only (lookup "apps/v1" "Deployment" $name "virt-scout-aggregator") -}}
  {{- fail (printf "the aggregator runs in the namespace %s. Uninstall virt-scout first, or set exporter.only=false" $name) -}}
{{- end -}}

{{- if and (not (include "virt-scout.ownsNamespace" .)) (lookup "v1" "Namespace" "" "kube-system") -}}
  {{- $live := lookup "v1" "Namespace" "" $name -}}
  {{- $level := dig "metadata" "labels" "pod-security.kubernetes.io/enforce" "" $live -}}
  {{- $owner := dig "metadata" "annotations" dict $live -}}
  {{- if and .Release.IsUpgrade (eq (get $owner "meta.helm.sh/release-name") .Release.Name) (ne (get $owner "helm.sh/resource-policy") "keep") -}}
    {{- fail (printf "Helm would delete the namespace %s, which this release created. Keep namespace.create=true, or run this first: kubectl annotate namespace %s helm.sh/resource-policy=keep" $name $name) -}}
  {{- end -}}
  {{- /* Talos enforces baseline by default. OpenShift sets the label by itself. */ -}}
  {{- if and (not $only) (ne $level "privileged") (ne .Values.distribution "openshift") (or $level (eq .Values.distribution "talos")) -}}
    {{- fail (printf "Pod Security would reject the agents in the namespace %s. Create it if necessary, and run this first: kubectl label --overwrite namespace %s pod-security.kubernetes.io/enforce=privileged" $name $name) -}}
  {{- end -}}
{{- end -}}

{{- /* Selectors, admission policies and `scoutctl doctor` read these labels. */ -}}
{{- range list .Values.commonLabels .Values.agent.podLabels .Values.aggregator.podLabels (.Values.exporter | default dict).podLabels | compact -}}
  {{- range $key, $_ := pick . "app.kubernetes.io/name" "helm.sh/chart" "virt-scout.io/backoff" -}}
    {{- fail (printf "the chart sets the label %s. Remove it from commonLabels and podLabels" $key) -}}
  {{- end -}}
{{- end -}}
