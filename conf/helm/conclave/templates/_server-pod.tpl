{{- /* Takes the root, and "voter" or "observer". It does not depend on the size, so scaling restarts no pod. */}}
{{- define "conclave.serverPod" }}
{{- $role := last . }}
{{- $votes := eq $role "voter" }}
{{- with first . }}
{{- $name := include "conclave.name" . }}
{{- $hasTls := include "conclave.clientsSecret" . }}
{{- $secrets := dict "servers" (include "conclave.serversSecret" .) "clients" $hasTls "admin" (include "conclave.adminSecret" .) "zookeeper-login" .Values.logins.zookeeper }}
{{- $otherSecrets := dict "etcd-login" .Values.logins.etcd -}}
metadata:
  {{- $labels := set (include "conclave.ownLabels" . | fromYaml) "app.kubernetes.io/component" $role }}
  labels: {{- merge $labels (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml | nindent 4 }}
  {{- $annotations := dict "conclave/configuration" (print (include "conclave.keys" .) .Values.clusterDomain | sha256sum) }}
  {{- $scraping := dict "prometheus.io/scrape" (not .Values.monitoring.enabled | toString) "prometheus.io/port" "7000" }}
  annotations: {{- merge $annotations (.Values.podAnnotations | default dict) $scraping | toYaml | nindent 4 }}
spec:
  {{- include "conclave.pod" . | nindent 2 }}
  terminationGracePeriodSeconds: 45
  {{- $peers := include (printf "conclave.%sSelector" $role) . }}
  topologySpreadConstraints:
    {{- range $key, $policy := dict "kubernetes.io/hostname" .Values.spread.nodes "topology.kubernetes.io/zone" .Values.spread.zones }}
    - maxSkew: 1
      topologyKey: {{ $key }}
      whenUnsatisfiable: {{ $policy }}
      labelSelector: {{- $peers | nindent 8 }}
    {{- end }}
  affinity:
    {{- with .Values.affinity }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
    {{- if not (.Values.affinity).podAntiAffinity }}
    # The scheduler ignores both constraints above for nodes without a zone.
    podAntiAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector: {{- $peers | nindent 14 }}
    {{- end }}
  initContainers:
    - name: myid
      {{- include "conclave.script" (list . "prepare.sh") | nindent 6 }}
      env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        - {name: FIRST_ID, value: "{{ $votes | ternary 1 101 }}"}
        - {name: SERVERS, value: {{ $name }}-servers{{ if .Values.clusterDomain }}.{{ .Release.Namespace }}{{ end }}}
        - {name: DATA, value: /var/lib/conclave}
        {{- if and .Values.restore.claim (not (include "conclave.seesCluster" .)) }}
        - {name: AWAITS_RESTORE, value: "true"}
        {{- end }}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/conclave}
        - {name: temporary, mountPath: /tmp}
        {{- if .Values.admin.remote }}
        - {name: admin, mountPath: /run/conclave/admin, readOnly: true}
        {{- end }}
  containers:
    - name: conclave
      {{- include "conclave.container" . | nindent 6 }}
      args:
        - /etc/conclave/conclave.cfg
        {{- if and $hasTls .Values.etcd.enabled }}
        - -Detcd.advertiseClientUrls=https://$(POD).{{ include "conclave.domain" . }}:2379
        {{- end }}
      env:
        - {name: POD, valueFrom: {fieldRef: {fieldPath: metadata.name}}}
        # For the shell in the pod. Under the name localhost, it would count this server twice.
        - {name: CONCLAVE_SERVERS, value: "{{ if and .Values.zookeeper.enabled (not $hasTls) }}$(POD){{ else }}127.0.0.1{{ end }}:2181"}
        - {name: CONCLAVE_ADMIN, value: "127.0.0.1:2180"}
        {{- if .Values.admin.remote }}
        - {name: CONCLAVE_TOKEN_FILE, value: /tmp/admin-token}
        {{- end }}
      ports:
        {{- range $protocol, $port := include "conclave.clientPorts" . | fromYaml }}
        - {name: {{ $protocol }}, containerPort: {{ $port }}}
        {{- end }}
        - {name: servers, containerPort: 2888}
        - {name: metrics, containerPort: 7000}
      startupProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 2, timeoutSeconds: 2, failureThreshold: 900}
      livenessProbe: {httpGet: {path: /livez, port: metrics}, periodSeconds: 10, timeoutSeconds: 6, failureThreshold: 6}
      readinessProbe: {httpGet: {path: /readyz, port: metrics}, periodSeconds: 2, timeoutSeconds: 2}
      # The nodes stop sending new clients to the pod meanwhile.
      lifecycle:
        preStop: {exec: {command: [sleep, "3"]}}
      resources: {{- toYaml .Values.resources | nindent 8 }}
      volumeMounts:
        - {name: data, mountPath: /var/lib/conclave}
        - {name: configuration, mountPath: /etc/conclave, readOnly: true}
        - {name: temporary, mountPath: /tmp}
        {{- range $volume, $isUsed := merge (dict "members" .Values.hooks) $secrets }}
        {{- if $isUsed }}
        - {name: {{ $volume }}, mountPath: /run/conclave/{{ $volume }}, readOnly: true}
        {{- end }}
        {{- end }}
        {{- range .Values.extraVolumeMounts }}
        - {{ toJson . }}
        {{- end }}
    {{- if .Values.logins.etcd }}
    - name: etcd-login
      {{- include "conclave.script" (list . "ask.sh" "require-etcd-login.sh") | nindent 6 }}
      {{- include "conclave.smallResources" . | nindent 6 }}
      env:
        - {name: PORT, value: "{{ if $hasTls }}2378{{ else }}2379{{ end }}"}
      startupProbe: {exec: {command: [test, -e, /tmp/etcd-login-required]}, periodSeconds: 2, failureThreshold: 100000}
      volumeMounts:
        - {name: temporary, mountPath: /tmp}
        - {name: etcd-login, mountPath: /run/conclave/etcd-login, readOnly: true}
    {{- end }}
  volumes:
    - name: temporary
      emptyDir: {}
    - name: configuration
      configMap: {name: {{ $name }}}
    {{- if .Values.hooks }}
    - name: members
      configMap: {name: {{ $name }}-members}
    {{- end }}
    {{- range $volume, $secret := merge dict $secrets $otherSecrets }}
    {{- if $secret }}
    - name: {{ $volume }}
      secret: {secretName: {{ quote $secret }}, defaultMode: 0440}
    {{- end }}
    {{- end }}
    {{- range .Values.extraVolumes }}
    - {{ toJson . }}
    {{- end }}
{{- end }}
{{- end }}
