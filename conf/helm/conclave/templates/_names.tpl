{{- define "conclave.name" -}}
{{- $usual := ternary .Release.Name (printf "%s-%s" .Release.Name .Chart.Name) (contains .Chart.Name .Release.Name) -}}
{{- .Values.fullnameOverride | default $usual -}}
{{- end }}

{{- /* A selector cannot change, and the manifest of 0.3.0 has only this label. So its value tells releases apart. */}}
{{- define "conclave.selector" -}}
app.kubernetes.io/name: {{ include "conclave.name" . }}
{{- end }}

{{- define "conclave.voterSelector" -}}
matchLabels: { {{- include "conclave.selector" . -}} }
matchExpressions: [{key: app.kubernetes.io/component, operator: NotIn, values: [observer]}]
{{- end }}

{{- define "conclave.observerSelector" -}}
matchLabels: { {{- include "conclave.selector" . }}, app.kubernetes.io/component: observer}
{{- end }}

{{- define "conclave.ownLabels" -}}
{{ include "conclave.selector" . }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "conclave.labels" -}}
{{ merge (include "conclave.ownLabels" . | fromYaml) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- /* Is empty for output that fits any namespace, such as the plain manifest: `kubectl apply -n` would refuse another one. */}}
{{- define "conclave.namespace" -}}
{{ if or .Values.clusterDomain (ne .Release.Namespace "default") }}namespace: {{ quote .Release.Namespace }}{{ end }}
{{- end }}

{{- /* Takes the root and the end of the name. */}}
{{- define "conclave.metadata" -}}
name: {{ include "conclave.name" (first .) }}{{ last . }}
{{ include "conclave.namespace" (first .) }}
labels: {{- include "conclave.labels" (first .) | nindent 2 }}
{{- end }}

{{- /*
Takes the root and the spec of a hook. Helm deletes a hook before it creates the next one. `kubectl apply` would try to change
its immutable fields instead, so there each spec gets a name of its own. Five digits keep the longest name at 63 characters.
*/}}
{{- define "conclave.hookSuffix" -}}
{{ if not (include "conclave.seesCluster" (first .)) }}-{{ last . | sha256sum | trunc 5 }}{{ end }}
{{- end }}

{{- define "conclave.serviceAccount" -}}
{{ (.Values.serviceAccount).name | default ((.Values.serviceAccount).create | empty | ternary "" (include "conclave.name" .)) }}
{{- end }}

{{- /* The name of a server is that of its pod, a dot, and this. */}}
{{- define "conclave.domain" -}}
{{ include "conclave.name" . }}-servers{{ with .Values.clusterDomain }}.{{ $.Release.Namespace }}.svc.{{ . }}{{ end }}
{{- end }}

{{- /* Wildcards, so that one certificate serves any number of replicas. */}}
{{- define "conclave.serverNames" -}}
{{- $short := printf "*.%s-servers" (include "conclave.name" .) -}}
{{ $short }},{{ $short }}.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain | default "cluster.local" }}
{{- end }}

{{- /* The next three are empty if the release has no such Secret. */}}
{{- define "conclave.serversSecret" -}}
{{- if ne .Values.tls.servers.mode "disabled" -}}
{{ .Values.tls.servers.secret | default (printf "%s-servers-%s" (include "conclave.name" .) (empty .Values.tls.servers.issuer | ternary "tls" "issued")) }}
{{- end }}
{{- end }}

{{- define "conclave.clientsSecret" -}}
{{- if or .Values.tls.clients.secret .Values.tls.clients.issuer -}}
{{ .Values.tls.clients.secret | default (printf "%s-clients-issued" (include "conclave.name" .)) }}
{{- end }}
{{- end }}

{{- define "conclave.adminSecret" -}}
{{- if .Values.admin.remote }}{{ .Values.admin.secret | default (printf "%s-admin" (include "conclave.name" .)) }}{{ end }}
{{- end }}

{{- define "conclave.zookeeperPort" -}}
{{ if include "conclave.clientsSecret" . }}2281{{ else }}2181{{ end }}
{{- end }}

{{- define "conclave.clientPorts" -}}
{{ if .Values.zookeeper.enabled }}zookeeper: {{ include "conclave.zookeeperPort" . }}{{ end }}
{{ if .Values.etcd.enabled }}etcd: 2379{{ end }}
{{- end }}

{{- /* These two are for parent charts, which pass .Subcharts.conclave. */}}
{{- define "conclave.zookeeperAddress" -}}
{{ include "conclave.name" . }}.{{ .Release.Namespace }}.svc:{{ include "conclave.zookeeperPort" . }}
{{- end }}

{{- define "conclave.etcdUrl" -}}
http{{ if include "conclave.clientsSecret" . }}s{{ end }}://{{ include "conclave.name" . }}.{{ .Release.Namespace }}.svc:2379
{{- end }}
