{{- define "henge.minNodes" -}}
{{ .Values.autoscaling.minNodes | default .Values.replicas }}
{{- end }}

{{/* The seconds of a duration that the schema has passed, such as 5m. */}}
{{- define "henge.seconds" -}}
{{ mul (regexFind "[0-9]+" .) (get (dict "s" 1 "m" 60 "h" 3600) (regexFind "[smh]" .)) }}
{{- end }}

{{/* The number of pods with which an autoscaled cluster begins. */}}
{{- define "henge.firstNodes" -}}
{{ .Values.nodes | max (include "henge.minNodes" .) | min .Values.autoscaling.maxNodes }}
{{- end }}

{{/* The number of pods of this revision. Only the autoscaler changes that of an autoscaled cluster, also to new bounds. */}}
{{- define "henge.nodes" -}}
{{- if .Values.autoscaling.enabled }}
{{- lookup "apps/v1" "StatefulSet" .Release.Namespace (include "henge.name" .) | dig "spec" "replicas" (include "henge.firstNodes" .) }}
{{- else }}
{{- .Values.nodes }}
{{- end }}
{{- end }}

{{/* A service account that may read and set the number of pods, and nothing else. It takes `top`, `name` and `annotations`. */}}
{{- define "henge.scalingAccount" -}}
{{- $metadata := dict "name" .name "labels" (include "henge.labels" .top | fromYaml) "annotations" .annotations -}}
apiVersion: v1
kind: ServiceAccount
metadata: {{- toYaml $metadata | nindent 2 }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata: {{- toYaml $metadata | nindent 2 }}
rules:
  - apiGroups: [apps]
    resources: [statefulsets/scale]
    resourceNames: [{{ include "henge.name" .top }}]
    verbs: [get, patch]
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata: {{- toYaml $metadata | nindent 2 }}
roleRef: {apiGroup: rbac.authorization.k8s.io, kind: Role, name: {{ .name }}}
subjects:
  - {kind: ServiceAccount, name: {{ .name }}, namespace: {{ quote .top.Release.Namespace }}}
{{- end }}
