# The default values of this release's chart, values that it accepted, and `immutable_fields` (chart_test.py) of its output.
defaults:
  replicas: 3
  observers: 0
  image:
    repository: conclave
    tag: latest
    pullPolicy: IfNotPresent
    pullSecrets: []
  zookeeper: {enabled: true}
  etcd: {enabled: true}
  configuration: {}
  tls:
    servers:
      mode: required
      secret: ''
      issuer: {}
    clients:
      secret: ''
      issuer: {}
      dnsNames: []
      requireCertificate: false
  logins: {zookeeper: '', etcd: ''}
  admin: {remote: true, secret: ''}
  persistence: {size: 10Gi, storageClass: ''}
  backup:
    enabled: false
    schedule: 0 * * * *
    keep: 24
    claim: ''
    size: 10Gi
    storageClass: ''
    upload: {}
    volumes: []
  restore: {claim: '', path: latest}
  networkPolicy:
    enabled: false
    clients: []
    metrics: []
  monitoring:
    enabled: false
    interval: 30s
    labels: {}
  service:
    type: ClusterIP
    annotations: {}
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
  spread: {nodes: ScheduleAnyway, zones: ScheduleAnyway}
  affinity: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  fullnameOverride: ''
  clusterDomain: cluster.local
  hooks: true
cases:
- values: {}
  objects:
    PodDisruptionBudget/shop-conclave: {}
    Secret/shop-conclave-servers-tls: {}
    Secret/shop-conclave-admin: {}
    ConfigMap/shop-conclave: {}
    Service/shop-conclave:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: null
    Service/shop-conclave-servers:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: None
    StatefulSet/shop-conclave:
      selector:
        matchLabels: {app.kubernetes.io/name: shop-conclave}
      serviceName: shop-conclave-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 10Gi}
    ConfigMap/shop-conclave-members: {}
- values:
    replicas: 5
    observers: 2
    image:
      pullSecrets: [pull]
    tls:
      servers:
        issuer: {name: ca}
      clients:
        issuer: {name: ca}
        requireCertificate: true
    logins: {zookeeper: jaas, etcd: root}
    admin: {secret: token}
    persistence: {storageClass: fast}
    backup:
      enabled: true
      volumes:
      - name: keys
        secret: {secretName: keys}
      upload:
        image: uploader
        volumeMounts:
        - {name: keys, mountPath: /keys}
    restore: {claim: old}
    monitoring:
      enabled: true
      labels: {release: prometheus}
    networkPolicy:
      enabled: true
      clients:
      - podSelector: {}
      metrics:
      - namespaceSelector: {}
    nodeSelector: {disk: fast}
    tolerations:
    - {operator: Exists}
    priorityClassName: high
    podLabels: {team: a}
    podAnnotations: {note: b}
    service:
      annotations: {note: c}
  objects:
    NetworkPolicy/shop-conclave: {}
    PodDisruptionBudget/shop-conclave: {}
    ConfigMap/shop-conclave: {}
    ConfigMap/shop-conclave-dashboard: {}
    PersistentVolumeClaim/shop-conclave-backups:
      accessModes: [ReadWriteOnce]
      storageClassName: null
    Service/shop-conclave:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: null
    Service/shop-conclave-servers:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: None
    StatefulSet/shop-conclave:
      selector:
        matchLabels: {app.kubernetes.io/name: shop-conclave}
      serviceName: shop-conclave-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 10Gi}
          storageClassName: fast
    StatefulSet/shop-conclave-observer:
      selector:
        matchLabels: {app.kubernetes.io/name: shop-conclave, app.kubernetes.io/component: observer}
      serviceName: shop-conclave-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 10Gi}
          storageClassName: fast
    CronJob/shop-conclave-backup: {}
    Certificate/shop-conclave-clients: {}
    Certificate/shop-conclave-servers: {}
    PrometheusRule/shop-conclave: {}
    ServiceMonitor/shop-conclave: {}
    ConfigMap/shop-conclave-members: {}
- values:
    hooks: false
    clusterDomain: ''
    tls:
      servers: {mode: disabled}
    admin: {remote: false}
    networkPolicy: {enabled: true}
  objects:
    NetworkPolicy/shop-conclave: {}
    PodDisruptionBudget/shop-conclave: {}
    ConfigMap/shop-conclave: {}
    Service/shop-conclave:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: null
    Service/shop-conclave-servers:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: None
    StatefulSet/shop-conclave:
      selector:
        matchLabels: {app.kubernetes.io/name: shop-conclave}
      serviceName: shop-conclave-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 10Gi}
- values:
    replicas: 1
    zookeeper: {enabled: false}
    configuration: {forceSync: true}
    fullnameOverride: store
    global:
      storageClass: shared
      imagePullSecrets:
      - {name: pull}
      other: 1
    persistence: {size: 1Gi, storageClass: fast}
    podSecurityContext: {runAsUser: null, runAsGroup: null, fsGroup: null}
  objects:
    PodDisruptionBudget/store: {}
    Secret/store-servers-tls: {}
    Secret/store-admin: {}
    ConfigMap/store: {}
    Service/store:
      selector: {app.kubernetes.io/name: store}
      clusterIP: null
    Service/store-servers:
      selector: {app.kubernetes.io/name: store}
      clusterIP: None
    StatefulSet/store:
      selector:
        matchLabels: {app.kubernetes.io/name: store}
      serviceName: store-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 1Gi}
          storageClassName: fast
    ConfigMap/store-members: {}
- values:
    etcd: {enabled: false}
    tls:
      servers: {mode: accepted}
      clients: {secret: keys}
    replicas: 0
    podLabels: null
    configuration: null
    backup: {enabled: true, storageClass: slow}
  objects:
    PodDisruptionBudget/shop-conclave: {}
    Secret/shop-conclave-servers-tls: {}
    Secret/shop-conclave-admin: {}
    ConfigMap/shop-conclave: {}
    PersistentVolumeClaim/shop-conclave-backups:
      accessModes: [ReadWriteOnce]
      storageClassName: slow
    Service/shop-conclave:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: null
    Service/shop-conclave-servers:
      selector: {app.kubernetes.io/name: shop-conclave}
      clusterIP: None
    StatefulSet/shop-conclave:
      selector:
        matchLabels: {app.kubernetes.io/name: shop-conclave}
      serviceName: shop-conclave-servers
      podManagementPolicy: Parallel
      volumeClaimTemplates:
      - metadata: {name: data}
        spec:
          accessModes: [ReadWriteOnce]
          resources:
            requests: {storage: 10Gi}
    CronJob/shop-conclave-backup: {}
