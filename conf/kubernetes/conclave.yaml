# Three servers on Kubernetes: kubectl apply -f conclave.yaml
#
# Clients connect to conclave:2181 (ZooKeeper's protocol) or conclave:2379 (etcd's). conf/container/build.sh makes the
# image; push it to your registry, and write its name into the StatefulSet. Read docs/kubernetes.md before you change replicas.
#
# conf/helm/write-manifest.sh has made this file from the chart.
---
# Without TLS, any program that reaches port 2888 can join as a server and read all data, so only the servers may. This needs
# a network plugin that enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: conclave
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: conclave
  policyTypes: [Ingress]
  ingress:
    - ports:
        - port: 2379
        - port: 2181
    - ports: [{port: 7000}]
    # `conclaved switch` needs port 2180 of the other servers in a takeover.
    - ports: [{port: 2888}, {port: 2180}]
      from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: conclave
---
# A pod is ready only while its vote counts, so maintenance of nodes stops one voter at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: conclave
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
    matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [observer]}]
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: conclave
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
data:
  conclave.cfg: |
    dataDir=/var/lib/conclave
    declaredMembers=true
    bootstrapNeedsAllMembers=true
    standaloneEnabled=false
    quorumListenOnAllIPs=true
    clientPortAddress=::
    etcd.clientPortAddress=::
    metricsProvider.httpHost=::
    etcd.clientPort=2379
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    metricsProvider.httpPort=7000
    metricsProvider.public=true
    server.1=conclave-0.conclave-servers:2888:3888;2181
    server.2=conclave-1.conclave-servers:2888:3888;2181
    server.3=conclave-2.conclave-servers:2888:3888;2181
---
# The address for clients: any server that serves.
apiVersion: v1
kind: Service
metadata:
  name: conclave
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
spec:
  type: ClusterIP
  selector: {app.kubernetes.io/name: conclave}
  ports:
    - {name: zookeeper, port: 2181, targetPort: zookeeper}
    - {name: etcd, port: 2379, targetPort: etcd}
---
# The names of the single servers. They must be known before the servers are ready: none is without the others.
apiVersion: v1
kind: Service
metadata:
  name: conclave-servers
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: conclave}
  ports:
    - {name: etcd, port: 2379, targetPort: etcd}
    - {name: metrics, port: 7000, targetPort: metrics}
    - {name: servers, port: 2888, targetPort: servers}
    - {name: zookeeper, port: 2181, targetPort: zookeeper}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conclave
  labels:
    app.kubernetes.io/instance: conclave
    app.kubernetes.io/name: conclave
  annotations:
    conclave/chart: "conclave"
    conclave/pod: "8b0ae7ffec09e243a62696c765f6ed30878d32067f1f17978d14e0cc54194757"
    conclave/size: 10Gi
    conclave/hooks: "false"
    conclave/tls-between-servers: disabled
spec:
  serviceName: conclave-servers
  replicas: 3
  # A new ensemble begins when all servers run, so no pod may wait until another one is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
  template:
    metadata:
      labels:
        app.kubernetes.io/component: voter
        app.kubernetes.io/instance: conclave
        app.kubernetes.io/name: conclave
      annotations:
        conclave/configuration: 971ceca2d9db07d61c094dbb766d2afaae8f77364fd9e9129ae9c4f8b3611b83
        prometheus.io/port: "7000"
        prometheus.io/scrape: "true"
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext:
        fsGroup: 64181
        fsGroupChangePolicy: OnRootMismatch
        runAsGroup: 64181
        runAsNonRoot: true
        runAsUser: 64181
        seccompProfile:
          type: RuntimeDefault
      terminationGracePeriodSeconds: 45
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: conclave}
            matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [observer]}]
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: conclave}
            matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [observer]}]
      affinity:
        # The scheduler ignores both constraints above for nodes without a zone.
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: conclave}
                  matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [observer]}]
      initContainers:
        - name: myid
          image: "conclave:latest"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          command:
            - bash
            - -c
            - |
              # Gives the volume to this pod, unless it has the data of another one.
              set -euo pipefail
              cd "$DATA"
              id=$((${POD##*-} + FIRST_ID))
              refuse() {
                  echo "cannot start $POD: the claim data-$POD has the data of $1. Nothing was changed. Give the pod its own" \
                      "volume or an empty one; to move data between releases, restore a backup (docs/kubernetes.md)." >&2
                  exit 1
              }
              if [ -e conclave ] && [ -s release ]; then
                  # Names without a domain stay valid in another namespace, and may get a domain later.
                  owner=$(<release)
                  [[ $SERVERS. == "$owner".* || $owner == "$SERVERS".* ]] || refuse "another release, whose Service is $owner"
              fi
              if [ -e conclave ] && [ -s myid ]; then
                  [ "$(<myid)" = "$id" ] || refuse "server $(<myid), and this is server $id"
              fi
              # kubectl apply starts the pods together with the restore. The other servers cannot bootstrap without the first one.
              if [[ -n ${AWAITS_RESTORE:-} && $id == 1 && (! -e conclave || -e restoring) ]]; then
                  echo "cannot start $POD yet: restore.claim is set, and the claim data-$POD has no finished restore. See the log of the" \
                      "restore Job. If the other servers have the data, remove restore.claim and delete this pod." >&2
                  exit 1
              fi
              # A full volume must not keep the server from starting.
              [ "$(cat myid 2>/dev/null)" = "$id" ] || echo "$id" >myid
              [ "$(cat release 2>/dev/null)" = "$SERVERS" ] || echo "$SERVERS" >release || true
              [ -e /run/conclave/admin/token ] || exit 0
              rm -f /tmp/admin-token
              if [[ $(conclave --help) == *CONCLAVE_TOKEN_FILE* ]]; then
                  # The server must follow the Secret, because each run of helm template generates another token.
                  ln -s /run/conclave/admin/token /tmp/admin-token
              else
                  # Before 0.5.0, the shell in the pod finds only a token that belongs to the server's user.
                  (umask 077 && cat /run/conclave/admin/token >/tmp/admin-token)
              fi
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            - {name: FIRST_ID, value: "1"}
            - {name: SERVERS, value: conclave-servers}
            - {name: DATA, value: /var/lib/conclave}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: temporary, mountPath: /tmp}
      containers:
        - name: conclave
          image: "conclave:latest"
          imagePullPolicy: IfNotPresent
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
          args:
            - /etc/conclave/conclave.cfg
          env:
            - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
            # For the shell in the pod. Under the name localhost, it would count this server twice.
            - {name: CONCLAVE_SERVERS, value: "$(POD):2181"}
            - {name: CONCLAVE_ADMIN, value: "127.0.0.1:2180"}
          ports:
            - {name: etcd, containerPort: 2379}
            - {name: zookeeper, containerPort: 2181}
            - {name: servers, containerPort: 2888}
            - {name: metrics, containerPort: 7000}
          startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 900}
          livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 6, failureThreshold: 6}
          readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
          # The nodes stop sending new clients to the pod meanwhile.
          lifecycle:
            preStop: {exec: {command: [sleep, "3"]}}
          resources:
            limits:
              memory: 2Gi
            requests:
              cpu: 500m
              memory: 512Mi
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: configuration, mountPath: /etc/conclave, readOnly: true}
            - {name: temporary, mountPath: /tmp}
      volumes:
        - name: temporary
          emptyDir: {}
        - name: configuration
          configMap: {name: conclave}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        resources:
          requests: {storage: 10Gi}
