{{- if .Values.monitoring.enabled }}
{{- $job := printf "%s/%s" .Release.Namespace (include "conclave.name" .) }}
{{- $labels := merge (include "conclave.ownLabels" . | fromYaml) (.Values.monitoring.labels | default dict) (.Values.commonLabels | default dict) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "conclave.name" . }}
  {{- include "conclave.namespace" . | nindent 2 }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: { {{- include "conclave.selector" . -}} }
  endpoints:
    - port: metrics
      interval: {{ quote .Values.monitoring.interval }}
      relabelings:
        - {action: replace, targetLabel: job, replacement: {{ $job }}}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_namespace, __meta_kubernetes_pod_name], separator: /}
---
{{- /* Each release has its own rules, so they must not fire for the servers of another one. */}}
{{- $alerts := .Files.Get "files/prometheus-alerts.yml" | replace `job="conclave"` (printf "job=%q" $job) | fromYaml }}
{{- range $alerts.groups }}
{{- range .rules }}
{{- $scope := contains "by (job)" .expr | ternary "job" "instance" }}
{{- $_ := set . "expr" (printf "(%s) and on (%s) up{job=%q}" .expr $scope $job) }}
{{- end }}
{{- end }}
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "conclave.name" . }}
  {{- include "conclave.namespace" . | nindent 2 }}
  labels: {{ toJson $labels }}
spec: {{- toYaml $alerts | nindent 2 }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ include "conclave.name" . }}-dashboard
  {{- include "conclave.namespace" . | nindent 2 }}
  labels: {{ merge dict $labels (dict "grafana_dashboard" "1") | toJson }}
data:
  conclave.json: {{ .Files.Get "files/grafana-dashboard.json" | fromJson | toJson | quote }}
{{- end }}
