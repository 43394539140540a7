{{- define "conclave.voters" -}}
{{ min .Values.replicas (.Values.voters | default .Values.replicas) }}
{{- end }}

{{- /* :: serves both IP families. Before 0.5.0, a server cannot start with it on a kernel without IPv6. */}}
{{- define "conclave.allAddresses" -}}
{{ if regexMatch "^v?0\\.[1-4]\\.[0-9]" (toString .Values.image.tag) }}0.0.0.0{{ else }}::{{ end }}
{{- end }}

{{- /* The settings that open a port to other pods, separated by spaces. `configuration` may replace their values. */}}
{{- define "conclave.addressKeys" -}}
{{ if .Values.zookeeper.enabled }}{{ if include "conclave.clientsSecret" . }}secureClientPortAddress{{ else }}clientPortAddress{{ end }} {{ end -}}
{{ if .Values.etcd.enabled }}etcd.clientPortAddress {{ end -}}
{{ if .Values.admin.remote }}admin.serverAddress {{ end -}}
metricsProvider.httpHost
{{- end }}

{{- /* The declared list. The pod NAME-0 is server 1, and NAME-observer-0 is server 101. */}}
{{- define "conclave.serverLines" -}}
{{- $name := include "conclave.name" . }}
{{- $domain := include "conclave.domain" . }}
{{- $clientPort := and .Values.zookeeper.enabled (not (include "conclave.clientsSecret" .)) | ternary ";2181" "" }}
{{- range until (include "conclave.voters" . | int) }}
server.{{ add . 1 }}={{ $name }}-{{ . }}.{{ $domain }}:2888:3888{{ $clientPort }}
{{- end }}
{{- range until (int .Values.observers) }}
server.{{ add . 101 }}={{ $name }}-observer-{{ . }}.{{ $domain }}:2888:3888:observer{{ $clientPort }}
{{- end }}
{{- end }}

{{- /* Takes the prefix of the keys and the folder of the Secret. */}}
{{- define "conclave.keyStore" -}}
{{ first . }}.keyStore.location=/run/conclave/{{ last . }}/tls.crt
{{ first . }}.keyStore.keyLocation=/run/conclave/{{ last . }}/tls.key
{{- end }}

{{- define "conclave.ownKeys" -}}
{{- $hasTls := include "conclave.clientsSecret" . -}}
dataDir=/var/lib/conclave
declaredMembers=true
bootstrapNeedsAllMembers=true
standaloneEnabled=false
quorumListenOnAllIPs=true
{{- if .Values.hooks }}
dynamicConfigFile=/run/conclave/members/members.cfg
{{- end }}
{{- range include "conclave.addressKeys" . | splitList " " }}
{{- if not (hasKey ($.Values.configuration | default dict) .) }}
{{ . }}={{ include "conclave.allAddresses" $ }}
{{- end }}
{{- end }}
{{- if or $hasTls (not .Values.zookeeper.enabled) }}
# For the shell in the pod.
clientPort=2181
clientPortAddress=127.0.0.1
{{- end }}
{{- if and .Values.zookeeper.enabled $hasTls }}
secureClientPort=2281
{{- end }}
{{- if .Values.etcd.enabled }}
etcd.{{ if $hasTls }}secureClientPort{{ else }}clientPort{{ end }}=2379
{{- if $hasTls }}
etcd.listenClientUrls=http://127.0.0.1:2378
etcd.clientAuth={{ .Values.tls.clients.requireCertificate | ternary "need" "none" }}
{{- end }}
{{- end }}
{{- if $hasTls }}
{{ include "conclave.keyStore" (list "ssl" "clients") }}
ssl.clientAuth={{ .Values.tls.clients.requireCertificate | ternary "need" "none" }}
{{- if .Values.tls.clients.requireCertificate }}
ssl.trustStore.location=/run/conclave/clients/ca.crt
{{- end }}
{{- end }}
{{- if .Values.logins.zookeeper }}
java.security.auth.login.config=/run/conclave/zookeeper-login/jaas.conf
sessionRequireClientSASLAuth=true
{{- end }}
{{- if include "conclave.serversSecret" . }}
sslQuorum={{ ne .Values.tls.servers.mode "accepted" }}
portUnification={{ ne .Values.tls.servers.mode "required" }}
{{ include "conclave.keyStore" (list "ssl.quorum" "servers") }}
ssl.quorum.trustStore.location=/run/conclave/servers/ca.crt
{{- end }}
{{- if .Values.admin.remote }}
admin.requireAuthorization=true
admin.tokenFile=/tmp/admin-token
admin.portUnification={{ ne .Values.tls.servers.mode "disabled" }}
{{- end }}
metricsProvider.className=org.apache.zookeeper.metrics.prometheus.PrometheusMetricsProvider
metricsProvider.httpPort=7000
metricsProvider.public=true
{{- end }}

{{- /* All that needs a restart to take effect. toJson keeps a large number from becoming 4e+09. */}}
{{- define "conclave.keys" -}}
{{ include "conclave.ownKeys" . }}
{{- range $key, $value := .Values.configuration }}
{{- /* YAML reads yes as true. */}}
{{- if and (kindIs "bool" $value) (has $key (list "forceSync" "skipACL" "leaderServes")) }}{{ $value = ternary "yes" "no" $value }}{{ end }}
{{ $key }}={{ kindIs "string" $value | ternary (toString $value | replace "\\" "\\\\") (toJson $value) }}
{{- end }}
{{- end }}
