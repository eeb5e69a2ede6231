# Gives each pod a name. Nodes need it before they are ready, because they wait for each other.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "atoll.nodes" . }}
  labels: {{- include "atoll.labels" . | nindent 4 }}
  {{- with .Values.domain }}
  annotations:
    external-dns.alpha.kubernetes.io/hostname: {{ . }}
    external-dns.alpha.kubernetes.io/ttl: "30"
  {{- end }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "atoll.selector" . | nindent 4 }}
  ports:
    - { name: grpc, port: 7400, targetPort: client, appProtocol: grpc }
    - { name: peer, port: 7401, targetPort: peer, appProtocol: grpc }
    - { name: admin, port: 7402, targetPort: admin }
---
# What clients connect to first. From there they learn the names of all pods.
apiVersion: v1
kind: Service
metadata:
  name: {{ include "atoll.name" . | quote }}
  labels: {{- include "atoll.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "atoll.selector" . | nindent 4 }}
  ports:
    - { name: grpc, port: 7400, targetPort: client, appProtocol: grpc }
