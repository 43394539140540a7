{{- $ports := include "conclave.clientPorts" . | fromYaml -}}
# The address for clients: any server that serves.
apiVersion: v1
kind: Service
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
  {{- with .Values.service.annotations }}
  annotations: {{ toJson . }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  {{- if and (eq .Values.service.type "LoadBalancer") .Values.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson .Values.service.loadBalancerSourceRanges }}
  {{- end }}
  selector: { {{- include "conclave.selector" . -}} }
  ports:
    {{- /* Pods get the first port as NAME_SERVICE_PORT, and that has always been ZooKeeper's. */}}
    {{- range keys $ports | sortAlpha | reverse }}
    - {name: {{ . }}, port: {{ get $ports . }}, targetPort: {{ . }}}
    {{- end }}
---
# The names of the single servers. They must be known before the servers are ready: none is without the others.
apiVersion: v1
kind: Service
metadata: {{- include "conclave.metadata" (list . "-servers") | nindent 2 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: { {{- include "conclave.selector" . -}} }
  ports:
    {{- range $protocol, $port := merge (dict "servers" 2888 "metrics" 7000) $ports }}
    - {name: {{ $protocol }}, port: {{ $port }}, targetPort: {{ $protocol }}}
    {{- end }}
{{- if .Values.networkPolicy.enabled }}
{{- $jobs := dict "podSelector" (dict "matchLabels" (pick (include "conclave.jobLabels" . | fromYaml) "app.kubernetes.io/name")) }}
---
# Without TLS, any program that reaches port 2888 can join as a server and read all data, so only the servers may. This needs
# a network plugin that enforces policies.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
spec:
  {{- $servers := dict "podSelector" (dict "matchLabels" (include "conclave.selector" . | fromYaml)) }}
  {{- toYaml $servers | nindent 2 }}
  policyTypes: [Ingress]
  ingress:
    - ports:
        {{- range $ports }}
        - port: {{ . }}
        {{- end }}
      {{- with .Values.networkPolicy.clients }}
      from: {{- concat . (list $servers $jobs) | toYaml | nindent 8 }}
      {{- end }}
    - ports: [{port: 7000}]
      {{- with .Values.networkPolicy.metrics }}
      from: {{- append . $jobs | toYaml | nindent 8 }}
      {{- end }}
    # `conclaved switch` needs port 2180 of the other servers in a takeover.
    - ports: [{port: 2888}, {port: 2180}]
      from: {{- list $servers | toYaml | nindent 8 }}
    {{- if .Values.backup.enabled }}
    - ports: [{port: 2180}]
      from: {{- list $jobs | toYaml | nindent 8 }}
    {{- end }}
{{- end }}
