# Three nodes with TLS on one machine. In this folder of a checkout:
#
#   docker compose up -d
#   docker compose run --rm cli cluster health
#   docker compose up -d node-4                           # adds a node
#   docker compose cp certs:/data/certs/accounts/admin ~  # for --certs on the host, at localhost:7420
#
# The certificates last two years. To renew them, run `docker compose run --rm cli certs renew`, and then
# `docker compose run --rm certs`. `docker compose down --volumes` deletes all data and the CA.
name: tideline

x-image: &image
  image: tideline
  pull_policy: never

x-settings: &settings
  TIDELINE_CLUSTER_MEMBERS: node-1=node-1:7421/7420,node-2=node-2:7421/7420,node-3=node-3:7421/7420
  TIDELINE_CLUSTER_JOIN: tideline:7420
  TIDELINE_TLS_DIRECTORY: /tls
  TIDELINE_TLS_SHARED_CERTIFICATE: "true"

x-node: &node
  <<: *image
  command: [server]
  depends_on:
    certs: {condition: service_completed_successfully}
  networks:
    default: {aliases: [tideline]} # one name for all nodes
  healthcheck:
    test: [CMD, tideline, store, list, --certs, /tls, --endpoint, "localhost:7420"]
    interval: 30s
    start_period: 2m
  mem_limit: 2g # a node sizes its heap and caches by this
  restart: unless-stopped
  stop_grace_period: 2m # to hand over leadership and flush

services:
  # Makes the certificates once. The nodes get theirs, but not the CA's key.
  # Only then does it allow the first three to found the cluster, so nodes that lose their volumes found no second one.
  certs:
    <<: *image
    build: {context: .., dockerfile: conf/Containerfile}
    working_dir: /data
    entrypoint: [sh, -ec]
    command:
      - |
        if ! test -d certs; then
          mkdir -p /founders/1/node /founders/2/node /founders/3/node
          touch /founders/1/node/BOOTSTRAP /founders/2/node/BOOTSTRAP /founders/3/node/BOOTSTRAP
          tideline certs create --shared --host tideline,node-1,node-2,node-3,node-4
        fi
        cp certs/shared/* /tls
    volumes: ["ca:/data", "tls:/tls", "node-1:/founders/1", "node-2:/founders/2", "node-3:/founders/3"]

  node-1:
    <<: *node
    environment: {<<: *settings, TIDELINE_NODE_ID: node-1}
    volumes: ["node-1:/data", "tls:/tls:ro"]
    ports: ["127.0.0.1:7420:7420", "127.0.0.1:7422:7422"]

  node-2:
    <<: *node
    environment: {<<: *settings, TIDELINE_NODE_ID: node-2}
    volumes: ["node-2:/data", "tls:/tls:ro"]
    ports: ["127.0.0.1:7430:7420", "127.0.0.1:7432:7422"]

  node-3:
    <<: *node
    environment: {<<: *settings, TIDELINE_NODE_ID: node-3}
    volumes: ["node-3:/data", "tls:/tls:ro"]
    ports: ["127.0.0.1:7440:7420", "127.0.0.1:7442:7422"]

  # Once it has joined, put COMPOSE_PROFILES=grown into .env, so that `up` and `down` include it.
  node-4:
    <<: *node
    profiles: [grown]
    environment: {<<: *settings, TIDELINE_NODE_ID: node-4, TIDELINE_NETWORK_ADVERTISED_ADDRESS: node-4}
    volumes: ["node-4:/data", "tls:/tls:ro"]

  # The command line, as the administrator.
  cli:
    <<: *image
    profiles: [cli]
    working_dir: /data
    command: [cluster, health]
    environment:
      TIDELINE_ENDPOINT: tideline:7420
      TIDELINE_CERTS: /data/certs/accounts/admin
    volumes: ["ca:/data"]

volumes:
  ca:
  tls:
  node-1:
  node-2:
  node-3:
  node-4:
