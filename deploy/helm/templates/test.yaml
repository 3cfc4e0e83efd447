{{- include "henge.defaults" . }}
apiVersion: v1
kind: Pod
metadata:
  name: {{ include "henge.name" . }}-test
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation
spec:
  {{- include "henge.commandPod" (dict "top" . "script" (.Files.Get "files/test")) | nindent 2 }}
