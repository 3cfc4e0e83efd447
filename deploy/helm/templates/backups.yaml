{{- include "henge.defaults" . }}
{{- with .Values.backup }}
{{- if .schedule }}
apiVersion: batch/v1
kind: CronJob
metadata:
  name: {{ include "henge.name" $ }}-backup
  labels: {{- include "henge.labels" $ | nindent 4 }}
spec:
  schedule: {{ quote .schedule }}
  concurrencyPolicy: Forbid
  jobTemplate:
    spec:
      backoffLimit: 2
      template:
        spec:
          {{- $script := printf "henge backup create\nhenge backup prune --keep-daily %d --keep-weekly %d" (int .keepDaily) (int .keepWeekly) }}
          {{- include "henge.commandPod" (dict "top" $ "script" $script) | nindent 10 }}
{{- end }}
{{- end }}
