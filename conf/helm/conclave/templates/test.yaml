{{- define "conclave.testPod" -}}
{{- $name := include "conclave.name" . }}
{{- $voters := include "conclave.voters" . | int }}
{{- $isPlain := not (include "conclave.clientsSecret" .) -}}
{{ include "conclave.jobPod" . }}
restartPolicy: Never
containers:
  - name: test
    {{- include "conclave.script" (list . "ask.sh" "test.sh") | nindent 4 }}
    {{- include "conclave.smallResources" . | nindent 4 }}
    env:
      - {name: NAME, value: {{ $name }}}
      - {name: REPLICAS, value: {{ quote $voters }}}
      - name: PODS
        value: {{ range until $voters }} {{ $name }}-{{ . }}{{ end }}
          {{- range until (int .Values.observers) }} {{ $name }}-observer-{{ . }}{{ end }}
      - {name: PORTS, value: {{ include "conclave.clientPorts" . | fromYaml | values | sortAlpha | join " " | quote }}}
      - {name: ASKS_ZOOKEEPER, value: "{{ and $isPlain .Values.zookeeper.enabled (not .Values.logins.zookeeper) }}"}
      - {name: ASKS_ETCD, value: "{{ and $isPlain .Values.etcd.enabled }}"}
{{- end }}

{{- if and .Values.hooks (int .Values.replicas) }}
{{- $spec := include "conclave.testPod" . }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "conclave.name" . }}-test{{ include "conclave.hookSuffix" (list . $spec) }}
  {{- include "conclave.namespace" . | nindent 2 }}
  labels: {{- include "conclave.jobLabels" . | nindent 4 }}
  annotations: {{- merge (dict "helm.sh/hook" "test") (.Values.jobPodAnnotations | default dict) | toYaml | nindent 4 }}
spec: {{- $spec | nindent 2 }}
{{- end }}
