# The demo in a container. Its keys are in the log: `docker compose -f packages/deploy/compose.yml logs`.
#
#   docker compose -f packages/deploy/compose.yml up
#
# For an exchange of your own: `command: serve --config /data/outcry.toml`, with that file in the volume.
services:
  exchange:
    image: outcry:0.13.0
    pull_policy: never
    environment:
      OUTCRY_SERVER_LISTEN: 0.0.0.0:8080
      # The host signs in to the web UI from another address.
      OUTCRY_ADMIN_REMOTE: "true"
    # Reachable only from this machine.
    ports: ["127.0.0.1:8080:8080"]
    volumes: ["data:/data"]
    # For rings and cursors; Docker's default is 64 MB. They are lost with the container, so do not set
    # log.durability to "memory" here (docs/operate/processes.md, "In containers").
    shm_size: 1g
    stop_grace_period: 60s
    restart: unless-stopped

volumes:
  data:
