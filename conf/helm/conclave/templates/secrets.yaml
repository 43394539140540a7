{{- $name := include "conclave.name" . }}
{{- $serverNames := include "conclave.serverNames" . }}
{{- $servers := .Values.tls.servers }}

{{- if and (ne $servers.mode "disabled") (not $servers.secret) (not $servers.issuer) }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (include "conclave.serversSecret" .) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "conclave.metadata" (list . "-servers-tls") | nindent 2 }}
  annotations:
    conclave/names: {{ quote $serverNames }}
type: kubernetes.io/tls
data:
  {{- if eq (dig "metadata" "annotations" "conclave/names" "" $kept) $serverNames }}
  {{- toYaml $kept.data | nindent 2 }}
  {{- else }}
  {{- /* The authority's key is not stored, so it signs nothing else. */}}
  {{- $authority := genCA (printf "%s-ca" $name) 3650 }}
  {{- $issued := genSignedCert $name nil (concat (splitList "," $serverNames)) 3650 $authority }}
  ca.crt: {{ b64enc $authority.Cert }}
  tls.crt: {{ b64enc $issued.Cert }}
  tls.key: {{ b64enc $issued.Key }}
  {{- end }}
{{- end }}

{{- if and .Values.admin.remote (not .Values.admin.secret) }}
{{- $kept := lookup "v1" "Secret" .Release.Namespace (include "conclave.adminSecret" .) }}
---
apiVersion: v1
kind: Secret
metadata: {{- include "conclave.metadata" (list . "-admin") | nindent 2 }}
data:
  token: {{ dig "data" "token" (randBytes 32 | sha256sum | printf "conclave-operator-%s" | b64enc) $kept }}
{{- end }}

{{- range $side, $tls := .Values.tls }}
{{- $secret := include (printf "conclave.%sSecret" $side) $ }}
{{- if and $secret $tls.issuer }}
{{- $names := splitList "," $serverNames }}
{{- if eq $side "clients" }}
{{- $service := printf "%s.%s" $name $.Release.Namespace }}
{{- $whole := printf "%s.svc.%s" $service ($.Values.clusterDomain | default "cluster.local") }}
{{- $names = concat (list $name $service (printf "%s.svc" $service) $whole) $names ($tls.dnsNames | default list) }}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "conclave.metadata" (list $ (printf "-%s" $side)) | nindent 2 }}
spec:
  secretName: {{ quote $secret }}
  issuerRef: {{ toJson $tls.issuer }}
  commonName: {{ $name }}
  dnsNames: {{ toJson $names }}
  usages: [digital signature, key encipherment, server auth{{ if eq $side "servers" }}, client auth{{ end }}]
  privateKey: {rotationPolicy: Always}
{{- end }}
{{- end }}

{{- range .Values.tls.clients.tenants }}
{{- $suffix := printf "-tenant-%s" . }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata: {{- include "conclave.metadata" (list $ $suffix) | nindent 2 }}
spec:
  secretName: {{ $name }}{{ $suffix }}
  issuerRef: {{ toJson $.Values.tls.clients.issuer }}
  commonName: {{ quote . }}
  subject:
    organizationalUnits: [{{ printf "conclave-tenant:%s" . | quote }}]
  usages: [digital signature, key encipherment, client auth]
  privateKey: {rotationPolicy: Always}
{{- end }}
