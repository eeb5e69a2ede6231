# The region that these pods serve, such as eu-west. Required.
region: ""

replicas: 3

# true for the very first installation of a cluster: one pod starts, and is the cluster. Then false, and all others join it.
found: false

# Addresses of members in other regions, host:port. A pod with an empty volume asks them and the pods of its own region to
# let it join. Required for the first pods of a further region.
join: []

# Pods are reached at POD.DOMAIN by each other and by clients. The default is the name that Kubernetes gives them. If other
# regions are in other Kubernetes clusters, give a domain that all of them resolve; ExternalDNS is told to fill it.
domain: ""

# true where pods have IPv6 addresses, alone or beside those of IPv4: the nodes listen on both. With false, they listen on IPv4 alone.
ipv6: false

# Further settings of the nodes, as in docs/configuration.md. For example:
# settings: { cluster: { id: shop }, auth: required, buckets: { sessions: { default_ttl_ms: 1800000 } } }
settings: {}

# Set one of the three.
tls:
  # Where cert-manager gets certificates: { name, kind, group }.
  issuer: {}
  # Or a Secret with tls.crt, tls.key and ca.crt. The certificate has the names by which pods and clients reach each other. For a release
  # NAME in the namespace SPACE (`helm template` with an issuer shows them for yours):
  #   NAME.SPACE.svc, NAME.SPACE.svc.cluster.local, NAME-nodes.SPACE.svc, NAME-nodes.SPACE.svc.cluster.local,
  #   *.NAME-nodes.SPACE.svc.cluster.local, and with a domain also DOMAIN and *.DOMAIN
  secret: ""
  # Further names for the certificate of cert-manager, such as that of a load balancer.
  names: []
# Or no TLS: whoever reaches a pod can read and write everything.
insecure: false

# A Secret whose key "token" administers the cluster, to add the first users.
adminTokenSecret: ""

image:
  repository: atolldb
  # The default is the version of the chart's application.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The Service that clients connect to first. From there, the SDK goes on to the pods themselves.
service:
  type: ClusterIP
  annotations: {}

storage:
  # It cannot simply be changed later: see "larger volumes" in docs/deploy.md. Beyond half a gigabyte of data, also set
  # settings.open_tables, raise the memory limit, and take an image with a rebuilt LevelDB: see "A large store" in docs/operating.md.
  size: 20Gi
  # The default is the default class of the Kubernetes cluster.
  className: ""

# A node uses one core, and a little more for its disk. It needs more than 1Gi only while it is overloaded with large values.
resources:
  requests: { cpu: "1", memory: 1Gi }
  limits: { memory: 2Gi }

# DoNotSchedule: each pod has a machine of its own, and zones get equal numbers of pods. ScheduleAnyway: only if possible, for
# clusters with fewer machines or without zones.
spread: DoNotSchedule

podAnnotations: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""

# For the Prometheus Operator.
serviceMonitor:
  enabled: false
  labels: {}
  # The text of a file with alerting rules: --set-file serviceMonitor.rules=FILE
  rules: ""
  # Further fields of its endpoint: with "auth: required" Prometheus needs a user, so give basicAuth or authorization.
  endpoint: {}
