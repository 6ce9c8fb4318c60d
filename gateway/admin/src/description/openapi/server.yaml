  /sapi/v1/asset/tradeFee:
    get:
      operationId: tradeFee
      tags: [Other APIs]
      summary: "The account's commission rates on each symbol"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/TradeFee" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/account/apiRestrictions:
    get:
      operationId: apiRestrictions
      tags: [Other APIs]
      summary: "Permissions of the API key"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ApiRestrictions" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/bnbBurn:
    get:
      operationId: bnbBurn
      tags: [Other APIs]
      summary: Whether commission is paid in BNB
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/BnbBurn" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: setBnbBurn
      tags: [Other APIs]
      summary: Switches commission in BNB on or off
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: spotBNBBurn, in: query, schema: { type: boolean } }
        - { name: interestBNBBurn, in: query, description: Has no effect, schema: { type: boolean } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/BnbBurn" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /sapi/v1/asset/get-funding-asset:
    post:
      operationId: fundingAssets
      tags: [Other APIs]
      summary: "The funding wallet: always empty"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: asset, in: query, schema: { type: string } }
        - { name: needBtcValuation, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v3/asset/getUserAsset:
    post:
      operationId: userAssets
      tags: [Other APIs]
      summary: The spot balances that are not zero
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: asset, in: query, schema: { type: string } }
        - { name: needBtcValuation, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/asset/wallet/balance:
    get:
      operationId: walletBalances
      tags: [Other APIs]
      summary: The value of the spot and the futures wallet
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: quoteAsset, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/margin/account:
    get:
      operationId: marginAccount
      tags: [Other APIs]
      summary: The balances, debts and equity of an account that may sell short. Other accounts get -3003
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MarginAccount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/account/status:
    get:
      operationId: accountStanding
      tags: [Other APIs]
      summary: "The standing of the account: always Normal"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: object } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/simple-earn/flexible/list:
    get:
      operationId: earnProducts
      tags: [Other APIs]
      summary: "The savings products: always none"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: asset, in: query, schema: { type: string } }
        - { name: current, in: query, schema: { type: integer } }
        - { name: size, in: query, schema: { type: integer } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: object } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/simple-earn/flexible/position:
    get:
      operationId: earnPositions
      tags: [Other APIs]
      summary: "The funds in savings products: always none"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: asset, in: query, schema: { type: string } }
        - { name: productId, in: query, schema: { type: string } }
        - { name: current, in: query, schema: { type: integer } }
        - { name: size, in: query, schema: { type: integer } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: object } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/spot/delist-schedule:
    get:
      operationId: delistSchedule
      tags: [Other APIs]
      summary: Announced delistings, the earliest first
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/DelistSchedule" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/capital/config/getall:
    get:
      operationId: coins
      tags: [Other APIs]
      summary: "Coins to deposit and withdraw: none"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/margin/allAssets:
    get:
      operationId: marginAssets
      tags: [Other APIs]
      summary: "Assets for margin: none"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/margin/allPairs:
    get:
      operationId: marginPairs
      tags: [Other APIs]
      summary: "Pairs for margin: none"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/margin/isolated/allPairs:
    get:
      operationId: isolatedMarginPairs
      tags: [Other APIs]
      summary: "Pairs for isolated margin: none"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /sapi/v1/system/status:
    get:
      operationId: systemStatus
      tags: [Other APIs]
      summary: Always normal
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/SystemStatus" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /dapi/v1/ping:
    get:
      operationId: dapiPing
      tags: [Other APIs]
      summary: An empty response
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /eapi/v1/ping:
    get:
      operationId: eapiPing
      tags: [Other APIs]
      summary: An empty response
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /dapi/v1/exchangeInfo:
    get:
      operationId: dapiExchangeInfo
      tags: [Other APIs]
      summary: No symbols
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/NoContracts" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /eapi/v1/exchangeInfo:
    get:
      operationId: eapiExchangeInfo
      tags: [Other APIs]
      summary: No symbols
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/NoContracts" } } } }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/userDataStream:
    post:
      operationId: listenKeyCreate
      tags: [Account]
      summary: Creates a listen key
      description: Retired at Binance. Rejected with 410 unless `server.listen_keys` is on.
      deprecated: true
      security: [{ Key: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ListenKey" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "410": { $ref: "#/components/responses/Retired" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: listenKeyKeep
      tags: [Account]
      summary: Keeps a listen key alive for another hour
      description: Retired at Binance. Rejected with 410 unless `server.listen_keys` is on.
      deprecated: true
      security: [{ Key: [] }]
      parameters:
        - { name: listenKey, in: query, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ListenKey" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "410": { $ref: "#/components/responses/Retired" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
    delete:
      operationId: listenKeyClose
      tags: [Account]
      summary: Closes a listen key
      description: Retired at Binance. Rejected with 410 unless `server.listen_keys` is on.
      deprecated: true
      security: [{ Key: [] }]
      parameters:
        - { name: listenKey, in: query, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ListenKey" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoSuchKey" }
        "410": { $ref: "#/components/responses/Retired" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /stream/sse:
    get:
      operationId: events
      tags: [Market data]
      summary: Market streams as Server-Sent Events
      description: The header `Last-Event-ID` resumes like `lastEventId`. asyncapi.yaml describes the messages.
      parameters:
        - { name: streams, in: query, required: true, schema: { $ref: "#/components/schemas/Streams" } }
        - { name: timeUnit, in: query, schema: { $ref: "#/components/schemas/TimeUnit" } }
        - { name: lastEventId, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: "Events until the client disconnects", content: { text/event-stream: {} } }
        "400": { $ref: "#/components/responses/Refused" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /public/stream/sse:
    get:
      operationId: publicEvents
      tags: [Market data]
      summary: The futures streams of `/public` as Server-Sent Events
      description: The header `Last-Event-ID` resumes like `lastEventId`. asyncapi.yaml describes the messages.
      parameters:
        - { name: streams, in: query, required: true, schema: { $ref: "#/components/schemas/Streams" } }
        - { name: timeUnit, in: query, schema: { $ref: "#/components/schemas/TimeUnit" } }
        - { name: lastEventId, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: "Events until the client disconnects", content: { text/event-stream: {} } }
        "400": { $ref: "#/components/responses/Refused" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /market/stream/sse:
    get:
      operationId: marketEvents
      tags: [Market data]
      summary: The futures streams of `/market` as Server-Sent Events
      description: The header `Last-Event-ID` resumes like `lastEventId`. asyncapi.yaml describes the messages.
      parameters:
        - { name: streams, in: query, required: true, schema: { $ref: "#/components/schemas/Streams" } }
        - { name: timeUnit, in: query, schema: { $ref: "#/components/schemas/TimeUnit" } }
        - { name: lastEventId, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: "Events until the client disconnects", content: { text/event-stream: {} } }
        "400": { $ref: "#/components/responses/Refused" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /healthz:
    get:
      operationId: healthz
      tags: [Server]
      summary: Liveness check
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
  /readyz:
    get:
      operationId: readyz
      tags: [Server]
      summary: Readiness check
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Readiness" } } } }
        "503": { description: "Not ready: `state` says why", content: { application/json: { schema: { $ref: "#/components/schemas/Readiness" } } } }
  /metrics:
    get:
      operationId: metrics
      tags: [Server]
      summary: Prometheus metrics
      responses:
        "200": { description: Success, content: { text/plain: { schema: { type: string } }, application/openmetrics-text: { schema: { type: string } } } }
  /openapi.yaml:
    get:
      operationId: openapi
      tags: [Server]
      summary: This description
      responses:
        "200": { description: Success, content: { application/yaml: { schema: { type: object } } } }
  /asyncapi.yaml:
    get:
      operationId: asyncapi
      tags: [Server]
      summary: The description of WebSocket API and streams
      responses:
        "200": { description: Success, content: { application/yaml: { schema: { type: object } } } }
