  streams:
    address: /ws/{streams}
    title: Market streams
    description: |
      Stream names go in the path, separated by `/`, or are sent with SUBSCRIBE. `<s>` is a symbol in lowercase
      letters. At `/stream?streams=…` the same messages come as `{"stream":"<name>","data":…}`.
    parameters:
      streams: { description: Names of streams; none at `/ws`, examples: [btcusdt@trade, btcusdt@depth/ethusdt@depth] }
    messages:
      trade:
        summary: Every trade
        x-streams: ["<s>@trade"]
        payload: { $ref: "#/components/schemas/TradeEvent" }
      aggregateTrade:
        summary: Trades aggregated by taker order and price
        x-streams: ["<s>@aggTrade"]
        payload: { $ref: "#/components/schemas/AggregateTradeEvent" }
      bestPrices:
        summary: Best bid and ask, whenever they change
        x-streams: ["<s>@bookTicker", "!bookTicker"]
        payload: { $ref: "#/components/schemas/BestPricesEvent" }
      depth:
        summary: Changes of the book
        x-streams: ["<s>@depth", "<s>@depth@100ms"]
        payload: { $ref: "#/components/schemas/DepthEvent" }
      book:
        summary: The best levels
        x-streams: ["<s>@depth5", "<s>@depth10", "<s>@depth20", "<s>@depth5@100ms"]
        payload: { $ref: "#/components/schemas/BookEvent" }
      candle:
        summary: The current candle; `<i>` is an interval
        x-streams: ["<s>@kline_<i>", "<s>@kline_<i>@+08:00"]
        payload: { $ref: "#/components/schemas/CandleEvent" }
      miniTicker:
        summary: Prices and volume of 24 hours
        x-streams: ["<s>@miniTicker"]
        payload: { $ref: "#/components/schemas/MiniTickerEvent" }
      miniTickers:
        summary: The same for each symbol that changed
        x-streams: ["!miniTicker@arr"]
        payload: { type: array, items: { $ref: "#/components/schemas/MiniTickerEvent" } }
      ticker:
        summary: Statistics of 24 hours
        x-streams: ["<s>@ticker"]
        payload: { $ref: "#/components/schemas/TickerEvent" }
      tickers:
        summary: The same for each symbol that changed
        x-streams: ["!ticker@arr"]
        payload: { type: array, items: { $ref: "#/components/schemas/TickerEvent" } }
      windowTicker:
        summary: Statistics of a rolling window
        x-streams: ["<s>@ticker_1h", "<s>@ticker_4h", "<s>@ticker_1d"]
        payload: { $ref: "#/components/schemas/WindowTickerEvent" }
      windowTickers:
        summary: The same for each symbol that changed
        x-streams: ["!ticker_1h@arr", "!ticker_4h@arr", "!ticker_1d@arr"]
        payload: { type: array, items: { $ref: "#/components/schemas/WindowTickerEvent" } }
      averagePrice:
        summary: The average price
        x-streams: ["<s>@avgPrice"]
        payload: { $ref: "#/components/schemas/AveragePriceEvent" }
      referencePrice:
        summary: The reference price
        x-streams: ["<s>@referencePrice"]
        payload: { $ref: "#/components/schemas/ReferencePriceEvent" }
      auction:
        summary: The running auction
        x-streams: ["<s>@auction"]
        payload: { $ref: "#/components/schemas/AuctionEvent" }
      orders:
        summary: The changes of single orders, for each command that changed the book
        x-streams: ["<s>@orders"]
        payload: { $ref: "#/components/schemas/OrdersEvent" }
      imbalance:
        summary: Order book imbalance of each venue
        x-streams: ["<s>@obi", "<s>@obi@0ms", "<s>@obi1_50_2.5bps@0ms", "<s>@obi@levels10@trades@0ms"]
        payload: { $ref: "#/components/schemas/ImbalanceEvent" }
      consolidated:
        summary: The consolidated book of all venues
        x-streams: ["<s>@consolidated"]
        payload: { $ref: "#/components/schemas/ConsolidatedEvent" }
      mirror:
        summary: How closely a mirror matches its source
        x-streams: ["<s>@mirror"]
        payload: { $ref: "#/components/schemas/Fidelity" }
      latency:
        summary: Order latency
        x-streams: ["!latency"]
        payload: { $ref: "#/components/schemas/LatencyEvent" }
      state:
        summary: Exchange status
        x-streams: ["!state"]
        payload: { $ref: "#/components/schemas/StateEvent" }
      serverShutdown:
        summary: The exchange is shutting down
        payload: { $ref: "#/components/schemas/ServerShutdown" }
      controlled:
        summary: The response to a control message
        payload: { $ref: "#/components/schemas/ControlAnswer" }
  sbeStreams:
    address: /sbe/ws/{streams}
    title: Market streams in SBE
    description: |
      Binary messages of Binance's SBE stream schema 1:0, also at `/sbe/stream?streams=…`. The handshake needs an
      Ed25519 key in `X-MBX-APIKEY`. Control messages and `serverShutdown` are JSON, as for other market streams.
    parameters:
      streams: { description: Names of streams; none at `/sbe/ws`, examples: [btcusdt@bestBidAsk] }
    messages:
      trade: { name: TradesStreamEvent, contentType: application/sbe, x-streams: ["<s>@trade"] }
      bestBidAsk: { name: BestBidAskStreamEvent, contentType: application/sbe, x-streams: ["<s>@bestBidAsk"] }
      depth: { name: DepthDiffStreamEvent, contentType: application/sbe, x-streams: ["<s>@depth"] }
      depth20: { name: DepthSnapshotStreamEvent, contentType: application/sbe, x-streams: ["<s>@depth20"] }
  controls:
    address: /ws/{streams}
    title: Control messages for market streams
    parameters:
      streams: { description: Names of streams; none at `/ws` }
    messages:
      control:
        payload:
          type: object
          required: [id, method]
          properties:
            id: { $ref: "#/components/schemas/RequestId" }
            method: { enum: [SUBSCRIBE, UNSUBSCRIBE, LIST_SUBSCRIPTIONS, SET_PROPERTY, GET_PROPERTY] }
            params: { type: array, description: "Names of streams; or `combined`, and a boolean to set it" }
  answers:
    address: /ws-api/v3
    title: Responses and events of the WebSocket API
    messages:
      answer:
        summary: The response to a request, matched by its `id`
        payload: { $ref: "#/components/schemas/Answer" }
      executionReport:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/ExecutionReport" } } }
      outboundAccountPosition:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/AccountPosition" } } }
      balanceUpdate:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/BalanceUpdate" } } }
      marginCall:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/StockMarginCall" } } }
      listStatus:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/ListStatus" } } }
      eventStreamTerminated:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/StreamEnded" } } }
      userLatency:
        payload: { type: object, properties: { subscriptionId: { type: integer }, event: { $ref: "#/components/schemas/LatencyEvent" } } }
      refusal:
        payload: { type: object, properties: { event: { $ref: "#/components/schemas/RefusalEvent" } } }
      stopping:
        payload: { type: object, properties: { event: { $ref: "#/components/schemas/ServerShutdown" } } }
  requests:
    address: /ws-api/v3
    title: Requests of the WebSocket API
    description: |
      `x-operation` names the operation in openapi.yaml that has the same parameters and the same response. For the
      others `x-result` is the schema of `result`. A signed request has `apiKey`, `timestamp` and `signature`, too;
      once an account is logged on, `timestamp` is enough.
    messages:
