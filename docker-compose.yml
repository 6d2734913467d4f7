# Three nodes that become one database. Node one lists two and three; two and three list only node one and find each other by gossip.
# Ports are published on loopback only. Plain WebSockets identify a peer by its address, so the nodes are named by their static addresses on a private network.
#
#   HARPER_ADMIN_PASSWORD=... docker compose up --build
#
# If Docker says that the subnet is taken, set HARPER_NETWORK to three other numbers, such as 10.213.7, in .env. Keep it afterwards, since it names the nodes.

x-node: &node
  # Each service gets an image name of its own, because builds that run at once cannot share one. The layers are built once.
  build: .
  restart: unless-stopped
  stop_grace_period: 60s
  read_only: true
  tmpfs: [/tmp]
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  healthcheck:
    test: ["CMD", "sh", "/app/probe.sh", "/ready"]
    interval: 5s
    timeout: 3s
    retries: 12
    start_period: 10s

x-environment: &environment
  HDB_ADMIN_USERNAME: admin
  # Every command of Compose expands this, so it may be empty. A node without users then refuses to start.
  HDB_ADMIN_PASSWORD: ${HARPER_ADMIN_PASSWORD:-}
  OPERATIONSAPI_NETWORK_PORT: "9925"
  HTTP_PORT: "9926"
  MQTT_NETWORK_PORT: "1883"
  REPLICATION_PORT: "9933"
  REPLICATION_SECUREPORT: "null"
  REPLICATION_USERSFROMPEERS: "true"
  REPLICATION_USERSTOPEERS: "true"
  LOGGING_STDSTREAMS: "true"

services:
  one:
    <<: *node
    environment:
      <<: *environment
      REPLICATION_HOSTNAME: ${HARPER_NETWORK:-172.28.0}.11
      REPLICATION_ROUTES: '["${HARPER_NETWORK:-172.28.0}.12", "${HARPER_NETWORK:-172.28.0}.13"]'
    ports: ["127.0.0.1:9925:9925", "127.0.0.1:9926:9926", "127.0.0.1:1883:1883"]
    volumes: ["one:/var/lib/harper"]
    networks:
      cluster:
        ipv4_address: ${HARPER_NETWORK:-172.28.0}.11

  two:
    <<: *node
    environment:
      <<: *environment
      REPLICATION_HOSTNAME: ${HARPER_NETWORK:-172.28.0}.12
      REPLICATION_ROUTES: '["${HARPER_NETWORK:-172.28.0}.11"]'
    ports: ["127.0.0.1:9935:9925", "127.0.0.1:9936:9926", "127.0.0.1:1893:1883"]
    volumes: ["two:/var/lib/harper"]
    networks:
      cluster:
        ipv4_address: ${HARPER_NETWORK:-172.28.0}.12

  three:
    <<: *node
    environment:
      <<: *environment
      REPLICATION_HOSTNAME: ${HARPER_NETWORK:-172.28.0}.13
      REPLICATION_ROUTES: '["${HARPER_NETWORK:-172.28.0}.11"]'
    ports: ["127.0.0.1:9945:9925", "127.0.0.1:9946:9926", "127.0.0.1:1903:1883"]
    volumes: ["three:/var/lib/harper"]
    networks:
      cluster:
        ipv4_address: ${HARPER_NETWORK:-172.28.0}.13

networks:
  cluster:
    ipam:
      config:
        - subnet: ${HARPER_NETWORK:-172.28.0}.0/24

volumes:
  one:
  two:
  three:
