# docs/kubernetes.md describes the tasks.

# Servers with a vote: 1, 3, 5, 7 or 9. 0 stops all servers and keeps their data.
replicas: 3
# Only for shrinking without hooks: the number of replicas that keep their vote. Lower this first, and replicas afterwards. 0: all.
voters: 0
# Further servers that serve clients and have no vote.
observers: 0

# These values are shared with a parent chart.
global:
  # The registry for an image.repository that names none.
  imageRegistry: ""
  # Added to image.pullSecrets: names, or entries with a name.
  imagePullSecrets: []
  # For new claims whose own storageClass is empty.
  storageClass: ""
  compatibility:
    openshift:
      # force omits the user and group ids of podSecurityContext, so that OpenShift assigns them. auto does so only on OpenShift.
      adaptSecurityContext: disabled

# conf/container/build.sh makes the image. Push it to your registry.
image:
  repository: conclave
  tag: latest
  pullPolicy: IfNotPresent
  # The names of Secrets.
  pullSecrets: []

# Port 2181; with TLS 2281.
zookeeper:
  enabled: true
# Port 2379.
etcd:
  enabled: true

# Further settings of the server (docs/reference/configuration.md), such as etcd.autoCompactionRetention: 24h.
configuration: {}

# Each Secret has tls.crt, tls.key and ca.crt. The servers read renewed files without a restart.
tls:
  servers:
    # required, preferred, accepted or disabled. A running ensemble changes to a neighbour in this list with each upgrade.
    mode: required
    # Without a Secret and an issuer, the chart makes a certificate that is valid for ten years.
    secret: ""
    # The issuerRef for cert-manager, such as {name: our-ca, kind: ClusterIssuer}.
    issuer: {}
  # With a Secret or an issuer, clients of both protocols must use TLS.
  clients:
    secret: ""
    issuer: {}
    # Further names for the issuer's certificate.
    dnsNames: []
    requireCertificate: false
    # For each of these tenants, the issuer makes the client certificate NAME-tenant-TENANT (docs/tenants.md).
    tenants: []

# The names of Secrets.
logins:
  # Its key jaas.conf has the users (docs/sasl.md). ZooKeeper clients must then log in with SASL.
  zookeeper: ""
  # Its key password becomes the first password of the user root. etcd clients must then log in.
  etcd: ""

# The admin endpoint on port 2180, with the console.
admin:
  # Other pods reach it, and need the token. Backups require this. false: only the pod itself reaches it.
  remote: true
  # A Secret whose key token has 16 characters or more. Without one, the chart makes a token.
  secret: ""

# Kubernetes does not let an upgrade change these.
persistence:
  size: 10Gi
  storageClass: ""
  # false ignores global.storageClass, also for the backups.
  useGlobalStorageClass: true

backup:
  enabled: false
  schedule: "0 * * * *"
  # The volume holds so many verified backups of the running cluster, each in a directory of its own.
  keep: 24
  # An existing claim. Without one, the chart makes NAME-backups, which outlasts the release.
  claim: ""
  size: 10Gi
  storageClass: ""
  # A container that runs after each backup, and finds it at /backups/latest. It needs at least an image.
  upload: {}
  # Further volumes for that container.
  volumes: []

# Only at an installation: the new release begins with the data of a backup.
restore:
  claim: ""
  # A directory or a file in that claim.
  path: latest

networkPolicy:
  enabled: false
  # The peers (podSelector, namespaceSelector, ipBlock) that may reach the ports for clients, and the metrics. None: all.
  clients: []
  metrics: []

# A ServiceMonitor and a PrometheusRule for the Prometheus operator, and a ConfigMap with the dashboard for Grafana.
monitoring:
  enabled: false
  interval: 30s
  # Labels by which your Prometheus selects these objects, such as release: kube-prometheus-stack.
  labels: {}

service:
  type: ClusterIP
  annotations: {}
  # For the type LoadBalancer.
  loadBalancerSourceRanges: []

# The chart needs no rights in the cluster. An uploader may need an account for its cloud identity.
serviceAccount:
  # Hooks run before the chart creates the account, so they use the namespace's default one.
  create: false
  # Default: NAME if the chart creates the account, otherwise the namespace's default one.
  name: ""
  annotations: {}
  automount: false

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 2Gi}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 64181
  runAsGroup: 64181
  fsGroup: 64181
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}

# The servers spread over nodes and zones. With DoNotSchedule, a pod waits rather than make the spread uneven.
spread:
  nodes: ScheduleAnyway
  zones: ScheduleAnyway
affinity: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
# For the servers' pods.
podAnnotations: {}
# For all pods.
podLabels: {}
# For all objects and pods. They are never part of a selector.
commonLabels: {}
# For all Jobs, and for their pods, such as sidecar.istio.io/inject: "false".
jobAnnotations: {}
jobPodAnnotations: {}
# For the server's container, such as a Kerberos keytab that `configuration` names.
extraVolumes: []
extraVolumeMounts: []

# The name of the Service and the StatefulSet, which cannot change. Default: RELEASE-conclave, or RELEASE if it contains "conclave".
fullnameOverride: ""
# With "", the names of the servers are valid only in their namespace.
clusterDomain: cluster.local
# Hooks remove voters before their pods stop. Set it to false for tools that run no hooks, such as kubectl apply.
hooks: true
