  /fapi/v1/ping:
    get:
      operationId: fapiPing
      tags: [Futures]
      summary: An empty response
      responses: &okEmpty
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } }
        default: &error { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/time:
    get:
      operationId: fapiTime
      tags: [Futures]
      summary: The time of the exchange
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesTime" } } }
        default: *error
  /fapi/v1/exchangeInfo:
    get:
      operationId: fapiExchangeInfo
      tags: [Futures]
      summary: Contracts and rate limits
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesExchangeInfo" } } }
        default: *error
  /fapi/v1/depth:
    get:
      operationId: fapiDepth
      tags: [Futures]
      summary: The order book
      parameters:
        - &symbolRequired { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - &limit { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesDepth" } } }
        default: *error
  /fapi/v1/trades:
    get:
      operationId: fapiTrades
      tags: [Futures]
      summary: The newest trades
      parameters: [*symbolRequired, *limit]
      responses: &okTradeList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesTrade" } } } }
        default: *error
  /fapi/v1/historicalTrades:
    get:
      operationId: fapiHistoricalTrades
      tags: [Futures]
      summary: Trades from an id on
      parameters:
        - *symbolRequired
        - &fromId { name: fromId, in: query, schema: { type: integer, minimum: 0 } }
        - *limit
      responses: *okTradeList
  /fapi/v1/aggTrades:
    get:
      operationId: fapiAggTrades
      tags: [Futures]
      summary: Aggregate trades
      parameters:
        - *symbolRequired
        - *fromId
        - &startTime { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - &endTime { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - *limit
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAggTrade" } } } }
        default: *error
  /fapi/v1/klines:
    get:
      operationId: fapiKlines
      tags: [Futures]
      summary: Candles
      parameters:
        - *symbolRequired
        - &intervalRequired { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - *startTime
        - *endTime
        - *limit
      responses: &okCandleList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } }
        default: *error
  /fapi/v1/continuousKlines:
    get:
      operationId: fapiContinuousKlines
      tags: [Futures]
      summary: Candles of a pair's contract
      parameters:
        - { name: pair, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: contractType, in: query, required: true, schema: { enum: [PERPETUAL] } }
        - *intervalRequired
        - *startTime
        - *endTime
        - *limit
      responses: *okCandleList
  /fapi/v1/markPriceKlines:
    get:
      operationId: fapiMarkPriceKlines
      tags: [Futures]
      summary: Candles of the mark price
      parameters: [*symbolRequired, *intervalRequired, *startTime, *endTime, *limit]
      responses: *okCandleList
  /fapi/v1/premiumIndex:
    get:
      operationId: fapiPremiumIndex
      tags: [Futures]
      summary: Mark price and funding rate
      parameters:
        - &symbol { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesPrices" }, { type: array, items: { $ref: "#/components/schemas/FuturesPrices" } }] } } }
        default: *error
  /fapi/v1/fundingRate:
    get:
      operationId: fapiFundingRate
      tags: [Futures]
      summary: Past funding rates
      parameters: [*symbol, *startTime, *endTime, *limit]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFunding" } } } }
        default: *error
  /fapi/v1/fundingInfo:
    get:
      operationId: fapiFundingInfo
      tags: [Futures]
      summary: Funding intervals
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFundingInfo" } } } }
        default: *error
  /fapi/v1/ticker/24hr:
    get:
      operationId: fapiTicker24hr
      tags: [Futures]
      summary: Statistics of the last 24 hours
      parameters: [*symbol]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesTicker" }, { type: array, items: { $ref: "#/components/schemas/FuturesTicker" } }] } } }
        default: *error
  /fapi/v1/ticker/price:
    get:
      operationId: fapiTickerPrice
      tags: [Futures]
      summary: The last price
      parameters: [*symbol]
      responses: &okPrice
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesPrice" }, { type: array, items: { $ref: "#/components/schemas/FuturesPrice" } }] } } }
        default: *error
  /fapi/v2/ticker/price:
    get:
      operationId: fapiTickerPriceV2
      tags: [Futures]
      summary: The last price
      parameters: [*symbol]
      responses: *okPrice
  /fapi/v1/ticker/bookTicker:
    get:
      operationId: fapiTickerBook
      tags: [Futures]
      summary: Best bid and ask
      parameters: [*symbol]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesBest" }, { type: array, items: { $ref: "#/components/schemas/FuturesBest" } }] } } }
        default: *error
  /fapi/v1/openInterest:
    get:
      operationId: fapiOpenInterest
      tags: [Futures]
      summary: The sum of all long positions
      parameters: [*symbolRequired]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOpenInterest" } } }
        default: *error
  /fapi/v1/order:
    post:
      operationId: fapiOrderPlace
      tags: [Futures]
      summary: Places an order
      security: &signed [{ Key: [], Signature: [] }]
      parameters:
        - *symbolRequired
        - &sideRequired { name: side, in: query, required: true, schema: { $ref: "#/components/schemas/Side" } }
        - &orderType { name: type, in: query, required: true, schema: { enum: [LIMIT, MARKET] } }
        - &quantity { name: quantity, in: query, schema: { $ref: "#/components/schemas/Quantity" } }
        - &price { name: price, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - &timeInForce { name: timeInForce, in: query, schema: { enum: [GTC, IOC, FOK, GTX] } }
        - &positionSide { name: positionSide, in: query, schema: { enum: [BOTH, LONG, SHORT] } }
        - &reduceOnly { name: reduceOnly, in: query, schema: { type: boolean } }
        - &newClientOrderId { name: newClientOrderId, in: query, schema: { type: string } }
        - &selfTradePreventionMode { name: selfTradePreventionMode, in: query, schema: { enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH] } }
        - &newOrderRespType { name: newOrderRespType, in: query, schema: { enum: [ACK, RESULT] } }
        - &timestamp { $ref: "#/components/parameters/timestamp" }
        - &recvWindow { $ref: "#/components/parameters/recvWindow" }
      responses: &okOrder
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOrder" } } }
        default: *error
    put:
      operationId: fapiOrderModify
      tags: [Futures]
      summary: Changes an order's price and quantity
      security: *signed
      parameters:
        - *symbolRequired
        - *sideRequired
        - { name: quantity, in: query, required: true, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: price, in: query, required: true, schema: { $ref: "#/components/schemas/Price" } }
        - &orderId { name: orderId, in: query, schema: { type: integer, minimum: 0 } }
        - &origClientOrderId { name: origClientOrderId, in: query, schema: { type: string } }
        - *timestamp
        - *recvWindow
      responses: *okOrder
    delete:
      operationId: fapiOrderCancel
      tags: [Futures]
      summary: Cancels an order
      security: *signed
      parameters: [*symbolRequired, *orderId, *origClientOrderId, *timestamp, *recvWindow]
      responses: *okOrder
    get:
      operationId: fapiOrderStatus
      tags: [Futures]
      summary: An order
      security: *signed
      parameters: [*symbolRequired, *orderId, *origClientOrderId, *timestamp, *recvWindow]
      responses: *okOrder
  /fapi/v1/order/test:
    post:
      operationId: fapiOrderTest
      tags: [Futures]
      summary: Checks an order without placing it
      security: *signed
      parameters: [*symbolRequired, *sideRequired, *orderType, *quantity, *price, *timeInForce, *positionSide,
        *reduceOnly, *newClientOrderId, *selfTradePreventionMode, *newOrderRespType, *timestamp, *recvWindow]
      responses: *okOrder
  /fapi/v1/openOrder:
    get:
      operationId: fapiOpenOrder
      tags: [Futures]
      summary: An open order
      security: *signed
      parameters: [*symbolRequired, *orderId, *origClientOrderId, *timestamp, *recvWindow]
      responses: *okOrder
  /fapi/v1/openOrders:
    get:
      operationId: fapiOpenOrders
      tags: [Futures]
      summary: Open orders
      security: *signed
      parameters: [*symbol, *timestamp, *recvWindow]
      responses: &okOrderList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesOrder" } } } }
        default: *error
  /fapi/v1/allOrders:
    get:
      operationId: fapiAllOrders
      tags: [Futures]
      summary: Open and closed orders
      security: *signed
      parameters: [*symbolRequired, *orderId, *startTime, *endTime, *limit, *timestamp, *recvWindow]
      responses: *okOrderList
  /fapi/v1/forceOrders:
    get:
      operationId: fapiForceOrders
      tags: [Futures]
      summary: Liquidation orders
      security: *signed
      parameters:
        - *symbol
        - { name: autoCloseType, in: query, schema: { enum: [LIQUIDATION, ADL] } }
        - *startTime
        - *endTime
        - *limit
        - *timestamp
        - *recvWindow
      responses: *okOrderList
  /fapi/v1/allOpenOrders:
    delete:
      operationId: fapiCancelAll
      tags: [Futures]
      summary: Cancels all orders on a contract
      security: *signed
      parameters: [*symbolRequired, *timestamp, *recvWindow]
      responses: &okStatus
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesStatus" } } }
        default: *error
  /fapi/v1/batchOrders:
    post:
      operationId: fapiBatchPlace
      tags: [Futures]
      summary: Places up to 5 orders
      security: *signed
      parameters:
        - &batchOrdersRequired { name: batchOrders, in: query, required: true, schema: { type: string, description: A JSON list } }
        - *timestamp
        - *recvWindow
      responses: &okBatchItemList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBatchItem" } } } }
        default: *error
    put:
      operationId: fapiBatchModify
      tags: [Futures]
      summary: Changes up to 5 orders
      security: *signed
      parameters: [*batchOrdersRequired, *timestamp, *recvWindow]
      responses: *okBatchItemList
    delete:
      operationId: fapiBatchCancel
      tags: [Futures]
      summary: Cancels up to 10 orders
      security: *signed
      parameters:
        - *symbolRequired
        - { name: orderIdList, in: query, schema: { type: string, description: A JSON list } }
        - { name: origClientOrderIdList, in: query, schema: { type: string, description: A JSON list } }
        - *timestamp
        - *recvWindow
      responses: *okBatchItemList
  /fapi/v1/countdownCancelAll:
    post:
      operationId: fapiCountdown
      tags: [Futures]
      summary: Cancels all orders on a contract after a time
      security: *signed
      parameters:
        - *symbolRequired
        - { name: countdownTime, in: query, required: true, schema: { type: integer, minimum: 0 } }
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesCountdown" } } }
        default: *error
  /fapi/v1/algoOrder:
    post:
      operationId: fapiAlgoPlace
      tags: [Futures]
      summary: Places a conditional order
      security: *signed
      parameters:
        - { name: algoType, in: query, required: true, schema: { enum: [CONDITIONAL] } }
        - *symbolRequired
        - *sideRequired
        - { name: type, in: query, required: true, schema: { enum: [STOP, STOP_MARKET, TAKE_PROFIT, TAKE_PROFIT_MARKET, TRAILING_STOP_MARKET] } }
        - *quantity
        - *price
        - *timeInForce
        - *positionSide
        - *reduceOnly
        - { name: triggerPrice, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: workingType, in: query, schema: { enum: [CONTRACT_PRICE, MARK_PRICE] } }
        - { name: closePosition, in: query, schema: { type: boolean } }
        - { name: priceProtect, in: query, schema: { type: boolean } }
        - { name: activatePrice, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - { name: callbackRate, in: query, schema: { $ref: "#/components/schemas/Price" } }
        - &clientAlgoId { name: clientAlgoId, in: query, schema: { type: string } }
        - *selfTradePreventionMode
        - *timestamp
        - *recvWindow
      responses: &okAlgoOrder
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAlgoOrder" } } }
        default: *error
    delete:
      operationId: fapiAlgoCancel
      tags: [Futures]
      summary: Cancels a conditional order
      security: *signed
      parameters:
        - &algoId { name: algoId, in: query, schema: { type: integer, minimum: 0 } }
        - *clientAlgoId
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAlgoCanceled" } } }
        default: *error
    get:
      operationId: fapiAlgoStatus
      tags: [Futures]
      summary: A conditional order
      security: *signed
      parameters: [*algoId, *clientAlgoId, *timestamp, *recvWindow]
      responses: *okAlgoOrder
  /fapi/v1/openAlgoOrders:
    get:
      operationId: fapiOpenAlgoOrders
      tags: [Futures]
      summary: Open conditional orders
      security: *signed
      parameters: [*symbol, *algoId, *timestamp, *recvWindow]
      responses: &okAlgoOrderList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAlgoOrder" } } } }
        default: *error
  /fapi/v1/allAlgoOrders:
    get:
      operationId: fapiAllAlgoOrders
      tags: [Futures]
      summary: Open and ended conditional orders
      security: *signed
      parameters: [*symbolRequired, *algoId, *startTime, *endTime, *limit, *timestamp, *recvWindow]
      responses: *okAlgoOrderList
  /fapi/v1/algoOpenOrders:
    delete:
      operationId: fapiAlgoCancelAll
      tags: [Futures]
      summary: Cancels all conditional orders on a contract
      security: *signed
      parameters: [*symbolRequired, *timestamp, *recvWindow]
      responses: *okStatus
  /fapi/v1/userTrades:
    get:
      operationId: fapiUserTrades
      tags: [Futures]
      summary: The account's trades
      security: *signed
      parameters: [*symbolRequired, *orderId, *fromId, *startTime, *endTime, *limit, *timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFill" } } } }
        default: *error
  /fapi/v2/account:
    get:
      operationId: fapiAccountV2
      tags: [Futures]
      summary: Wallets, and positions on all contracts
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: &okAccount
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAccount" } } }
        default: *error
  /fapi/v3/account:
    get:
      operationId: fapiAccountV3
      tags: [Futures]
      summary: Wallets, and positions that are open or have orders
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: *okAccount
  /fapi/v2/balance:
    get:
      operationId: fapiBalanceV2
      tags: [Futures]
      summary: Wallets
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: &okBalanceList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBalance" } } } }
        default: *error
  /fapi/v3/balance:
    get:
      operationId: fapiBalanceV3
      tags: [Futures]
      summary: Wallets
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: *okBalanceList
  /fapi/v2/positionRisk:
    get:
      operationId: fapiPositionsV2
      tags: [Futures]
      summary: Positions on all contracts
      security: *signed
      parameters: [*symbol, *timestamp, *recvWindow]
      responses: &okPositionList
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesPosition" } } } }
        default: *error
  /fapi/v3/positionRisk:
    get:
      operationId: fapiPositionsV3
      tags: [Futures]
      summary: Positions that are open or have orders
      security: *signed
      parameters: [*symbol, *timestamp, *recvWindow]
      responses: *okPositionList
  /fapi/v1/symbolConfig:
    get:
      operationId: fapiSymbolConfig
      tags: [Futures]
      summary: Leverage and margin type
      security: *signed
      parameters: [*symbol, *timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesSymbolConfig" } } } }
        default: *error
  /fapi/v1/accountConfig:
    get:
      operationId: fapiAccountConfig
      tags: [Futures]
      summary: Permissions and position mode
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesAccountConfig" } } }
        default: *error
  /fapi/v1/positionSide/dual:
    get:
      operationId: fapiPositionMode
      tags: [Futures]
      summary: Whether hedge mode is on
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: &okMode
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMode" } } }
        default: *error
    post:
      operationId: fapiSetPositionMode
      tags: [Futures]
      summary: Turns hedge mode on or off
      security: *signed
      parameters:
        - { name: dualSidePosition, in: query, required: true, schema: { type: boolean } }
        - *timestamp
        - *recvWindow
      responses: *okStatus
  /fapi/v1/multiAssetsMargin:
    get:
      operationId: fapiMultiAssets
      tags: [Futures]
      summary: Multi-assets mode is off
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: *okMode
    post:
      operationId: fapiSetMultiAssets
      tags: [Futures]
      summary: Always rejected
      security: *signed
      parameters:
        - { name: multiAssetsMargin, in: query, required: true, schema: { type: boolean } }
        - *timestamp
        - *recvWindow
      responses:
        default: *error
  /fapi/v1/feeBurn:
    get:
      operationId: fapiFeeBurn
      tags: [Futures]
      summary: Commission is not paid in BNB
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses: *okMode
  /fapi/v1/leverage:
    post:
      operationId: fapiSetLeverage
      tags: [Futures]
      summary: Sets the leverage
      security: *signed
      parameters:
        - *symbolRequired
        - { name: leverage, in: query, required: true, schema: { type: integer, minimum: 0 } }
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesLeverage" } } }
        default: *error
  /fapi/v1/marginType:
    post:
      operationId: fapiSetMarginType
      tags: [Futures]
      summary: Chooses cross or isolated margin
      security: *signed
      parameters:
        - *symbolRequired
        - { name: marginType, in: query, required: true, schema: { enum: [CROSSED, ISOLATED] } }
        - *timestamp
        - *recvWindow
      responses: *okStatus
  /fapi/v1/positionMargin:
    post:
      operationId: fapiMoveMargin
      tags: [Futures]
      summary: Adds (type 1) or removes (type 2) isolated margin
      security: *signed
      parameters:
        - *symbolRequired
        - &amountRequired { name: amount, in: query, required: true, schema: { $ref: "#/components/schemas/Quantity" } }
        - { name: type, in: query, required: true, schema: { enum: [1, 2] } }
        - *positionSide
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesMarginMoved" } } }
        default: *error
  /fapi/v1/leverageBracket:
    get:
      operationId: fapiBrackets
      tags: [Futures]
      summary: Leverage brackets
      security: *signed
      parameters: [*symbol, *timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesBrackets" } } } }
        default: *error
  /fapi/v1/commissionRate:
    get:
      operationId: fapiCommissionRate
      tags: [Futures]
      summary: Commission rates
      security: *signed
      parameters: [*symbolRequired, *timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesCommission" } } }
        default: *error
  /fapi/v1/income:
    get:
      operationId: fapiIncome
      tags: [Futures]
      summary: Changes of the wallets
      security: *signed
      parameters:
        - *symbol
        - { name: incomeType, in: query, schema: { enum: [TRANSFER, REALIZED_PNL, COMMISSION, FUNDING_FEE, INSURANCE_CLEAR] } }
        - *startTime
        - *endTime
        - { name: page, in: query, schema: { type: integer, minimum: 0 } }
        - *limit
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesIncome" } } } }
        default: *error
  /fapi/v1/rateLimit/order:
    get:
      operationId: fapiOrderLimits
      tags: [Futures]
      summary: The limits on new orders
      security: *signed
      parameters: [*timestamp, *recvWindow]
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesRateLimit" } } } }
        default: *error
  /sapi/v1/asset/transfer:
    post:
      operationId: fapiTransfer
      tags: [Futures]
      summary: Moves funds between spot and futures
      security: *signed
      parameters:
        - { name: type, in: query, required: true, schema: { enum: [MAIN_UMFUTURE, UMFUTURE_MAIN] } }
        - { name: asset, in: query, required: true, schema: { type: string } }
        - *amountRequired
        - *timestamp
        - *recvWindow
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesTransfer" } } }
        default: *error
  /fapi/v1/listenKey:
    post:
      operationId: fapiListenKeyStart
      tags: [Futures]
      summary: Opens a listen key
      security: [{ Key: [] }]
      responses: &okListenKey
        "200":
          description: Success
          content: { application/json: { schema: { $ref: "#/components/schemas/FuturesListenKey" } } }
        default: *error
    put:
      operationId: fapiListenKeyKeep
      tags: [Futures]
      summary: Extends the listen key by 60 minutes
      security: [{ Key: [] }]
      responses: *okListenKey
    delete:
      operationId: fapiListenKeyClose
      tags: [Futures]
      summary: Closes the listen key
      security: [{ Key: [] }]
      responses: *okEmpty
