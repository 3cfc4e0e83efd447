# docs/kubernetes.md explains these values.

# A change joins or drains members.
nodes: 3
# The copies of each key. It can't change after the installation.
replicas: 3

image:
  repository: henge
  tag: ""  # empty: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []  # their names

# Of each node. Neither can change after the installation: resize the claims themselves.
disk:
  size: 20Gi
  storageClass: ""  # empty: the cluster's default

resources:
  requests: {cpu: 500m, memory: 1Gi}
  limits: {memory: 1Gi}

# Spreads the pods over the zones, and the copies of each key over those. Needs Kubernetes 1.35, which labels each pod
# with its zone.
zones:
  enabled: false
nodeSelector: {}
tolerations: []
priorityClassName: ""
podAnnotations: {}
serviceAccount:
  annotations: {}  # such as the role of a web identity

auth:
  # A secret with the keys password and admin-password. Empty: the chart makes one.
  existingSecret: ""
  # Further sections of the access file.
  extraAccess: ""

tls:
  # false: clients talk in plain text, passwords too. Members encrypt in any case.
  clients: true
  # Secrets with the keys tls.crt, tls.key and ca.crt. Empty: the chart or cert-manager makes them.
  existingClientSecret: ""
  existingPeerSecret: ""
  certManager:
    enabled: false
    # The issuer of the certificate that clients see, such as {kind: ClusterIssuer, name: company}. Empty: the chart's own.
    issuerRef: {}
  # Further names under which clients reach the nodes.
  extraHosts: []

service:
  type: ClusterIP
  annotations: {}

memcached:
  enabled: false
  maxMemory: 128MiB

# They are created if they are missing, and never changed or dropped. For example:
#   - {name: locks, kind: linearizable}
#   - {name: pages, kind: cache, maxMemory: 128MiB, redisDb: 1}
buckets: []

# Further settings of docs/configuration.md, such as background.rate: 200MiB.
settings: {}

monitoring:
  # A ServiceMonitor and a PrometheusRule with the alerts. Needs the Prometheus operator.
  enabled: false
  labels: {}  # by which your Prometheus selects them
  interval: 30s

backup:
  url: ""  # s3://BUCKET/PREFIX
  endpoint: ""  # of another store than AWS's
  region: ""
  existingSecret: ""  # with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
  existingClaim: ""  # instead of a url: a volume that all nodes can write
  schedule: ""  # as for cron, such as "0 3 * * *". Empty: only by hand
  keepDaily: 7
  keepWeekly: 4
