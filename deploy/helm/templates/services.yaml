{{- include "henge.defaults" . }}
{{- $name := include "henge.name" . }}
# Each pod has a name of its own. Nodes find each other before they are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-nodes
  labels:
    {{- include "henge.labels" . | nindent 4 }}
    app.kubernetes.io/component: node
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "henge.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7400}
    - {name: peer, port: 7401}
    - {name: admin, port: 7402}
    - {name: redis, port: 6379}
    - {name: redis-cluster, port: 6380}
    - {name: redis-sentinel, port: 26379}
---
# For clients: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.service.annotations }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "henge.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7400}
    - {name: redis, port: 6379}
    {{- if .Values.memcached.enabled }}
    - {name: memcached, port: 11211}
    {{- end }}
{{- if .Values.site.enabled }}
---
# For other sites. Any node takes shipments for all.
apiVersion: v1
kind: Service
metadata:
  name: {{ $name }}-link
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.site.service.annotations }}
spec:
  type: {{ .Values.site.service.type }}
  {{- with .Values.site.service.loadBalancerSourceRanges }}
  loadBalancerSourceRanges: {{ toJson . }}
  {{- end }}
  selector: {{- include "henge.selector" . | nindent 4 }}
  ports:
    - {name: link, port: 7403}
{{- end }}
