openapi: 3.1.0
info:
  title: Open Outcry
  version: "1"
  license: { name: MIT or Apache-2.0, identifier: MIT OR Apache-2.0 }
  description: |
    An exchange with Binance's APIs for spot and USD-M futures, and its own admin API, on one port.
    `/asyncapi.yaml` describes its WebSocket API and its streams.

    - POST, PUT and DELETE below `/api/v3` and `/fapi` take their parameters from the query or from a form in the body.
    - A signed request has the header `X-MBX-APIKEY`, the parameter `timestamp`, and at its end `signature`: the
      HMAC-SHA256 of all other parameters as they are sent, in hexadecimal. Ed25519 and RSA keys sign in base64.
    - The header `X-MBX-TIME-UNIT: MICROSECOND` makes all times in a response microseconds.
    - With `Accept: application/sbe` and `X-MBX-SBE: 3:6`, Binance's endpoints below `/api/v3` respond in SBE, by
      Binance's schema 3:6. If the request names an earlier version, the response has `X-MBX-SBE-DEPRECATED`.
    - Besides the listed responses, any request may get 406 if it accepts only SBE and the endpoint has no SBE
      response, 408 or 413 if its body comes too slowly or is too large, 414 if its query is too long, and 503
      while the exchange starts or stops.
servers:
  - url: /
    description: The exchange that serves this description
tags:
  - name: Market data
  - name: Orders
  - name: Order lists
  - name: Account
  - name: Futures
    description: USD-M perpetual contracts. These routes ignore parameters that they do not need
  - name: Other venues
    description: Books that the exchange reads from other venues
  - name: Other APIs
    description: Stubs for endpoints that client libraries call at start-up
  - name: Server
  - name: Admin
    description: For operators, with the token `admin.token`
paths:
