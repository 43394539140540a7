{{- /* Refuses values that the schema allows, but that cannot work. */}}
{{- $name := include "conclave.name" . }}
{{- $replicas := int .Values.replicas }}

{{- if and $replicas (not (mod $replicas 2)) }}
{{- fail (printf "replicas=%d is an even number, which survives no more failures than %d. Use %d or %d, or add observers." $replicas (sub $replicas 1) (sub $replicas 1) (add1 $replicas)) }}
{{- end }}

{{- if and $replicas (gt (int .Values.voters) $replicas) }}
{{- fail (printf "voters=%d needs more pods than replicas=%d. Remove voters, or raise replicas." (int .Values.voters) $replicas) }}
{{- end }}

{{- if not (regexMatch "^[a-z]([-a-z0-9]{0,40}[a-z0-9])?$" $name) }}
{{- fail (printf "%q cannot begin the names of pods and jobs. Set fullnameOverride to at most 42 lowercase letters, digits and hyphens, a letter first." $name) }}
{{- end }}

{{- if not (or .Values.zookeeper.enabled .Values.etcd.enabled) }}
{{- fail "zookeeper.enabled and etcd.enabled are both false, so no client could connect. Enable one." }}
{{- end }}

{{- range $protocol, $secret := .Values.logins }}
{{- if and $secret (not (get $.Values $protocol).enabled) }}
{{- fail (printf "logins.%s protects nothing while %s.enabled is false. Remove one of the two." $protocol $protocol) }}
{{- end }}
{{- end }}

{{- if and .Values.tls.clients.tenants (not (and .Values.tls.clients.issuer .Values.tls.clients.requireCertificate)) }}
{{- fail "tls.clients.tenants are selected by certificates. Set tls.clients.issuer and tls.clients.requireCertificate." }}
{{- end }}
{{- if and .Values.tls.clients.requireCertificate (not (include "conclave.clientsSecret" .)) }}
{{- fail "tls.clients.requireCertificate protects nothing without TLS. Set tls.clients.secret or tls.clients.issuer." }}
{{- end }}

{{- if and (or .Values.networkPolicy.clients .Values.networkPolicy.metrics) (not .Values.networkPolicy.enabled) }}
{{- fail "networkPolicy.clients or networkPolicy.metrics protects nothing without networkPolicy.enabled=true. Set it, or remove the lists." }}
{{- end }}

{{- if and .Values.service.loadBalancerSourceRanges (ne .Values.service.type "LoadBalancer") }}
{{- fail "service.loadBalancerSourceRanges protects nothing without service.type=LoadBalancer. Use networkPolicy.clients instead." }}
{{- end }}

{{- if and .Values.backup.enabled (not .Values.admin.remote) }}
{{- fail "backup.enabled needs admin.remote=true, because the backup runs in another pod." }}
{{- end }}

{{- if and .Values.backup.upload (not .Values.backup.upload.image) }}
{{- fail "backup.upload is a container, and needs an image." }}
{{- end }}

{{- if and .Values.restore.claim (not .Values.hooks) }}
{{- fail "restore.claim needs hooks=true: the servers would start empty before the restore." }}
{{- end }}

{{- if and (ne .Values.restore.path "latest") (not .Values.restore.claim) }}
{{- fail "restore.path restores nothing without restore.claim. Set both, or neither." }}
{{- end }}

{{- $ownKeys := include "conclave.ownKeys" . | printf "\n%s" }}
{{- $placeKeys := "^(server\\..*|dataLogDir|dynamicConfigFile|clientPort|admin\\.serverPort|(etcd\\.)?reconfigEnabled)$" }}
{{- range $key, $_ := .Values.configuration }}
{{- if or (contains (printf "\n%s=" $key) $ownKeys) (regexMatch $placeKeys $key) }}
{{- fail (printf "configuration has the key %s, which the chart decides. Remove it." $key) }}
{{- end }}
{{- end }}
