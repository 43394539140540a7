# Three servers on Kubernetes: kubectl apply -f conclave.yaml
#
# Clients connect to conclave:2181 (ZooKeeper's protocol) or conclave:2379 (etcd's). conf/container/build.sh makes the
# image; push it to your registry, and write its name into the StatefulSet.
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
data:
  conclave.cfg: |
    dataDir=/var/lib/conclave
    clientPortAddress=*
    etcd.clientPort=2379
    etcd.clientPortAddress=*

    # The first server is conclave-0, with number 1.
    server.1=conclave-0.conclave-servers:2888:3888;2181
    server.2=conclave-1.conclave-servers:2888:3888;2181
    server.3=conclave-2.conclave-servers:2888:3888;2181
    quorumListenOnAllIPs=true
    # Pods with new volumes wait for the pod that has the data, and can join it also if it was the only one.
    bootstrapNeedsAllMembers=true
    standaloneEnabled=false

    # The admin endpoint (port 2180) shows data, so it stays on 127.0.0.1: use kubectl exec or kubectl port-forward. Other
    # pods get only the metrics.
    metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
    metricsProvider.httpHost=0.0.0.0
    metricsProvider.httpPort=7000
---
# The address for clients: any server that serves.
apiVersion: v1
kind: Service
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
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
  labels: {app.kubernetes.io/name: conclave}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: conclave}
  ports:
    - {name: servers, port: 2888, targetPort: servers}
    - {name: zookeeper, port: 2181, targetPort: zookeeper}
---
# Any program that reaches port 2888 can join as a server and read all data, so only the servers may. This needs a network
# plugin that enforces policies; without one, set sslQuorum (docs/install.md).
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  podSelector:
    matchLabels: {app.kubernetes.io/name: conclave}
  policyTypes: [Ingress]
  ingress:
    - ports: [{port: 2181}, {port: 2379}, {port: 7000}]
    # `conclaved switch` needs port 2180 of the other servers, while admin.serverAddress opens it for a takeover.
    - ports: [{port: 2888}, {port: 2180}]
      from:
        - podSelector:
            matchLabels: {app.kubernetes.io/name: conclave}
---
# With two of three servers, the ensemble works. Maintenance of nodes therefore stops one server at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: conclave
  labels: {app.kubernetes.io/name: conclave}
spec:
  serviceName: conclave-servers
  replicas: 3
  # A new ensemble begins when all servers run, so no pod may wait until another one is ready.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: conclave}
  template:
    metadata:
      labels: {app.kubernetes.io/name: conclave}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7000"
    spec:
      automountServiceAccountToken: false
      terminationGracePeriodSeconds: 30
      securityContext:
        runAsNonRoot: true
        runAsUser: 64181
        runAsGroup: 64181
        fsGroup: 64181
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      # One server on each node, if there are three nodes.
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: conclave}
      initContainers:
        - name: myid
          image: conclave:latest
          imagePullPolicy: IfNotPresent
          command: [sh, -c, "echo $((${HOSTNAME##*-} + 1)) >/var/lib/conclave/myid"]
          securityContext: &restricted
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
      containers:
        - name: conclave
          image: conclave:latest
          imagePullPolicy: IfNotPresent
          args: [/etc/conclave/conclave.cfg]
          ports:
            - {name: zookeeper, containerPort: 2181}
            - {name: etcd, containerPort: 2379}
            - {name: servers, containerPort: 2888}
            - {name: metrics, containerPort: 7000}
          startupProbe:
            exec: &livez
              command:
                - bash
                - -c
                - >-
                  exec 3<>/dev/tcp/127.0.0.1/2180 && printf 'GET /livez HTTP/1.0\r\n\r\n' >&3 &&
                  read -r _ status _ <&3 && [ "$status" = 200 ]
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 150
          livenessProbe:
            exec: *livez
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            exec:
              command:
                - bash
                - -c
                - >-
                  exec 3<>/dev/tcp/127.0.0.1/2180 && printf 'GET /readyz HTTP/1.0\r\n\r\n' >&3 &&
                  read -r _ status _ <&3 && [ "$status" = 200 ]
            periodSeconds: 2
            timeoutSeconds: 2
          resources:
            requests: {cpu: 500m, memory: 512Mi}
            limits: {memory: 2Gi}
          securityContext: *restricted
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: configuration, mountPath: /etc/conclave, readOnly: true}
            - {name: temporary, mountPath: /tmp}
      volumes:
        # For `conclaved backup --verify`, `restore --subtree` and other commands that run in a pod.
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
