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
  replicas: {{ quote .Values.replicas }}
  members.cfg: |
    {{- include "conclave.serverLines" . | trim | nindent 4 }}
{{- range $job, $hook := dict
    "check-values" (list "pre-install,pre-upgrade" -2)
    "check-rollback" (list "pre-rollback" -2)
    "await-members" (list "pre-upgrade,pre-rollback" 0) }}
{{- with $ }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list . (print "-" $job)) | nindent 2 }}
  annotations:
    helm.sh/hook: {{ first $hook }}
    helm.sh/hook-weight: {{ last $hook | quote }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
    helm.sh/hook-output-log-policy: hook-failed
spec:
  backoffLimit: 0
  activeDeadlineSeconds: 900
  ttlSecondsAfterFinished: 86400
  template:
    metadata:
      labels: {{- include "conclave.jobLabels" . | nindent 8 }}
    spec:
      {{- include "conclave.jobPod" . | nindent 6 }}
      restartPolicy: Never
      containers:
        - name: {{ $job }}
          {{- include "conclave.script" (list . "ask.sh" (print $job ".sh")) | nindent 10 }}
          {{- include "conclave.smallResources" . | nindent 10 }}
          env:
            - {name: NAME, value: {{ include "conclave.name" . }}}
            - {name: REPLICAS, value: {{ quote .Values.replicas }}}
            - {name: BEFORE, valueFrom: {configMapKeyRef: {name: {{ include "conclave.name" . }}-members, key: replicas, optional: true}}}
            {{- if eq $job "check-values" }}
            - {name: CLUSTER_DOMAIN, value: {{ quote .Values.clusterDomain }}}
            - {name: KEYS, value: {{ include "conclave.keys" . | replace "$" "$$" | quote }}}
            {{- end }}
{{- end }}
{{- end }}
{{- end }}
