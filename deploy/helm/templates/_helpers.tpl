{{/* The prefix of all names. A member has the name of its pod, and a CronJob's name has at most 52 characters. */}}
{{- define "henge.name" -}}
{{- ternary .Release.Name (printf "%s-henge" .Release.Name) (contains "henge" .Release.Name) | replace "." "-" | trunc 45 | trimSuffix "-" }}
{{- end }}

{{- define "henge.domain" -}}
{{ include "henge.name" . }}-nodes.{{ .Release.Namespace }}.svc
{{- end }}

{{- define "henge.selector" -}}
app.kubernetes.io/name: henge
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/component: node
{{- end }}

{{- define "henge.labels" -}}
app.kubernetes.io/name: henge
app.kubernetes.io/instance: {{ .Release.Name | quote }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{- define "henge.authSecret" -}}
{{ .Values.auth.existingSecret | default (printf "%s-auth" (include "henge.name" .)) }}
{{- end }}

{{- define "henge.clientSecret" -}}
{{ .Values.tls.existingClientSecret | default (printf "%s-client-tls" (include "henge.name" .)) }}
{{- end }}

{{- define "henge.peerSecret" -}}
{{ .Values.tls.existingPeerSecret | default (printf "%s-peer-tls" (include "henge.name" .)) }}
{{- end }}

{{/*
The certificates that are still to be made, as JSON. That of the peers names each member that the schema allows, so that
growth changes nothing.
*/}}
{{- define "henge.certificates" -}}
{{- $name := include "henge.name" . }}
{{- $wanted := dict }}
{{- if and .Values.tls.clients (not .Values.tls.existingClientSecret) }}
{{- $service := printf "%s.%s" $name .Release.Namespace }}
{{- $hosts := list $name $service (print $service ".svc") (print $service ".svc.cluster.local") (print "*." (include "henge.domain" .)) "localhost" }}
{{- $_ := set $wanted "client" (concat $hosts .Values.tls.extraHosts) }}
{{- end }}
{{- if not .Values.tls.existingPeerSecret }}
{{- $members := list }}
{{- range until 100 }}{{ $members = append $members (printf "%s-%d" $name .) }}{{ end }}
{{- $_ := set $wanted "peer" $members }}
{{- end }}
{{- toJson $wanted }}
{{- end }}

{{- define "henge.pod" -}}
automountServiceAccountToken: false
enableServiceLinks: false
securityContext:
  runAsNonRoot: true
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
{{- with .Values.image.pullSecrets }}
imagePullSecrets:
{{- range . }}
  - name: {{ . | quote }}
{{- end }}
{{- end }}
nodeSelector: {{ toJson .Values.nodeSelector }}
tolerations: {{ toJson .Values.tolerations }}
{{- end }}

{{- define "henge.container" -}}
image: {{ printf "%s:%s" .Values.image.repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}
{{- end }}

{{/* Lets the command henge act as the administrator. */}}
{{- define "henge.commandEnvironment" -}}
{{- $endpoints := list }}
{{- range until (int .Values.replicas) }}
{{- $endpoints = append $endpoints (printf "%s-%d.%s:7400" (include "henge.name" $) . (include "henge.domain" $)) }}
{{- end -}}
- {name: HENGE_ENDPOINTS, value: {{ join "," $endpoints | quote }}}
- {name: HENGE_TOKEN_FILE, value: /run/henge/auth/admin-password}
- {name: NODES_DOMAIN, value: {{ include "henge.domain" . | quote }}}
{{- if .Values.tls.clients }}
- {name: HENGE_TLS_CA, value: /run/henge/client-tls/ca.crt}
{{- end }}
{{- end }}

{{/*
The spec of a pod that runs a script with the command henge. It takes a dict of `top`, `script`, and optionally `argument`
and `env`. Its secrets are optional, because a hook may run before they are made.
*/}}
{{- define "henge.commandPod" -}}
{{- include "henge.pod" .top }}
restartPolicy: Never
# The shell ignores SIGTERM, and a drain that was replaced must not go on.
terminationGracePeriodSeconds: 1
containers:
  - name: henge
    {{- include "henge.container" .top | nindent 4 }}
    command:
      - sh
      - -ec
      - |
        {{- .script | trim | nindent 8 }}
      - henge
      - {{ .argument | default "" | quote }}
    env:
      {{- include "henge.commandEnvironment" .top | nindent 6 }}
      {{- range $name, $value := .env }}
      - {name: {{ $name }}, value: {{ $value | toString | quote }}}
      {{- end }}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 256Mi}
    volumeMounts:
      - {name: auth, mountPath: /run/henge/auth, readOnly: true}
      - {name: client-tls, mountPath: /run/henge/client-tls, readOnly: true}
volumes:
  - name: auth
    secret: {secretName: {{ include "henge.authSecret" .top }}, defaultMode: 0440, optional: true}
  - name: client-tls
    secret: {secretName: {{ include "henge.clientSecret" .top }}, optional: true, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
