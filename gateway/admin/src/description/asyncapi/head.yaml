asyncapi: 3.0.0
info:
  title: Open Outcry
  version: "1"
  description: |
    The WebSocket interface of an exchange with Binance's APIs for spot and USD-M futures: market streams, the
    WebSocket API and user data. `/openapi.yaml` describes REST. Its `info` says how a request is signed; here the
    parameters are signed sorted by name.

    `timeUnit=MICROSECOND` in the URL makes all times microseconds. The server sends a ping every 20 s.

    With `responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=6` in the URL of the WebSocket API, responses and user
    data events are binary frames in SBE, by Binance's schema 3:6. Requests stay JSON.
defaultContentType: application/json
servers:
  exchange:
    host: 127.0.0.1:8080
    protocol: ws
    description: The demo. Another exchange prints its address when it starts
channels:
