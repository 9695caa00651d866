{{/* SPDX-License-Identifier: Apache-2.0 */}}

{{/* What the workloads share. Takes (list $ WORKLOAD VALUES SCC). */}}
{{- define "virt-scout.workload" -}}
  {{- $root := index . 0 -}}
  {{- $template := (index . 1).spec.template -}}
  {{- $values := index . 2 -}}
  {{- $container := first $template.spec.containers -}}
  {{- include "virt-scout.setImage" (list $root $template.spec) -}}
  {{- include "virt-scout.place" (list $root $template.spec $values) -}}
  {{- include "virt-scout.addMetadata" (list $template "labels" $values.podLabels $root.Values.commonLabels) -}}
  {{- include "virt-scout.addMetadata" (list $template "annotations" $values.podAnnotations) -}}
  {{- $_ := set $container "args" (concat $container.args ($values.extraArgs | default list)) -}}
  {{- /* The default CPU request, 100m, must not exceed a user's limit. */ -}}
  {{- $limit := dig "limits" "cpu" "" ($values.resources | default dict) -}}
  {{- if regexMatch "^([0-9]{1,2}m|0?[.]0[0-9]+)$" (toString $limit) -}}
    {{- $_ := set $container.resources.requests "cpu" $limit -}}
  {{- end -}}
  {{- $_ := mergeOverwrite $container.resources ($values.resources | default dict) -}}
  {{- if eq $root.Values.distribution "openshift" -}}
    {{- include "virt-scout.addMetadata" (list $template "annotations" (dict "openshift.io/required-scc" (index . 3))) -}}
  {{- end -}}
{{- end -}}

{{/* Changes the aggregator's Deployment. Takes (list $ DEPLOYMENT). */}}
{{- define "virt-scout.aggregator" -}}
  {{- $root := index . 0 -}}
  {{- $pod := (index . 1).spec.template.spec -}}
  {{- $container := first $pod.containers -}}
  {{- if $root.Values.preflight.enabled -}}
    {{- include "virt-scout.append" (list $container "args" "--listen-peers=[::]:9287") -}}
    {{- include "virt-scout.append" (list $container "ports" (dict "name" "peers" "containerPort" 9287)) -}}
  {{- end -}}
  {{- with $root.Values.aggregator.replicas -}}{{- $_ := set (index $ 1).spec "replicas" (int .) -}}{{- end -}}
  {{- include "virt-scout.workload" (list $root (index . 1) $root.Values.aggregator "nonroot-v2") -}}
{{- end -}}

{{/* Mounts a path of the node, and passes it in the flag of the same name. Takes (list POD NAME PATH TYPE). */}}
{{- define "virt-scout.mount" -}}
  {{- $pod := index . 0 -}}
  {{- $name := index . 1 -}}
  {{- $container := first $pod.containers -}}
  {{- include "virt-scout.append" (list $container "args" (printf "--%s=/%s" $name $name)) -}}
  {{- include "virt-scout.append" (list $container "volumeMounts" (dict "name" $name "mountPath" (print "/" $name) "readOnly" true)) -}}
  {{- include "virt-scout.append" (list $pod "volumes" (dict "name" $name "hostPath" (dict "path" (index . 2) "type" (index . 3)))) -}}
{{- end -}}

{{/* Removes the entry with a name from a list in a map. Takes (list MAP KEY NAME). */}}
{{- define "virt-scout.remove" -}}
  {{- $kept := list -}}
  {{- range get (index $ 0) (index $ 1) -}}
    {{- if ne .name (index $ 2) -}}{{- $kept = append $kept . -}}{{- end -}}
  {{- end -}}
  {{- $_ := set (index $ 0) (index $ 1) $kept -}}
{{- end -}}

