{{- include "henge.defaults" . }}
{{- if .Values.tls.certManager.enabled }}
{{- $name := include "henge.name" . }}
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $name }}-self-signed
  labels: {{- include "henge.labels" . | nindent 4 }}
spec:
  selfSigned: {}
{{- range $port, $wanted := include "henge.certificates" . | fromJson }}
{{- /* The authorities of peers and of sites must sign nothing else, so they are always the chart's own. */}}
{{- $issuer := ternary $.Values.tls.certManager.issuerRef dict (eq $port "client") }}
{{- if not $issuer }}
{{- $ca := printf "%s-%s-ca" $name $port }}
{{- $issuer = dict "kind" "Issuer" "name" $ca }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $ca }}
  labels: {{- include "henge.labels" $ | nindent 4 }}
spec:
  isCA: true
  commonName: {{ trunc 54 $wanted.subject }}-{{ $port }}-ca
  secretName: {{ $ca }}
  duration: 87600h
  privateKey: {algorithm: ECDSA, rotationPolicy: Never}
  issuerRef: {kind: Issuer, name: {{ $name }}-self-signed}
---
apiVersion: cert-manager.io/v1
kind: Issuer
metadata:
  name: {{ $ca }}
  labels: {{- include "henge.labels" $ | nindent 4 }}
spec:
  ca: {secretName: {{ $ca }}}
{{- end }}
---
apiVersion: cert-manager.io/v1
kind: Certificate
metadata:
  name: {{ $name }}-{{ $port }}-tls
  labels: {{- include "henge.labels" $ | nindent 4 }}
spec:
  secretName: {{ $name }}-{{ $port }}-tls
  commonName: {{ quote $wanted.subject }}
  dnsNames: {{ toJson $wanted.names }}
  {{- with $wanted.addresses }}
  ipAddresses: {{ toJson . }}
  {{- end }}
  usages: [digital signature, server auth{{ if ne $port "client" }}, client auth{{ end }}]
  privateKey: {algorithm: ECDSA}
  issuerRef: {{ toJson $issuer }}
{{- end }}
{{- end }}
