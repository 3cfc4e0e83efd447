# Five nodes of Henge, each with a disk of its own. Before `kubectl apply -f`, make the secret `henge-certificates` with
# the files of `henge pki` (docs/reference/containers.md).
#
# Supervision: /livez tells whether a process works and never depends on other nodes; /readyz whether the next pod may go.
apiVersion: v1
kind: Service
metadata:
  name: henge
  labels: {app.kubernetes.io/name: henge}
spec:
  # Headless: each pod has a name of its own. Nodes find each other before they are ready.
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {app.kubernetes.io/name: henge}
  ports:
    - {name: client, port: 7400}
    - {name: peer, port: 7401}
    - {name: admin, port: 7402}
    - {name: redis, port: 6379}
---
# For clients, which need an address to begin with: any node that is ready.
apiVersion: v1
kind: Service
metadata:
  name: henge-clients
  labels: {app.kubernetes.io/name: henge}
spec:
  selector: {app.kubernetes.io/name: henge}
  ports:
    - {name: client, port: 7400}
    - {name: redis, port: 6379}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: henge
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {app.kubernetes.io/name: henge}
---
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: henge
  labels: {app.kubernetes.io/name: henge}
spec:
  serviceName: henge
  replicas: 5
  # A rollout takes the next pod only after this one has been ready so long, and clients have found it again.
  minReadySeconds: 15
  # All at once: a node waits for nobody.
  podManagementPolicy: Parallel
  selector:
    matchLabels: {app.kubernetes.io/name: henge}
  template:
    metadata:
      labels: {app.kubernetes.io/name: henge}
      annotations:
        prometheus.io/scrape: "true"
        prometheus.io/port: "7402"
    spec:
      automountServiceAccountToken: false # a node asks nothing of Kubernetes
      terminationGracePeriodSeconds: 30 # for the hook preStop, and for the node, which ends within 10 s
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          preferredDuringSchedulingIgnoredDuringExecution:
            - weight: 100
              podAffinityTerm:
                topologyKey: kubernetes.io/hostname
                labelSelector:
                  matchLabels: {app.kubernetes.io/name: henge}
      topologySpreadConstraints:
        - maxSkew: 1
          topologyKey: topology.kubernetes.io/zone
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels: {app.kubernetes.io/name: henge}
      containers:
        - name: henged
          image: henge:0.7.0
          # The image listens on all addresses, so a pod starts before DNS knows its name or its new address.
          env:
            - name: HENGE_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            - name: HENGE_INITIAL_CLUSTER
              value: >-
                henge-0=henge-0.henge:7400/henge-0.henge:7401,henge-1=henge-1.henge:7400/henge-1.henge:7401,henge-2=henge-2.henge:7400/henge-2.henge:7401,henge-3=henge-3.henge:7400/henge-3.henge:7401,henge-4=henge-4.henge:7400/henge-4.henge:7401
            - {name: HENGE_RESP_LISTEN, value: "0.0.0.0:6379"}
            - {name: HENGE_TLS_CA, value: /certificates/clients-ca.crt}
            - {name: HENGE_TLS_CERT, value: /certificates/$(HENGE_NAME).crt}
            - {name: HENGE_TLS_KEY, value: /certificates/$(HENGE_NAME).key}
            - {name: HENGE_TLS_PEER_CA, value: /certificates/peers-ca.crt}
            - {name: HENGE_TLS_PEER_CERT, value: /certificates/$(HENGE_NAME)-peer.crt}
            - {name: HENGE_TLS_PEER_KEY, value: /certificates/$(HENGE_NAME)-peer.key}
          ports:
            - {name: client, containerPort: 7400}
            - {name: peer, containerPort: 7401}
            - {name: admin, containerPort: 7402}
            - {name: redis, containerPort: 6379}
          # A pod that is to end leaves the Service henge-clients at once, but the machines hear of it a moment later. So the
          # node serves until this hook is over. Then it gets SIGTERM, and drains.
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
          resources:
            requests: {cpu: 500m, memory: 1Gi}
            limits: {memory: 1Gi}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/henge}
            - {name: certificates, mountPath: /certificates, readOnly: true}
      volumes:
        - name: certificates
          secret: {secretName: henge-certificates, defaultMode: 0440}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        resources: {requests: {storage: 20Gi}}
