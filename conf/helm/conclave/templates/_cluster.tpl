{{- /* Is empty under `helm template`, where `lookup` finds nothing. Otherwise a list has fields even without items. */}}
{{- define "conclave.seesCluster" -}}
{{ if lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) }}true
{{- else if lookup "apps/v1" "StatefulSet" .Release.Namespace "" }}true{{ end }}
{{- end }}

{{- /* The largest size that the volumes may count on: the running one, the one before a stop, or the declared one. */}}
{{- define "conclave.earlierReplicas" -}}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) }}
{{- $list := lookup "v1" "ConfigMap" .Release.Namespace (printf "%s-members" (include "conclave.name" .)) }}
{{- max (dig "spec" "replicas" 0 $live) (dig "metadata" "annotations" "conclave/earlier-replicas" 0 $live) (dig "data" "replicas" 0 $list) }}
{{- end }}

{{- /* Takes the root and an ordinal. Is empty unless that pod is ready. */}}
{{- define "conclave.isReady" -}}
{{- $pod := lookup "v1" "Pod" (first .).Release.Namespace (printf "%s-%d" (include "conclave.name" (first .)) (last .)) }}
{{- range dig "status" "conditions" list $pod }}
{{- if and (eq .type "Ready") (eq .status "True") (not $pod.metadata.deletionTimestamp) }}true{{ end }}
{{- end }}
{{- end }}
