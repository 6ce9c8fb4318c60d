  /fapi/v1/ping:
    get:
      operationId: fapiPing
      tags: [Futures]
      summary: An empty response
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/time:
    get:
      operationId: fapiTime
      tags: [Futures]
      summary: The time of the exchange
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesTime" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/exchangeInfo:
    get:
      operationId: fapiExchangeInfo
      tags: [Futures]
      summary: Contracts and rate limits
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesExchangeInfo" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/depth:
    get:
      operationId: fapiDepth
      tags: [Futures]
      summary: The order book
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesDepth" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/trades:
    get:
      operationId: fapiTrades
      tags: [Futures]
      summary: The newest trades
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesTrade" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/historicalTrades:
    get:
      operationId: fapiHistoricalTrades
      tags: [Futures]
      summary: Trades from an id on
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: fromId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesTrade" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/aggTrades:
    get:
      operationId: fapiAggTrades
      tags: [Futures]
      summary: Aggregate trades
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: fromId, in: query, schema: { type: integer, minimum: 0 } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesAggTrade" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/klines:
    get:
      operationId: fapiKlines
      tags: [Futures]
      summary: Candles
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/continuousKlines:
    get:
      operationId: fapiContinuousKlines
      tags: [Futures]
      summary: Candles of a pair's contract
      parameters:
        - { name: pair, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: contractType, in: query, required: true, schema: { enum: [PERPETUAL] } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/markPriceKlines:
    get:
      operationId: fapiMarkPriceKlines
      tags: [Futures]
      summary: Candles of the mark price
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/premiumIndex:
    get:
      operationId: fapiPremiumIndex
      tags: [Futures]
      summary: Mark price and funding rate
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesPrices" }, { type: array, items: { $ref: "#/components/schemas/FuturesPrices" } }] } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/fundingRate:
    get:
      operationId: fapiFundingRate
      tags: [Futures]
      summary: Past funding rates
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFunding" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/fundingInfo:
    get:
      operationId: fapiFundingInfo
      tags: [Futures]
      summary: Funding intervals
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesFundingInfo" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/ticker/24hr:
    get:
      operationId: fapiTicker24hr
      tags: [Futures]
      summary: Statistics of the last 24 hours
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesTicker" }, { type: array, items: { $ref: "#/components/schemas/FuturesTicker" } }] } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/ticker/price:
    get:
      operationId: fapiTickerPrice
      tags: [Futures]
      summary: The last price
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesPrice" }, { type: array, items: { $ref: "#/components/schemas/FuturesPrice" } }] } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v2/ticker/price:
    get:
      operationId: fapiTickerPriceV2
      tags: [Futures]
      summary: The last price
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesPrice" }, { type: array, items: { $ref: "#/components/schemas/FuturesPrice" } }] } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/ticker/bookTicker:
    get:
      operationId: fapiTickerBook
      tags: [Futures]
      summary: Best bid and ask
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content: { application/json: { schema: { oneOf: [{ $ref: "#/components/schemas/FuturesBest" }, { type: array, items: { $ref: "#/components/schemas/FuturesBest" } }] } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/openInterest:
    get:
      operationId: fapiOpenInterest
      tags: [Futures]
      summary: The sum of all long positions
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesOpenInterest" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/indexPriceKlines:
    get:
      operationId: fapiIndexPriceKlines
      tags: [Futures]
      summary: Candles of the index price
      parameters:
        - { name: pair, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/premiumIndexKlines:
    get:
      operationId: fapiPremiumIndexKlines
      tags: [Futures]
      summary: Candles of mark / index - 1
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Candle" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/rpiDepth:
    get:
      operationId: fapiRpiDepth
      tags: [Futures]
      summary: The order book, which has no RPI orders
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FuturesDepth" } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /fapi/v1/symbolAdlRisk:
    get:
      operationId: fapiSymbolAdlRisk
      tags: [Futures]
      summary: Always rejected
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        default: { $ref: "#/components/responses/FuturesError" }
  /futures/data/openInterestHist:
    get:
      operationId: fapiOpenInterestHist
      tags: [Futures]
      summary: Past open interest
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: period, in: query, required: true, schema: { enum: [5m, 15m, 30m, 1h, 2h, 4h, 6h, 12h, 1d] } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesOpenInterestSample" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
  /futures/data/globalLongShortAccountRatio:
    get:
      operationId: fapiGlobalLongShortAccountRatio
      tags: [Futures]
      summary: Past ratios of long to short positions
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: period, in: query, required: true, schema: { enum: [5m, 15m, 30m, 1h, 2h, 4h, 6h, 12h, 1d] } }
        - { name: startTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: endTime, in: query, schema: { type: integer, minimum: 0 } }
        - { name: limit, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FuturesLongShortRatio" } } } } }
        default: { $ref: "#/components/responses/FuturesError" }
