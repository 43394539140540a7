apiVersion: v1
kind: ConfigMap
metadata: {{- include "conclave.metadata" (list . "") | nindent 2 }}
data:
  conclave.cfg: |
    {{- include "conclave.keys" . | nindent 4 }}
    {{- if not .Values.hooks }}
    {{- include "conclave.serverLines" . | trim | nindent 4 }}
    {{- end }}
