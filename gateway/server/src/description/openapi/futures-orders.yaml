  /fapi/v1/order:
    post:
      operationId: fapiOrderPlace
      tags: [Futures]
      summary: Places an order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: side, in: query, required: true, schema: { $ref: "#/components/schemas/Side" } }
        - { name: type, in: query, required: true, schema: { enum: [LIMIT, MARKET] } }
        - { name: quantity, in: query, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: price, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: timeInForce, in: query, schema: { enum: [GTC, IOC, FOK, GTX, GTD] } }
        - { name: positionSide, in: query, schema: { enum: [BOTH, LONG, SHORT] } }
        - { name: reduceOnly, in: query, schema: { type: boolean } }
        - { name: newClientOrderId, in: query, schema: { type: string } }
        - { name: selfTradePreventionMode, in: query, schema: { enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH] } }
        - { name: newOrderRespType, in: query, schema: { enum: [ACK, RESULT] } }
        - { name: priceMatch, in: query, schema: { enum: [NONE, OPPONENT, OPPONENT_5, OPPONENT_10, OPPONENT_20, QUEUE, QUEUE_5, QUEUE_10, QUEUE_20] } }
        - { name: goodTillDate, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    put:
      operationId: fapiOrderModify
      tags: [Futures]
      summary: Changes an order's price and quantity
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: side, in: query, required: true, schema: { $ref: "#/components/schemas/Side" } }
        - { name: quantity, in: query, required: true, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: price, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: origClientOrderId, in: query, schema: { type: string } }
        - { name: priceMatch, in: query, schema: { enum: [NONE, OPPONENT, OPPONENT_5, OPPONENT_10, OPPONENT_20, QUEUE, QUEUE_5, QUEUE_10, QUEUE_20] } }
        - { name: reduceOnly, in: query, schema: { type: boolean } }
        - { name: modifyId, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    delete:
      operationId: fapiOrderCancel
      tags: [Futures]
      summary: Cancels an order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: origClientOrderId, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    get:
      operationId: fapiOrderStatus
      tags: [Futures]
      summary: An order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: origClientOrderId, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/order/test:
    post:
      operationId: fapiOrderTest
      tags: [Futures]
      summary: Checks an order without placing it
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: side, in: query, required: true, schema: { $ref: "#/components/schemas/Side" } }
        - { name: type, in: query, required: true, schema: { enum: [LIMIT, MARKET] } }
        - { name: quantity, in: query, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: price, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: timeInForce, in: query, schema: { enum: [GTC, IOC, FOK, GTX, GTD] } }
        - { name: positionSide, in: query, schema: { enum: [BOTH, LONG, SHORT] } }
        - { name: reduceOnly, in: query, schema: { type: boolean } }
        - { name: newClientOrderId, in: query, schema: { type: string } }
        - { name: selfTradePreventionMode, in: query, schema: { enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH] } }
        - { name: newOrderRespType, in: query, schema: { enum: [ACK, RESULT] } }
        - { name: priceMatch, in: query, schema: { enum: [NONE, OPPONENT, OPPONENT_5, OPPONENT_10, OPPONENT_20, QUEUE, QUEUE_5, QUEUE_10, QUEUE_20] } }
        - { name: goodTillDate, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/openOrder:
    get:
      operationId: fapiOpenOrder
      tags: [Futures]
      summary: An open order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: origClientOrderId, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/openOrders:
    get:
      operationId: fapiOpenOrders
      tags: [Futures]
      summary: Open orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/allOrders:
    get:
      operationId: fapiAllOrders
      tags: [Futures]
      summary: Open and closed orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/forceOrders:
    get:
      operationId: fapiForceOrders
      tags: [Futures]
      summary: Liquidation orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: autoCloseType, in: query, schema: { enum: [LIQUIDATION, ADL] } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/allOpenOrders:
    delete:
      operationId: fapiCancelAll
      tags: [Futures]
      summary: Cancels all orders on a contract
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesStatus" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/batchOrders:
    post:
      operationId: fapiBatchPlace
      tags: [Futures]
      summary: Places up to 5 orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: batchOrders, in: query, required: true, schema: { type: string, description: A JSON list } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBatchItem" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    put:
      operationId: fapiBatchModify
      tags: [Futures]
      summary: Changes up to 5 orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: batchOrders, in: query, required: true, schema: { type: string, description: A JSON list } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBatchItem" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    delete:
      operationId: fapiBatchCancel
      tags: [Futures]
      summary: Cancels up to 10 orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: orderIdList, in: query, schema: { type: string, description: A JSON list } }
        - { name: origClientOrderIdList, in: query, schema: { type: string, description: A JSON list } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBatchItem" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/countdownCancelAll:
    post:
      operationId: fapiCountdown
      tags: [Futures]
      summary: Cancels all orders on a contract after a time
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: countdownTime, in: query, required: true, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesCountdown" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/algoOrder:
    post:
      operationId: fapiAlgoPlace
      tags: [Futures]
      summary: Places a conditional order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: algoType, in: query, required: true, schema: { enum: [CONDITIONAL] } }
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: side, in: query, required: true, schema: { $ref: "#/components/schemas/Side" } }
        - { name: type, in: query, required: true, schema: { enum: [STOP, STOP_MARKET, TAKE_PROFIT, TAKE_PROFIT_MARKET, TRAILING_STOP_MARKET] } }
        - { name: quantity, in: query, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: price, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: timeInForce, in: query, schema: { enum: [GTC, IOC, FOK, GTX, GTD, GTE_GTC] } }
        - { name: positionSide, in: query, schema: { enum: [BOTH, LONG, SHORT] } }
        - { name: reduceOnly, in: query, schema: { type: boolean } }
        - { name: triggerPrice, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: workingType, in: query, schema: { enum: [CONTRACT_PRICE, MARK_PRICE] } }
        - { name: closePosition, in: query, schema: { type: boolean } }
        - { name: priceProtect, in: query, schema: { type: boolean } }
        - { name: activatePrice, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: callbackRate, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: clientAlgoId, in: query, schema: { type: string } }
        - { name: selfTradePreventionMode, in: query, schema: { enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH] } }
        - { name: priceMatch, in: query, schema: { enum: [NONE, OPPONENT, OPPONENT_5, OPPONENT_10, OPPONENT_20, QUEUE, QUEUE_5, QUEUE_10, QUEUE_20] } }
        - { name: goodTillDate, in: query, schema: { type: integer, minimum: 0 } }
        - { name: newOrderRespType, in: query, schema: { enum: [ACK, RESULT] } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAlgoOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    delete:
      operationId: fapiAlgoCancel
      tags: [Futures]
      summary: Cancels a conditional order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: algoId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: clientAlgoId, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAlgoCanceled" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
    get:
      operationId: fapiAlgoStatus
      tags: [Futures]
      summary: A conditional order
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: algoId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: clientAlgoId, in: query, schema: { type: string } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAlgoOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/openAlgoOrders:
    get:
      operationId: fapiOpenAlgoOrders
      tags: [Futures]
      summary: Open conditional orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: algoId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: algoType, in: query, schema: { enum: [CONDITIONAL] } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAlgoOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/allAlgoOrders:
    get:
      operationId: fapiAllAlgoOrders
      tags: [Futures]
      summary: Open and ended conditional orders
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: algoId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAlgoOrder" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/algoOpenOrders:
    delete:
      operationId: fapiAlgoCancelAll
      tags: [Futures]
      summary: Cancels all conditional orders on a contract
      security: [{ Key: [], Signature: [] }]
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - $ref: "#/components/parameters/timestamp"
        - $ref: "#/components/parameters/recvWindow"
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesStatus" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
