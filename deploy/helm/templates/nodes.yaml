{{- include "henge.defaults" . }}
{{- $name := include "henge.name" . }}
{{- $first := list }}
{{- $seeds := list }}
{{- range until (int .Values.replicas) }}
{{- $host := printf "%s-%d.%s" $name . (include "henge.domain" $) }}
{{- $first = append $first (printf "%s-%d=%s:7400/%s:7401" $name . $host $host) }}
{{- $seeds = append $seeds (print $host ":7401") }}
{{- end }}
{{- $ports := list "client=7400" "peer=7401" "admin=7402" "resp=6379" "resp-cluster=6380" "resp-sentinel=26379" }}
{{- if .Values.memcached.enabled }}{{ $ports = append $ports "memcached=11211" }}{{ end }}
{{- if .Values.site.enabled }}{{ $ports = append $ports "site=7403" }}{{ end }}
{{- $s3Ca := or .Values.backup.ca.secret .Values.backup.ca.configMap }}
{{- $account := .Values.serviceAccount.name | default $name }}
{{- if .Values.serviceAccount.create }}
apiVersion: v1
kind: ServiceAccount
metadata:
  name: {{ quote $account }}
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations: {{ toJson .Values.serviceAccount.annotations }}
{{- end }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ $name }}
  labels: {{- include "henge.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "henge.selector" . | nindent 6 }}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "henge.labels" . | nindent 4 }}
  annotations: {henge/replicas: {{ quote .Values.replicas }}}
spec:
  serviceName: {{ $name }}-nodes
  {{- /*
  A number that vanishes from a manifest falls back to 1, so Helm repeats the autoscaler's. `helm template` can't see it,
  and names none: there a lookup gives not even an empty list.
  */}}
  {{- if or (not .Values.autoscaling.enabled) (lookup "apps/v1" "StatefulSet" .Release.Namespace "") }}
  replicas: {{ include "henge.nodes" . }}
  {{- end }}
  podManagementPolicy: Parallel
  selector:
    matchLabels: {{- include "henge.selector" . | nindent 6 }}
  # It doesn't depend on the number of nodes, so growth restarts none.
  template:
    metadata:
      labels: {{- include "henge.selector" . | nindent 8 }}
      annotations: {{ toJson .Values.podAnnotations }}
    spec:
      {{- include "henge.pod" . | nindent 6 }}
      serviceAccountName: {{ quote $account }}
      # A cloud's identity brings a token of its own.
      automountServiceAccountToken: false
      priorityClassName: {{ quote .Values.priorityClassName }}
      terminationGracePeriodSeconds: 30
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {{- include "henge.selector" . | nindent 20 }}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: {{ ternary "DoNotSchedule" "ScheduleAnyway" .Values.zones.enabled }}
          labelSelector:
            matchLabels: {{- include "henge.selector" . | nindent 14 }}
      containers:
        - name: henged
          {{- include "henge.container" . | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- .Files.Get "files/start" | trim | nindent 14 }}
            - start
          args:
            - --replicas={{ .Values.replicas }}
            - --cluster-token={{ .Release.Namespace }}.{{ $name }}
            - --auto-commit-joins=yes
            - --access-file=/run/henge/own/access.toml
            - --tls-peer-ca=/run/henge/peer-tls/ca.crt
            - --tls-peer-cert=/run/henge/peer-tls/tls.crt
            - --tls-peer-key=/run/henge/peer-tls/tls.key
            {{- if .Values.tls.clients }}
            - --tls-cert=/run/henge/client-tls/tls.crt
            - --tls-key=/run/henge/client-tls/tls.key
            {{- if eq (toString .Values.tls.minVersion) "1.2" }}
            - --tls-min-version=1.2
            {{- end }}
            {{- else }}
            - --insecure-any-address=yes
            {{- end }}
            {{- if .Values.resp.standalone }}
            - --resp-standalone=yes
            {{- end }}
            {{- if .Values.resp.sentinelPublic }}
            - --resp-sentinel-public=yes
            {{- end }}
            {{- if .Values.site.enabled }}
            - --tls-site-ca=/run/henge/{{ if .Values.site.otherAuthorities }}own/sites-ca.crt{{ else }}site-tls/ca.crt{{ end }}
            - --tls-site-cert=/run/henge/site-tls/tls.crt
            - --tls-site-key=/run/henge/site-tls/tls.key
            {{- end }}
            {{- if $s3Ca }}
            - --s3-ca=/run/henge/s3-ca/ca.crt
            {{- end }}
            {{- with .Values.backup }}
            {{- if .existingClaim }}
            - --backup-dir=/run/henge/backups
            {{- else if .url }}
            - {{ print "--backup-dir=" .url | quote }}
            - {{ print "--s3-endpoint=" .endpoint | quote }}
            - {{ print "--s3-region=" .region | quote }}
            {{- end }}
            {{- end }}
            {{- range $key, $value := .Values.settings }}
            - {{ printf "--%s=%v" (regexReplaceAll "[._]" $key "-") (ternary $value (int64 $value) (kindIs "string" $value)) | quote }}
            {{- end }}
          env:
            {{- include "henge.commandEnvironment" . | nindent 12 }}
            - name: HENGE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: POD_IPS
              valueFrom: {fieldRef: {fieldPath: status.podIPs}}
            - {name: PORTS, value: {{ join " " $ports | quote }}}
            - {name: FIRST_MEMBERS, value: {{ join "," $first | quote }}}
            - {name: SEEDS, value: {{ join "," $seeds | quote }}}
            - {name: EXTRA_ACCESS, value: {{ quote .Values.auth.extraAccess }}}
            {{- if .Values.site.enabled }}
            - {name: OTHER_SITE_AUTHORITIES, value: {{ quote .Values.site.otherAuthorities }}}
            {{- end }}
            {{- if .Values.zones.enabled }}
            - name: ZONE
              valueFrom: {fieldRef: {fieldPath: "metadata.labels['topology.kubernetes.io/zone']"}}
            {{- end }}
          {{- with .Values.backup.existingSecret }}
          envFrom:
            - secretRef: {name: {{ . }}}
          {{- end }}
          ports:
            - {name: client, containerPort: 7400}
            - {name: peer, containerPort: 7401}
            - {name: admin, containerPort: 7402}
            - {name: redis, containerPort: 6379}
            - {name: redis-cluster, containerPort: 6380}
            - {name: redis-sentinel, containerPort: 26379}
            {{- if .Values.memcached.enabled }}
            - {name: memcached, containerPort: 11211}
            {{- end }}
            {{- if .Values.site.enabled }}
            - {name: link, containerPort: 7403}
            {{- end }}
          # The machines hear a moment later that the pod has left its Service. So the node serves until then.
          lifecycle:
            preStop: {exec: {command: [sleep, "5"]}}
          startupProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 5
            failureThreshold: 24
            timeoutSeconds: 6
          livenessProbe:
            httpGet: {path: /livez, port: admin}
            periodSeconds: 10
            failureThreshold: 6
            timeoutSeconds: 6
          readinessProbe:
            httpGet: {path: /readyz, port: admin}
            periodSeconds: 2
            timeoutSeconds: 2
            # Clients find the node again before a rollout takes the next. Parallel pods may ignore minReadySeconds.
            successThreshold: 8
          resources: {{ toJson .Values.resources }}
          volumeMounts:
            - {name: data, mountPath: /var/lib/henge}
            - {name: own, mountPath: /run/henge/own}
            - {name: auth, mountPath: /run/henge/auth, readOnly: true}
            - {name: peer-tls, mountPath: /run/henge/peer-tls, readOnly: true}
            {{- if .Values.tls.clients }}
            - {name: client-tls, mountPath: /run/henge/client-tls, readOnly: true}
            {{- end }}
            {{- if .Values.site.enabled }}
            - {name: site-tls, mountPath: /run/henge/site-tls, readOnly: true}
            {{- end }}
            {{- if $s3Ca }}
            - {name: s3-ca, mountPath: /run/henge/s3-ca, readOnly: true}
            {{- end }}
            {{- if .Values.backup.existingClaim }}
            - {name: backups, mountPath: /run/henge/backups}
            {{- end }}
      volumes:
        - name: own
          emptyDir: {medium: Memory, sizeLimit: 1Mi}
        - name: auth
          secret: {secretName: {{ include "henge.authSecret" . }}, defaultMode: 0440}
        {{- /* The keys of the authorities stay off the nodes. */}}
        {{- $items := "[{key: ca.crt, path: ca.crt}, {key: tls.crt, path: tls.crt}, {key: tls.key, path: tls.key}]" }}
        - name: peer-tls
          secret: {secretName: {{ include "henge.peerSecret" . }}, defaultMode: 0440, items: {{ $items }}}
        {{- if .Values.tls.clients }}
        - name: client-tls
          secret: {secretName: {{ include "henge.clientSecret" . }}, defaultMode: 0440, items: {{ $items }}}
        {{- end }}
        {{- if .Values.site.enabled }}
        - name: site-tls
          secret: {secretName: {{ include "henge.siteSecret" . }}, defaultMode: 0440, items: {{ $items }}}
        {{- end }}
        {{- if $s3Ca }}
        - name: s3-ca
          {{- if .Values.backup.ca.secret }}
          secret:
            secretName: {{ quote $s3Ca }}
          {{- else }}
          configMap:
            name: {{ quote $s3Ca }}
          {{- end }}
            items: [{key: {{ quote .Values.backup.ca.key }}, path: ca.crt}]
        {{- end }}
        {{- with .Values.backup.existingClaim }}
        - name: backups
          persistentVolumeClaim: {claimName: {{ . }}}
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.disk.storageClass }}
        storageClassName: {{ . }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.disk.size }}}}
