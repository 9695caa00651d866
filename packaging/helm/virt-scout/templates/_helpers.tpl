{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* The objects of a file below daemonset/, in the chosen namespace, as a JSON list. Takes (list $ PATH). */}}
{{- define "virt-scout.read" -}}
  {{- $root := index . 0 -}}
  {{- $path := print "manifests/" (index . 1) -}}
  {{- $text := $root.Files.Get $path | required (print "the chart lacks " $path) -}}
  {{- $text = replace " namespace: virt-scout\n" (printf " namespace: %q\n" $root.Values.namespace.name) $text -}}
  {{- $objects := list -}}
  {{- range splitList "\n---\n" $text -}}
    {{- $object := fromYaml (print . "\n") -}}
    {{- if not $object.kind -}}{{- fail (printf "failed to read %s: %v" $path $object.Error) -}}{{- end -}}
    {{- $objects = append $objects $object -}}
  {{- end -}}
  {{- toJson $objects -}}
{{- end -}}

{{/* Adds labels or annotations to an object or a pod template. Takes (list OBJECT KEY MAP…). Earlier entries win. */}}
{{- define "virt-scout.addMetadata" -}}
  {{- $metadata := (index . 0).metadata -}}
  {{- $key := index . 1 -}}
  {{- $all := dict -}}
  {{- range prepend (slice . 2) (get $metadata $key) | compact | reverse -}}
    {{- range $name, $value := . -}}{{- $_ := set $all $name $value -}}{{- end -}}
  {{- end -}}
  {{- if $all -}}{{- $_ := set $metadata $key $all -}}{{- end -}}
{{- end -}}

{{/* Prints an object as a YAML document. Takes (list $ OBJECT). `scoutctl doctor` reads the label. */}}
{{- define "virt-scout.print" -}}
  {{- $root := index . 0 -}}
  {{- $label := printf "%s-%s" $root.Chart.Name $root.Chart.Version | replace "+" "_" -}}
  {{- include "virt-scout.addMetadata" (list (index . 1) "labels" (dict "helm.sh/chart" $label) $root.Values.commonLabels) -}}
  {{- printf "\n---\n%s\n" (toYaml (index . 1)) -}}
{{- end -}}

{{/* Appends to a list in a map. Takes (list MAP KEY ITEM…). */}}
{{- define "virt-scout.append" -}}
  {{- $_ := set (index . 0) (index . 1) (concat (get (index . 0) (index . 1)) (slice . 2)) -}}
{{- end -}}

{{/* "true" if the namespace belongs to the release. Helm needs its own namespace before and after the release. */}}
{{- define "virt-scout.ownsNamespace" -}}
  {{- if and .Values.namespace.create (ne .Values.namespace.name .Release.Namespace) -}}true{{- end -}}
{{- end -}}

{{/* "true" if a value of `exporter` is. After --reuse-values from 0.8.0, there are none. Takes (list $ KEY). */}}
{{- define "virt-scout.exporterFlag" -}}
  {{- if get ((index . 0).Values.exporter | default dict) (index . 1) -}}true{{- end -}}
{{- end -}}

{{/* Sets the image of a pod spec. Takes (list $ POD). */}}
{{- define "virt-scout.setImage" -}}
  {{- $root := index . 0 -}}
  {{- $pod := index . 1 -}}
  {{- with $root.Values.image -}}
    {{- $version := ternary (print ":" (.tag | default $root.Chart.AppVersion)) (print "@" .digest) (empty .digest) -}}
    {{- $image := dict "image" (print .repository $version) "imagePullPolicy" .pullPolicy -}}
    {{- range $pod.containers -}}{{- $_ := mergeOverwrite . $image -}}{{- end -}}
    {{- range .pullSecrets -}}
      {{- $_ := set $pod "imagePullSecrets" (append ($pod.imagePullSecrets | default list) (dict "name" .)) -}}
    {{- end -}}
  {{- end -}}
{{- end -}}
