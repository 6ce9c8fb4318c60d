    FuturesTime:
      type: object
      required: [serverTime]
      properties:
        serverTime: { type: integer }
    FuturesRateLimit:
      type: object
      required: [rateLimitType, interval, intervalNum, limit]
      properties:
        rateLimitType: { type: string }
        interval: { type: string }
        intervalNum: { type: integer }
        limit: { type: integer }
    FuturesExchangeInfo:
      type: object
      required: [timezone, serverTime, futuresType, rateLimits, exchangeFilters, assets, symbols]
      properties:
        timezone: { type: string }
        serverTime: { type: integer }
        futuresType: { type: string }
        rateLimits: { type: array, items: { $ref: "#/components/schemas/FuturesRateLimit" } }
        exchangeFilters: { type: array, items: { $ref: "#/components/schemas/FuturesFilter" } }
        assets: { type: array, items: { $ref: "#/components/schemas/FuturesAsset" } }
        symbols: { type: array, items: { $ref: "#/components/schemas/FuturesContract" } }
    FuturesAsset:
      type: object
      required: [asset, marginAvailable, autoAssetExchange]
      properties:
        asset: { type: string }
        marginAvailable: { type: boolean }
        autoAssetExchange: { type: string }
    FuturesContract:
      type: object
      required: [symbol, pair, contractType, deliveryDate, onboardDate, status, maintMarginPercent,
        requiredMarginPercent, baseAsset, quoteAsset, marginAsset, pricePrecision, quantityPrecision,
        baseAssetPrecision, quotePrecision, underlyingType, underlyingSubType, triggerProtect, liquidationFee,
        marketTakeBound, filters, orderTypes, timeInForce]
      properties:
        symbol: { type: string }
        pair: { type: string }
        contractType: { type: string }
        deliveryDate: { type: integer }
        onboardDate: { type: integer }
        status: { type: string }
        maintMarginPercent: { $ref: "#/components/schemas/Decimal" }
        requiredMarginPercent: { $ref: "#/components/schemas/Decimal" }
        baseAsset: { type: string }
        quoteAsset: { type: string }
        marginAsset: { type: string }
        pricePrecision: { type: integer }
        quantityPrecision: { type: integer }
        baseAssetPrecision: { type: integer }
        quotePrecision: { type: integer }
        underlyingType: { type: string }
        underlyingSubType: { type: array, items: { $ref: "#/components/schemas/Text" } }
        triggerProtect: { $ref: "#/components/schemas/Decimal" }
        liquidationFee: { $ref: "#/components/schemas/Decimal" }
        marketTakeBound: { $ref: "#/components/schemas/Decimal" }
        filters: { type: array, items: { $ref: "#/components/schemas/FuturesFilter" } }
        orderTypes: { type: array, items: { $ref: "#/components/schemas/Text" } }
        timeInForce: { type: array, items: { $ref: "#/components/schemas/Text" } }
        settlePlan: { type: integer }
    FuturesFilter:
      type: object
      required: [filterType]
      properties:
        filterType: { type: string }
        minPrice: { $ref: "#/components/schemas/Decimal" }
        maxPrice: { $ref: "#/components/schemas/Decimal" }
        tickSize: { $ref: "#/components/schemas/Decimal" }
        minQty: { $ref: "#/components/schemas/Decimal" }
        maxQty: { $ref: "#/components/schemas/Decimal" }
        stepSize: { $ref: "#/components/schemas/Decimal" }
        limit: { type: integer }
        notional: { $ref: "#/components/schemas/Decimal" }
        multiplierUp: { $ref: "#/components/schemas/Decimal" }
        multiplierDown: { $ref: "#/components/schemas/Decimal" }
        multiplierDecimal: { $ref: "#/components/schemas/Decimal" }
    FuturesDepth:
      type: object
      required: [lastUpdateId, E, T, bids, asks]
      properties:
        lastUpdateId: { type: integer }
        E: { type: integer }
        T: { type: integer }
        bids: { type: array, items: { $ref: "#/components/schemas/Level" } }
        asks: { type: array, items: { $ref: "#/components/schemas/Level" } }
    FuturesTrade:
      type: object
      required: [id, price, qty, quoteQty, time, isBuyerMaker]
      properties:
        id: { type: integer }
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        quoteQty: { $ref: "#/components/schemas/Decimal" }
        time: { type: integer }
        isBuyerMaker: { type: boolean }
        isRPITrade: { type: boolean }
    FuturesAggTrade:
      type: object
      required: [a, p, q, nq, f, l, T, m]
      properties:
        a: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        nq: { $ref: "#/components/schemas/Decimal" }
        f: { type: integer }
        l: { type: integer }
        T: { type: integer }
        m: { type: boolean }
    FuturesPrices:
      type: object
      required: [symbol, markPrice, indexPrice, estimatedSettlePrice, lastFundingRate, interestRate, nextFundingTime,
        time]
      properties:
        symbol: { type: string }
        markPrice: { $ref: "#/components/schemas/Decimal" }
        indexPrice: { $ref: "#/components/schemas/Decimal" }
        estimatedSettlePrice: { $ref: "#/components/schemas/Decimal" }
        lastFundingRate: { $ref: "#/components/schemas/Decimal" }
        interestRate: { $ref: "#/components/schemas/Decimal" }
        nextFundingTime: { type: integer }
        time: { type: integer }
    FuturesFunding:
      type: object
      required: [symbol, fundingRate, fundingTime, markPrice]
      properties:
        symbol: { type: string }
        fundingRate: { $ref: "#/components/schemas/Decimal" }
        fundingTime: { type: integer }
        markPrice: { $ref: "#/components/schemas/Decimal" }
        rateType: { type: string }
    FuturesFundingInfo:
      type: object
      required: [symbol, adjustedFundingRateCap, adjustedFundingRateFloor, fundingIntervalHours, disclaimer]
      properties:
        symbol: { type: string }
        adjustedFundingRateCap: { $ref: "#/components/schemas/Decimal" }
        adjustedFundingRateFloor: { $ref: "#/components/schemas/Decimal" }
        fundingIntervalHours: { type: integer }
        disclaimer: { type: boolean }
    FuturesTicker:
      type: object
      required: [symbol, priceChange, priceChangePercent, weightedAvgPrice, lastPrice, lastQty, openPrice, highPrice,
        lowPrice, volume, quoteVolume, openTime, closeTime, firstId, lastId, count]
      properties:
        symbol: { type: string }
        priceChange: { $ref: "#/components/schemas/Decimal" }
        priceChangePercent: { $ref: "#/components/schemas/Decimal" }
        weightedAvgPrice: { $ref: "#/components/schemas/Decimal" }
        lastPrice: { $ref: "#/components/schemas/Decimal" }
        lastQty: { $ref: "#/components/schemas/Decimal" }
        openPrice: { $ref: "#/components/schemas/Decimal" }
        highPrice: { $ref: "#/components/schemas/Decimal" }
        lowPrice: { $ref: "#/components/schemas/Decimal" }
        volume: { $ref: "#/components/schemas/Decimal" }
        quoteVolume: { $ref: "#/components/schemas/Decimal" }
        openTime: { type: integer }
        closeTime: { type: integer }
        firstId: { type: integer }
        lastId: { type: integer }
        count: { type: integer }
    FuturesPrice:
      type: object
      required: [symbol, price, time]
      properties:
        symbol: { type: string }
        price: { $ref: "#/components/schemas/Decimal" }
        time: { type: integer }
    FuturesBest:
      type: object
      required: [symbol, bidPrice, bidQty, askPrice, askQty, time, lastUpdateId]
      properties:
        symbol: { type: string }
        bidPrice: { $ref: "#/components/schemas/Decimal" }
        bidQty: { $ref: "#/components/schemas/Decimal" }
        askPrice: { $ref: "#/components/schemas/Decimal" }
        askQty: { $ref: "#/components/schemas/Decimal" }
        time: { type: integer }
        lastUpdateId: { type: integer }
    FuturesOpenInterest:
      type: object
      required: [symbol, openInterest, time]
      properties:
        symbol: { type: string }
        openInterest: { $ref: "#/components/schemas/Decimal" }
        time: { type: integer }
    FuturesOrder:
      type: object
      required: [orderId, symbol, status, clientOrderId, price, origQty, executedQty, cumQty,
        timeInForce, type, origType, reduceOnly, closePosition, side, positionSide, stopPrice, workingType,
        priceProtect, priceMatch, selfTradePreventionMode, goodTillDate, updateTime]
      properties:
        orderId: { type: integer }
        symbol: { type: string }
        status: { type: string }
        clientOrderId: { type: string }
        price: { $ref: "#/components/schemas/Decimal" }
        avgPrice: { $ref: "#/components/schemas/Decimal" }
        origQty: { $ref: "#/components/schemas/Decimal" }
        executedQty: { $ref: "#/components/schemas/Decimal" }
        cumQty: { $ref: "#/components/schemas/Decimal" }
        cumQuote: { $ref: "#/components/schemas/Decimal" }
        timeInForce: { type: string }
        type: { type: string }
        origType: { type: string }
        reduceOnly: { type: boolean }
        closePosition: { type: boolean }
        side: { type: string }
        positionSide: { type: string }
        stopPrice: { $ref: "#/components/schemas/Decimal" }
        workingType: { type: string }
        priceProtect: { type: boolean }
        priceMatch: { type: string }
        selfTradePreventionMode: { type: string }
        goodTillDate: { type: integer }
        updateTime: { type: integer }
        time: { type: integer }
        pair: { type: string }
        cumBase: { type: string }
        modifyId: { type: integer }
    FuturesAlgoOrder:
      type: object
      required: [algoId, clientAlgoId, algoType, orderType, symbol, side, positionSide, timeInForce, quantity,
        algoStatus, triggerPrice, price, selfTradePreventionMode, workingType, priceMatch, closePosition, priceProtect,
        reduceOnly, createTime, updateTime, triggerTime, goodTillDate]
      properties:
        algoId: { type: integer }
        clientAlgoId: { type: string }
        algoType: { type: string }
        orderType: { type: string }
        symbol: { type: string }
        side: { type: string }
        positionSide: { type: string }
        timeInForce: { type: string }
        quantity: { $ref: "#/components/schemas/Decimal" }
        algoStatus: { type: string }
        triggerPrice: { $ref: "#/components/schemas/Decimal" }
        price: { $ref: "#/components/schemas/Decimal" }
        selfTradePreventionMode: { type: string }
        workingType: { type: string }
        priceMatch: { type: string }
        closePosition: { type: boolean }
        priceProtect: { type: boolean }
        reduceOnly: { type: boolean }
        createTime: { type: integer }
        updateTime: { type: integer }
        triggerTime: { type: integer }
        goodTillDate: { type: integer }
        activatePrice: { type: string, description: "Only in a trailing stop" }
        callbackRate: { type: string, description: "Only in a trailing stop" }
        actualOrderId: { type: string }
        actualPrice: { $ref: "#/components/schemas/Decimal" }
        icebergQuantity: { type: "null" }
        actualType: { type: string }
        actualQty: { $ref: "#/components/schemas/Decimal" }
        tpTriggerPrice: { $ref: "#/components/schemas/Decimal" }
        tpPrice: { $ref: "#/components/schemas/Decimal" }
        slTriggerPrice: { $ref: "#/components/schemas/Decimal" }
        slPrice: { $ref: "#/components/schemas/Decimal" }
        tpOrderType: { type: string }
    FuturesAlgoCanceled:
      type: object
      required: [algoId, clientAlgoId, code, msg]
      properties:
        algoId: { type: integer }
        clientAlgoId: { type: string }
        code: { type: string }
        msg: { type: string }
    FuturesStatus:
      type: object
      required: [code, msg]
      properties:
        code: { type: integer }
        msg: { type: string }
    FuturesCountdown:
      type: object
      required: [symbol, countdownTime]
      properties:
        symbol: { type: string }
        countdownTime: { type: string }
    FuturesFill:
      type: object
      required: [symbol, id, orderId, side, positionSide, price, qty, quoteQty, realizedPnl, marginAsset, commission,
        commissionAsset, time, buyer, maker]
      properties:
        symbol: { type: string }
        id: { type: integer }
        orderId: { type: integer }
        side: { type: string }
        positionSide: { type: string }
        price: { $ref: "#/components/schemas/Decimal" }
        qty: { $ref: "#/components/schemas/Decimal" }
        quoteQty: { $ref: "#/components/schemas/Decimal" }
        realizedPnl: { $ref: "#/components/schemas/Decimal" }
        marginAsset: { type: string }
        commission: { $ref: "#/components/schemas/Decimal" }
        commissionAsset: { type: string }
        time: { type: integer }
        buyer: { type: boolean }
        maker: { type: boolean }
        baseQty: { type: string }
        pair: { type: string }
    FuturesAccount:
      type: object
      required: [totalInitialMargin, totalMaintMargin, totalWalletBalance, totalUnrealizedProfit, totalMarginBalance,
        totalPositionInitialMargin, totalOpenOrderInitialMargin, totalCrossWalletBalance, totalCrossUnPnl,
        availableBalance, maxWithdrawAmount, assets, positions]
      properties:
        totalInitialMargin: { $ref: "#/components/schemas/Decimal" }
        totalMaintMargin: { $ref: "#/components/schemas/Decimal" }
        totalWalletBalance: { $ref: "#/components/schemas/Decimal" }
        totalUnrealizedProfit: { $ref: "#/components/schemas/Decimal" }
        totalMarginBalance: { $ref: "#/components/schemas/Decimal" }
        totalPositionInitialMargin: { $ref: "#/components/schemas/Decimal" }
        totalOpenOrderInitialMargin: { $ref: "#/components/schemas/Decimal" }
        totalCrossWalletBalance: { $ref: "#/components/schemas/Decimal" }
        totalCrossUnPnl: { $ref: "#/components/schemas/Decimal" }
        availableBalance: { $ref: "#/components/schemas/Decimal" }
        maxWithdrawAmount: { $ref: "#/components/schemas/Decimal" }
        assets: { type: array, items: { $ref: "#/components/schemas/FuturesWallet" } }
        positions: { type: array, items: { $ref: "#/components/schemas/FuturesPosition" } }
        feeTier: { type: integer }
        canTrade: { type: boolean }
        canDeposit: { type: boolean }
        canWithdraw: { type: boolean }
        feeBurn: { type: boolean }
        multiAssetsMargin: { type: boolean }
        tradeGroupId: { type: integer }
        updateTime: { type: integer }
    FuturesWallet:
      type: object
      required: [asset, initialMargin, maintMargin, walletBalance, unrealizedProfit, marginBalance,
        positionInitialMargin, openOrderInitialMargin, crossWalletBalance, crossUnPnl, availableBalance,
        maxWithdrawAmount, updateTime]
      properties:
        asset: { type: string }
        initialMargin: { $ref: "#/components/schemas/Decimal" }
        maintMargin: { $ref: "#/components/schemas/Decimal" }
        walletBalance: { $ref: "#/components/schemas/Decimal" }
        unrealizedProfit: { $ref: "#/components/schemas/Decimal" }
        marginBalance: { $ref: "#/components/schemas/Decimal" }
        positionInitialMargin: { $ref: "#/components/schemas/Decimal" }
        openOrderInitialMargin: { $ref: "#/components/schemas/Decimal" }
        crossWalletBalance: { $ref: "#/components/schemas/Decimal" }
        crossUnPnl: { $ref: "#/components/schemas/Decimal" }
        availableBalance: { $ref: "#/components/schemas/Decimal" }
        maxWithdrawAmount: { $ref: "#/components/schemas/Decimal" }
        updateTime: { type: integer }
        marginAvailable: { type: boolean }
    FuturesBalance:
      type: object
      required: [accountAlias, asset, balance, crossWalletBalance, crossUnPnl, availableBalance, maxWithdrawAmount,
        marginAvailable, updateTime]
      properties:
        accountAlias: { type: string }
        asset: { type: string }
        balance: { $ref: "#/components/schemas/Decimal" }
        crossWalletBalance: { $ref: "#/components/schemas/Decimal" }
        crossUnPnl: { $ref: "#/components/schemas/Decimal" }
        availableBalance: { $ref: "#/components/schemas/Decimal" }
        maxWithdrawAmount: { $ref: "#/components/schemas/Decimal" }
        marginAvailable: { type: boolean }
        updateTime: { type: integer }
    FuturesPosition:
      type: object
      description: The optional fields depend on the route and on its version.
      required: [symbol, positionSide, positionAmt, notional, isolatedWallet, updateTime]
      properties:
        symbol: { type: string }
        positionSide: { type: string }
        positionAmt: { $ref: "#/components/schemas/Decimal" }
        notional: { $ref: "#/components/schemas/Decimal" }
        isolatedWallet: { $ref: "#/components/schemas/Decimal" }
        updateTime: { type: integer }
        entryPrice: { $ref: "#/components/schemas/Decimal" }
        breakEvenPrice: { $ref: "#/components/schemas/Decimal" }
        markPrice: { $ref: "#/components/schemas/Decimal" }
        unRealizedProfit: { $ref: "#/components/schemas/Decimal" }
        unrealizedProfit: { $ref: "#/components/schemas/Decimal" }
        liquidationPrice: { $ref: "#/components/schemas/Decimal" }
        isolatedMargin: { $ref: "#/components/schemas/Decimal" }
        initialMargin: { $ref: "#/components/schemas/Decimal" }
        maintMargin: { $ref: "#/components/schemas/Decimal" }
        positionInitialMargin: { $ref: "#/components/schemas/Decimal" }
        openOrderInitialMargin: { $ref: "#/components/schemas/Decimal" }
        bidNotional: { $ref: "#/components/schemas/Decimal" }
        askNotional: { $ref: "#/components/schemas/Decimal" }
        marginAsset: { type: string }
        adl: { type: integer }
        marginType: { type: string }
        isolated: { type: boolean }
        isAutoAddMargin: { type: string }
        leverage: { $ref: "#/components/schemas/Decimal" }
        maxNotional: { $ref: "#/components/schemas/Decimal" }
        maxNotionalValue: { $ref: "#/components/schemas/Decimal" }
    FuturesSymbolConfig:
      type: object
      required: [symbol, marginType, isAutoAddMargin, leverage, maxNotionalValue]
      properties:
        symbol: { type: string }
        marginType: { type: string }
        isAutoAddMargin: { type: boolean }
        leverage: { type: integer }
        maxNotionalValue: { $ref: "#/components/schemas/Decimal" }
    FuturesAccountConfig:
      type: object
      required: [feeTier, canTrade, canDeposit, canWithdraw, feeBurn, multiAssetsMargin, tradeGroupId, updateTime,
        dualSidePosition]
      properties:
        feeTier: { type: integer }
        canTrade: { type: boolean }
        canDeposit: { type: boolean }
        canWithdraw: { type: boolean }
        feeBurn: { type: boolean }
        multiAssetsMargin: { type: boolean }
        tradeGroupId: { type: integer }
        updateTime: { type: integer }
        dualSidePosition: { type: boolean }
    FuturesMode:
      type: object
      properties:
        dualSidePosition: { type: boolean }
        multiAssetsMargin: { type: boolean }
        feeBurn: { type: boolean }
    FuturesTradingStatus:
      type: object
      required: [indicators, updateTime]
      properties:
        indicators: { type: object }
        updateTime: { type: integer }
    FuturesLeverage:
      type: object
      required: [symbol, leverage, maxNotionalValue]
      properties:
        symbol: { type: string }
        leverage: { type: integer }
        maxNotionalValue: { $ref: "#/components/schemas/Decimal" }
    FuturesMarginMoved:
      type: object
      required: [amount, code, msg, type]
      properties:
        amount: { type: number }
        code: { type: integer }
        msg: { type: string }
        type: { type: integer }
    FuturesBrackets:
      type: object
      required: [symbol, notionalCoef, brackets]
      properties:
        symbol: { type: string }
        notionalCoef: { type: number }
        brackets: { type: array, items: { $ref: "#/components/schemas/FuturesBracket" } }
    FuturesBracket:
      type: object
      required: [bracket, initialLeverage, notionalCap, notionalFloor, maintMarginRatio, cum]
      properties:
        bracket: { type: integer }
        initialLeverage: { type: integer }
        notionalCap: { type: number }
        notionalFloor: { type: number }
        maintMarginRatio: { type: number }
        cum: { type: number }
    FuturesCommission:
      type: object
      required: [symbol, makerCommissionRate, takerCommissionRate, rpiCommissionRate]
      properties:
        symbol: { type: string }
        makerCommissionRate: { $ref: "#/components/schemas/Decimal" }
        takerCommissionRate: { $ref: "#/components/schemas/Decimal" }
        rpiCommissionRate: { $ref: "#/components/schemas/Decimal" }
    FuturesIncome:
      type: object
      required: [symbol, incomeType, income, asset, info, time, tranId, tradeId]
      properties:
        symbol: { type: string }
        incomeType: { type: string }
        income: { $ref: "#/components/schemas/Decimal" }
        asset: { type: string }
        info: { type: string }
        time: { type: integer }
        tranId: { type: integer }
        tradeId: { type: string }
    FuturesTransfer:
      type: object
      required: [tranId]
      properties:
        tranId: { type: integer }
    FuturesListenKey:
      type: object
      required: [listenKey]
      properties:
        listenKey: { type: string }
    FuturesBatchItem:
      oneOf: [{ $ref: "#/components/schemas/FuturesOrder" }, { $ref: "#/components/schemas/Error" }]
    FuturesOpenInterestSample:
      type: object
      required: [symbol, sumOpenInterest, sumOpenInterestValue, timestamp]
      properties:
        symbol: { type: string }
        sumOpenInterest: { $ref: "#/components/schemas/Decimal" }
        sumOpenInterestValue: { $ref: "#/components/schemas/Decimal" }
        timestamp: { $ref: "#/components/schemas/Time" }
    FuturesLongShortRatio:
      type: object
      required: [symbol, longShortRatio, longAccount, shortAccount, timestamp]
      properties:
        symbol: { type: string }
        longShortRatio: { $ref: "#/components/schemas/Decimal" }
        longAccount: { $ref: "#/components/schemas/Decimal" }
        shortAccount: { $ref: "#/components/schemas/Decimal" }
        timestamp: { $ref: "#/components/schemas/Time" }
    FuturesMarginChange:
      type: object
      required: [symbol, type, deltaType, amount, asset, time, positionSide]
      properties:
        symbol: { type: string }
        type: { type: integer }
        deltaType: { type: string }
        amount: { $ref: "#/components/schemas/Decimal" }
        asset: { type: string }
        time: { $ref: "#/components/schemas/Time" }
        positionSide: { type: string }
    FuturesAdlQuantiles:
      type: object
      required: [symbol, adlQuantile]
      properties:
        symbol: { type: string }
        adlQuantile: { $ref: "#/components/schemas/FuturesAdlQuantile" }
    FuturesAdlQuantile:
      type: object
      required: [LONG, SHORT]
      properties:
        LONG: { type: integer }
        SHORT: { type: integer }
        BOTH: { type: integer }
        HEDGE: { type: integer }
