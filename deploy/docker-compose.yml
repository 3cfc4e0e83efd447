# Five nodes in three zones on a private network. Clients and peers are encrypted and authenticated by certificates.
#
#   deploy/cluster up
#
# That script gives each clone a project, an image and ports of its own, and writes them to deploy/.env. Compose alone can
# run this file too. docs/guide/compose.md is the guide, and scripts/ci/compose-test the test.

x-prepared: &prepared
  depends_on:
    certificates:
      condition: service_completed_successfully

x-node: &node
  <<: *prepared
  image: ${HENGE_IMAGE:-henge:latest}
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

x-common: &common
  HENGE_TLS_CA: /certificates/clients-ca.crt
  HENGE_TLS_CERT: /certificates/node.crt
  HENGE_TLS_KEY: /certificates/node.key
  HENGE_TLS_PEER_CA: /certificates/peers-ca.crt
  HENGE_TLS_PEER_CERT: /certificates/node-peer.crt
  HENGE_TLS_PEER_KEY: /certificates/node-peer.key
  HENGE_RESP_LISTEN: 0.0.0.0:6379
  HENGE_RESP_CLUSTER_LISTEN: 0.0.0.0:6380
  HENGE_RESP_SENTINEL_LISTEN: 0.0.0.0:26379
  HENGE_AUTO_COMMIT_JOINS: "yes"
  HENGE_BACKUP_DIR: /backups
  # To a node, the browser behind a published port is another machine. The console shows no key and no value.
  HENGE_OPEN_CONSOLE: "yes"

x-settings: &settings
  <<: *common
  HENGE_INITIAL_CLUSTER: "n1=n1:7400/n1:7401@a,n2=n2:7400/n2:7401@a,n3=n3:7400/n3:7401@b,n4=n4:7400/n4:7401@b,n5=n5:7400/n5:7401@c"

services:
  # Makes the authorities once, and certificates that each `up` replaces after half a year. The volume NAME-keys has the
  # keys of NAME alone. It also copies the keys for clients to deploy/keys, and the files that other services need to volumes.
  certificates:
    image: ${HENGE_IMAGE:-henge:latest}
    build:
      context: ..
      dockerfile: deploy/Dockerfile
      args:
        BASE: ${HENGE_BASE:-debian:bookworm-slim}
        PROGRAMS: ${HENGE_PROGRAMS:-build}
    command: [sh, -c, 'eval "$$(tr -d "\r" </checkout/prepare)"', prepare, n1, n2, n3, n4, n5]
    environment: {HOST_KEYS: "${HENGE_KEYS-keys}"}
    healthcheck: {disable: true}
    network_mode: none
    user: "0:0"
    tmpfs: [/var/lib/henge]  # in place of an anonymous volume
    volumes:
      - authorities:/authorities
      - n1-keys:/certificates/n1
      - n2-keys:/certificates/n2
      - n3-keys:/certificates/n3
      - n4-keys:/certificates/n4
      - n5-keys:/certificates/n5
      - client-keys:/certificates/client
      - backups:/backups
      - members:/members
      - scripts:/files/scripts
      - prometheus-settings:/files/prometheus
      - grafana-provisioning:/files/grafana-provisioning
      - grafana-dashboards:/files/grafana-dashboards
      - .:/checkout

  n1:
    <<: *node
    hostname: n1
    environment: {<<: *settings, HENGE_NAME: n1}
    ports:
      - 127.0.0.1:${HENGE_PORT-7400}:7400
      - 127.0.0.1:${REDIS_PORT-6379}:6379
      - 127.0.0.1:${CONSOLE_PORT-7402}:7402
    volumes: ["n1:/var/lib/henge", "n1-keys:/certificates:ro", "backups:/backups"]
  n2:
    <<: *node
    hostname: n2
    environment: {<<: *settings, HENGE_NAME: n2}
    ports:
      - 127.0.0.1:${HENGE_PORT_2-7410}:7400
      - 127.0.0.1:${REDIS_PORT_2-6380}:6379
      - 127.0.0.1:${CONSOLE_PORT_2-7412}:7402
    volumes: ["n2:/var/lib/henge", "n2-keys:/certificates:ro", "backups:/backups"]
  n3:
    <<: *node
    hostname: n3
    environment: {<<: *settings, HENGE_NAME: n3}
    ports:
      - 127.0.0.1:${HENGE_PORT_3-7420}:7400
      - 127.0.0.1:${REDIS_PORT_3-6381}:6379
      - 127.0.0.1:${CONSOLE_PORT_3-7422}:7402
    volumes: ["n3:/var/lib/henge", "n3-keys:/certificates:ro", "backups:/backups"]
  n4:
    <<: *node
    hostname: n4
    environment: {<<: *settings, HENGE_NAME: n4}
    ports:
      - 127.0.0.1:${HENGE_PORT_4-7430}:7400
      - 127.0.0.1:${REDIS_PORT_4-6382}:6379
      - 127.0.0.1:${CONSOLE_PORT_4-7432}:7402
    volumes: ["n4:/var/lib/henge", "n4-keys:/certificates:ro", "backups:/backups"]
  n5:
    <<: *node
    hostname: n5
    environment: {<<: *settings, HENGE_NAME: n5}
    ports:
      - 127.0.0.1:${HENGE_PORT_5-7440}:7400
      - 127.0.0.1:${REDIS_PORT_5-6383}:6379
      - 127.0.0.1:${CONSOLE_PORT_5-7442}:7402
    volumes: ["n5:/var/lib/henge", "n5-keys:/certificates:ro", "backups:/backups"]

  # Any number of further members. They make and renew their own certificates, so they alone of all nodes can read the
  # authorities' keys. Each has a directory in the volume `members`. `deploy/cluster grow` adds one.
  more:
    <<: *node
    # A profile would keep the service from starting too, but `down` would then leave its containers running.
    scale: ${HENGE_MORE:-0}
    command: [sh, /scripts/join]
    environment:
      <<: *common
      HENGE_JOIN: n1:7401,n2:7401,n3:7401,n4:7401,n5:7401
      HENGE_ZONE: c
    tmpfs: ["/certificates:uid=10001,gid=10001,mode=0700"]
    volumes:
      - members:/members
      - authorities:/authorities:ro
      - backups:/backups
      - scripts:/scripts:ro
      # This one is empty, unless Compose hands it on from a container of release 0.6. `join` then moves its data.
      - /var/lib/henge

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
    tmpfs: [/var/lib/henge]
    volumes: ["client-keys:/certificates:ro"]

  prometheus:
    <<: *prepared
    image: ${PROMETHEUS_IMAGE:-prom/prometheus:v3.4.0}
    profiles: [monitoring]
    ports: ["127.0.0.1:${PROMETHEUS_PORT-9090}:9090"]
    volumes: ["prometheus-settings:/etc/prometheus:ro", "prometheus:/prometheus"]
    networks: [henge]
  grafana:
    <<: *prepared
    image: ${GRAFANA_IMAGE:-grafana/grafana:11.6.0}
    profiles: [monitoring]
    environment: {GF_AUTH_ANONYMOUS_ENABLED: "true"}
    ports: ["127.0.0.1:${GRAFANA_PORT-3000}:3000"]
    volumes:
      - grafana-provisioning:/etc/grafana/provisioning:ro
      - grafana-dashboards:/etc/grafana/dashboards:ro
    networks: [henge]

  # Kills, pauses and cuts off one node after the other. It commands the engine, so it could do anything on this machine.
  chaos:
    <<: *prepared
    image: ${CHAOS_IMAGE:-docker:27.5.1-cli}
    profiles: [chaos]
    command: [sh, /scripts/chaos]
    network_mode: none
    volumes: ["scripts:/scripts:ro", "/var/run/docker.sock:/var/run/docker.sock"]

networks:
  henge:

volumes:
  authorities:
  backups:
  client-keys:
  grafana-dashboards:
  grafana-provisioning:
  members:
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
  prometheus-settings:
  scripts:
