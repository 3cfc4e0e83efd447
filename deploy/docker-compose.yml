# Five nodes in three zones on a private network. Clients and peers are encrypted and authenticated by certificates.
#
#   DOCKER_BUILDKIT=1 docker build -f deploy/Dockerfile -t henge .
#   docker-compose -f deploy/docker-compose.yml up --detach
#   docker-compose -f deploy/docker-compose.yml run --rm client put greeting hello
#
# Profile `monitoring` adds Prometheus on port 9090 and Grafana on port 3000, `autoscale` members that join by themselves,
# and `chaos` faults. docs/guide/operate.md says how to use them. scripts/ci/compose-test tests this file.

x-node: &node
  image: ${HENGE_IMAGE:-henge:latest}
  depends_on:
    certificates:
      condition: service_completed_successfully
  restart: unless-stopped
  # With HENGE_CHAOS=yes, `henge chaos run --compose PROJECT` may break the nodes.
  labels: {henge.chaos: "${HENGE_CHAOS:-no}"}
  # The nodes end within 10 s.
  stop_grace_period: 20s
  # Caches and buffers fit this limit by themselves. Memory and swap have the same one, so that nothing is swapped out.
  mem_limit: ${HENGE_MEMORY:-1g}
  memswap_limit: ${HENGE_MEMORY:-1g}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  ulimits: {core: 0}  # a dump of the memory would hold keys and values
  networks: [henge]

x-tls: &tls
  HENGE_TLS_CA: /certificates/clients-ca.crt
  HENGE_TLS_CERT: /certificates/node.crt
  HENGE_TLS_KEY: /certificates/node.key
  HENGE_TLS_PEER_CA: /certificates/peers-ca.crt
  HENGE_TLS_PEER_CERT: /certificates/node-peer.crt
  HENGE_TLS_PEER_KEY: /certificates/node-peer.key

x-settings: &settings
  <<: *tls
  HENGE_RESP_LISTEN: 0.0.0.0:6379
  HENGE_RESP_CLUSTER_LISTEN: 0.0.0.0:6380
  HENGE_RESP_SENTINEL_LISTEN: 0.0.0.0:26379
  HENGE_INITIAL_CLUSTER: "n1=n1:7400/n1:7401@a,n2=n2:7400/n2:7401@a,n3=n3:7400/n3:7401@b,n4=n4:7400/n4:7401@b,n5=n5:7400/n5:7401@c"

services:
  # Makes the authorities once, and certificates that each `up` replaces after half a year. The volume NAME-keys has the
  # keys of NAME alone.
  certificates:
    image: ${HENGE_IMAGE:-henge:latest}
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      args:
        BASE: ${HENGE_BASE:-debian:bookworm-slim}
        PROGRAMS: ${HENGE_PROGRAMS:-build}
    command: [sh, /make-certificates, n1, n2, n3, n4, n5]
    healthcheck: {disable: true}
    network_mode: none
    user: "0:0"
    volumes:
      - authorities:/authorities
      - n1-keys:/certificates/n1
      - n2-keys:/certificates/n2
      - n3-keys:/certificates/n3
      - n4-keys:/certificates/n4
      - n5-keys:/certificates/n5
      - client-keys:/certificates/client
      - ./make-certificates:/make-certificates:ro

  n1:
    <<: *node
    hostname: n1
    environment: {<<: *settings, HENGE_NAME: n1}
    # Of a range the engine takes a port that is free.
    ports: ["127.0.0.1:${HENGE_PORT-7400}:7400", "127.0.0.1:${REDIS_PORT-6379-6388}:6379"]
    volumes: ["n1:/var/lib/henge", "n1-keys:/certificates:ro"]
  n2:
    <<: *node
    hostname: n2
    environment: {<<: *settings, HENGE_NAME: n2}
    volumes: ["n2:/var/lib/henge", "n2-keys:/certificates:ro"]
  n3:
    <<: *node
    hostname: n3
    environment: {<<: *settings, HENGE_NAME: n3}
    volumes: ["n3:/var/lib/henge", "n3-keys:/certificates:ro"]
  n4:
    <<: *node
    hostname: n4
    environment: {<<: *settings, HENGE_NAME: n4}
    volumes: ["n4:/var/lib/henge", "n4-keys:/certificates:ro"]
  n5:
    <<: *node
    hostname: n5
    environment: {<<: *settings, HENGE_NAME: n5}
    volumes: ["n5:/var/lib/henge", "n5-keys:/certificates:ro"]

  # Any number of further members. They make and renew their own certificates, so they alone of all nodes can read the
  # authorities' keys. Let one leave the cluster before you remove its container.
  more:
    <<: *node
    profiles: [autoscale]
    command: [sh, /join]
    environment:
      <<: *tls
      HENGE_JOIN: n1:7401,n2:7401,n3:7401,n4:7401,n5:7401
      HENGE_AUTO_COMMIT_JOINS: "yes"
      HENGE_ZONE: c
      HENGE_RESP_LISTEN: 0.0.0.0:6379
    tmpfs: ["/certificates:uid=10001,gid=10001,mode=0700"]
    volumes: [/var/lib/henge, "authorities:/authorities:ro", "./join:/join:ro"]

  # The command `henge`, with a certificate for clients.
  client:
    image: ${HENGE_IMAGE:-henge:latest}
    profiles: [client]
    entrypoint: [henge]
    command: [status]
    healthcheck: {disable: true}
    read_only: true
    cap_drop: [ALL]
    security_opt: ["no-new-privileges:true"]
    networks: [henge]
    environment:
      HENGE_ENDPOINTS: n1:7400,n2:7400,n3:7400,n4:7400,n5:7400
      HENGE_TLS_CA: /certificates/clients-ca.crt
      HENGE_TLS_CERT: /certificates/client.crt
      HENGE_TLS_KEY: /certificates/client.key
    volumes: ["client-keys:/certificates:ro"]

  prometheus:
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.4.0}
    profiles: [monitoring]
    ports: ["127.0.0.1:${PROMETHEUS_PORT-9090}:9090"]
    volumes: ["./prometheus:/etc/prometheus:ro", "prometheus:/prometheus"]
    networks: [henge]
  grafana:
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.6.0}
    profiles: [monitoring]
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true"}
    ports: ["127.0.0.1:${GRAFANA_PORT-3000}:3000"]
    volumes:
      - ./grafana/provisioning:/etc/grafana/provisioning:ro
      - ./grafana/dashboards:/etc/grafana/dashboards:ro
    networks: [henge]

  # Kills, pauses and cuts off one node after the other. It commands the engine, so it could do anything on this machine.
  chaos:
    image: ${CHAOS_IMAGE:-docker:27.5.1-cli}
    profiles: [chaos]
    command: [sh, /chaos]
    network_mode: none
    volumes: ["./chaos:/chaos:ro", "/var/run/docker.sock:/var/run/docker.sock"]

networks:
  henge:

volumes:
  authorities:
  client-keys:
  n1:
  n1-keys:
  n2:
  n2-keys:
  n3:
  n3-keys:
  n4:
  n4-keys:
  n5:
  n5-keys:
  prometheus:
