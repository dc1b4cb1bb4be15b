# deploy/manual/kubernetes.md describes the installation. FULLNAME below is the release's name, with "-burrow" added
# unless the name contains "burrow". In a parent chart, the dependency's alias takes the place of "burrow".

# A parent chart's defaults. The chart uses these entries, and ignores others:
#   imageRegistry or image.registry             replaces the registry of image.repository and zone.lookupImage
#   imagePullSecrets or image.pullSecretNames   are added to image.pullSecrets
#   defaultStorageClass or storageClass         is the default of storage.className
#   labels                                      are added to commonLabels
global: {}

# The chart ignores this. A parent chart can name it in the condition of its dependency.
enabled: true
# These replace "burrow" in names and labels, FULLNAME, and the release's namespace. Set them only at installation.
nameOverride: ""
fullnameOverride: ""
namespaceOverride: ""
# Added to every object and pod.
commonLabels: {}
commonAnnotations: {}

image:
  # Required. Build the image from deploy/container/Dockerfile and push it to your registry.
  repository: ""
  # If set, this replaces the registry of the repository.
  registry: ""
  # Default: the chart's appVersion.
  tag: ""
  # Example: sha256:4f2a...
  digest: ""
  pullPolicy: IfNotPresent
  # Names of secrets.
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
  # The first pods, this many, stay pending rather than share a zone. Further pods prefer the zone with the fewest.
  minimum: 3
  # For lookup and for the check before an upgrade: an image with curl, sh and the POSIX utilities.
  lookupImage: curlimages/curl:8.16.0

# Names of existing secrets.
secrets:
  # tls.crt, tls.key and ca.crt for HTTPS. Default: FULLNAME-tls.
  tls: ""
  # ca.pem, secret-keys, and POD.pem and POD.key for each pod. Default: FULLNAME-nodes.
  # With certManager.nodeIssuerRef, only secret-keys.
  nodes: ""

certManager:
  # If set, cert-manager issues and renews secrets.tls. Example: {kind: ClusterIssuer, name: internal}
  issuerRef: {}
  # Names in addition to those of the client service.
  dnsNames: []
  # If set, cert-manager issues and renews the certificate of the nodes. The issuer's CA must sign nothing else.
  nodeIssuerRef: {}
  # Of both certificates, such as 2160h. Default: those of cert-manager.
  duration: ""
  renewBefore: ""

# Further node settings, as listed in deploy/manual/reference/settings.md. Names may also be nested. Example:
#   log.format: json   # one JSON object per line, on standard error
#   log.audit: true    # the audit log on standard output
settings: {}

# OpenID Connect; see deploy/manual/single-sign-on.md and workload-identity.md. Any issuer adds oidc to the setting auth.
oidc:
  # Accepts the service account tokens of this Kubernetes cluster, as the issuer k8s.
  kubernetes:
    enabled: false
    audience: burrow
  # Further issuers, with the fields in deploy/manual/oidc.md. The nodes reload them without a restart.
  issuers: []
  # An existing secret to mount at /etc/burrow/oidc, for an issuer's ca and sign_in.secret_file.
  secret: ""

zaqar:
  # Serves the OpenStack Zaqar API over HTTPS, on this port of the client service.
  enabled: false
  port: 8888

storage:
  # deploy/manual/kubernetes-operation.md describes how to enlarge existing volumes.
  size: 20Gi
  # Default: the cluster's default class. Use a class with volumeBindingMode WaitForFirstConsumer. "-" means no class.
  className: ""
  accessModes: [ReadWriteOnce]
  # Of the PersistentVolumeClaims. Set them only at installation.
  labels: {}
  annotations: {}

# The node derives its threads from the CPU request, and its caches and buffers from the memory limit.
# There is no CPU limit, because throttling delays heartbeats and can cause elections.
resources:
  requests:
    cpu: "1"
    memory: 1Gi
  limits:
    memory: 1Gi
# Of the init container and the check before an upgrade. Default: requests of 10m and 32Mi, and a limit of 32Mi.
scriptResources: {}

shutdown:
  # Seconds that a terminating pod keeps serving, so that load balancers can remove it first.
  delay: 5
  # Seconds that busy connections then get to finish.
  drain: 10
# 0 means 45 seconds more than the two values above.
terminationGracePeriodSeconds: 0

# A new pod becomes ready once it has caught up. With true, it becomes ready as soon as it can serve requests.
skipCatchUp: false
# A job refuses an upgrade or rollback that would cost a majority. To skip it once, pass --no-hooks to helm instead.
skipUpgradeCheck: false
# Seconds that a rolling update then waits before it stops the next pod. Some versions of Kubernetes ignore this.
minReadySeconds: 15
updateStrategy:
  # With OnDelete, you replace the pods yourself, and nothing checks that this is safe. Upgrade from 0.2.0 before you set it.
  type: RollingUpdate
  rollingUpdate:
    # Pods with a lower number are not replaced.
    partition: 0

# For commands that need stopped nodes; see deploy/manual/kubernetes-recovery.md.
maintenance:
  # The pods to stop: none, all, or others (all except the first of maintenance.pods).
  stop: none
  # Numbers of the pods whose data the job gets, as /volumes/NUMBER/data. Pods with an empty volume join the first.
  pods: [0]
  # If set, each helm upgrade runs burrow with these arguments in the job FULLNAME-offline. This needs stop: all.
  args: []

service:
  type: ClusterIP
  port: 8443
  labels: {}
  annotations: {}
  # 0 lets Kubernetes choose.
  nodePort: 0
  loadBalancerClass: ""
  loadBalancerSourceRanges: []
  externalTrafficPolicy: ""
headlessService:
  labels: {}
  annotations: {}

# For the client port. Use annotations to make the controller connect over HTTPS and allow responses to take 130 s.
ingress:
  enabled: false
  className: ""
  hosts: []
  pathType: Prefix
  tls: []
  labels: {}
  annotations: {}

networkPolicy:
  # The ports between nodes are then open only to the pods of this release.
  enabled: true
  # NetworkPolicy peers that may reach the client ports and the admin port. An empty list allows all.
  clients: []
  operators: []
  # Further ingress rules, for example for the port of a sidecar.
  extraIngress: []
  # If set, the pods may reach only each other, DNS, and what these rules allow. Include the targets of webhooks and
  # backups, the issuers, and the Kubernetes API if zone.source is lookup or oidc.kubernetes is enabled.
  extraEgress: []

# These need the Prometheus Operator.
serviceMonitor:
  enabled: false
  interval: 30s
  scrapeTimeout: ""
  labels: {}
  annotations: {}
  # Default: the release's. Another namespace needs copies of the two secrets below.
  namespace: ""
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

serviceAccount:
  create: true
  # Default: FULLNAME.
  name: ""
  labels: {}
  annotations: {}
podDisruptionBudget:
  enabled: true
  # 0 forbids all evictions. More than 1 could cost a majority, and is refused.
  maxUnavailable: 1
statefulSet:
  labels: {}
  annotations: {}

# Added to the nodes and the maintenance job as they are, for example for the credentials or the directory of backups.
extraEnv: []
extraEnvFrom: []
extraVolumes: []
extraVolumeMounts: []
# Added to the pods of the nodes.
initContainers: []
extraContainers: []
# Further objects of the release. They may contain template expressions.
extraObjects: []

# Each entry replaces the chart's own, and "" removes it. By default the containers run as user and group 10001, with a
# read-only root and no capabilities. For OpenShift: podSecurityContext: {runAsUser: "", runAsGroup: "", fsGroup: ""}
podSecurityContext: {}
securityContext: {}
# Likewise. Example: {liveness: {failureThreshold: 12}}
probes:
  startup: {}
  liveness: {}
  readiness: {}

clusterDomain: cluster.local
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
affinity: {}
# If set, these replace the chart's constraints for zones and machines. The default labelSelector selects the nodes.
topologySpreadConstraints: []
priorityClassName: ""
schedulerName: ""
runtimeClassName: ""
dnsPolicy: ""
dnsConfig: {}
hostAliases: []
