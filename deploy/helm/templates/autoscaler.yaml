{{- include "henge.defaults" . }}
{{- if .Values.autoscaling.enabled }}
{{- $name := print (include "henge.name" .) "-autoscaler" }}
{{- $selector := set (include "henge.selector" . | fromYaml) "app.kubernetes.io/component" "autoscaler" }}
{{- $options := list (print "--nodes-min=" (include "henge.minNodes" .)) }}
{{- range $key, $option := dict "maxNodes" "nodes-max" "cpuPercent" "cpu" "diskPercent" "disk" "requestsPerSecond" "requests" }}
{{- with get $.Values.autoscaling $key | int }}{{ $options = append $options (printf "--%s=%d" $option .) }}{{ end }}
{{- end }}
{{- range $key, $option := dict "interval" "interval" "window" "window" "coolDown" "cool-down" "timeout" "scale-timeout" }}
{{- $options = append $options (printf "--%s=%s" $option (get $.Values.autoscaling $key)) }}
{{- end }}
{{- $cpu := ((.Values.resources).requests).cpu | default 0 | toString }}
{{- with divf (trimSuffix "m" $cpu) (ternary 1000 1 (hasSuffix "m" $cpu)) }}
{{- $options = append $options (printf "--cores=%v" .) }}
{{- end }}
{{- $env := dict "PREFIX" (include "henge.name" .) "REPLICAS" .Values.replicas "FIRST_NODES" (include "henge.firstNodes" .) }}
{{ include "henge.scalingAccount" (dict "top" . "name" $name "annotations" dict) }}
---
# The state file, by which the next pod finishes a change that this one has begun.
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ $name }}
  labels: {{- include "henge.labels" . | nindent 4 }}
spec:
  accessModes: [ReadWriteOnce]
  {{- with .Values.disk.storageClass }}
  storageClassName: {{ . }}
  {{- end }}
  resources: {requests: {storage: {{ .Values.autoscaling.stateSize }}}}
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: {{ $name }}
  labels: {{- include "henge.labels" . | nindent 4 }}
spec:
  replicas: 1
  strategy: {type: Recreate}
  selector:
    matchLabels: {{ toJson $selector }}
  template:
    metadata:
      labels: {{ toJson $selector }}
    spec:
      priorityClassName: {{ quote .Values.priorityClassName }}
      {{- $pod := dict "top" . "script" (.Files.Get "files/autoscale") "arguments" $options "env" $env "account" $name "claim" $name }}
      {{- include "henge.commandPod" $pod | nindent 6 }}
{{- end }}
