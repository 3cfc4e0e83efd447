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
