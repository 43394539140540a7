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
  labels: {{- include "conclave.selector" . | nindent 4 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-weight: "-1"
    helm.sh/hook-delete-policy: hook-failed
spec: {{- include "conclave.claim" .Values.persistence | nindent 2 }}
{{- end }}
---
apiVersion: batch/v1
kind: Job
metadata: {{- include "conclave.metadata" (list . "-restore") | nindent 2 }}
  annotations:
    helm.sh/hook: pre-install
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded,hook-failed
    helm.sh/hook-output-log-policy: hook-succeeded,hook-failed
spec:
  backoffLimit: 0
  template:
    metadata:
      labels: {{- include "conclave.jobLabels" . | nindent 8 }}
    spec:
      {{- include "conclave.jobPod" . | nindent 6 }}
      restartPolicy: Never
      # Restores from different hosts would count as one restore of several servers.
      hostname: restore
      containers:
        - name: restore
          {{- include "conclave.script" (list . "restore.sh") | nindent 10 }}
          env:
            - {name: NAME, value: {{ include "conclave.name" . }}}
            - {name: BACKUP, value: {{ quote .Values.restore.path }}}
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/conclave}
            - {name: backups, mountPath: /backups}
            - {name: temporary, mountPath: /tmp}
      volumes:
        - name: data
          persistentVolumeClaim: {claimName: {{ $volume }}}
        - name: backups
          persistentVolumeClaim: {claimName: {{ quote .Values.restore.claim }}}
        - name: temporary
          emptyDir: {}
{{- end }}
