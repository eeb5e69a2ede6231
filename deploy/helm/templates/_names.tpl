{{/* The name of everything in this release. Pod names are node names, which have up to 63 characters. */}}
{{- define "atoll.name" -}}
{{- .Release.Name | trunc 50 | trimSuffix "-" }}
{{- end }}

{{/* The headless Service, which gives each pod a name. */}}
{{- define "atoll.nodes" -}}
{{- include "atoll.name" . }}-nodes
{{- end }}

{{/* The domain of the pods' names inside this Kubernetes cluster. */}}
{{- define "atoll.ownDomain" -}}
{{- printf "%s.%s.svc.cluster.local" (include "atoll.nodes" .) .Release.Namespace }}
{{- end }}

{{- define "atoll.domain" -}}
{{- .Values.domain | default (include "atoll.ownDomain" .) }}
{{- end }}

{{- define "atoll.selector" -}}
app.kubernetes.io/name: atolldb
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "atoll.labels" -}}
{{ include "atoll.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ .Chart.Name }}-{{ .Chart.Version }}
{{- end }}

{{/* The Secret with the certificate of all pods. Empty without TLS. */}}
{{- define "atoll.tlsSecret" -}}
{{- if .Values.tls.issuer }}{{ include "atoll.name" . }}-tls{{ else }}{{ .Values.tls.secret }}{{ end }}
{{- end }}

{{/* The settings that all pods share. Those of the values win. */}}
{{- define "atoll.settings" -}}
{{- $settings := dict "region" .Values.region }}
{{- if and .Values.found .Values.join }}
{{- fail "found: true begins a new cluster, and join names one that exists: set only one of them" }}
{{- end }}
{{- if not .Values.found }}
{{- $own := printf "%s.%s.svc:7401" (include "atoll.nodes" .) .Release.Namespace }}
{{- $_ := set $settings "join" (prepend .Values.join $own) }}
{{- end }}
{{- if include "atoll.tlsSecret" . }}
{{- $_ := set $settings "tls" (dict "cert" "/etc/atoll/tls/tls.crt" "key" "/etc/atoll/tls/tls.key" "ca" "/etc/atoll/tls/ca.crt") }}
{{- else }}
{{- $_ := set $settings "insecure" true }}
{{- end }}
{{- if .Values.adminTokenSecret }}
{{- $_ := set $settings "admin_token_file" "/etc/atoll/admin/token" }}
{{- end }}
{{- mergeOverwrite $settings (deepCopy .Values.settings) | toYaml }}
{{- end }}
