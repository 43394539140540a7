{{- /* Takes the root and the name of the script. */}}
{{- define "conclave.hookJob" -}}
{{- $job := last . }}
{{- with first . -}}
backoffLimit: 0
activeDeadlineSeconds: 900
ttlSecondsAfterFinished: 86400
template:
  metadata: {{- include "conclave.jobPodMetadata" . | nindent 4 }}
  spec:
    {{- include "conclave.hookPod" . | nindent 4 }}
    restartPolicy: Never
    containers:
      - name: {{ $job }}
        {{- include "conclave.script" (list . "ask.sh" (print $job ".sh")) | nindent 8 }}
        {{- include "conclave.smallResources" . | nindent 8 }}
        env:
          - {name: NAME, value: {{ include "conclave.name" . }}}
          - {name: REPLICAS, value: {{ include "conclave.voters" . | quote }}}
          - {name: BEFORE, valueFrom: {configMapKeyRef: {name: {{ include "conclave.name" . }}-members, key: replicas, optional: true}}}
          {{- if eq $job "check-values" }}
          - {name: CLUSTER_DOMAIN, value: {{ quote .Values.clusterDomain }}}
          - {name: KEYS, value: {{ include "conclave.keys" . | replace "$" "$$" | quote }}}
          {{- end }}
{{- end }}
{{- end }}

{{- /*
Kubernetes stops surplus pods at once, but passes a changed ConfigMap on after a minute. So the list is a hook, and a second
hook waits until the servers have followed it. With 0 replicas the list stays, like the volumes whose members it names.
*/}}
{{- if and .Values.hooks (int .Values.replicas) }}
apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "-members") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install,pre-upgrade,pre-rollback
    helm.sh/hook-weight: "-1"
data:
  replicas: {{ include "conclave.voters" . | quote }}
  members.cfg: |
    {{- include "conclave.serverLines" . | trim | nindent 4 }}
{{- /* Where cluster-check.yaml works, it decides about upgrades, because it also knows which servers never had a volume. */}}
{{- $unchecked := include "conclave.seesCluster" . | empty | ternary "pre-install,pre-upgrade,pre-rollback" "pre-rollback" }}
{{- range $job, $hook := dict
    "check-values" (list "pre-install,pre-upgrade" -2)
    "check-rollback" (list $unchecked -2)
    "await-members" (list "pre-upgrade,pre-rollback" 0) }}
{{- $spec := include "conclave.hookJob" (list $ $job) }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list $ (print "-" $job (include "conclave.hookSuffix" (list $ $spec)))) | nindent 2 }}
  {{- include "conclave.jobAnnotations" (list $ (dict
      "helm.sh/hook" (first $hook)
      "helm.sh/hook-weight" (last $hook | toString)
      "helm.sh/hook-delete-policy" "before-hook-creation,hook-succeeded"
      "helm.sh/hook-output-log-policy" "hook-failed")) | nindent 2 }}
spec: {{- $spec | nindent 2 }}
{{- end }}
{{- end }}
