# deploy/manual/kubernetes.md describes the installation. FULLNAME below is the release's name, with "-burrow" added
# unless the name contains "burrow".

image:
  # Required. Build the image from deploy/container/Dockerfile and push it to your registry.
  repository: ""
  # Default: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Number of nodes. Each needs a certificate in secrets.nodes. Decommission nodes before you lower this number.
replicas: 3

zone:
  # Where a node gets its zone from:
  #   label   the pod's label topology.kubernetes.io/zone, which Kubernetes sets from version 1.35 on
  #   lookup  an init container reads that label from the Kubernetes node; this adds a ClusterRole
  #   auto    label from version 1.35 on, otherwise lookup
  #   none    all nodes are in one zone, for a Kubernetes cluster without zones
  source: auto
  # Pods stay pending rather than share fewer zones than this.
  minimum: 3
  # For lookup: an image with sh, sed and curl.
  lookupImage: curlimages/curl:8.16.0

# Names of existing secrets.
secrets:
  # tls.crt, tls.key and ca.crt for HTTPS. Default: FULLNAME-tls.
  tls: ""
  # ca.pem, secret-keys, and POD.pem and POD.key for each pod. Default: FULLNAME-nodes.
  nodes: ""

certManager:
  # If set, cert-manager issues and renews secrets.tls. Example: {kind: ClusterIssuer, name: internal}
  issuerRef: {}
  # Names in addition to those of the client service.
  dnsNames: []

# Further node settings, as listed in deploy/manual/reference/settings.md. Example: {log.level: debug, shards: 128}
settings: {}

storage:
  size: 20Gi
  # Default: the cluster's default class. Use a class with volumeBindingMode WaitForFirstConsumer.
  className: ""

# The node derives its threads from the CPU request, and its caches and buffers from the memory limit.
# There is no CPU limit, because throttling delays heartbeats and can cause elections.
resources:
  requests:
    cpu: "1"
    memory: 1Gi
  limits:
    memory: 1Gi

shutdown:
  # Seconds that a terminating pod keeps serving, so that load balancers can remove it first.
  delay: 5
  # Seconds that busy connections then get to finish.
  drain: 10

# Seconds that a restarted pod must be ready before a rolling update stops the next one.
minReadySeconds: 15

service:
  type: ClusterIP
  port: 8443
  annotations: {}

networkPolicy:
  # The ports between nodes are then open only to the pods of this release.
  enabled: true
  # NetworkPolicy peers that may reach the client port and the admin port. An empty list allows all.
  clients: []
  operators: []

# These need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  labels: {}
  # Secret whose entry "token" is a key with the role monitor. Default: FULLNAME-monitor.
  keySecret: ""
  # Name to verify in the HTTPS certificate. Default: FULLNAME.NAMESPACE.svc.
  serverName: ""
  # Verify it with ca.crt of secrets.tls. Set this to false for a public CA; ACME issuers write no ca.crt.
  privateCa: true
prometheusRule:
  # Contents of a rule file: --set-file prometheusRule.rules=deploy/prometheus/alerts.yml
  rules: ""
  labels: {}

# Added to the container and the pod as they are, for example for the credentials or the directory of backups.
extraEnv: []
extraVolumes: []
extraVolumeMounts: []

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
