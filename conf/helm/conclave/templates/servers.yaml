{{- $name := include "conclave.name" . }}
{{- $roles := and (int .Values.observers) (int .Values.replicas) | empty | ternary (list "voter") (list "voter" "observer") }}
{{- range $role := $roles }}
{{- $votes := eq $role "voter" }}
{{- $pod := include "conclave.serverPod" (list $ $role) }}
{{- $suffix := $votes | ternary "" "-observer" }}
{{- $live := lookup "apps/v1" "StatefulSet" $.Release.Namespace (print $name $suffix) }}
{{- $class := include "conclave.storageClass" (list $ $.Values.persistence $live) }}
{{- with $ }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata: {{- include "conclave.metadata" (list . $suffix) | nindent 2 }}
  {{- /* cluster-check.yaml reads these at the next upgrade. */}}
  annotations:
    conclave/chart: {{ quote .Chart.Name }}
    conclave/pod: {{ sha256sum $pod | quote }}
    conclave/size: {{ .Values.persistence.size }}
    {{- with $class }}
    conclave/storage-class: {{ quote . }}
    {{- end }}
    {{- with .Values.voters }}
    conclave/voters: {{ quote . }}
    {{- end }}
    conclave/hooks: {{ quote .Values.hooks }}
    {{- if not (int .Values.replicas) }}
    conclave/earlier-replicas: {{ include "conclave.earlierReplicas" . | quote }}
    {{- end }}
    conclave/tls-between-servers: {{ .Values.tls.servers.mode }}
    {{- with .Values.restore.claim }}
    conclave/restored-from: {{ printf "%s/%s" . $.Values.restore.path | quote }}
    {{- end }}
spec:
  serviceName: {{ $name }}-servers
  replicas: {{ $votes | ternary .Values.replicas .Values.observers }}
  # A new ensemble begins when all servers run, so no pod may wait until another one is ready.
  podManagementPolicy: Parallel
  selector:
    {{- if $votes }}
    matchLabels: { {{- include "conclave.selector" . -}} }
    {{- else }}
    {{- include "conclave.observerSelector" . | nindent 4 }}
    {{- end }}
  template: {{- $pod | nindent 4 }}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec: {{- include "conclave.claim" (list .Values.persistence.size $class) | nindent 8 }}
{{- end }}
{{- end }}
---
# A pod is ready only while its vote counts, so maintenance of nodes stops one voter at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
spec:
  {{- if .Values.hooks }}
  {{- /* maxUnavailable would follow a `kubectl scale`, which removes no voter. */}}
  minAvailable: {{ max 0 (sub (include "conclave.voters" .) 1) }}
  {{- else }}
  maxUnavailable: 1
  {{- end }}
  selector: {{- include "conclave.voterSelector" . | nindent 4 }}
