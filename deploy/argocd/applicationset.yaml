# Argo CD: the chart in the Kubernetes cluster of each region, and changes in one region after the other. This needs progressive
# syncs, which are a switch of the ApplicationSet controller.
#
# A new cluster begins with its first region alone and found: true. The next commit sets found: false, and then come the others.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata: { name: atoll, namespace: argocd }
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators:
    - list:
        elements:
          - { region: eu-west, found: false, join: "atoll-us-east-0.us-east.atoll.example.com:7401" }
          - { region: us-east, found: false, join: "atoll-eu-west-0.eu-west.atoll.example.com:7401" }
  strategy:
    type: RollingSync
    rollingSync:
      steps:
        - matchExpressions: [{ key: region, operator: In, values: [eu-west] }]
        - matchExpressions: [{ key: region, operator: In, values: [us-east] }]
  template:
    metadata: { name: "atoll-{{ .region }}", labels: { region: "{{ .region }}" } }
    spec:
      project: default
      # The name under which Argo CD knows the Kubernetes cluster.
      destination: { name: "{{ .region }}", namespace: atoll }
      source:
        repoURL: https://git.example.com/atolldb.git
        targetRevision: main
        path: deploy/helm
        helm:
          releaseName: "atoll-{{ .region }}"
          values: |
            region: {{ .region }}
            found: {{ .found }}
            join: {{ ternary (list) (list .join) .found | toJson }}
            domain: {{ .region }}.atoll.example.com
            tls: { issuer: { name: atoll, kind: ClusterIssuer } }
            settings: { cluster: { id: shop } }
      syncPolicy: { syncOptions: [CreateNamespace=true] }
