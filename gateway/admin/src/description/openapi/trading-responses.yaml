    PlacedOrder:
      description: With `newOrderRespType=ACK` only the first five fields; `fills` and `preventedMatches` only with FULL.
      type: object
      required: [symbol, orderId, orderListId, clientOrderId, transactTime]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        orderId: { type: integer }
        orderListId: { type: integer }
        clientOrderId: { type: string }
        transactTime: { $ref: "#/components/schemas/Time" }
        price: { $ref: "#/components/schemas/Decimal" }
        origQty: { $ref: "#/components/schemas/Decimal" }
        executedQty: { $ref: "#/components/schemas/Decimal" }
        origQuoteOrderQty: { $ref: "#/components/schemas/Decimal" }
        cummulativeQuoteQty: { $ref: "#/components/schemas/Decimal" }
        status: { $ref: "#/components/schemas/OrderStatus" }
        timeInForce: { $ref: "#/components/schemas/TimeInForce" }
        type: { $ref: "#/components/schemas/OrderType" }
        side: { $ref: "#/components/schemas/Side" }
        workingTime: { $ref: "#/components/schemas/Time" }
        selfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        stopPrice: { $ref: "#/components/schemas/Decimal" }
        icebergQty: { $ref: "#/components/schemas/Decimal" }
        trailingDelta: { type: integer }
        trailingTime: { $ref: "#/components/schemas/Time" }
        pegPriceType: { $ref: "#/components/schemas/PegPriceType" }
        pegOffsetType: { $ref: "#/components/schemas/PegOffsetType" }
        pegOffsetValue: { type: integer }
        peggedPrice: { $ref: "#/components/schemas/Decimal" }
        strategyId: { type: integer }
        strategyType: { type: integer }
        preventedMatchId: { type: integer }
        preventedQuantity: { $ref: "#/components/schemas/Decimal" }
        expiryReason: { type: string }
        validity: { $ref: "#/components/schemas/Validity" }
        expireDate: { $ref: "#/components/schemas/Date" }
        shortSale: { $ref: "#/components/schemas/ShortSale" }
        customerAccount: { type: string }
        fills: { type: array, items: { $ref: "#/components/schemas/Fill" } }
        preventedMatches: { type: array, items: { $ref: "#/components/schemas/PreventedAtPlacing" } }
        tradeGroupId: { type: integer }
    Fill:
      type: object
      required: [price, qty, commission, commissionAsset, tradeId]
      properties:
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        commission: { $ref: "#/components/schemas/Decimal" }
        commissionAsset: { type: string }
        tradeId: { type: integer }
    PreventedAtPlacing:
      type: object
      required: [preventedMatchId, makerSymbol, makerOrderId, price]
      properties:
        preventedMatchId: { type: integer }
        makerSymbol: { $ref: "#/components/schemas/Symbol" }
        makerOrderId: { type: integer }
        price: { $ref: "#/components/schemas/Decimal" }
        takerPreventedQuantity: { $ref: "#/components/schemas/Decimal" }
        makerPreventedQuantity: { $ref: "#/components/schemas/Decimal" }
        effectiveSelfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
    CanceledOrder:
      type: object
      required: [symbol, origClientOrderId, orderId, orderListId, clientOrderId, transactTime, price,
        executedQty, origQuoteOrderQty, cummulativeQuoteQty, status, timeInForce, type, side,
        selfTradePreventionMode]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        origClientOrderId: { type: string }
        orderId: { type: integer }
        orderListId: { type: integer }
        clientOrderId: { type: string }
        transactTime: { $ref: "#/components/schemas/Time" }
        price: { $ref: "#/components/schemas/Decimal" }
        origQty: { $ref: "#/components/schemas/Decimal" }
        executedQty: { $ref: "#/components/schemas/Decimal" }
        origQuoteOrderQty: { $ref: "#/components/schemas/Decimal" }
        cummulativeQuoteQty: { $ref: "#/components/schemas/Decimal" }
        status: { $ref: "#/components/schemas/OrderStatus" }
        timeInForce: { $ref: "#/components/schemas/TimeInForce" }
        type: { $ref: "#/components/schemas/OrderType" }
        side: { $ref: "#/components/schemas/Side" }
        selfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        stopPrice: { $ref: "#/components/schemas/Decimal" }
        icebergQty: { $ref: "#/components/schemas/Decimal" }
        trailingDelta: { type: integer }
        trailingTime: { $ref: "#/components/schemas/Time" }
        pegPriceType: { $ref: "#/components/schemas/PegPriceType" }
        pegOffsetType: { $ref: "#/components/schemas/PegOffsetType" }
        pegOffsetValue: { type: integer }
        peggedPrice: { $ref: "#/components/schemas/Decimal" }
        strategyId: { type: integer }
        strategyType: { type: integer }
        preventedMatchId: { type: integer }
        preventedQuantity: { $ref: "#/components/schemas/Decimal" }
        expiryReason: { type: string }
        validity: { $ref: "#/components/schemas/Validity" }
        expireDate: { $ref: "#/components/schemas/Date" }
        shortSale: { $ref: "#/components/schemas/ShortSale" }
        customerAccount: { type: string }
    Order:
      description: "`origQty` is missing while it depends on another order."
      type: object
      required: [symbol, orderId, orderListId, clientOrderId, price, executedQty, origQuoteOrderQty,
        cummulativeQuoteQty, status, timeInForce, type, side, stopPrice, icebergQty, time, updateTime,
        isWorking, workingTime, selfTradePreventionMode]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        orderId: { type: integer }
        orderListId: { type: integer }
        clientOrderId: { type: string }
        price: { $ref: "#/components/schemas/Decimal" }
        origQty: { $ref: "#/components/schemas/Decimal" }
        executedQty: { $ref: "#/components/schemas/Decimal" }
        origQuoteOrderQty: { $ref: "#/components/schemas/Decimal" }
        cummulativeQuoteQty: { $ref: "#/components/schemas/Decimal" }
        status: { $ref: "#/components/schemas/OrderStatus" }
        timeInForce: { $ref: "#/components/schemas/TimeInForce" }
        type: { $ref: "#/components/schemas/OrderType" }
        side: { $ref: "#/components/schemas/Side" }
        stopPrice: { $ref: "#/components/schemas/Decimal" }
        icebergQty: { $ref: "#/components/schemas/Decimal" }
        time: { $ref: "#/components/schemas/Time" }
        updateTime: { $ref: "#/components/schemas/Time" }
        isWorking: { type: boolean }
        workingTime: { $ref: "#/components/schemas/Time" }
        selfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        trailingDelta: { type: integer }
        trailingTime: { $ref: "#/components/schemas/Time" }
        pegPriceType: { $ref: "#/components/schemas/PegPriceType" }
        pegOffsetType: { $ref: "#/components/schemas/PegOffsetType" }
        pegOffsetValue: { type: integer }
        peggedPrice: { $ref: "#/components/schemas/Decimal" }
        strategyId: { type: integer }
        strategyType: { type: integer }
        preventedMatchId: { type: integer }
        preventedQuantity: { $ref: "#/components/schemas/Decimal" }
        expiryReason: { type: string }
        validity: { $ref: "#/components/schemas/Validity" }
        expireDate: { $ref: "#/components/schemas/Date" }
        shortSale: { $ref: "#/components/schemas/ShortSale" }
        customerAccount: { type: string }
    TestedOrder:
      description: Empty unless `computeCommissionRates` is true.
      type: object
      properties:
        standardCommissionForOrder: { $ref: "#/components/schemas/TwoRates" }
        specialCommissionForOrder: { $ref: "#/components/schemas/TwoRates" }
        taxCommissionForOrder: { $ref: "#/components/schemas/TwoRates" }
        discount: { $ref: "#/components/schemas/Discount" }
    TwoRates:
      type: object
      required: [maker, taker]
      properties:
        maker: { $ref: "#/components/schemas/Decimal" }
        taker: { $ref: "#/components/schemas/Decimal" }
    Discount:
      type: object
      required: [enabledForAccount, enabledForSymbol, discountAsset, discount]
      properties:
        enabledForAccount: { type: boolean }
        enabledForSymbol: { type: boolean }
        discountAsset: { type: string }
        discount: { $ref: "#/components/schemas/Decimal" }
    Replacement:
      type: object
      required: [cancelResult, newOrderResult, cancelResponse, newOrderResponse]
      properties:
        cancelResult: { enum: [SUCCESS, FAILURE] }
        newOrderResult: { enum: [SUCCESS, FAILURE, NOT_ATTEMPTED] }
        cancelResponse: { oneOf: [{ $ref: "#/components/schemas/Canceled" }, { type: "null" }] }
        newOrderResponse: { oneOf: [{ $ref: "#/components/schemas/PlacedOrder" }, { type: "null" }] }
    Amendment:
      description: "`listStatus` is present for an order in a list."
      type: object
      required: [transactTime, executionId, amendedOrder]
      properties:
        transactTime: { $ref: "#/components/schemas/Time" }
        executionId: { type: integer }
        amendedOrder: { $ref: "#/components/schemas/AmendedOrder" }
        listStatus: { $ref: "#/components/schemas/AmendedList" }
    AmendedOrder:
      type: object
      required: [symbol, orderId, orderListId, origClientOrderId, clientOrderId, price, qty, executedQty,
        preventedQty, quoteOrderQty, cumulativeQuoteQty, status, timeInForce, type, side,
        selfTradePreventionMode]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        orderId: { type: integer }
        orderListId: { type: integer }
        origClientOrderId: { type: string }
        clientOrderId: { type: string }
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        executedQty: { $ref: "#/components/schemas/Decimal" }
        preventedQty: { $ref: "#/components/schemas/Decimal" }
        quoteOrderQty: { $ref: "#/components/schemas/Decimal" }
        cumulativeQuoteQty: { $ref: "#/components/schemas/Decimal" }
        status: { $ref: "#/components/schemas/OrderStatus" }
        timeInForce: { $ref: "#/components/schemas/TimeInForce" }
        type: { $ref: "#/components/schemas/OrderType" }
        side: { $ref: "#/components/schemas/Side" }
        workingTime: { $ref: "#/components/schemas/Time" }
        selfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        stopPrice: { $ref: "#/components/schemas/Decimal" }
        icebergQty: { $ref: "#/components/schemas/Decimal" }
        trailingDelta: { type: integer }
        trailingTime: { $ref: "#/components/schemas/Time" }
        pegPriceType: { $ref: "#/components/schemas/PegPriceType" }
        pegOffsetType: { $ref: "#/components/schemas/PegOffsetType" }
        pegOffsetValue: { type: integer }
        peggedPrice: { $ref: "#/components/schemas/Decimal" }
        strategyId: { type: integer }
        strategyType: { type: integer }
        preventedMatchId: { type: integer }
        preventedQuantity: { $ref: "#/components/schemas/Decimal" }
        expiryReason: { type: string }
        validity: { $ref: "#/components/schemas/Validity" }
        expireDate: { $ref: "#/components/schemas/Date" }
        shortSale: { $ref: "#/components/schemas/ShortSale" }
        customerAccount: { type: string }
    AmendedList:
      type: object
      required: [orderListId, contingencyType, listOrderStatus, listClientOrderId, symbol, orders]
      properties:
        orderListId: { type: integer }
        contingencyType: { enum: [OCO, OTO] }
        listOrderStatus: { enum: [EXECUTING, ALL_DONE] }
        listClientOrderId: { type: string }
        symbol: { $ref: "#/components/schemas/Symbol" }
        orders: { type: array, items: { $ref: "#/components/schemas/OrderOfList" } }
    OrderList:
      type: object
      required: [orderListId, contingencyType, listStatusType, listOrderStatus, listClientOrderId,
        transactionTime, symbol, orders]
      properties:
        orderListId: { type: integer }
        contingencyType: { enum: [OCO, OTO] }
        listStatusType: { enum: [EXEC_STARTED, ALL_DONE] }
        listOrderStatus: { enum: [EXECUTING, ALL_DONE] }
        listClientOrderId: { type: string }
        transactionTime: { $ref: "#/components/schemas/Time" }
        symbol: { $ref: "#/components/schemas/Symbol" }
        orders: { type: array, items: { $ref: "#/components/schemas/OrderOfList" } }
    OrderOfList:
      type: object
      required: [symbol, orderId, clientOrderId]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        orderId: { type: integer }
        clientOrderId: { type: string }
    PlacedList:
      type: object
      required: [orderListId, contingencyType, listStatusType, listOrderStatus, listClientOrderId,
        transactionTime, symbol, orders, orderReports]
      properties:
        orderListId: { type: integer }
        contingencyType: { enum: [OCO, OTO] }
        listStatusType: { enum: [EXEC_STARTED, ALL_DONE] }
        listOrderStatus: { enum: [EXECUTING, ALL_DONE] }
        listClientOrderId: { type: string }
        transactionTime: { $ref: "#/components/schemas/Time" }
        symbol: { $ref: "#/components/schemas/Symbol" }
        orders: { type: array, items: { $ref: "#/components/schemas/OrderOfList" } }
        orderReports: { type: array, items: { $ref: "#/components/schemas/PlacedOrder" } }
    CanceledList:
      type: object
      required: [orderListId, contingencyType, listStatusType, listOrderStatus, listClientOrderId,
        transactionTime, symbol, orders, orderReports]
      properties:
        orderListId: { type: integer }
        contingencyType: { enum: [OCO, OTO] }
        listStatusType: { enum: [EXEC_STARTED, ALL_DONE] }
        listOrderStatus: { enum: [EXECUTING, ALL_DONE] }
        listClientOrderId: { type: string }
        transactionTime: { $ref: "#/components/schemas/Time" }
        symbol: { $ref: "#/components/schemas/Symbol" }
        orders: { type: array, items: { $ref: "#/components/schemas/OrderOfList" } }
        orderReports: { type: array, items: { $ref: "#/components/schemas/CanceledOrder" } }
    OwnTrade:
      type: object
      required: [symbol, id, orderId, orderListId, price, qty, quoteQty, commission, commissionAsset, time,
        isBuyer, isMaker, isBestMatch]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        id: { type: integer }
        orderId: { type: integer }
        orderListId: { type: integer }
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        quoteQty: { $ref: "#/components/schemas/Decimal" }
        commission: { $ref: "#/components/schemas/Decimal" }
        commissionAsset: { type: string }
        time: { $ref: "#/components/schemas/Time" }
        isBuyer: { type: boolean }
        isMaker: { type: boolean }
        isBestMatch: { type: boolean }
    PreventedMatch:
      type: object
      required: [symbol, preventedMatchId, takerOrderId, makerSymbol, makerOrderId, tradeGroupId,
        selfTradePreventionMode, price, transactTime]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        preventedMatchId: { type: integer }
        takerOrderId: { type: integer }
        makerSymbol: { $ref: "#/components/schemas/Symbol" }
        makerOrderId: { type: integer }
        tradeGroupId: { type: integer }
        selfTradePreventionMode: { $ref: "#/components/schemas/StpMode" }
        price: { $ref: "#/components/schemas/Decimal" }
        makerPreventedQuantity: { $ref: "#/components/schemas/Decimal" }
        takerPreventedQuantity: { $ref: "#/components/schemas/Decimal" }
        transactTime: { $ref: "#/components/schemas/Time" }
    OrderAmendment:
      type: object
      required: [symbol, orderId, executionId, origClientOrderId, newClientOrderId, origQty, newQty, time]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        orderId: { type: integer }
        executionId: { type: integer }
        origClientOrderId: { type: string }
        newClientOrderId: { type: string }
        origQty: { $ref: "#/components/schemas/Decimal" }
        newQty: { $ref: "#/components/schemas/Decimal" }
        time: { $ref: "#/components/schemas/Time" }
    Account:
      type: object
      required: [makerCommission, takerCommission, buyerCommission, sellerCommission, commissionRates,
        canTrade, canWithdraw, canDeposit, brokered, requireSelfTradePrevention, preventSor, updateTime,
        accountType, balances, permissions, uid]
      properties:
        makerCommission: { type: integer }
        takerCommission: { type: integer }
        buyerCommission: { type: integer }
        sellerCommission: { type: integer }
        commissionRates: { $ref: "#/components/schemas/Rates" }
        canTrade: { type: boolean }
        canWithdraw: { type: boolean }
        canDeposit: { type: boolean }
        brokered: { type: boolean }
        requireSelfTradePrevention: { type: boolean }
        preventSor: { type: boolean }
        updateTime: { $ref: "#/components/schemas/Time" }
        accountType: { enum: [SPOT] }
        balances: { type: array, items: { $ref: "#/components/schemas/Balance" } }
        permissions: { type: array, items: { type: string } }
        uid: { type: integer }
    Rates:
      type: object
      required: [maker, taker, buyer, seller]
      properties:
        maker: { $ref: "#/components/schemas/Decimal" }
        taker: { $ref: "#/components/schemas/Decimal" }
        buyer: { $ref: "#/components/schemas/Decimal" }
        seller: { $ref: "#/components/schemas/Decimal" }
    Balance:
      type: object
      required: [asset, free, locked]
      properties:
        asset: { type: string }
        free: { $ref: "#/components/schemas/Decimal" }
        locked: { $ref: "#/components/schemas/Decimal" }
        borrowed: { $ref: "#/components/schemas/Decimal", description: The debt. Only an account that may sell short has this field }
    Commission:
      type: object
      required: [symbol, standardCommission, specialCommission, taxCommission, discount]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        standardCommission: { $ref: "#/components/schemas/Rates" }
        specialCommission: { $ref: "#/components/schemas/Rates" }
        taxCommission: { $ref: "#/components/schemas/Rates" }
        discount: { $ref: "#/components/schemas/Discount" }
    OwnFilters:
      type: object
      required: [exchangeFilters, symbolFilters, assetFilters]
      properties:
        exchangeFilters: { type: array, items: { $ref: "#/components/schemas/Filter" } }
        symbolFilters: { type: array, items: { $ref: "#/components/schemas/Filter" } }
        assetFilters: { type: array, items: { $ref: "#/components/schemas/Filter" } }
    Latency:
      description: Order latency over the last second, 10 seconds, minute and since the start.
      type: object
      required: [since, leftOut, "1s", "10s", "1m", start]
      properties:
        since: { $ref: "#/components/schemas/Time" }
        engine: { type: [object, "null"], description: "Only in the admin API: as in `GET /admin/v1/state`" }
        leftOut: { type: integer, description: "Requests that were not timed. Rates and bursts count them too" }
        "1s": { $ref: "#/components/schemas/Window" }
        "10s": { $ref: "#/components/schemas/Window" }
        "1m": { $ref: "#/components/schemas/Window" }
        start: { $ref: "#/components/schemas/Window" }
    Window:
      description: One series for each stage, and one for the total.
      type: object
      required: [parsed, queued, sequenced, committed, applied, published, written, whole, bursts]
      properties:
        parsed: { $ref: "#/components/schemas/Quantiles" }
        queued: { $ref: "#/components/schemas/Quantiles" }
        sequenced: { $ref: "#/components/schemas/Quantiles" }
        committed: { $ref: "#/components/schemas/Quantiles" }
        applied: { $ref: "#/components/schemas/Quantiles" }
        published: { $ref: "#/components/schemas/Quantiles" }
        written: { $ref: "#/components/schemas/Quantiles" }
        whole: { $ref: "#/components/schemas/Quantiles" }
        bursts: { $ref: "#/components/schemas/Bursts" }
    Quantiles:
      description: Nanoseconds, accurate to 1 %, or to 6 % for one account.
      type: object
      required: [count, p50, p99, p999, max]
      properties:
        count: { type: integer }
        p50: { type: integer }
        p99: { type: integer }
        p999: { type: integer }
        max: { type: integer }
    Bursts:
      description: The peak number of commands in any interval of this length.
      type: object
      required: ["1ms", "10ms"]
      properties:
        "1ms": { $ref: "#/components/schemas/Burst" }
        "10ms": { $ref: "#/components/schemas/Burst" }
    Burst:
      type: object
      required: [commands, time]
      properties:
        commands: { type: integer }
        time: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
