{{/*
`helm upgrade --reuse-values` hides the defaults of values that the former chart didn't have. So each template begins by
adding them. Only resources may lack a key on purpose.
*/}}
{{- define "henge.defaults" -}}
{{- include "henge.addMissing" (list .Values (omit (.Files.Get "files/defaults.yaml" | fromYaml) "resources")) }}
{{- end }}

{{/* The function merge would also replace false and 0. */}}
{{- define "henge.addMissing" -}}
{{- $values := first . }}
{{- range $key, $default := last . }}
{{- if not (hasKey $values $key) }}
{{- $_ := set $values $key $default }}
{{- else if kindIs "map" $default }}
{{- include "henge.addMissing" (list (get $values $key) $default) }}
{{- end }}
{{- end }}
{{- end }}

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

{{- define "henge.siteSecret" -}}
{{ .Values.site.existingSecret | default (printf "%s-site-tls" (include "henge.name" .)) }}
{{- end }}

{{/*
The certificates that are still to be made, as JSON: by port the `subject`, the DNS `names` and the IP `addresses`. That
of the peers names each member that the schema allows, so that growth changes nothing.
*/}}
{{- define "henge.certificates" -}}
{{- $name := include "henge.name" . }}
{{- $wanted := dict }}
{{- if and .Values.tls.clients (not .Values.tls.existingClientSecret) }}
{{- $names := list $name (print $name "-nodes") "localhost" }}
{{- range $host := list $name (print $name "-nodes") (print "*." $name "-nodes") }}
{{- range list "" ".svc" (print ".svc." $.Values.clusterDomain) }}
{{- $names = append $names (print $host "." $.Release.Namespace .) }}
{{- end }}
{{- end }}
{{- $addresses := list }}
{{- range .Values.tls.extraHosts }}
{{- if regexMatch `:|^[0-9]+(\.[0-9]+){3}$` . }}
{{- $addresses = append $addresses . }}
{{- else }}
{{- $names = append $names . }}
{{- end }}
{{- end }}
{{- $_ := set $wanted "client" (dict "subject" $name "names" (uniq $names) "addresses" $addresses) }}
{{- end }}
{{- if not .Values.tls.existingPeerSecret }}
{{- $members := list }}
{{- range until 100 }}{{ $members = append $members (printf "%s-%d" $name .) }}{{ end }}
{{- $_ := set $wanted "peer" (dict "subject" $name "names" $members "addresses" list) }}
{{- end }}
{{- if and .Values.site.enabled (not .Values.site.existingSecret) }}
{{- $_ := set $wanted "site" (dict "subject" .Values.site.name "names" (list .Values.site.name) "addresses" list) }}
{{- end }}
{{- toJson $wanted }}
{{- end }}

{{- define "henge.podSecurityContext" -}}
{{- $assigned := .Values.openshift }}
{{- if eq (toString $assigned) "auto" }}
{{- /* Pods that OpenShift has admitted with a fixed user keep it, since it owns their files. A scaling account lacks that right. */}}
{{- $before := lookup "apps/v1" "StatefulSet" .Release.Namespace (include "henge.name" .) }}
{{- $admitted := and (dig "status" "replicas" 0 $before) (dig "spec" "template" "spec" "securityContext" "runAsUser" 0 $before) }}
{{- $assigned = and (.Capabilities.APIVersions.Has "security.openshift.io/v1") (or .ScalingAccount (not $admitted)) }}
{{- end }}
{{- $context := dict "runAsNonRoot" true "fsGroupChangePolicy" "OnRootMismatch" "seccompProfile" (dict "type" "RuntimeDefault") }}
{{- if not $assigned }}
{{- range list "runAsUser" "runAsGroup" "fsGroup" }}{{ $_ := set $context . 10001 }}{{ end }}
{{- end }}
{{- range $key, $value := .Values.podSecurityContext }}{{ $_ := set $context $key $value }}{{ end }}
{{- toJson $context }}
{{- end }}

{{- define "henge.pod" -}}
enableServiceLinks: false
securityContext: {{ include "henge.podSecurityContext" . }}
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
The spec of a pod that runs a script with the command henge. It takes a dict of `top`, `script`, and optionally `arguments`
and `env`. With a scaling `account` it gets the script scale, and with a `claim` for its state it runs for good. Its secrets
are optional, because a hook may run before they are made.
*/}}
{{- define "henge.commandPod" -}}
{{- include "henge.pod" (set (pick .top "Values" "Release" "Capabilities") "ScalingAccount" .account) }}
automountServiceAccountToken: {{ not (empty .account) }}
{{- with .account }}
serviceAccountName: {{ . }}
{{- end }}
restartPolicy: {{ if .claim }}Always{{ else }}Never{{ end }}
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
      {{- range .arguments }}
      - {{ quote . }}
      {{- end }}
    env:
      {{- include "henge.commandEnvironment" .top | nindent 6 }}
      {{- range $name, $value := .env }}
      - {name: {{ $name }}, value: {{ $value | toString | quote }}}
      {{- end }}
      {{- if .account }}
      - name: SCALE
        value: |
          {{- .top.Files.Get "files/scale" | trim | nindent 10 }}
      {{- end }}
    resources:
      requests: {cpu: 50m, memory: 64Mi}
      limits: {memory: 256Mi}
    volumeMounts:
      - {name: auth, mountPath: /run/henge/auth, readOnly: true}
      - {name: client-tls, mountPath: /run/henge/client-tls, readOnly: true}
      {{- if .claim }}
      - {name: state, mountPath: /var/lib/henge}
      {{- end }}
volumes:
  {{- with .claim }}
  - name: state
    persistentVolumeClaim: {claimName: {{ . }}}
  {{- end }}
  - name: auth
    secret: {secretName: {{ include "henge.authSecret" .top }}, defaultMode: 0440, optional: true}
  - name: client-tls
    secret: {secretName: {{ include "henge.clientSecret" .top }}, optional: true, items: [{key: ca.crt, path: ca.crt}]}
{{- end }}
