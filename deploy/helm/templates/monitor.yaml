{{- if .Values.serviceMonitor.enabled }}
{{- $tls := include "atoll.tlsSecret" . }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "atoll.name" . | quote }}
  labels:
    {{- include "atoll.labels" . | nindent 4 }}
    {{- with .Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels: {{- include "atoll.selector" . | nindent 6 }}
  endpoints:
    # Only the headless Service has this port.
    - port: admin
      path: /metrics
      {{- if $tls }}
      scheme: https
      tlsConfig:
        serverName: {{ include "atoll.domain" . }}
        ca: { secret: { name: {{ $tls }}, key: ca.crt } }
      {{- end }}
      relabelings:
        # The alerting rules and the dashboard go by these two labels.
        - { targetLabel: job, replacement: atolldb }
        - { targetLabel: region, replacement: {{ .Values.region | quote }} }
        {{- with .Values.serviceMonitor.endpoint.relabelings }}{{ toYaml . | nindent 8 }}{{ end }}
      {{- with omit .Values.serviceMonitor.endpoint "relabelings" }}{{ toYaml . | nindent 6 }}{{ end }}
{{- with .Values.serviceMonitor.rules }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "atoll.name" $ | quote }}
  labels:
    {{- include "atoll.labels" $ | nindent 4 }}
    {{- with $.Values.serviceMonitor.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec: {{- . | nindent 2 }}
{{- end }}
{{- end }}
