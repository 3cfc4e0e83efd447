# Lets clients of Redis Cluster on this machine reach the nodes of docker-compose.yml, by default at the ports 7001 to 7005.
# Clients within the project still get the names n1 to n5.
#
#   deploy/cluster up --with outside
services:
  n1:
    environment: {HENGE_RESP_CLUSTER_OUTSIDE: "127.0.0.1:${REDIS_CLUSTER_PORT:-7001}"}
    ports: ["127.0.0.1:${REDIS_CLUSTER_PORT:-7001}:6380"]
  n2:
    environment: {HENGE_RESP_CLUSTER_OUTSIDE: "127.0.0.1:${REDIS_CLUSTER_PORT_2:-7002}"}
    ports: ["127.0.0.1:${REDIS_CLUSTER_PORT_2:-7002}:6380"]
  n3:
    environment: {HENGE_RESP_CLUSTER_OUTSIDE: "127.0.0.1:${REDIS_CLUSTER_PORT_3:-7003}"}
    ports: ["127.0.0.1:${REDIS_CLUSTER_PORT_3:-7003}:6380"]
  n4:
    environment: {HENGE_RESP_CLUSTER_OUTSIDE: "127.0.0.1:${REDIS_CLUSTER_PORT_4:-7004}"}
    ports: ["127.0.0.1:${REDIS_CLUSTER_PORT_4:-7004}:6380"]
  n5:
    environment: {HENGE_RESP_CLUSTER_OUTSIDE: "127.0.0.1:${REDIS_CLUSTER_PORT_5:-7005}"}
    ports: ["127.0.0.1:${REDIS_CLUSTER_PORT_5:-7005}:6380"]
