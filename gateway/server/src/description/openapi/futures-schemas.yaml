    FuturesTime:
      type: object
      required: [serverTime]
      properties: { serverTime: &integer { type: integer } }
    FuturesRateLimit:
      type: object
      required: [rateLimitType, interval, intervalNum, limit]
      properties: { rateLimitType: &text { type: string }, interval: *text, intervalNum: *integer, limit: *integer }
    FuturesExchangeInfo:
      type: object
      required: [timezone, serverTime, futuresType, rateLimits, exchangeFilters, assets, symbols]
      properties: { timezone: *text, serverTime: *integer, futuresType: *text, rateLimits: { type: array,
        items: { $ref: "#/components/schemas/FuturesRateLimit" } }, exchangeFilters: { type: array,
        items: { $ref: "#/components/schemas/FuturesFilter" } }, assets: { type: array,
        items: { $ref: "#/components/schemas/FuturesAsset" } }, symbols: { type: array,
        items: { $ref: "#/components/schemas/FuturesContract" } } }
    FuturesAsset:
      type: object
      required: [asset, marginAvailable, autoAssetExchange]
      properties: { asset: *text, marginAvailable: &flag { type: boolean }, autoAssetExchange: *text }
    FuturesContract:
      type: object
      required: [symbol, pair, contractType, deliveryDate, onboardDate, status, maintMarginPercent,
        requiredMarginPercent, baseAsset, quoteAsset, marginAsset, pricePrecision, quantityPrecision,
        baseAssetPrecision, quotePrecision, underlyingType, underlyingSubType, triggerProtect, liquidationFee,
        marketTakeBound, filters, orderTypes, timeInForce]
      properties: { symbol: *text, pair: *text, contractType: *text, deliveryDate: *integer, onboardDate: *integer,
        status: *text, maintMarginPercent: &decimal { type: string, pattern: "^-?[0-9]+([.][0-9]+)?$" },
        requiredMarginPercent: *decimal, baseAsset: *text, quoteAsset: *text, marginAsset: *text,
        pricePrecision: *integer, quantityPrecision: *integer, baseAssetPrecision: *integer, quotePrecision: *integer,
        underlyingType: *text, underlyingSubType: { type: array, items: { $ref: "#/components/schemas/Text" } },
        triggerProtect: *decimal, liquidationFee: *decimal, marketTakeBound: *decimal, filters: { type: array,
        items: { $ref: "#/components/schemas/FuturesFilter" } }, orderTypes: { type: array,
        items: { $ref: "#/components/schemas/Text" } }, timeInForce: { type: array,
        items: { $ref: "#/components/schemas/Text" } } }
    FuturesFilter:
      type: object
      required: [filterType]
      properties: { filterType: *text, minPrice: *decimal, maxPrice: *decimal, tickSize: *decimal, minQty: *decimal,
        maxQty: *decimal, stepSize: *decimal, limit: *integer, notional: *decimal, multiplierUp: *decimal,
        multiplierDown: *decimal, multiplierDecimal: *decimal }
    FuturesDepth:
      type: object
      required: [lastUpdateId, E, T, bids, asks]
      properties: { lastUpdateId: *integer, E: *integer, T: *integer, bids: { type: array,
        items: { $ref: "#/components/schemas/Level" } }, asks: { type: array,
        items: { $ref: "#/components/schemas/Level" } } }
    FuturesTrade:
      type: object
      required: [id, price, qty, quoteQty, time, isBuyerMaker]
      properties: { id: *integer, price: *decimal, qty: *decimal, quoteQty: *decimal, time: *integer,
        isBuyerMaker: *flag }
    FuturesAggTrade:
      type: object
      required: [a, p, q, nq, f, l, T, m]
      properties: { a: *integer, p: *decimal, q: *decimal, nq: *decimal, f: *integer, l: *integer, T: *integer,
        m: *flag }
    FuturesPrices:
      type: object
      required: [symbol, markPrice, indexPrice, estimatedSettlePrice, lastFundingRate, interestRate, nextFundingTime,
        time]
      properties: { symbol: *text, markPrice: *decimal, indexPrice: *decimal, estimatedSettlePrice: *decimal,
        lastFundingRate: *decimal, interestRate: *decimal, nextFundingTime: *integer, time: *integer }
    FuturesFunding:
      type: object
      required: [symbol, fundingRate, fundingTime, markPrice]
      properties: { symbol: *text, fundingRate: *decimal, fundingTime: *integer, markPrice: *decimal }
    FuturesFundingInfo:
      type: object
      required: [symbol, adjustedFundingRateCap, adjustedFundingRateFloor, fundingIntervalHours, disclaimer]
      properties: { symbol: *text, adjustedFundingRateCap: *decimal, adjustedFundingRateFloor: *decimal,
        fundingIntervalHours: *integer, disclaimer: *flag }
    FuturesTicker:
      type: object
      required: [symbol, priceChange, priceChangePercent, weightedAvgPrice, lastPrice, lastQty, openPrice, highPrice,
        lowPrice, volume, quoteVolume, openTime, closeTime, firstId, lastId, count]
      properties: { symbol: *text, priceChange: *decimal, priceChangePercent: *decimal, weightedAvgPrice: *decimal,
        lastPrice: *decimal, lastQty: *decimal, openPrice: *decimal, highPrice: *decimal, lowPrice: *decimal,
        volume: *decimal, quoteVolume: *decimal, openTime: *integer, closeTime: *integer, firstId: *integer,
        lastId: *integer, count: *integer }
    FuturesPrice:
      type: object
      required: [symbol, price, time]
      properties: { symbol: *text, price: *decimal, time: *integer }
    FuturesBest:
      type: object
      required: [symbol, bidPrice, bidQty, askPrice, askQty, time, lastUpdateId]
      properties: { symbol: *text, bidPrice: *decimal, bidQty: *decimal, askPrice: *decimal, askQty: *decimal,
        time: *integer, lastUpdateId: *integer }
    FuturesOpenInterest:
      type: object
      required: [symbol, openInterest, time]
      properties: { symbol: *text, openInterest: *decimal, time: *integer }
    FuturesOrder:
      type: object
      required: [orderId, symbol, status, clientOrderId, price, avgPrice, origQty, executedQty, cumQty, cumQuote,
        timeInForce, type, origType, reduceOnly, closePosition, side, positionSide, stopPrice, workingType,
        priceProtect, priceMatch, selfTradePreventionMode, goodTillDate, updateTime]
      properties: { orderId: *integer, symbol: *text, status: *text, clientOrderId: *text, price: *decimal,
        avgPrice: *decimal, origQty: *decimal, executedQty: *decimal, cumQty: *decimal, cumQuote: *decimal,
        timeInForce: *text, type: *text, origType: *text, reduceOnly: *flag, closePosition: *flag, side: *text,
        positionSide: *text, stopPrice: *decimal, workingType: *text, priceProtect: *flag, priceMatch: *text,
        selfTradePreventionMode: *text, goodTillDate: *integer, updateTime: *integer, time: *integer }
    FuturesAlgoOrder:
      type: object
      required: [algoId, clientAlgoId, algoType, orderType, symbol, side, positionSide, timeInForce, quantity,
        algoStatus, triggerPrice, price, selfTradePreventionMode, workingType, priceMatch, closePosition, priceProtect,
        reduceOnly, createTime, updateTime, triggerTime, goodTillDate]
      properties: { algoId: *integer, clientAlgoId: *text, algoType: *text, orderType: *text, symbol: *text,
        side: *text, positionSide: *text, timeInForce: *text, quantity: *decimal, algoStatus: *text,
        triggerPrice: *decimal, price: *decimal, selfTradePreventionMode: *text, workingType: *text, priceMatch: *text,
        closePosition: *flag, priceProtect: *flag, reduceOnly: *flag, createTime: *integer, updateTime: *integer,
        triggerTime: *integer, goodTillDate: *integer, activatePrice: *text, callbackRate: *text, actualOrderId: *text,
        actualPrice: *decimal }
    FuturesAlgoCanceled:
      type: object
      required: [algoId, clientAlgoId, code, msg]
      properties: { algoId: *integer, clientAlgoId: *text, code: *text, msg: *text }
    FuturesStatus:
      type: object
      required: [code, msg]
      properties: { code: *integer, msg: *text }
    FuturesCountdown:
      type: object
      required: [symbol, countdownTime]
      properties: { symbol: *text, countdownTime: *text }
    FuturesFill:
      type: object
      required: [symbol, id, orderId, side, positionSide, price, qty, quoteQty, realizedPnl, marginAsset, commission,
        commissionAsset, time, buyer, maker]
      properties: { symbol: *text, id: *integer, orderId: *integer, side: *text, positionSide: *text, price: *decimal,
        qty: *decimal, quoteQty: *decimal, realizedPnl: *decimal, marginAsset: *text, commission: *decimal,
        commissionAsset: *text, time: *integer, buyer: *flag, maker: *flag }
    FuturesAccount:
      type: object
      required: [totalInitialMargin, totalMaintMargin, totalWalletBalance, totalUnrealizedProfit, totalMarginBalance,
        totalPositionInitialMargin, totalOpenOrderInitialMargin, totalCrossWalletBalance, totalCrossUnPnl,
        availableBalance, maxWithdrawAmount, assets, positions]
      properties: { totalInitialMargin: *decimal, totalMaintMargin: *decimal, totalWalletBalance: *decimal,
        totalUnrealizedProfit: *decimal, totalMarginBalance: *decimal, totalPositionInitialMargin: *decimal,
        totalOpenOrderInitialMargin: *decimal, totalCrossWalletBalance: *decimal, totalCrossUnPnl: *decimal,
        availableBalance: *decimal, maxWithdrawAmount: *decimal, assets: { type: array,
        items: { $ref: "#/components/schemas/FuturesWallet" } }, positions: { type: array,
        items: { $ref: "#/components/schemas/FuturesPosition" } }, feeTier: *integer, canTrade: *flag,
        canDeposit: *flag, canWithdraw: *flag, feeBurn: *flag, multiAssetsMargin: *flag, tradeGroupId: *integer,
        updateTime: *integer }
    FuturesWallet:
      type: object
      required: [asset, initialMargin, maintMargin, walletBalance, unrealizedProfit, marginBalance,
        positionInitialMargin, openOrderInitialMargin, crossWalletBalance, crossUnPnl, availableBalance,
        maxWithdrawAmount, updateTime]
      properties: { asset: *text, initialMargin: *decimal, maintMargin: *decimal, walletBalance: *decimal,
        unrealizedProfit: *decimal, marginBalance: *decimal, positionInitialMargin: *decimal,
        openOrderInitialMargin: *decimal, crossWalletBalance: *decimal, crossUnPnl: *decimal,
        availableBalance: *decimal, maxWithdrawAmount: *decimal, updateTime: *integer, marginAvailable: *flag }
    FuturesBalance:
      type: object
      required: [accountAlias, asset, balance, crossWalletBalance, crossUnPnl, availableBalance, maxWithdrawAmount,
        marginAvailable, updateTime]
      properties: { accountAlias: *text, asset: *text, balance: *decimal, crossWalletBalance: *decimal,
        crossUnPnl: *decimal, availableBalance: *decimal, maxWithdrawAmount: *decimal, marginAvailable: *flag,
        updateTime: *integer }
    FuturesPosition:
      type: object
      description: The optional fields depend on the route and on its version.
      required: [symbol, positionSide, positionAmt, notional, isolatedWallet, updateTime]
      properties: { symbol: *text, positionSide: *text, positionAmt: *decimal, notional: *decimal,
        isolatedWallet: *decimal, updateTime: *integer, entryPrice: *decimal, breakEvenPrice: *decimal,
        markPrice: *decimal, unRealizedProfit: *decimal, unrealizedProfit: *decimal, liquidationPrice: *decimal,
        isolatedMargin: *decimal, initialMargin: *decimal, maintMargin: *decimal, positionInitialMargin: *decimal,
        openOrderInitialMargin: *decimal, bidNotional: *decimal, askNotional: *decimal, marginAsset: *text,
        adl: *integer, marginType: *text, isolated: *flag, isAutoAddMargin: *text, leverage: *decimal,
        maxNotional: *decimal, maxNotionalValue: *decimal }
    FuturesSymbolConfig:
      type: object
      required: [symbol, marginType, isAutoAddMargin, leverage, maxNotionalValue]
      properties: { symbol: *text, marginType: *text, isAutoAddMargin: *flag, leverage: *integer,
        maxNotionalValue: *decimal }
    FuturesAccountConfig:
      type: object
      required: [feeTier, canTrade, canDeposit, canWithdraw, feeBurn, multiAssetsMargin, tradeGroupId, updateTime,
        dualSidePosition]
      properties: { feeTier: *integer, canTrade: *flag, canDeposit: *flag, canWithdraw: *flag, feeBurn: *flag,
        multiAssetsMargin: *flag, tradeGroupId: *integer, updateTime: *integer, dualSidePosition: *flag }
    FuturesMode:
      type: object
      properties: { dualSidePosition: *flag, multiAssetsMargin: *flag, feeBurn: *flag }
    FuturesLeverage:
      type: object
      required: [symbol, leverage, maxNotionalValue]
      properties: { symbol: *text, leverage: *integer, maxNotionalValue: *decimal }
    FuturesMarginMoved:
      type: object
      required: [amount, code, msg, type]
      properties: { amount: &number { type: number }, code: *integer, msg: *text, type: *integer }
    FuturesBrackets:
      type: object
      required: [symbol, brackets]
      properties: { symbol: *text, brackets: { type: array, items: { $ref: "#/components/schemas/FuturesBracket" } } }
    FuturesBracket:
      type: object
      required: [bracket, initialLeverage, notionalCap, notionalFloor, maintMarginRatio, cum]
      properties: { bracket: *integer, initialLeverage: *integer, notionalCap: *number, notionalFloor: *number,
        maintMarginRatio: *number, cum: *number }
    FuturesCommission:
      type: object
      required: [symbol, makerCommissionRate, takerCommissionRate]
      properties: { symbol: *text, makerCommissionRate: *decimal, takerCommissionRate: *decimal }
    FuturesIncome:
      type: object
      required: [symbol, incomeType, income, asset, info, time, tranId, tradeId]
      properties: { symbol: *text, incomeType: *text, income: *decimal, asset: *text, info: *text, time: *integer,
        tranId: *integer, tradeId: *text }
    FuturesTransfer:
      type: object
      required: [tranId]
      properties: { tranId: *integer }
    FuturesListenKey:
      type: object
      required: [listenKey]
      properties: { listenKey: *text }
    FuturesBatchItem:
      oneOf: [{ $ref: "#/components/schemas/FuturesOrder" }, { $ref: "#/components/schemas/Error" }]
