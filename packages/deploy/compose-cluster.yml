# A three-node cluster on the host network, for trying out replication. In production each node has its own
# machine: docs/operate/cluster-setup.md. Run these commands in `packages/deploy`; the first three are needed only once:
#
#   head -c 32 /dev/urandom > secret.key
#   sudo chown 65532 secret.key && sudo chmod 400 secret.key
#   docker compose -f compose-cluster.yml run --rm node1 cluster begin --config /etc/outcry.toml
#   ADMIN_TOKEN=made-up-token docker compose -f compose-cluster.yml up
#
# The nodes listen on ports 8081 to 8083. The token is for `outcry cluster status` and the web UI.
x-node: &node
  image: outcry:0.13.0
  pull_policy: never
  command: serve --config /etc/outcry.toml
  network_mode: host
  shm_size: 1g
  stop_grace_period: 60s
  restart: unless-stopped
x-settings: &settings
  OUTCRY_ADMIN_TOKEN: ${ADMIN_TOKEN:-}
  OUTCRY_CLUSTER_NODES: 127.0.0.1:7101,127.0.0.1:7102,127.0.0.1:7103
  OUTCRY_CLUSTER_ADDRESSES: 127.0.0.1:8081,127.0.0.1:8082,127.0.0.1:8083

services:
  node1:
    <<: *node
    environment: { <<: *settings, OUTCRY_CLUSTER_NODE: 1, OUTCRY_SERVER_LISTEN: "127.0.0.1:8081" }
    healthcheck: { test: [CMD, /outcry, top, --ready, --url, "http://127.0.0.1:8081"] }
    volumes: [&configuration "../../docs/reference/example.toml:/etc/outcry.toml:ro", &secret "./secret.key:/data/secret.key:ro", "data1:/data"]
  node2:
    <<: *node
    environment: { <<: *settings, OUTCRY_CLUSTER_NODE: 2, OUTCRY_SERVER_LISTEN: "127.0.0.1:8082" }
    healthcheck: { test: [CMD, /outcry, top, --ready, --url, "http://127.0.0.1:8082"] }
    volumes: [*configuration, *secret, "data2:/data"]
  node3:
    <<: *node
    environment: { <<: *settings, OUTCRY_CLUSTER_NODE: 3, OUTCRY_SERVER_LISTEN: "127.0.0.1:8083" }
    healthcheck: { test: [CMD, /outcry, top, --ready, --url, "http://127.0.0.1:8083"] }
    volumes: [*configuration, *secret, "data3:/data"]

volumes:
  data1:
  data2:
  data3:
