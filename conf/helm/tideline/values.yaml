# docs/operating/containers.md has the steps. The StatefulSet and the service for clients are named after the release.

# Another name for them, for a subchart or a second cluster in one release: "{{ .Release.Name }}-tideline".
# Set it before the installation. The pods' names and volumes follow from it, so a change begins an empty cluster.
fullnameOverride: ""

image:
  # No image is published. Build conf/Containerfile, and push it to your registry.
  repository: ""
  # Empty: the chart's version.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# At least 3. Before you lower it, remove the last nodes with `tideline node remove`.
replicas: 3

# Whether `helm install` founds a cluster. The first three pods may do so for 30 minutes, and never after an upgrade.
bootstrap: true

# Until when they may do so instead, in UTC: "2027-03-10T12:00:00Z". Tools that apply rendered templates, such as
# Argo CD, found a cluster only with this. Choose the next hour, and leave it there.
bootstrapUntil: ""

# How long a restart waits after each pod is ready, so that DNS caches forget its old address.
# Kubernetes before 1.34.3 may ignore it.
minReadySeconds: 30

tls:
  # The secret that all pods share: ca.crt, tls.crt, tls.key and, for access keys, master.key.
  secret: ""
  # A secret with tls.crt and tls.key from a public CA, for phones and browsers.
  publicSecret: ""
  # true: plain text, and whoever reaches a pod may do everything.
  disabled: false

# Each pod's volume. Kubernetes refuses to change these in an existing StatefulSet.
storage:
  size: 100Gi
  # Empty: the default class. With zones, it needs volumeBindingMode: WaitForFirstConsumer.
  className: ""
# A second volume for each pod, which counts as its HDD. Stores with --cold-after keep old rows there.
coldStorage:
  # Empty: none.
  size: ""
  className: ""

networkPolicy:
  # true: only the nodes reach each other's Raft port, and only `clients` reach the others.
  enabled: false
  # Peers as in a NetworkPolicy's `from`; name Prometheus too. Empty: all pods of this namespace.
  clients: []

# true: the pods must spread evenly over zones, and a pod without the label topology.kubernetes.io/zone does not start.
# false: they spread where possible, and use the label if they have it. Kubernetes sets it from version 1.35 on.
requireZones: false
# false lets pods share a machine, whose loss can then stop the cluster.
onePodPerMachine: true

# Further settings, by section as in conf/tideline.yaml. An empty one is left out.
settings: {}

# For S3, set backup.target and backup.s3_endpoint in `settings`. The schedule is there too.
backup:
  # A secret whose key `credentials` is a file like ~/.aws/credentials.
  credentialsSecret: ""
  # A secret whose key `backup.key` comes from `tideline backup keygen`.
  keySecret: ""
  # Instead of S3: an existing ReadWriteMany claim. Backups go to its folder NAMESPACE.RELEASE.
  claim: ""

# These need the Prometheus Operator.
monitoring:
  podMonitor: false
  # A secret whose key `token` may `monitor`. The PodMonitor needs it, unless tls.disabled is set.
  tokenSecret: ""
  # Makes a PrometheusRule: --set-file monitoring.alerts=conf/monitoring/alerts.yaml. One covers all clusters.
  alerts: ""
  # The labels by which your Prometheus selects both.
  labels: {}

resources:
  requests:
    cpu: "2"
  limits:
    memory: 8Gi
# By default the heap is a quarter of the memory limit. The rest is for off-heap memory and the page cache.
javaOptions: ""

# $(POD_IP) listens on the pod's address alone, which `kubectl port-forward` cannot reach.
bindAddress: 0.0.0.0
clusterDomain: cluster.local

serviceType: ClusterIP
serviceAnnotations: {}
# For example, the role for backup.s3_credentials_provider: web_identity.
serviceAccountAnnotations: {}

# These go into the pods as they are.
podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
env: []
# For example, for backup.s3_ca_file.
extraVolumes: []
extraVolumeMounts: []
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  # Lets the node write to its volume and read its secrets.
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
