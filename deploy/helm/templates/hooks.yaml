{{- $name := include "henge.name" . }}
{{- $buckets := list }}
{{- range .Values.buckets }}
{{- $words := list .name }}
{{- range $key, $value := omit . "name" }}{{ $words = append $words (printf "--%s=%v" (kebabcase $key) $value) }}{{ end }}
{{- $buckets = append $buckets (join " " $words) }}
{{- end }}
{{- if .Values.memcached.enabled }}
{{- $buckets = append $buckets (print "memcached --kind=cache --max-memory=" .Values.memcached.maxMemory) }}
{{- end }}
{{- $env := dict "PREFIX" $name "NODES" .Values.nodes "BUCKETS" (join "\n" $buckets) }}
{{- $_ := set $env "AWAIT_ZONES" (ternary "yes" "" .Values.zones.enabled) }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace $name | dig "spec" "replicas" 0 | int }}
{{- $_ := set $env "SHRINKS" (ternary "yes" "" (gt $before (int .Values.nodes))) }}
{{- range $step, $events := dict "drain" "pre-upgrade,pre-rollback" "settle" "post-install,post-upgrade,post-rollback" }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $step }}
  labels: {{- include "henge.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $events }}
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
spec:
  backoffLimit: 2
  template:
    spec:
      {{- include "henge.commandPod" (dict "top" $ "script" ($.Files.Get "files/members") "argument" $step "env" $env) | nindent 6 }}
{{- end }}