{{/* Changes or removes the listener's container. Takes (list POD VALUES). */}}
{{- define "virt-scout.listener" -}}
  {{- $pod := index . 0 -}}
  {{- $values := index . 1 -}}
  {{- $_ := mergeOverwrite (last $pod.containers).resources ($values.resources | default dict) -}}
  {{- if not (dig "enabled" true $values) -}}
    {{- include "virt-scout.remove" (list $pod "containers" "listener") -}}
    {{- /* By the empty flag, `scoutctl doctor` tells this from older manifests. */ -}}
    {{- $args := list -}}
    {{- range (first $pod.containers).args -}}
      {{- $args = append $args (regexReplaceAll "^--events-socket=.*" . "--events-socket=") -}}
    {{- end -}}
    {{- $_ := set (first $pod.containers) "args" $args -}}
  {{- end -}}
{{- end -}}

{{/* Changes the agent's DaemonSet. Takes (list $ DAEMONSET). */}}
{{- define "virt-scout.agent" -}}
  {{- $root := index . 0 -}}
  {{- $values := $root.Values -}}
  {{- $pod := (index . 1).spec.template.spec -}}
  {{- $container := first $pod.containers -}}
  {{- $preset := get ($root.Files.Get "distributions.yaml" | fromYaml) $values.distribution -}}
  {{- $rootDir := $values.kubelet.rootDir | default $preset.rootDir -}}
  {{- $imagesDir := $values.containerRuntime.rootDir | default $preset.imagesDir -}}
  {{- range $pod.volumes -}}
    {{- if and $rootDir (eq .name "pods") -}}
      {{- $_ := set .hostPath "path" (clean (print $rootDir "/pods")) -}}
    {{- else if and $imagesDir (eq .name "images") -}}
      {{- $_ := set .hostPath "path" (clean (print $imagesDir "/virt-scout")) -}}
    {{- end -}}
  {{- end -}}
  {{- if $preset.verifyKubelet -}}
    {{- include "virt-scout.append" (list $container "args" "--kubelet-ca=/var/run/secrets/kubelet/ca.crt") -}}
  {{- end -}}
  {{- with $values.kubelet.configFile | default $preset.configFile -}}
    {{- include "virt-scout.mount" (list $pod "kubelet-config" . "File") -}}
  {{- end -}}
  {{- with $values.kubelet.configDir | default $preset.configDir -}}
    {{- include "virt-scout.mount" (list $pod "kubelet-config-dir" . "DirectoryOrCreate") -}}
  {{- end -}}
  {{- if eq $values.distribution "talos" -}}
    {{- include "virt-scout.remove" (list $pod "volumes" "dbus") -}}
    {{- include "virt-scout.remove" (list $container "volumeMounts" "dbus") -}}
    {{- range $pod.containers -}}{{- $_ := unset .securityContext "seLinuxOptions" -}}{{- end -}}
  {{- end -}}
  {{- /* After --reuse-values from 0.8.0, there is no such value. */ -}}
  {{- include "virt-scout.listener" (list $pod ($values.listener | default dict)) -}}
  {{- if $values.preflight.enabled -}}
    {{- include "virt-scout.append" (list $container "args" "--listen-grpc=[::]:9290") -}}
    {{- include "virt-scout.append" (list $container "ports" (dict "name" "probes" "containerPort" 9290)) -}}
  {{- end -}}
  {{- include "virt-scout.workload" (list $root (index . 1) $values.agent "privileged") -}}
{{- end -}}

{{/* Changes the Namespace. Takes (list $ NAMESPACE). */}}
{{- define "virt-scout.namespace" -}}
  {{- $values := (index . 0).Values -}}
  {{- $metadata := (index . 1).metadata -}}
  {{- $_ := set $metadata "name" $values.namespace.name -}}
  {{- if include "virt-scout.exporterFlag" (list (index . 0) "only") -}}
    {{- $_ := set $metadata.labels "pod-security.kubernetes.io/enforce" "restricted" -}}
  {{- else if eq $values.distribution "openshift" -}}
    {{- $_ := set $metadata "annotations" (dict "openshift.io/node-selector" "") -}}
    {{- $_ := set $metadata.labels "security.openshift.io/scc.podSecurityLabelSync" "false" -}}
    {{- $_ := set $metadata.labels "pod-security.kubernetes.io/audit" "privileged" -}}
    {{- $_ := set $metadata.labels "pod-security.kubernetes.io/warn" "privileged" -}}
  {{- end -}}
{{- end -}}
