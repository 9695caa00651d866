# SPDX-License-Identifier: Apache-2.0
{{- if .Values.host }}
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata:
  name: export
{{- end }}
