# Three nodes and a producer:
#     docker compose -f deploy/compose.yaml up --build
#     docker compose -f deploy/compose.yaml up --scale producer=4
#     docker compose -f deploy/compose.yaml kill -s KILL node1      # the others go on, the producers too
#     dig @127.0.0.1 -p 8002 consul.service.consul
# The dashboard is at http://127.0.0.1:8001/ (8002 and 8003 are the other nodes). No port is open to other machines, because
# whoever reaches it may do everything; docs/security.md says how to secure the cluster.
name: bellwether

# Clients on the host arrive from the gateway, and are told the published ports. Those in containers are told the names.
networks:
  default:
    ipam:
      config: [{subnet: 172.29.81.0/24, gateway: 172.29.81.1, ip_range: &containers 172.29.81.128/25}]

x-node: &node
  image: bellwether
  # Only node1 builds the image, because several builds of one tag race with each other.
  pull_policy: never
  # A node exits with status 0 when the machine shuts down, so on-failure would not start it again.
  restart: unless-stopped
  stop_grace_period: 30s

services:
  node1:
    <<: *node
    build: {context: .., dockerfile: deploy/Dockerfile, args: [JOBS]}
    # It asks the others first, and starts a cluster if nobody is there: with an empty volume only.
    command: [--bind, 0.0.0.0, --advertise, node1, --advertise-outside, "127.0.0.1:8001", --inside, *containers,
              --data-dir, /data/log, --makeMasterOnError, --clusterip, "node2:8001", --clusterip, "node3:8001"]
    ports: ["127.0.0.1:8001:8001", "127.0.0.1:8001:8001/udp"]
    volumes: ["node1:/data"]
  node2:
    <<: *node
    command: [--bind, 0.0.0.0, --advertise, node2, --advertise-outside, "127.0.0.1:8002", --inside, *containers,
              --data-dir, /data/log, --join-timeout, "60", --clusterip, "node1:8001", --clusterip, "node3:8001"]
    ports: ["127.0.0.1:8002:8001", "127.0.0.1:8002:8001/udp"]
    volumes: ["node2:/data"]
  node3:
    <<: *node
    command: [--bind, 0.0.0.0, --advertise, node3, --advertise-outside, "127.0.0.1:8003", --inside, *containers,
              --data-dir, /data/log, --join-timeout, "60", --clusterip, "node1:8001", --clusterip, "node2:8001"]
    ports: ["127.0.0.1:8003:8001", "127.0.0.1:8003:8001/udp"]
    volumes: ["node3:/data"]
  producer:
    image: bellwether
    pull_policy: never
    entrypoint: [bellwether-producer]
    command: [--interval, "1", --reach-timeout, "60", --clusterip, "node1:8001", --clusterip, "node2:8001", --clusterip, "node3:8001"]
    healthcheck: {disable: true}
    restart: unless-stopped
    depends_on: [node1, node2, node3]

volumes: {node1: , node2: , node3: }
