{{- /* What the schema can't say. */}}
{{- if lt (int .Values.nodes) (int .Values.replicas) }}
{{- fail (printf "nodes is %d, but each key has %d replicas: raise nodes, or install with fewer replicas" (int .Values.nodes) (int .Values.replicas)) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "henge.name" .) }}
{{- $before := dig "metadata" "annotations" "henge/replicas" "" . }}
{{- if ne $before (toString $.Values.replicas) }}
{{- fail (printf "replicas is %s in this cluster, and can't change. To add or remove nodes, set nodes" $before) }}
{{- end }}
{{- end }}
{{- if and .Values.backup.url .Values.backup.existingClaim }}
{{- fail "backup.url and backup.existingClaim are both set: give one" }}
{{- end }}
{{- if and .Values.backup.schedule (not (or .Values.backup.url .Values.backup.existingClaim)) }}
{{- fail "backup.schedule needs backup.url or backup.existingClaim" }}
{{- end }}
{{- range .Values.buckets }}
{{- if ne (eq (.kind | default "") "cache") (hasKey . "maxMemory") }}
{{- fail (printf "buckets: %s needs a maxMemory if, and only if, its kind is cache" .name) }}
{{- end }}
{{- end }}
{{- range $key, $_ := .Values.settings }}
{{- if regexMatch "^(name|data_dir|backup_dir|initial_cluster|join|zone|replicas|cluster_token|access_file|auto_commit_joins|insecure_any_address|tls[._].*|.*_listen|(client|peer)_advertise)$" $key }}
{{- fail (printf "settings.%s belongs to the chart: leave it out" $key) }}
{{- end }}
{{- end }}
