# Two sites, east and west, of three nodes each. They share Redis database 0 and the versioned bucket `carts`. Each site
# has its own authorities for clients and peers; that of the links is the only common one. docs/guide/sites.md says more.
#
#   DOCKER_BUILDKIT=1 docker build -f deploy/Dockerfile -t henge .
#   docker-compose -p sites -f deploy/docker-compose.sites.yml up --detach
#   docker-compose -p sites -f deploy/docker-compose.sites.yml logs --follow link
#   docker-compose -p sites -f deploy/docker-compose.sites.yml run --rm east redis incr visits
#   docker-compose -p sites -f deploy/docker-compose.sites.yml run --rm west redis get visits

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

x-client: &client
  <<: *confined
  profiles: [client]
  entrypoint: [henge]
  command: [site, status]
  healthcheck: {disable: true}

x-client-settings: &client-settings
  HENGE_TLS_CA: /certificates/clients-ca.crt
  HENGE_TLS_CERT: /certificates/client.crt
  HENGE_TLS_KEY: /certificates/client.key

services:
  east-certificates:
    <<: *certificates
    command: [sh, /make-certificates, east1, east2, east3]
    environment: {SITE: east}
    volumes:
      - east-authorities:/authorities
      - site-authority:/site-authority
      - east1-keys:/certificates/east1
      - east2-keys:/certificates/east2
      - east3-keys:/certificates/east3
      - east-client-keys:/certificates/client
      - ./make-certificates:/make-certificates:ro
  west-certificates:
    <<: *certificates
    # The first of the two makes the authority of the links.
    depends_on:
      east-certificates:
        condition: service_completed_successfully
    command: [sh, /make-certificates, west1, west2, west3]
    environment: {SITE: west}
    volumes:
      - west-authorities:/authorities
      - site-authority:/site-authority
      - west1-keys:/certificates/west1
      - west2-keys:/certificates/west2
      - west3-keys:/certificates/west3
      - west-client-keys:/certificates/client
      - ./make-certificates:/make-certificates:ro

  east1:
    <<: *node
    hostname: east1
    environment: {<<: *east, HENGE_NAME: east1}
    volumes: ["east1:/var/lib/henge", "east1-keys:/certificates:ro"]
  east2:
    <<: *node
    hostname: east2
    environment: {<<: *east, HENGE_NAME: east2}
    volumes: ["east2:/var/lib/henge", "east2-keys:/certificates:ro"]
  east3:
    <<: *node
    hostname: east3
    environment: {<<: *east, HENGE_NAME: east3}
    volumes: ["east3:/var/lib/henge", "east3-keys:/certificates:ro"]
  west1:
    <<: *node
    hostname: west1
    environment: {<<: *west, HENGE_NAME: west1}
    volumes: ["west1:/var/lib/henge", "west1-keys:/certificates:ro"]
  west2:
    <<: *node
    hostname: west2
    environment: {<<: *west, HENGE_NAME: west2}
    volumes: ["west2:/var/lib/henge", "west2-keys:/certificates:ro"]
  west3:
    <<: *node
    hostname: west3
    environment: {<<: *west, HENGE_NAME: west3}
    volumes: ["west3:/var/lib/henge", "west3-keys:/certificates:ro"]

  # Joins the two clusters and shares the buckets, once. It is an administrator of both.
  link:
    <<: *confined
    depends_on: [east1, east2, east3, west1, west2, west3]
    command: [sh, /link-sites]
    # It fails while the nodes start.
    restart: on-failure
    healthcheck: {disable: true}
    environment: {<<: *client-settings, HENGE_ENDPOINTS: "east1:7400,east2:7400,east3:7400"}
    volumes: ["east-client-keys:/certificates:ro", "west-client-keys:/west-keys:ro", "./link-sites:/link-sites:ro"]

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
  site-authority:
  east-authorities:
  east-client-keys:
  east1:
  east1-keys:
  east2:
  east2-keys:
  east3:
  east3-keys:
  west-authorities:
  west-client-keys:
  west1:
  west1-keys:
  west2:
  west2-keys:
  west3:
  west3-keys:
