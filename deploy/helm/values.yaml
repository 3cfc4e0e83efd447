# docs/guide/kubernetes.md explains these values.

# A change joins or drains members. With autoscaling it is only the number at the installation.
nodes: 3
# The copies of each key at the installation. Leave it as it is then: `henge cluster replicas` changes their number.
replicas: 3

autoscaling:
  enabled: false
  minNodes: 0  # 0: as many as replicas
  maxNodes: 10
  # A load above one of these targets adds a node. 0: no such target.
  cpuPercent: 70  # of resources.requests.cpu, on the average node
  diskPercent: 70  # on the fullest node
  requestsPerSecond: 0  # on the average node
  interval: 10s  # between two looks at the cluster
  window: 1m  # over which the load is measured
  coolDown: 5m  # between two changes
  timeout: 30m  # for a new pod to get a machine and a disk, and to join
  stateSize: 1Gi  # of the volume for one small file: the least that disk.storageClass allows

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
# Fields that replace the chart's in the securityContext of all pods, such as runAsUser.
podSecurityContext: {}
# true: the pods name no user and no group, so that the platform assigns them. auto: if the cluster is OpenShift.
openshift: auto
clusterDomain: cluster.local
# Of the nodes.
serviceAccount:
  create: true
  name: ""  # empty: that of the StatefulSet
  annotations: {}  # such as the role of a web identity

auth:
  # A secret with the keys password and admin-password. Empty: the chart makes one.
  existingSecret: ""
  # Further sections of the access file.
  extraAccess: ""

tls:
  # false: clients talk in plain text, passwords too. Members encrypt in any case.
  clients: true
  # "1.2" admits older clients.
  minVersion: "1.3"
  # Secrets with the keys tls.crt, tls.key and ca.crt. Empty: the chart or cert-manager makes them.
  existingClientSecret: ""
  existingPeerSecret: ""
  certManager:
    enabled: false
    # The issuer of the certificate that clients see, such as {kind: ClusterIssuer, name: company}. Empty: the chart's own.
    issuerRef: {}
  # Further names and IP addresses under which clients reach the nodes.
  extraHosts: []

service:
  type: ClusterIP
  annotations: {}

# The settings resp_standalone and resp_sentinel_public.
resp:
  standalone: false
  sentinelPublic: false

# The link port, by which this cluster shares buckets with others.
site:
  enabled: false
  name: ""  # such as east
  # A secret with the keys tls.crt, tls.key and ca.crt. Empty: the chart or cert-manager makes one, with its own authority.
  existingSecret: ""
  # The authorities of the other sites as PEM, unless ca.crt has them.
  otherAuthorities: ""
  service:
    type: ClusterIP
    annotations: {}
    loadBalancerSourceRanges: []

memcached:
  enabled: false
  maxMemory: 128MiB

# They are created if they are missing, and never changed or dropped. For example:
#   - {name: locks, kind: linearizable}
#   - {name: pages, kind: cache, maxMemory: 128MiB, redisDb: 1}
buckets: []

# Further settings of docs/reference/configuration.md, such as background.rate: 200MiB.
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
  # The setting s3.ca: a secret or a config map with the authorities of the store's certificate.
  ca: {secret: "", configMap: "", key: ca.crt}
  existingSecret: ""  # with the keys AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY
  existingClaim: ""  # instead of a url: a volume that all nodes can write
  schedule: ""  # as for cron, such as "0 3 * * *". Empty: only by hand
  keepDaily: 7
  keepWeekly: 4
