{{- /* OpenShift assigns the ids. With `auto`, running servers keep theirs, because their files belong to that user. */}}
{{- define "conclave.podSecurityContext" -}}
{{- $mode := (((.Values.global).compatibility).openshift).adaptSecurityContext | toString }}
{{- $live := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "conclave.name" .) }}
{{- $hasUser := dig "spec" "template" "spec" "securityContext" "runAsUser" 0 $live }}
{{- if or (eq $mode "force") (and (eq $mode "auto") (.Capabilities.APIVersions.Has "security.openshift.io/v1") (not $hasUser)) }}
{{- omit (.Values.podSecurityContext | default dict) "runAsUser" "runAsGroup" "fsGroup" | toYaml }}
{{- else }}
{{- toYaml .Values.podSecurityContext }}
{{- end }}
{{- end }}

{{- /* The fields that all pods share. */}}
{{- define "conclave.pod" -}}
automountServiceAccountToken: {{ (.Values.serviceAccount).automount | default false }}
{{- with include "conclave.serviceAccount" . }}
serviceAccountName: {{ quote . }}
{{- end }}
enableServiceLinks: false
securityContext: {{- include "conclave.podSecurityContext" . | nindent 2 }}
{{- $secrets := .Values.image.pullSecrets | default list }}
{{- if kindIs "slice" (.Values.global).imagePullSecrets }}
{{- range .Values.global.imagePullSecrets }}
{{- if kindIs "map" . }}{{ $secrets = append $secrets .name }}{{ else }}{{ $secrets = append $secrets . }}{{ end }}
{{- end }}
{{- end }}
{{- with $secrets | compact | uniq }}
imagePullSecrets:
  {{- range . }}
  - name: {{ quote . }}
  {{- end }}
{{- end }}
{{- range $field, $value := pick .Values "nodeSelector" "tolerations" "priorityClassName" }}
{{- if $value }}
{{ $field }}: {{ toJson $value }}
{{- end }}
{{- end }}
{{- end }}

{{- /* A job runs on the servers' nodes, but must not avoid their pods. */}}
{{- define "conclave.jobPod" -}}
{{ include "conclave.pod" . }}
{{- with (.Values.affinity).nodeAffinity }}
affinity: {nodeAffinity: {{ toJson . }}}
{{- end }}
{{- end }}

{{- /* A hook may run before the chart has created its service account. */}}
{{- define "conclave.hookPod" -}}
{{- $pod := include "conclave.jobPod" . | fromYaml }}
{{- if (.Values.serviceAccount).create }}{{ $pod = set (omit $pod "serviceAccountName") "automountServiceAccountToken" false }}{{ end }}
{{- toYaml $pod }}
{{- end }}

{{- /* No Service must select the pods of jobs. */}}
{{- define "conclave.jobLabels" -}}
{{- $own := dict "app.kubernetes.io/name" (printf "%s-jobs" (include "conclave.name" .)) -}}
{{ merge $own (.Values.podLabels | default dict) (.Values.commonLabels | default dict) | toYaml }}
{{- end }}

{{- define "conclave.jobPodMetadata" -}}
labels: {{- include "conclave.jobLabels" . | nindent 2 }}
{{- with .Values.jobPodAnnotations }}
annotations: {{ toJson . }}
{{- end }}
{{- end }}

{{- /* Takes the root and the chart's own annotations of a Job. */}}
{{- define "conclave.jobAnnotations" -}}
{{- with merge (last .) ((first .).Values.jobAnnotations | default dict) -}}
annotations: {{- toYaml . | nindent 2 }}
{{- end }}
{{- end }}

{{- /* A repository that names its own registry keeps it. */}}
{{- define "conclave.image" -}}
{{- if not (regexMatch "^(localhost|[^/]*[.:][^/]*)/" .Values.image.repository) }}
{{- with (.Values.global).imageRegistry }}{{ toString . | trimSuffix "/" }}/{{ end }}
{{- end }}
{{- .Values.image.repository }}:{{ .Values.image.tag }}
{{- end }}

{{- /* The fields that all containers share. */}}
{{- define "conclave.container" -}}
image: {{ include "conclave.image" . | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
terminationMessagePolicy: FallbackToLogsOnError
securityContext: {allowPrivilegeEscalation: false, readOnlyRootFilesystem: true, capabilities: {drop: [ALL]}}
{{- end }}

{{- define "conclave.smallResources" -}}
resources: {requests: {cpu: 10m, memory: 16Mi}, limits: {memory: 128Mi{{ with ((.Values.resources).limits).cpu }}, cpu: {{ quote . }}{{ end }}}}
{{- end }}

{{- /* Takes the root and files of scripts/. They are part of the pod, because hooks run before any ConfigMap exists. */}}
{{- define "conclave.script" -}}
{{ include "conclave.container" (first .) }}
command:
  - bash
  - -c
  - |
    {{- range rest . }}
    {{- (first $).Files.Get (printf "scripts/%s" .) | replace "\r" "" | trimPrefix "# shellcheck shell=bash\n" | trim | nindent 4 }}
    {{- end }}
{{- end }}
