{{- /* The fields that all pods share. */}}
{{- define "conclave.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext: {{- toYaml .Values.podSecurityContext | nindent 2 }}
{{- with .Values.image.pullSecrets }}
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

{{- /* Takes values with size and storageClass. */}}
{{- define "conclave.claim" -}}
accessModes: [ReadWriteOnce]
resources:
  requests: {storage: {{ .size }}}
{{- with .storageClass }}
storageClassName: {{ quote . }}
{{- end }}
{{- end }}

{{- /* No Service must select the pods of jobs. */}}
{{- define "conclave.jobLabels" -}}
{{ toYaml (merge (dict "app.kubernetes.io/name" (printf "%s-jobs" (include "conclave.name" .))) (.Values.podLabels | default dict)) }}
{{- end }}

{{- /* The fields that all containers share. */}}
{{- define "conclave.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag }}"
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
