{{- with .Values.tls.issuer }}
{{- $service := printf "%s.%s.svc" (include "atoll.name" $) $.Release.Namespace }}
{{- $nodes := printf "%s.%s.svc" (include "atoll.nodes" $) $.Release.Namespace }}
{{- $domain := include "atoll.domain" $ }}
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ include "atoll.name" $ | quote }}
  labels: {{- include "atoll.labels" $ | nindent 4 }}
spec:
  secretName: {{ include "atoll.tlsSecret" $ }}
  issuerRef: {{- toYaml . | nindent 4 }}
  # Nodes are both: they answer clients, and dial each other.
  usages: [server auth, client auth]
  privateKey: { rotationPolicy: Always, algorithm: ECDSA, size: 256 }
  dnsNames:
    - {{ $domain | quote }}
    - {{ printf "*.%s" $domain | quote }}
    {{- if $.Values.domain }}
    # By these names, the pods of this region reach each other.
    - {{ printf "*.%s" (include "atoll.ownDomain" $) | quote }}
    {{- end }}
    # The names by which the first request of a client and of a new pod goes out.
    - {{ $service | quote }}
    - {{ printf "%s.cluster.local" $service | quote }}
    - {{ $nodes | quote }}
    {{- range $.Values.tls.names }}
    - {{ . | quote }}
    {{- end }}
{{- end }}
