{{- define "conclave.backupJob" -}}
{{- $servers := include "conclave.serversSecret" . -}}
activeDeadlineSeconds: 21600
template:
  metadata: {{- include "conclave.jobPodMetadata" . | nindent 4 }}
  spec:
    {{- include "conclave.jobPod" . | nindent 4 }}
    restartPolicy: OnFailure
    {{ if .Values.backup.upload }}initContainers{{ else }}containers{{ end }}:
      - name: backup
        {{- include "conclave.script" (list . "ask.sh" "back-up.sh") | nindent 8 }}
        env:
          - {name: NAME, value: {{ include "conclave.name" . }}}
          - {name: DOMAIN, value: {{ include "conclave.domain" . }}}
          - {name: SCHEME, value: "{{ if $servers }}https://{{ end }}"}
          - {name: REPLICAS, value: {{ quote .Values.replicas }}}
          - {name: KEEP, value: "{{ int .Values.backup.keep }}"}
        resources: {{ toJson .Values.resources }}
        volumeMounts:
          - {name: backups, mountPath: /backups}
          - {name: temporary, mountPath: /tmp}
          - {name: admin, mountPath: /run/conclave/admin, readOnly: true}
          {{- if $servers }}
          - {name: servers, mountPath: /run/conclave/servers, readOnly: true}
          {{- end }}
    {{- with .Values.backup.upload }}
    {{- $mounts := list (dict "name" "backups" "mountPath" "/backups" "readOnly" true) (dict "name" "temporary" "mountPath" "/tmp") }}
    {{- $upload := set (pick (include "conclave.container" $ | fromYaml) "securityContext") "name" "upload" }}
    containers:
      - {{ mergeOverwrite $upload (deepCopy .) (dict "volumeMounts" (concat $mounts (.volumeMounts | default list))) | toJson }}
    {{- end }}
    volumes:
      - name: backups
        persistentVolumeClaim: {claimName: {{ .Values.backup.claim | default (printf "%s-backups" (include "conclave.name" .)) | quote }}}
      - name: temporary
        emptyDir: {}
      - name: admin
        secret: {secretName: {{ include "conclave.adminSecret" . | quote }}, defaultMode: 0440}
      {{- if $servers }}
      - name: servers
        secret: {secretName: {{ quote $servers }}, items: [{key: ca.crt, path: ca.crt}]}
      {{- end }}
      {{- range .Values.backup.volumes }}
      - {{ toJson . }}
      {{- end }}
{{- end }}

{{- if .Values.backup.enabled }}
{{- $job := include "conclave.backupJob" . }}
apiVersion: batch/v1
kind: CronJob
metadata: {{- include "conclave.metadata" (list . "-backup") | nindent 2 }}
spec:
  schedule: {{ quote .Values.backup.schedule }}
  suspend: {{ not (int .Values.replicas) }}
  concurrencyPolicy: Forbid
  jobTemplate:
    metadata:
      labels: {{- include "conclave.jobLabels" . | nindent 8 }}
      {{- include "conclave.jobAnnotations" (list . dict) | nindent 6 }}
    spec: {{- $job | nindent 6 }}
{{- if int .Values.replicas }}
---
# This backup proves each revision at once. It also binds a claim that waits for its first pod, as `helm --wait` needs.
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list . (print $job .Release.Revision | sha256sum | trunc 8 | printf "-backup-%s")) | nindent 2 }}
  {{- include "conclave.jobAnnotations" (list . dict) | nindent 2 }}
spec: {{- $job | nindent 2 }}
{{- end }}
{{- if not .Values.backup.claim }}
{{- $live := lookup "v1" "PersistentVolumeClaim" .Release.Namespace (printf "%s-backups" (include "conclave.name" .)) }}
{{- $class := include "conclave.storageClass" (list . .Values.backup $live) }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata: {{- include "conclave.metadata" (list . "-backups") | nindent 2 }}
  annotations:
    helm.sh/resource-policy: keep
    argocd.argoproj.io/sync-options: Prune=false,Delete=false
    {{- with $class }}
    conclave/storage-class: {{ quote . }}
    {{- end }}
spec: {{- include "conclave.claim" (list .Values.backup.size $class) | nindent 2 }}
{{- end }}
{{- end }}
