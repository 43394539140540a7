{{- if and .Values.hooks (int .Values.replicas) }}
{{- $name := include "conclave.name" . }}
{{- $isPlain := not (include "conclave.clientsSecret" .) }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ $name }}-test
  labels: {{- include "conclave.jobLabels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
spec:
  {{- include "conclave.jobPod" . | nindent 2 }}
  restartPolicy: Never
  containers:
    - name: test
      {{- include "conclave.script" (list . "ask.sh" "test.sh") | nindent 6 }}
      {{- include "conclave.smallResources" . | nindent 6 }}
      env:
        - {name: NAME, value: {{ $name }}}
        - {name: REPLICAS, value: {{ quote .Values.replicas }}}
        - name: PODS
          value: {{ range until (int .Values.replicas) }} {{ $name }}-{{ . }}{{ end }}
            {{- range until (int .Values.observers) }} {{ $name }}-observer-{{ . }}{{ end }}
        - {name: PORTS, value: {{ include "conclave.clientPorts" . | fromYaml | values | sortAlpha | join " " | quote }}}
        - {name: ASKS_ZOOKEEPER, value: "{{ and $isPlain .Values.zookeeper.enabled (not .Values.logins.zookeeper) }}"}
        - {name: ASKS_ETCD, value: "{{ and $isPlain .Values.etcd.enabled }}"}
{{- end }}
