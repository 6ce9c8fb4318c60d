# A bot's unchanged image beside the demo. The bot finds the demo under Binance's names, and reaches nothing else.
# Copy this file, and describe your bot at its end: docs/guides/containers.md. It needs Compose 2.23.1 or later.
#
#   export BOT_IMAGE=my-bot BOT_KEY=made-up-key BOT_SECRET=made-up-secret
#   docker compose -f compose-bot.yml up
#
# The exchange prints the address of its web UI. Open it at 127.0.0.1:8080.
services:
  exchange:
    image: outcry:0.13.0
    pull_policy: never
    command: serve --demo --config /etc/outcry.toml
    configs: [{ source: exchange, target: /etc/outcry.toml }]
    # Reachable only from this machine. An internal network publishes no port, so the exchange has a second one.
    ports: ["127.0.0.1:8080:8080"]
    networks:
      web-ui:
      binance:
        aliases: [
          api.binance.com, api1.binance.com, api2.binance.com, api3.binance.com, api4.binance.com, api-gcp.binance.com,
          www.binance.com, ws-api.binance.com, stream.binance.com, stream-sbe.binance.com,
          fapi.binance.com, ws-fapi.binance.com, fstream.binance.com, dapi.binance.com, eapi.binance.com, papi.binance.com,
          demo-api.binance.com, demo-ws-api.binance.com, demo-stream.binance.com, demo-stream-sbe.binance.com,
          demo-fapi.binance.com, demo-fstream.binance.com, demo-dapi.binance.com,
          testnet.binance.vision, data-api.binance.vision, data-stream.binance.vision,
          ws-api.testnet.binance.vision, stream.testnet.binance.vision, stream-sbe.testnet.binance.vision,
          testnet.binancefuture.com, stream.binancefuture.com, fstream.binancefuture.com,
          api.binance.us, ws-api.binance.us, stream.binance.us,
        ]
    sysctls: { net.ipv4.ip_unprivileged_port_start: 0 }
    volumes: ["data:/data", "trust:/trust"]
    shm_size: 1g
    stop_grace_period: 60s

  bot:
    image: ${BOT_IMAGE:?name the image of your bot}
    # With any other network, the bot could reach the real Binance.
    networks: [binance]
    depends_on: { exchange: { condition: service_healthy } }
    volumes: ["trust:/trust:ro"]
    environment:
      SSL_CERT_FILE: /trust/ca.pem
      REQUESTS_CA_BUNDLE: /trust/ca.pem
      CURL_CA_BUNDLE: /trust/ca.pem
      NODE_EXTRA_CA_CERTS: /trust/ca.pem
      JAVA_TOOL_OPTIONS: -Djavax.net.ssl.trustStore=/trust/ca.jks
      # For ccxt. If the image has a PYTHONPATH, add that after a colon.
      PYTHONPATH: /trust
      # Use the names that your bot reads.
      BINANCE_API_KEY: ${BOT_KEY:?make up an API key}
      BINANCE_SECRET: ${BOT_SECRET:?make up a secret}

configs:
  exchange:
    content: |
      [server]
      listen = "0.0.0.0:8080"
      extra_ports = [443, 9443]

      # The host signs in to the web UI from another address.
      [admin]
      remote = true

      [tls]
      names = ["*.binance.us"]
      trust_folder = "/trust"

      [[account]]
      name = "bot"
      balances = { USDT = "10000", "USDT.F" = "10000" }
      key = [{ key = "${BOT_KEY}", kind = "hmac", secret = "${BOT_SECRET}" }]

networks:
  binance: { internal: true }
  web-ui:

volumes:
  data:
  trust:
