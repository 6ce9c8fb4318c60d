  /api/v3/ping:
    get:
      operationId: ping
      tags: [Market data]
      summary: Tests connectivity
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/time:
    get:
      operationId: time
      tags: [Market data]
      summary: Server time
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ServerTime" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/exchangeInfo:
    get:
      operationId: exchangeInfo
      tags: [Market data]
      summary: Rate limits and the trading rules of each symbol
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: permissions, in: query, schema: { $ref: "#/components/schemas/Permissions" } }
        - { name: showPermissionSets, in: query, schema: { $ref: "#/components/schemas/Flag" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ExchangeInfo" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/executionRules:
    get:
      operationId: executionRules
      tags: [Market data]
      summary: Price ranges of the symbols that have one
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ExecutionRules" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/depth:
    get:
      operationId: depth
      tags: [Market data]
      summary: The order book
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Book" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/trades:
    get:
      operationId: tradesRecent
      tags: [Market data]
      summary: Recent trades
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Trade" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/historicalTrades:
    get:
      operationId: tradesHistorical
      tags: [Market data]
      summary: Trades starting at an id
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
        - { name: fromId, in: query, schema: { $ref: "#/components/schemas/Id" } }
        - { name: apiKey, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Trade" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/historicalBlockTrades:
    get:
      operationId: blockTradesHistorical
      tags: [Market data]
      summary: "Block trades: always empty"
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: fromId, in: query, required: true, schema: { $ref: "#/components/schemas/Id" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: object } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/aggTrades:
    get:
      operationId: tradesAggregate
      tags: [Market data]
      summary: Trades aggregated by taker order and price
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: fromId, in: query, schema: { $ref: "#/components/schemas/Id" } }
        - { name: startTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: endTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/AggregateTrade" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/klines:
    get:
      operationId: klines
      tags: [Market data]
      summary: Candles
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: endTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: timeZone, in: query, schema: { $ref: "#/components/schemas/TimeZone" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Candle" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/uiKlines:
    get:
      operationId: uiKlines
      tags: [Market data]
      summary: The same as `klines`
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: interval, in: query, required: true, schema: { $ref: "#/components/schemas/Interval" } }
        - { name: startTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: endTime, in: query, schema: { $ref: "#/components/schemas/Time" } }
        - { name: timeZone, in: query, schema: { $ref: "#/components/schemas/TimeZone" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Candle" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/avgPrice:
    get:
      operationId: avgPrice
      tags: [Market data]
      summary: The average price of the last minutes
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AveragePrice" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/ticker/24hr:
    get:
      operationId: ticker24hr
      tags: [Market data]
      summary: Statistics of the last 24 hours
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: type, in: query, schema: { $ref: "#/components/schemas/TickerType" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/Ticker" }
                  - { type: array, items: { $ref: "#/components/schemas/Ticker" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/ticker/tradingDay:
    get:
      operationId: tickerTradingDay
      tags: [Market data]
      summary: Statistics of the day
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: timeZone, in: query, schema: { $ref: "#/components/schemas/TimeZone" } }
        - { name: type, in: query, schema: { $ref: "#/components/schemas/TickerType" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/Ticker" }
                  - { type: array, items: { $ref: "#/components/schemas/Ticker" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/ticker:
    get:
      operationId: ticker
      tags: [Market data]
      summary: Statistics of a rolling window
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: windowSize, in: query, schema: { $ref: "#/components/schemas/WindowSize" } }
        - { name: type, in: query, schema: { $ref: "#/components/schemas/TickerType" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/Ticker" }
                  - { type: array, items: { $ref: "#/components/schemas/Ticker" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/ticker/price:
    get:
      operationId: tickerPrice
      tags: [Market data]
      summary: The last price
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/LastPrice" }
                  - { type: array, items: { $ref: "#/components/schemas/LastPrice" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/ticker/bookTicker:
    get:
      operationId: tickerBook
      tags: [Market data]
      summary: Best bid and best ask
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbols, in: query, schema: { $ref: "#/components/schemas/Symbols" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/BestPrices" }
                  - { type: array, items: { $ref: "#/components/schemas/BestPrices" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/referencePrice:
    get:
      operationId: referencePrice
      tags: [Market data]
      summary: The reference price
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ReferencePrice" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/referencePrice/calculation:
    get:
      operationId: referencePriceCalculation
      tags: [Market data]
      summary: How the reference price is calculated
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
        - { name: symbolStatus, in: query, schema: { $ref: "#/components/schemas/SymbolStatus" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { $ref: "#/components/schemas/ReferenceCalculation" }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/auction:
    get:
      operationId: auction
      tags: [Market data]
      summary: The running auction, or the last one
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AuctionState" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /api/v3/depth/orders:
    get:
      operationId: depthOrders
      tags: [Market data]
      summary: Every displayed order of a symbol; the stream `<symbol>@orders` continues from it
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/OrderBookSnapshot" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /feed/v1/status:
    get:
      operationId: feedStatus
      tags: [Other venues]
      summary: The status of the feeds from other venues
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/FeedSymbol" } }
        - { name: venue, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: market, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FeedStatus" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /feed/v1/obi:
    get:
      operationId: feedObi
      tags: [Other venues]
      summary: Order book imbalance of each venue
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/FeedSymbol" } }
        - { name: venue, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: market, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: depth, in: query, description: "Up to 8 numbers of levels or bands, as in `1,50,2.5bps`", schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/VenueImbalance" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /feed/v1/book:
    get:
      operationId: feedBook
      tags: [Other venues]
      summary: The book of one venue, or of all venues together
      parameters:
        - { name: symbol, in: query, required: true, schema: { $ref: "#/components/schemas/FeedSymbol" } }
        - { name: venue, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: market, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: limit, in: query, schema: { $ref: "#/components/schemas/Limit" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema:
                oneOf:
                  - { $ref: "#/components/schemas/ConsolidatedBook" }
                  - { $ref: "#/components/schemas/VenueBook" }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
