# `docker compose up` builds the program and starts the demo, which prints a link to its web UI.
services:
  exchange:
    extends: { file: packages/deploy/compose.yml, service: exchange }
    build: .
    pull_policy: build

volumes:
  data:
