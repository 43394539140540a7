# The default values of this release's chart, values that it accepted, and `immutable_fields` (chart_test.py) of its output.
defaults:
  replicas: 3
  voters: 0
  observers: 0
  global:
    imageRegistry: ''
    imagePullSecrets: []
    storageClass: ''
    compatibility:
      openshift: {adaptSecurityContext: disabled}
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
  persistence: {size: 10Gi, storageClass: '', useGlobalStorageClass: true}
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
    loadBalancerSourceRanges: []
  serviceAccount:
    create: false
    name: ''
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
  spread: {nodes: ScheduleAnyway, zones: ScheduleAnyway}
  affinity: {}
  nodeSelector: {}
  tolerations: []
  priorityClassName: ''
  podAnnotations: {}
  podLabels: {}
  commonLabels: {}
  jobAnnotations: {}
  jobPodAnnotations: {}
  extraVolumes: []
  extraVolumeMounts: []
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
    commonLabels: {owner: b, app.kubernetes.io/name: x}
    service:
      annotations: {note: c}
      type: LoadBalancer
      loadBalancerSourceRanges: [192.0.2.0/24]
    global:
      imageRegistry: mirror.example.org
      imagePullSecrets:
      - pull
      - {name: shared}
      storageClass: shared
    serviceAccount:
      create: true
      annotations: {role: d}
    jobAnnotations: {job: e}
    jobPodAnnotations: {pod: f}
    extraVolumes:
    - name: keytab
      secret: {secretName: keytab}
    extraVolumeMounts:
    - {name: keytab, mountPath: /keytab}
  objects:
    NetworkPolicy/shop-conclave: {}
    PodDisruptionBudget/shop-conclave: {}
    ServiceAccount/shop-conclave: {}
    ConfigMap/shop-conclave: {}
    ConfigMap/shop-conclave-dashboard: {}
    PersistentVolumeClaim/shop-conclave-backups:
      accessModes: [ReadWriteOnce]
      storageClassName: shared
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
    voters: 1
    global: {storageClass: shared}
    persistence: {useGlobalStorageClass: false}
    backup: {enabled: true}
  objects:
    PodDisruptionBudget/shop-conclave: {}
    Secret/shop-conclave-servers-tls: {}
    Secret/shop-conclave-admin: {}
    ConfigMap/shop-conclave: {}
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
    CronJob/shop-conclave-backup: {}
