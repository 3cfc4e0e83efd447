# Adds nodes to the project of deploy/docker-compose.yml and removes them again, by the load of its nodes.
#
#   deploy/cluster up --with autoscale
#
# Compose doesn't know the added nodes. `deploy/cluster` stops, starts, upgrades and deletes them with the others.
#
# Both services command the engine, so they could do anything on this machine. The engine's client is the machine's own;
# DOCKER_CLI says where that lies.

services:
  autoscale:
    image: ${HENGE_IMAGE:-henge:latest}
    entrypoint: [henge, cluster, autoscale]
    command:
      - --cpu=60%
      - --disk=70%
      - --nodes-min=5
      - --nodes-max=8
      - --state-file=/state/autoscale.json
      - --scale-command=sh /scripts/autoscale/scale-container
    depends_on:
      certificates:
        condition: service_completed_successfully
    restart: unless-stopped
    healthcheck: {disable: true}
    user: "0:0"  # the engine serves nobody else
    networks: [henge]
    environment:
      HENGE_MEMORY: ${HENGE_MEMORY:-1g}
      HENGE_ENDPOINTS: n1:7400,n2:7400,n3:7400,n4:7400,n5:7400
      HENGE_TLS_CA: /certificates/clients-ca.crt
      HENGE_TLS_CERT: /certificates/client.crt
      HENGE_TLS_KEY: /certificates/client.key
    tmpfs: [/var/lib/henge]
    volumes:
      - autoscale:/state
      - client-keys:/certificates:ro
      - scripts:/scripts:ro
      - /var/run/docker.sock:/var/run/docker.sock
      - ${DOCKER_CLI:-/usr/bin/docker}:/usr/bin/docker:ro

  # At each `up` it does for the nodes that were added what `certificates` does for the others.
  autoscale-certificates:
    image: ${HENGE_IMAGE:-henge:latest}
    entrypoint: [sh, /scripts/autoscale/scale-container, renew]
    depends_on:
      certificates:
        condition: service_completed_successfully
    healthcheck: {disable: true}
    user: "0:0"
    network_mode: none
    tmpfs: [/var/lib/henge]
    volumes:
      - scripts:/scripts:ro
      - /var/run/docker.sock:/var/run/docker.sock
      - ${DOCKER_CLI:-/usr/bin/docker}:/usr/bin/docker:ro

volumes:
  autoscale:
