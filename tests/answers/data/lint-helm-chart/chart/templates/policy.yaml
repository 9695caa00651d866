# SPDX-License-Identifier: Apache-2.0
{{- range .Values.policies }}
---
apiVersion: migrations.kubevirt.io/v1alpha1
kind: MigrationPolicy
metadata:
  name: {{ .name }}
spec:
  allowAutoConverge: true
  selectors:
    namespaceSelector:
      {{- toYaml .ns | nindent 6 }}
{{- end }}
