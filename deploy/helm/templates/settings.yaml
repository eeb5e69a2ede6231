{{- if eq .Values.insecure (ne (include "atoll.tlsSecret" .) "") }}
{{- fail "set either tls.issuer or tls.secret, or insecure: true in a network that you trust" }}
{{- end }}
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "atoll.name" . | quote }}
  labels: {{- include "atoll.labels" . | nindent 4 }}
data:
  atoll.yaml: |
    {{- include "atoll.settings" . | nindent 4 }}
    {{- if and .Values.domain (not (hasKey .Values.settings "peer_addresses")) }}
    # The pods of this region reach each other by the names that Kubernetes gives them. Those follow a pod that moves at once,
    # and the public ones after minutes.
    peer_addresses:
      {{- range until (int .Values.replicas) }}
      {{ include "atoll.name" $ }}-{{ . }}: {{ include "atoll.name" $ }}-{{ . }}.{{ include "atoll.ownDomain" $ }}:7401
      {{- end }}
    {{- end }}
