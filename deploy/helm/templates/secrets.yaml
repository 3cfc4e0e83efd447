{{- include "henge.defaults" . }}
{{- /* An upgrade finds these and keeps them. They outlast an uninstall, as the disks do. */}}
{{- $name := include "henge.name" . }}
{{- if not .Values.auth.existingSecret }}
apiVersion: v1
kind: Secret
metadata:
  name: {{ $name }}-auth
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep}
data:
  {{- $before := (lookup "v1" "Secret" .Release.Namespace (print $name "-auth")).data | default dict }}
  {{- range list "password" "admin-password" }}
  {{ . }}: {{ get $before . | default (randAlphaNum 40 | b64enc) }}
  {{- end }}
{{- end }}
{{- if not .Values.tls.certManager.enabled }}
{{- range $port, $wanted := include "henge.certificates" . | fromJson }}
{{- $secret := printf "%s-%s-tls" $name $port }}
{{- $before := lookup "v1" "Secret" $.Release.Namespace $secret }}
{{- $data := $before.data | default dict }}
{{- $digest := concat $wanted.names $wanted.addresses | toJson | sha256sum }}
{{- if ne (dig "metadata" "annotations" "henge/hosts" "" $before) $digest }}
{{- /* Other hosts get a new certificate from the old authority, so that clients notice nothing. */}}
{{- $ca := "" }}
{{- if hasKey $data "ca.key" }}
{{- $ca = buildCustomCert (get $data "ca.crt") (get $data "ca.key") }}
{{- else }}
{{- $ca = genCA (printf "%s %s authority" $wanted.subject $port) 3650 }}
{{- end }}
{{- $own := genSignedCert $wanted.subject $wanted.addresses $wanted.names 3650 $ca }}
{{- $data = dict "ca.crt" (b64enc $ca.Cert) "ca.key" (b64enc $ca.Key) "tls.crt" (b64enc $own.Cert) "tls.key" (b64enc $own.Key) }}
{{- end }}
---
apiVersion: v1
kind: Secret
type: kubernetes.io/tls
metadata:
  name: {{ $secret }}
  labels: {{- include "henge.labels" $ | nindent 4 }}
  annotations: {helm.sh/resource-policy: keep, henge/hosts: {{ quote $digest }}}
data: {{- toYaml $data | nindent 2 }}
{{- end }}
{{- end }}
