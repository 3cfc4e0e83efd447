{{- include "henge.defaults" . }}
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
{{- $nodes := include "henge.nodes" . | int }}
{{- $env := dict "PREFIX" $name "NODES" $nodes "BUCKETS" (join "\n" $buckets) }}
{{- $_ := set $env "AWAIT_ZONES" (ternary "yes" "" .Values.zones.enabled) }}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace $name }}
{{- $_ := set $env "SHRINKS" (ternary "yes" "" (gt (dig "spec" "replicas" 0 $before | int) $nodes)) }}
{{- $drain := dict "events" "pre-upgrade,pre-rollback" "arguments" (list "drain") "env" $env }}
{{- $settle := dict "events" "post-install,post-upgrade,post-rollback" "arguments" (list "settle") "env" (deepCopy $env) }}
{{- $autoscaled := .Values.autoscaling.enabled }}
{{- if $autoscaled }}
{{- /* An upgrade leaves the members to the autoscaler, which may be draining one. Only the first ones never go. */}}
{{- $_ := set $drain "events" "pre-rollback" }}
{{- $_ := set $settle.env "NODES" .Values.replicas }}
{{- end }}
{{- /* Kubernetes remembers who has set the number of pods, even after the autoscaler is gone. */}}
{{- range dig "metadata" "managedFields" list $before }}
{{- $autoscaled = or $autoscaled (eq .manager "henge-autoscaler") }}
{{- end }}
{{- $deletion := "before-hook-creation,hook-succeeded" }}
{{- if $autoscaled }}
{{- $drain = merge (dict "arguments" (list "resize") "account" (print $name "-drain")) $drain }}
{{- $annotations := dict "helm.sh/hook" $drain.events "helm.sh/hook-weight" "-1" "helm.sh/hook-delete-policy" $deletion }}
{{ include "henge.scalingAccount" (dict "top" . "name" $drain.account "annotations" $annotations) }}
{{- end }}
{{- range $step, $hook := dict "drain" $drain "settle" $settle }}
---
apiVersion: batch/v1
kind: Job
metadata:
  name: {{ $name }}-{{ $step }}
  labels: {{- include "henge.labels" $ | nindent 4 }}
  annotations:
    helm.sh/hook: {{ $hook.events }}
    helm.sh/hook-delete-policy: {{ $deletion }}
spec:
  backoffLimit: 2
  template:
    spec:
      {{- include "henge.commandPod" (dict "top" $ "script" ($.Files.Get "files/members") "arguments" $hook.arguments "env" $hook.env "account" $hook.account) | nindent 6 }}
{{- end }}
