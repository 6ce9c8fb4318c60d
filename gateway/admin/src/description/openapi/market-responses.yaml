    Empty:
      description: An empty success response.
      type: object
      additionalProperties: false
    ServerTime:
      type: object
      required: [serverTime]
      properties:
        serverTime: { $ref: "#/components/schemas/Time" }
    ExchangeInfo:
      type: object
      required: [timezone, serverTime, rateLimits, exchangeFilters, symbols]
      properties:
        timezone: { type: string }
        serverTime: { $ref: "#/components/schemas/Time" }
        rateLimits: { type: array, items: { $ref: "#/components/schemas/RateLimit" } }
        exchangeFilters: { type: array, items: { $ref: "#/components/schemas/Filter" } }
        symbols: { type: array, items: { $ref: "#/components/schemas/SymbolRules" } }
    RateLimit:
      description: "`count` is present in responses that report usage."
      type: object
      required: [rateLimitType, interval, intervalNum, limit]
      properties:
        rateLimitType: { enum: [REQUEST_WEIGHT, ORDERS, RAW_REQUESTS, CONNECTIONS] }
        interval: { enum: [SECOND, MINUTE, HOUR, DAY] }
        intervalNum: { type: integer }
        limit: { type: integer }
        count: { type: integer }
    SymbolRules:
      description: The trading rules of a symbol.
      type: object
      required: [symbol, status, baseAsset, baseAssetPrecision, quoteAsset, quotePrecision,
        quoteAssetPrecision, baseCommissionPrecision, quoteCommissionPrecision, orderTypes, icebergAllowed,
        ocoAllowed, otoAllowed, opoAllowed, quoteOrderQtyMarketAllowed, allowTrailingStop,
        cancelReplaceAllowed, amendAllowed, pegInstructionsAllowed, marketQuoteNotionalLimitAllowed,
        limitQuoteNotionalLimitAllowed, isSpotTradingAllowed, isMarginTradingAllowed, filters, permissions,
        permissionSets, defaultSelfTradePreventionMode, allowedSelfTradePreventionModes]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        status: { $ref: "#/components/schemas/SymbolStatus" }
        baseAsset: { type: string }
        baseAssetPrecision: { type: integer }
        quoteAsset: { type: string }
        quotePrecision: { type: integer }
        quoteAssetPrecision: { type: integer }
        baseCommissionPrecision: { type: integer }
        quoteCommissionPrecision: { type: integer }
        orderTypes: { type: array, items: { $ref: "#/components/schemas/OrderType" } }
        icebergAllowed: { type: boolean }
        ocoAllowed: { type: boolean }
        otoAllowed: { type: boolean }
        opoAllowed: { type: boolean }
        quoteOrderQtyMarketAllowed: { type: boolean }
        allowTrailingStop: { type: boolean }
        cancelReplaceAllowed: { type: boolean }
        amendAllowed: { type: boolean }
        pegInstructionsAllowed: { type: boolean }
        marketQuoteNotionalLimitAllowed: { type: boolean }
        limitQuoteNotionalLimitAllowed: { type: boolean }
        isSpotTradingAllowed: { type: boolean }
        isMarginTradingAllowed: { type: boolean }
        filters: { type: array, items: { $ref: "#/components/schemas/Filter" } }
        permissions: { type: array, items: { type: string } }
        permissionSets: { type: array, items: { type: array, items: { type: string } } }
        defaultSelfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        allowedSelfTradePreventionModes: { type: array, items: { $ref: "#/components/schemas/StpMode" } }
    ExecutionRules:
      type: object
      required: [symbolRules]
      properties:
        symbolRules: { type: array, items: { $ref: "#/components/schemas/SymbolExecutionRules" } }
    SymbolExecutionRules:
      type: object
      required: [symbol, rules]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        rules: { type: array, items: { $ref: "#/components/schemas/PriceRange" } }
    PriceRange:
      description: Multiples of the reference price between which an order trades. A bound without a rule is omitted.
      type: object
      required: [ruleType]
      properties:
        ruleType: { enum: [PRICE_RANGE] }
        bidLimitMultUp: { $ref: "#/components/schemas/Decimal" }
        bidLimitMultDown: { $ref: "#/components/schemas/Decimal" }
        askLimitMultUp: { $ref: "#/components/schemas/Decimal" }
        askLimitMultDown: { $ref: "#/components/schemas/Decimal" }
    Book:
      type: object
      required: [lastUpdateId, bids, asks]
      properties:
        lastUpdateId: { type: integer }
        bids: { type: array, items: { $ref: "#/components/schemas/Level" } }
        asks: { type: array, items: { $ref: "#/components/schemas/Level" } }
    Trade:
      type: object
      required: [id, price, qty, quoteQty, time, isBuyerMaker, isBestMatch]
      properties:
        id: { type: integer }
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        quoteQty: { $ref: "#/components/schemas/Decimal" }
        time: { $ref: "#/components/schemas/Time" }
        isBuyerMaker: { type: boolean }
        isBestMatch: { type: boolean }
    AggregateTrade:
      description: "Trades of one taker at one price. `a`: id, `f` and `l`: first and last trade, `m`: whether the buyer was the maker."
      type: object
      required: [a, p, q, f, l, T, m, M]
      properties:
        a: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        f: { type: integer }
        l: { type: integer }
        T: { $ref: "#/components/schemas/Time" }
        m: { type: boolean }
        M: { type: boolean }
    AveragePrice:
      type: object
      required: [mins, price, closeTime]
      properties:
        mins: { type: integer }
        price: { $ref: "#/components/schemas/Decimal" }
        closeTime: { $ref: "#/components/schemas/Time" }
    Ticker:
      description: With `type=MINI` the fields of changes, of best prices and of the last trade are missing.
      type: object
      required: [symbol, lastPrice, openPrice, highPrice, lowPrice, volume, quoteVolume, openTime,
        closeTime, firstId, lastId, count]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        priceChange: { $ref: "#/components/schemas/Decimal" }
        priceChangePercent: { $ref: "#/components/schemas/Decimal" }
        weightedAvgPrice: { $ref: "#/components/schemas/Decimal" }
        prevClosePrice: { $ref: "#/components/schemas/Decimal" }
        lastPrice: { $ref: "#/components/schemas/Decimal" }
        lastQty: { $ref: "#/components/schemas/Decimal" }
        bidPrice: { $ref: "#/components/schemas/Decimal" }
        bidQty: { $ref: "#/components/schemas/Decimal" }
        askPrice: { $ref: "#/components/schemas/Decimal" }
        askQty: { $ref: "#/components/schemas/Decimal" }
        openPrice: { $ref: "#/components/schemas/Decimal" }
        highPrice: { $ref: "#/components/schemas/Decimal" }
        lowPrice: { $ref: "#/components/schemas/Decimal" }
        volume: { $ref: "#/components/schemas/Decimal" }
        quoteVolume: { $ref: "#/components/schemas/Decimal" }
        openTime: { $ref: "#/components/schemas/Time" }
        closeTime: { $ref: "#/components/schemas/Time" }
        firstId: { type: integer }
        lastId: { type: integer }
        count: { type: integer }
    LastPrice:
      type: object
      required: [symbol, price]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        price: { $ref: "#/components/schemas/Decimal" }
    BestPrices:
      description: An empty side is 0.
      type: object
      required: [symbol, bidPrice, bidQty, askPrice, askQty]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        bidPrice: { $ref: "#/components/schemas/Decimal" }
        bidQty: { $ref: "#/components/schemas/Decimal" }
        askPrice: { $ref: "#/components/schemas/Decimal" }
        askQty: { $ref: "#/components/schemas/Decimal" }
    ReferencePrice:
      type: object
      required: [symbol, referencePrice, timestamp]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        referencePrice: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        timestamp: { $ref: "#/components/schemas/Time" }
    ReferenceCalculation:
      type: object
      required: [symbol, calculationType]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        calculationType: { enum: [ARITHMETIC_MEAN, EXTERNAL] }
        bucketCount: { type: integer }
        bucketWidthMs: { type: integer }
        externalCalculationId: { type: integer }
    OrderBookSnapshot:
      description: Each side is in priority order. Both are empty while an auction hides the book.
      type: object
      required: [lastUpdateId, isAuction, bids, asks]
      properties:
        lastUpdateId: { type: integer, description: The sequence of the last command that changed the book }
        isAuction: { type: boolean }
        bids: { type: array, items: { $ref: "#/components/schemas/DisplayedOrder" } }
        asks: { type: array, items: { $ref: "#/components/schemas/DisplayedOrder" } }
    DisplayedOrder:
      description: Price, displayed quantity and id
      type: array
      minItems: 3
      maxItems: 3
      items: { type: string }
    AuctionState:
      description: "`auction` is null before the first one."
      type: object
      required: [symbol, status, auction]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        status: { type: string }
        auction: { oneOf: [{ $ref: "#/components/schemas/Auction" }, { type: "null" }] }
        tradingDay: { $ref: "#/components/schemas/TradingDayState" }
    TradingDayState:
      description: Only of a symbol with trading days. A price is null if there is none.
      type: object
      required: [date, endTime, phase, isHalted, openPrice, referencePrice, lowerLimit, upperLimit, previous]
      properties:
        date: { $ref: "#/components/schemas/Date" }
        endTime: { $ref: "#/components/schemas/Time" }
        phase: { type: string }
        isHalted: { type: boolean }
        openPrice: { type: [string, "null"] }
        referencePrice: { type: [string, "null"] }
        lowerLimit: { type: [string, "null"] }
        upperLimit: { type: [string, "null"] }
        previous:
          type: [object, "null"]
          required: [date, openPrice, closePrice]
          properties:
            date: { $ref: "#/components/schemas/Date" }
            openPrice: { type: [string, "null"] }
            closePrice: { type: [string, "null"] }
    Auction:
      description: Price and quantity that would trade now, or traded at the end.
      type: object
      required: [isRunning, price, quantity, surplusSide, surplus, reference, time]
      properties:
        isRunning: { type: boolean }
        price: { $ref: "#/components/schemas/Decimal" }
        quantity: { $ref: "#/components/schemas/Decimal" }
        surplusSide: { $ref: "#/components/schemas/Side" }
        surplus: { $ref: "#/components/schemas/Decimal" }
        reference: { $ref: "#/components/schemas/Decimal" }
        time: { $ref: "#/components/schemas/Time" }
    FeedStatus:
      type: object
      required: [log, problem, sources]
      properties:
        log:
          type: string
          description: "`live`; `silent` if the feed's process has stopped; `absent` if there never was one"
        problem: { type: [string, "null"] }
        sources: { type: array, items: { $ref: "#/components/schemas/FeedSource" } }
    FeedSource:
      type: object
      required: [venue, market, symbol, state, reason, bid, ask, spread, obi, messages, messagesPerSecond,
        gaps, resyncs, dropped, lagMs, priceScale, quantityScale, depthMax, lastUpdateId, eventTime,
        receiveTime]
      properties:
        venue: { type: string }
        market: { type: string }
        symbol: { type: string }
        state: { type: string }
        reason: { type: string }
        bid: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        ask: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        spread: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        obi: { type: array, items: { $ref: "#/components/schemas/Imbalance" } }
        messages: { type: integer }
        messagesPerSecond: { $ref: "#/components/schemas/Decimal", description: The average of the last ten seconds }
        gaps: { type: integer }
        resyncs: { type: integer }
        dropped: { type: integer }
        lagMs: { $ref: "#/components/schemas/Decimal" }
        priceScale: { type: integer }
        quantityScale: { type: integer }
        depthMax: { type: integer }
        lastUpdateId: { type: [integer, "null"] }
        eventTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        receiveTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        name: { type: string, description: "As in `binance-usdm:BTCUSDT`" }
        channels:
          type: object
          properties:
            book: { $ref: "#/components/schemas/FeedChannel" }
            trades: { $ref: "#/components/schemas/FeedChannel" }
            mark: { $ref: "#/components/schemas/FeedChannel" }
    FeedChannel:
      type: object
      required: [state, reason, lagMs, delayMs, receiveTime]
      properties:
        state: { type: string }
        reason: { type: string }
        lagMs: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        delayMs: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        receiveTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
    Imbalance:
      description: Quantity of the best levels or of a band, and (bids - asks) / (bids + asks).
      type: object
      required: [bids, asks, obi]
      properties:
        band: { type: string, description: Replaces `levels` in the imbalance of a band }
        levels: { type: integer }
        bids: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        asks: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        obi: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
    VenueImbalance:
      type: object
      required: [venue, market, symbol, state, reason, obi, lastUpdateId, eventTime, receiveTime]
      properties:
        venue: { type: string }
        market: { type: string }
        symbol: { type: string }
        state: { type: string }
        reason: { type: string }
        obi: { type: array, items: { $ref: "#/components/schemas/Imbalance" } }
        lastUpdateId: { type: [integer, "null"] }
        eventTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        receiveTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        bid: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        ask: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        microprice: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        ofiTotal:
          description: The order flow imbalance since the feed started. Null for the exchange's own book
          oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }]
        source: { type: string, description: "Only for the exchange's own book: the source of its prices, such as `generated`" }
    VenueBook:
      type: object
      required: [venue, market, symbol, state, reason, lastUpdateId, eventTime, receiveTime, bids, asks]
      properties:
        venue: { type: string }
        market: { type: string }
        symbol: { type: string }
        state: { type: string }
        reason: { type: string }
        lastUpdateId: { type: [integer, "null"] }
        eventTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        receiveTime: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        bids: { type: array, items: { $ref: "#/components/schemas/Level" } }
        asks: { type: array, items: { $ref: "#/components/schemas/Level" } }
    VenueHistory:
      type: object
      required: [venue, market, symbol, state, reason, samples]
      properties:
        venue: { type: string }
        market: { type: string }
        symbol: { type: string }
        state: { type: string }
        reason: { type: string }
        samples:
          description: One for each second, the oldest first. The values are null while the book was not `synced`
          type: array
          items:
            type: object
            required: [time, mid, obi5, obi10, obi20]
            properties:
              time: { $ref: "#/components/schemas/Time" }
              mid: { type: [string, "null"] }
              obi5: { type: [string, "null"] }
              obi10: { type: [string, "null"] }
              obi20: { type: [string, "null"] }
    ConsolidatedBook:
      type: object
      required: [symbol, venues, isCrossed, bids, asks]
      properties:
        symbol: { type: string }
        venues: { type: array, items: { $ref: "#/components/schemas/VenueOfBook" } }
        isCrossed: { type: boolean }
        bids: { type: array, items: { $ref: "#/components/schemas/ConsolidatedLevel" } }
        asks: { type: array, items: { $ref: "#/components/schemas/ConsolidatedLevel" } }
    VenueOfBook:
      type: object
      required: [venue, market, state, lastUpdateId, isIncluded]
      properties:
        venue: { type: string }
        market: { type: string }
        state: { type: string }
        lastUpdateId: { type: [integer, "null"] }
        isIncluded:
          type: boolean
          description: False for a book that is not `synced`, and for the exchange's own if it is left out
    ApiRestrictions:
      type: object
      required: [createTime, enableReading, enableSpotAndMarginTrading, enableWithdrawals]
      properties:
        createTime: { $ref: "#/components/schemas/Time" }
        ipRestrict: { type: boolean }
        enableReading: { type: boolean }
        enableSpotAndMarginTrading: { type: boolean }
        enableWithdrawals: { type: boolean }
        enableInternalTransfer: { type: boolean }
        permitsUniversalTransfer: { type: boolean }
        enableMargin: { type: boolean }
        enableFutures: { type: boolean }
        enableVanillaOptions: { type: boolean }
        enablePortfolioMarginTrading: { type: boolean }
        enableFixApiTrade: { type: boolean }
        enableFixReadOnly: { type: boolean }
    DelistSchedule:
      type: array
      items:
        type: object
        required: [delistTime, symbols]
        properties:
          delistTime: { $ref: "#/components/schemas/Time" }
          symbols: { type: array, items: { $ref: "#/components/schemas/Symbol" } }
    BnbBurn:
      type: object
      required: [spotBNBBurn, interestBNBBurn]
      properties:
        spotBNBBurn: { type: boolean }
        interestBNBBurn: { type: boolean }
    TradeFee:
      type: object
      required: [symbol, makerCommission, takerCommission]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        makerCommission: { $ref: "#/components/schemas/Decimal" }
        takerCommission: { $ref: "#/components/schemas/Decimal" }
    SystemStatus:
      type: object
      required: [status, msg]
      properties:
        status: { type: integer }
        msg: { type: string }
    NoContracts:
      description: A derivatives exchange with no contracts.
      type: object
      required: [timezone, serverTime, rateLimits, exchangeFilters, assets]
      properties:
        timezone: { type: string }
        serverTime: { $ref: "#/components/schemas/Time" }
        rateLimits: { type: array, items: { type: object } }
        exchangeFilters: { type: array, items: { type: object } }
        assets: { type: array, items: { type: object } }
        symbols: { type: array, items: { type: object } }
        optionSymbols: { type: array, items: { type: object } }
    ListenKey:
      description: Only the response to POST has the key.
      type: object
      properties:
        listenKey: { type: string }
    Readiness:
      type: object
      required: [state]
      properties:
        state: { type: string }
        problems: { type: array, items: { type: string } }
        staleness: { enum: [cutOff, behind, fenced], description: "Only if the node is not current" }
        clockApartMs: { type: integer }
