# Two sites, east and west, of three nodes each. They share Redis database 0 and the versioned bucket `carts`. Each site
# has its own authorities for clients and peers; that of the links is the only common one. docs/guide/sites.md says more.
#
#   deploy/cluster --sites up
#   deploy/cluster --sites east redis incr visits
#   deploy/cluster --sites west redis get visits

x-confined: &confined
  image: ${HENGE_IMAGE:-henge:latest}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  networks: [henge]

x-node: &node
  <<: *confined
  depends_on:
    west-certificates:
      condition: service_completed_successfully
  restart: unless-stopped
  stop_grace_period: 20s
  mem_limit: ${HENGE_MEMORY:-1g}
  memswap_limit: ${HENGE_MEMORY:-1g}
  ulimits: {core: 0}

x-settings: &settings
  HENGE_TLS_CA: /certificates/clients-ca.crt
  HENGE_TLS_CERT: /certificates/node.crt
  HENGE_TLS_KEY: /certificates/node.key
  HENGE_TLS_PEER_CA: /certificates/peers-ca.crt
  HENGE_TLS_PEER_CERT: /certificates/node-peer.crt
  HENGE_TLS_PEER_KEY: /certificates/node-peer.key
  HENGE_TLS_SITE_CA: /certificates/sites-ca.crt
  HENGE_TLS_SITE_CERT: /certificates/node-site.crt
  HENGE_TLS_SITE_KEY: /certificates/node-site.key
  HENGE_RESP_LISTEN: 0.0.0.0:6379
  HENGE_SITE_LISTEN: 0.0.0.0:7403
  HENGE_BACKUP_DIR: /backups
  # To a node, the browser behind a published port is another machine. The console shows no key and no value.
  HENGE_OPEN_CONSOLE: "yes"

x-east: &east
  <<: *settings
  HENGE_INITIAL_CLUSTER: "east1=east1:7400/east1:7401,east2=east2:7400/east2:7401,east3=east3:7400/east3:7401"

x-west: &west
  <<: *settings
  HENGE_INITIAL_CLUSTER: "west1=west1:7400/west1:7401,west2=west2:7400/west2:7401,west3=west3:7400/west3:7401"

x-certificates: &certificates
  image: ${HENGE_IMAGE:-henge:latest}
  healthcheck: {disable: true}
  network_mode: none
  user: "0:0"
  tmpfs: [/var/lib/henge]  # in place of an anonymous volume

x-client: &client
  <<: *confined
  profiles: [client]
  entrypoint: [henge]
  command: [site, status]
  tmpfs: [/var/lib/henge]
  healthcheck: {disable: true}

x-client-settings: &client-settings
  HENGE_TLS_CA: /certificates/clients-ca.crt
  HENGE_TLS_CERT: /certificates/client.crt
  HENGE_TLS_KEY: /certificates/client.key

