{{- include "henge.defaults" . }}
{{- /* What the schema can't say. */}}
{{- if .Values.autoscaling.enabled }}
{{- $least := include "henge.minNodes" . | int }}
{{- with .Values.autoscaling }}
{{- if lt $least (int $.Values.replicas) }}
{{- fail (printf "autoscaling.minNodes is %d, but each key has %d replicas: raise it" $least (int $.Values.replicas)) }}
{{- end }}
{{- if lt (int .maxNodes) $least }}
{{- fail (printf "autoscaling.maxNodes is %d, but there are at least %d nodes: raise it" (int .maxNodes) $least) }}
{{- end }}
{{- if not (or .cpuPercent .diskPercent .requestsPerSecond) }}
{{- fail "autoscaling has no target: give cpuPercent, diskPercent or requestsPerSecond" }}
{{- end }}
{{- $interval := include "henge.seconds" .interval | int }}
{{- $window := include "henge.seconds" .window | int }}
{{- if lt $window $interval }}
{{- fail (printf "autoscaling.window is %s, but must span two looks that lie %s apart: raise it" .window .interval) }}
{{- end }}
{{- if gt (div $window $interval) 1000 }}
{{- fail (printf "autoscaling.interval is %s, so the window would hold more than 1,000 looks: raise it" .interval) }}
{{- end }}
{{- if lt (include "henge.seconds" .timeout | int) $interval }}
{{- fail (printf "autoscaling.timeout is %s, but the next look comes only after %s: raise it" .timeout .interval) }}
{{- end }}
{{- end }}
{{- else if lt (int .Values.nodes) (int .Values.replicas) }}
{{- fail (printf "nodes is %d, but each key has %d replicas: raise nodes, or install with fewer replicas" (int .Values.nodes) (int .Values.replicas)) }}
{{- end }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "henge.name" .) }}
{{- $before := dig "metadata" "annotations" "henge/replicas" "" . }}
{{- if ne $before (toString $.Values.replicas) }}
{{- fail (printf "replicas was %s when this cluster was installed, and the value can't change. 'henge cluster replicas' changes the number of copies. To add or remove nodes, set nodes" $before) }}
{{- end }}
{{- end }}
{{- if and .Values.backup.url .Values.backup.existingClaim }}
{{- fail "backup.url and backup.existingClaim are both set: give one" }}
{{- end }}
{{- if and .Values.backup.schedule (not (or .Values.backup.url .Values.backup.existingClaim)) }}
{{- fail "backup.schedule needs backup.url or backup.existingClaim" }}
{{- end }}
{{- if and .Values.backup.ca.secret .Values.backup.ca.configMap }}
{{- fail "backup.ca.secret and backup.ca.configMap are both set: give one" }}
{{- end }}
{{- if and .Values.site.enabled (not .Values.site.name) }}
{{- fail "site.enabled needs site.name, such as east" }}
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
