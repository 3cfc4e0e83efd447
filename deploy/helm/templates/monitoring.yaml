{{- include "henge.defaults" . }}
{{- if .Values.monitoring.enabled }}
{{- $labels := merge (deepCopy .Values.monitoring.labels) (include "henge.labels" . | fromYaml) }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "henge.name" . }}
  labels: {{ toJson $labels }}
spec:
  selector:
    matchLabels: {{- include "henge.selector" . | nindent 6 }}
  endpoints:
    - port: admin
      interval: {{ .Values.monitoring.interval }}
      # The alerts and the dashboard expect this job. A pod keeps its name, but not its address.
      relabelings:
        - {action: replace, targetLabel: job, replacement: henge}
        - {action: replace, targetLabel: instance, sourceLabels: [__meta_kubernetes_pod_name]}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: {{ include "henge.name" . }}
  labels: {{ toJson $labels }}
spec: {{- .Files.Get "files/alerts.yml" | nindent 2 }}
{{- end }}
