{{- $tls := include "atoll.tlsSecret" . }}
{{- $scheme := ternary "HTTPS" "HTTP" (ne $tls "") }}
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "atoll.name" . | quote }}
  labels: {{- include "atoll.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "atoll.nodes" . }}
  replicas: {{ ternary 1 .Values.replicas .Values.found }}
  # After an outage, nodes wait for each other before they are ready, so none may wait to be started.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "atoll.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "atoll.selector" . | nindent 8 }}
      annotations:
        checksum/settings: {{ include "atoll.settings" . | sha256sum }}
        {{- with .Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      # A node has 5 seconds for the requests under way, and 10 to close its store.
      terminationGracePeriodSeconds: 60
      automountServiceAccountToken: false
      enableServiceLinks: false
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with .Values.nodeSelector }}
      nodeSelector: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 1000
        runAsGroup: 1000
        fsGroup: 1000
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: { type: RuntimeDefault }
      topologySpreadConstraints:
        - topologyKey: topology.kubernetes.io/zone
          maxSkew: 1
          whenUnsatisfiable: {{ .Values.spread }}
          labelSelector:
            matchLabels: {{- include "atoll.selector" . | nindent 14 }}
      affinity:
        podAntiAffinity:
          {{- if eq .Values.spread "DoNotSchedule" }}
          requiredDuringSchedulingIgnoredDuringExecution:
            - topologyKey: kubernetes.io/hostname
              labelSelector:
                matchLabels: {{- include "atoll.selector" . | nindent 18 }}
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "atoll.selector" . | nindent 20 }}
          {{- end }}
      containers:
        - name: atoll
          image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [start, --config, /etc/atoll/settings/atoll.yaml]
          env:
            - { name: ATOLL_NODE, valueFrom: { fieldRef: { fieldPath: metadata.name } } }
            # Copies of a key stay on different hosts. A pod is one, because no two of them share a machine, unless spread allows it.
            - { name: ATOLL_HOST, value: $(ATOLL_NODE) }
            # Kubernetes 1.35 and later copy this label to pods. Without it, all nodes count as one zone.
            - { name: ATOLL_ZONE, valueFrom: { fieldRef: { fieldPath: "metadata.labels['topology.kubernetes.io/zone']" } } }
            - { name: ATOLL_ANNOUNCE, value: $(ATOLL_NODE).{{ include "atoll.domain" . }} }
            {{- if .Values.ipv6 }}
            # The image sets these variables to 0.0.0.0, and variables win over the file of settings.
            - { name: ATOLL_LISTEN_CLIENT, value: "[::]:7400" }
            - { name: ATOLL_LISTEN_PEER, value: "[::]:7401" }
            - { name: ATOLL_LISTEN_ADMIN, value: "[::]:7402" }
            {{- end }}
            # For commands in the pod: kubectl exec POD -- atoll admin status
            - { name: ATOLL_ENDPOINT, value: "$(ATOLL_NODE).{{ include "atoll.ownDomain" . }}:7400" }
            {{- if $tls }}
            - { name: ATOLL_CA, value: /etc/atoll/tls/ca.crt }
            {{- end }}
          ports:
            - { name: client, containerPort: 7400 }
            - { name: peer, containerPort: 7401 }
            - { name: admin, containerPort: 7402 }
          # Holds a rolling restart until each node of this pod has caught up and votes. It never ends a node that waits for others.
          startupProbe:
            httpGet: { path: /startupz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 3
            timeoutSeconds: 3
            failureThreshold: 2147483647
          readinessProbe:
            httpGet: { path: /readyz, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 5
            timeoutSeconds: 5
          # Answers while the process runs, whatever its peers do. A busy node has a minute.
          livenessProbe:
            httpGet: { path: /livez, port: admin, scheme: {{ $scheme }} }
            periodSeconds: 10
            timeoutSeconds: 10
            failureThreshold: 6
          resources: {{- toYaml .Values.resources | nindent 12 }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: data, mountPath: /data }
            - { name: settings, mountPath: /etc/atoll/settings, readOnly: true }
            {{- if $tls }}
            - { name: tls, mountPath: /etc/atoll/tls, readOnly: true }
            {{- end }}
            {{- if .Values.adminTokenSecret }}
            - { name: admin, mountPath: /etc/atoll/admin, readOnly: true }
            {{- end }}
      volumes:
        - name: settings
          configMap: { name: {{ include "atoll.name" . | quote }} }
        {{- if $tls }}
        - name: tls
          secret: { secretName: {{ $tls | quote }}, defaultMode: 0440 }
        {{- end }}
        {{- with .Values.adminTokenSecret }}
        - name: admin
          secret: { secretName: {{ . | quote }}, defaultMode: 0440 }
        {{- end }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: { requests: { storage: {{ .Values.storage.size }} } }
---
# One node at a time may be drained. Of three copies, two still make a quorum.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "atoll.name" . | quote }}
  labels: {{- include "atoll.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "atoll.selector" . | nindent 6 }}
