  futuresPublic:
    address: /public/ws/{streams}
    title: Futures books and trades
    description: |
      Names, control messages and `/public/stream?streams=…` work as for spot. Times are always milliseconds.
      A stream that belongs to another path sends nothing.
    parameters:
      streams: { description: Names of streams; none at `/public/ws`, examples: [btcusdt@depth@100ms] }
    messages:
      trade:
        summary: Every trade
        x-streams: ["<s>@trade"]
        payload: { $ref: "#/components/schemas/FuturesTradeEvent" }
      bestPrices:
        summary: Best bid and ask, whenever they change
        x-streams: ["<s>@bookTicker", "!bookTicker"]
        payload: { $ref: "#/components/schemas/FuturesBestPricesEvent" }
      depth:
        summary: Changes of the book
        x-streams: ["<s>@depth", "<s>@depth@0ms", "<s>@depth@100ms", "<s>@depth@500ms"]
        payload: { $ref: "#/components/schemas/FuturesDepthEvent" }
      book:
        summary: The best levels
        x-streams: ["<s>@depth5", "<s>@depth10", "<s>@depth20", "<s>@depth5@100ms", "<s>@depth5@500ms"]
        payload: { $ref: "#/components/schemas/FuturesDepthEvent" }
  futuresMarket:
    address: /market/ws/{streams}
    title: Other futures market data
    description: Also at `/market/stream?streams=…`
    parameters:
      streams: { description: Names of streams; none at `/market/ws`, examples: [btcusdt@markPrice@1s] }
    messages:
      aggregateTrade:
        summary: Trades aggregated by taker order and price
        x-streams: ["<s>@aggTrade"]
        payload: { $ref: "#/components/schemas/FuturesAggregateTradeEvent" }
      markPrice:
        summary: Mark price and funding rate, also if they have not changed
        x-streams: ["<s>@markPrice", "<s>@markPrice@1s"]
        payload: { $ref: "#/components/schemas/MarkPriceEvent" }
      markPrices:
        summary: The same for all contracts
        x-streams: ["!markPrice@arr", "!markPrice@arr@1s"]
        payload: { type: array, items: { $ref: "#/components/schemas/MarkPriceEvent" } }
      candle:
        summary: The current candle; `<i>` is an interval
        x-streams: ["<s>@kline_<i>"]
        payload: { $ref: "#/components/schemas/CandleEvent" }
      continuousCandle:
        summary: The same candle, by the name of the pair
        x-streams: ["<s>_perpetual@continuousKline_<i>"]
        payload: { $ref: "#/components/schemas/ContinuousCandleEvent" }
      miniTicker:
        summary: Prices and volume of 24 hours
        x-streams: ["<s>@miniTicker"]
        payload: { $ref: "#/components/schemas/MiniTickerEvent" }
      miniTickers:
        summary: The same for each contract that changed
        x-streams: ["!miniTicker@arr"]
        payload: { type: array, items: { $ref: "#/components/schemas/MiniTickerEvent" } }
      ticker:
        summary: Statistics of 24 hours
        x-streams: ["<s>@ticker"]
        payload: { $ref: "#/components/schemas/FuturesTickerEvent" }
      tickers:
        summary: The same for each contract that changed
        x-streams: ["!ticker@arr"]
        payload: { type: array, items: { $ref: "#/components/schemas/FuturesTickerEvent" } }
      liquidation:
        summary: Each liquidation order, when it is filled
        x-streams: ["<s>@forceOrder", "!forceOrder@arr"]
        payload: { $ref: "#/components/schemas/LiquidationEvent" }
      contractInfo:
        summary: The status, the delisting date or the definition of a contract has changed
        x-streams: ["!contractInfo"]
        payload: { $ref: "#/components/schemas/ContractInfoEvent" }
  futuresPrivate:
    address: /private/ws/{listenKey}
    title: Futures user data
    description: |
      The key from `POST /fapi/v1/listenKey` goes in the path, in `?listenKey=…`, or in SUBSCRIBE. In the URL,
      `&events=A/B` after a key selects types of events. `/private/stream` wraps events as combined streams do.
    parameters:
      listenKey: { description: A listen key; none at `/private/ws` }
    messages:
      ORDER_TRADE_UPDATE:
        summary: An order was placed, filled, changed or closed
        payload: { $ref: "#/components/schemas/OrderTradeUpdate" }
      ACCOUNT_UPDATE:
        summary: A wallet or a position has changed
        payload: { $ref: "#/components/schemas/FuturesAccountUpdate" }
      TRADE_LITE:
        summary: A fill, before its other events
        payload: { $ref: "#/components/schemas/TradeLite" }
      MARGIN_CALL:
        summary: Positions are near their liquidation
        payload: { $ref: "#/components/schemas/MarginCall" }
      ALGO_UPDATE:
        summary: A conditional order has a new status
        payload: { $ref: "#/components/schemas/AlgoUpdate" }
      ACCOUNT_CONFIG_UPDATE:
        summary: The leverage or the margin type of a contract was set
        payload: { $ref: "#/components/schemas/AccountConfigUpdate" }
      listenKeyExpired:
        summary: The key is not valid any more, and gets no further events
        payload: { $ref: "#/components/schemas/ListenKeyExpired" }
