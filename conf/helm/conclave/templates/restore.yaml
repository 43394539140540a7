{{- define "conclave.restoreJob" -}}
{{- $pod := printf "%s-0" (include "conclave.name" .) -}}
backoffLimit: 0
template:
  metadata: {{- include "conclave.jobPodMetadata" . | nindent 4 }}
  spec:
    {{- /* Without Helm, the first pod may exist already, and its volume attaches to only one node. */}}
    {{- $selector := dict "matchLabels" (dict "statefulset.kubernetes.io/pod-name" $pod) }}
    {{- $term := dict "weight" 100 "podAffinityTerm" (dict "topologyKey" "kubernetes.io/hostname" "labelSelector" $selector) }}
    {{- $affinity := dict "podAffinity" (dict "preferredDuringSchedulingIgnoredDuringExecution" (list $term)) }}
    {{- merge (include "conclave.hookPod" . | fromYaml) (dict "affinity" $affinity) | toYaml | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: restore
        {{- include "conclave.script" (list . "ask.sh" "restore.sh") | nindent 8 }}
        env:
          - {name: NAME, value: {{ include "conclave.name" . }}}
          - {name: CLAIM, value: {{ quote .Values.restore.claim }}}
          - {name: BACKUP, value: {{ quote .Values.restore.path }}}
        resources: {{ toJson .Values.resources }}
        volumeMounts:
          - {name: data, mountPath: /var/lib/conclave}
          - {name: backups, mountPath: /backups}
          - {name: temporary, mountPath: /tmp}
    volumes:
      - name: data
        persistentVolumeClaim: {claimName: data-{{ $pod }}}
      - name: backups
        persistentVolumeClaim: {claimName: {{ quote .Values.restore.claim }}}
      - name: temporary
        emptyDir: {}
{{- end }}

{{- /*
A hook fills the volume of the first server, and the empty servers copy its data. So the pods never mount the backups, and a
volume that is lost later cannot bring old data back.
*/}}
{{- if and .Values.restore.claim .Release.IsInstall }}
{{- $volume := printf "data-%s-0" (include "conclave.name" .) }}
{{- /* A tool that cannot look into the cluster may repeat this hook, and would delete the volume for that. */}}
{{- if lookup "v1" "PersistentVolumeClaim" .Release.Namespace .Values.restore.claim }}
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $volume }}
  {{- include "conclave.namespace" . | nindent 2 }}
  labels: {{ merge (include "conclave.selector" . | fromYaml) (.Values.commonLabels | default dict) | toJson }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: hook-failed
spec: {{- include "conclave.claim" (list .Values.persistence.size (include "conclave.storageClass" (list . .Values.persistence dict))) | nindent 2 }}
{{- end }}
{{- $spec := include "conclave.restoreJob" . }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list . (print "-restore" (include "conclave.hookSuffix" (list . $spec)))) | nindent 2 }}
  {{- include "conclave.jobAnnotations" (list . (dict
      "helm.sh/hook" "pre-install"
      "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded,hook-failed"
      "helm.sh/hook-output-log-policy" "hook-succeeded,hook-failed")) | nindent 2 }}
spec: {{- $spec | nindent 2 }}
{{- end }}
