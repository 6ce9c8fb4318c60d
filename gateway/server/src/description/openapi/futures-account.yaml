  /fapi/v1/userTrades:
    get:
      operationId: fapiUserTrades
      tags: [Futures]
      summary: The account's trades
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: fromId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFill" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v2/account:
    get:
      operationId: fapiAccountV2
      tags: [Futures]
      summary: "Wallets, and positions on all contracts"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAccount" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v3/account:
    get:
      operationId: fapiAccountV3
      tags: [Futures]
      summary: "Wallets, and positions that are open or have orders"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAccount" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v2/balance:
    get:
      operationId: fapiBalanceV2
      tags: [Futures]
      summary: Wallets
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBalance" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v3/balance:
    get:
      operationId: fapiBalanceV3
      tags: [Futures]
      summary: Wallets
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBalance" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v2/positionRisk:
    get:
      operationId: fapiPositionsV2
      tags: [Futures]
      summary: Positions on all contracts
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesPosition" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v3/positionRisk:
    get:
      operationId: fapiPositionsV3
      tags: [Futures]
      summary: Positions that are open or have orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesPosition" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/symbolConfig:
    get:
      operationId: fapiSymbolConfig
      tags: [Futures]
      summary: Leverage and margin type
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesSymbolConfig" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/accountConfig:
    get:
      operationId: fapiAccountConfig
      tags: [Futures]
      summary: Permissions and position mode
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAccountConfig" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/positionSide/dual:
    get:
      operationId: fapiPositionMode
      tags: [Futures]
      summary: Whether hedge mode is on
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMode" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    post:
      operationId: fapiSetPositionMode
      tags: [Futures]
      summary: Turns hedge mode on or off
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: dualSidePosition, in: query, required: true, schema: { type: boolean } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesStatus" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/multiAssetsMargin:
    get:
      operationId: fapiMultiAssets
      tags: [Futures]
      summary: Multi-assets mode is off
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMode" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    post:
      operationId: fapiSetMultiAssets
      tags: [Futures]
      summary: Always rejected
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: multiAssetsMargin, in: query, required: true, schema: { type: boolean } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/feeBurn:
    get:
      operationId: fapiFeeBurn
      tags: [Futures]
      summary: Commission is not paid in BNB
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMode" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/leverage:
    post:
      operationId: fapiSetLeverage
      tags: [Futures]
      summary: Sets the leverage
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: leverage, in: query, required: true, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesLeverage" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/marginType:
    post:
      operationId: fapiSetMarginType
      tags: [Futures]
      summary: Chooses cross or isolated margin
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: marginType, in: query, required: true, schema: { enum: [CROSSED, ISOLATED] } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesStatus" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/positionMargin:
    post:
      operationId: fapiMoveMargin
      tags: [Futures]
      summary: "Adds (type 1) or removes (type 2) isolated margin"
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: amount, in: query, required: true, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: type, in: query, required: true, schema: { enum: [1, 2] } }
        - { name: positionSide, in: query, schema: { enum: [BOTH, LONG, SHORT] } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMarginMoved" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/leverageBracket:
    get:
      operationId: fapiBrackets
      tags: [Futures]
      summary: Leverage brackets
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBrackets" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/commissionRate:
    get:
      operationId: fapiCommissionRate
      tags: [Futures]
      summary: Commission rates
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesCommission" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/income:
    get:
      operationId: fapiIncome
      tags: [Futures]
      summary: Changes of the wallets
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: incomeType, in: query, schema: { enum: [TRANSFER, REALIZED_PNL, COMMISSION, FUNDING_FEE, INSURANCE_CLEAR] } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: page, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesIncome" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/rateLimit/order:
    get:
      operationId: fapiOrderLimits
      tags: [Futures]
      summary: The limits on new orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesRateLimit" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /sapi/v1/asset/transfer:
    post:
      operationId: fapiTransfer
      tags: [Futures]
      summary: Moves funds between spot and futures
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: type, in: query, required: true, schema: { enum: [MAIN_UMFUTURE, UMFUTURE_MAIN] } }
        - { name: asset, in: query, required: true, schema: { type: string } }
        - { name: amount, in: query, required: true, schema: { $ref: "#/components/schemas/Quantity" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesTransfer" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/listenKey:
    post:
      operationId: fapiListenKeyStart
      tags: [Futures]
      summary: Opens a listen key
      security: [{ Key: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesListenKey" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    put:
      operationId: fapiListenKeyKeep
      tags: [Futures]
      summary: Extends the listen key by 60 minutes
      security: [{ Key: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesListenKey" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    delete:
      operationId: fapiListenKeyClose
      tags: [Futures]
      summary: Closes the listen key
      security: [{ Key: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/positionMargin/history:
    get:
      operationId: fapiPositionMarginHistory
      tags: [Futures]
      summary: Changes of isolated margin
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: type, in: query, schema: { enum: [1, 2] } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesMarginChange" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/adlQuantile:
    get:
      operationId: fapiAdlQuantile
      tags: [Futures]
      summary: The ranks of positions for auto-deleveraging
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAdlQuantiles" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