services:
  east-certificates:
    <<: *certificates
    command: [sh, -c, 'eval "$$(tr -d "\r" </checkout/prepare)"', prepare, east1, east2, east3]
    environment: {SITE: east, HOST_KEYS: keys-east}
    volumes:
      - east-authorities:/authorities
      - site-authority:/site-authority
      - east1-keys:/certificates/east1
      - east2-keys:/certificates/east2
      - east3-keys:/certificates/east3
      - east-client-keys:/certificates/client
      - east-backups:/backups
      - scripts:/files/scripts
      - .:/checkout
  west-certificates:
    <<: *certificates
    # The first of the two makes the authority of the links.
    depends_on:
      east-certificates:
        condition: service_completed_successfully
    command: [sh, -c, 'eval "$$(tr -d "\r" </checkout/prepare)"', prepare, west1, west2, west3]
    environment: {SITE: west, HOST_KEYS: keys-west}
    volumes:
      - west-authorities:/authorities
      - site-authority:/site-authority
      - west1-keys:/certificates/west1
      - west2-keys:/certificates/west2
      - west3-keys:/certificates/west3
      - west-client-keys:/certificates/client
      - west-backups:/backups
      - .:/checkout

  east1:
    <<: *node
    hostname: east1
    environment: {<<: *east, HENGE_NAME: east1}
    ports:
      - 127.0.0.1:${EAST_PORT-8400}:7400
      - 127.0.0.1:${EAST_REDIS_PORT-8379}:6379
      - 127.0.0.1:${EAST_CONSOLE_PORT-8402}:7402
    volumes: ["east1:/var/lib/henge", "east1-keys:/certificates:ro", "east-backups:/backups"]
  east2:
    <<: *node
    hostname: east2
    environment: {<<: *east, HENGE_NAME: east2}
    ports:
      - 127.0.0.1:${EAST_PORT_2-8410}:7400
      - 127.0.0.1:${EAST_REDIS_PORT_2-8380}:6379
      - 127.0.0.1:${EAST_CONSOLE_PORT_2-8412}:7402
    volumes: ["east2:/var/lib/henge", "east2-keys:/certificates:ro", "east-backups:/backups"]
  east3:
    <<: *node
    hostname: east3
    environment: {<<: *east, HENGE_NAME: east3}
    ports:
      - 127.0.0.1:${EAST_PORT_3-8420}:7400
      - 127.0.0.1:${EAST_REDIS_PORT_3-8381}:6379
      - 127.0.0.1:${EAST_CONSOLE_PORT_3-8422}:7402
    volumes: ["east3:/var/lib/henge", "east3-keys:/certificates:ro", "east-backups:/backups"]
  west1:
    <<: *node
    hostname: west1
    environment: {<<: *west, HENGE_NAME: west1}
    ports:
      - 127.0.0.1:${WEST_PORT-8430}:7400
      - 127.0.0.1:${WEST_REDIS_PORT-8382}:6379
      - 127.0.0.1:${WEST_CONSOLE_PORT-8432}:7402
    volumes: ["west1:/var/lib/henge", "west1-keys:/certificates:ro", "west-backups:/backups"]
  west2:
    <<: *node
    hostname: west2
    environment: {<<: *west, HENGE_NAME: west2}
    ports:
      - 127.0.0.1:${WEST_PORT_2-8440}:7400
      - 127.0.0.1:${WEST_REDIS_PORT_2-8383}:6379
      - 127.0.0.1:${WEST_CONSOLE_PORT_2-8442}:7402
    volumes: ["west2:/var/lib/henge", "west2-keys:/certificates:ro", "west-backups:/backups"]
  west3:
    <<: *node
    hostname: west3
    environment: {<<: *west, HENGE_NAME: west3}
    ports:
      - 127.0.0.1:${WEST_PORT_3-8450}:7400
      - 127.0.0.1:${WEST_REDIS_PORT_3-8384}:6379
      - 127.0.0.1:${WEST_CONSOLE_PORT_3-8452}:7402
    volumes: ["west3:/var/lib/henge", "west3-keys:/certificates:ro", "west-backups:/backups"]

  # Joins the two clusters and shares the buckets, once. It is an administrator of both.
  link:
    <<: *confined
    depends_on: [east1, east2, east3, west1, west2, west3]
    command: [sh, /scripts/link-sites]
    tmpfs: [/var/lib/henge]
    # It fails while the nodes start.
    restart: on-failure
    healthcheck: {disable: true}
    environment: {<<: *client-settings, HENGE_ENDPOINTS: "east1:7400,east2:7400,east3:7400"}
    volumes: ["east-client-keys:/certificates:ro", "west-client-keys:/west-keys:ro", "scripts:/scripts:ro"]

  # The command `henge`, as a client of one site.
  east:
    <<: *client
    environment: {<<: *client-settings, HENGE_ENDPOINTS: "east1:7400,east2:7400,east3:7400"}
    volumes: ["east-client-keys:/certificates:ro"]
  west:
    <<: *client
    environment: {<<: *client-settings, HENGE_ENDPOINTS: "west1:7400,west2:7400,west3:7400"}
    volumes: ["west-client-keys:/certificates:ro"]

networks:
  henge:

volumes:
  scripts:
  site-authority:
  east-authorities:
  east-backups:
  east-client-keys:
  east1:
  east1-keys:
  east2:
  east2-keys:
  east3:
  east3-keys:
  west-authorities:
  west-backups:
  west-client-keys:
  west1:
  west1-keys:
  west2:
  west2-keys:
  west3:
  west3-keys:
