    MarginAccount:
      description: Binance's cross margin account, with `stockAccounts` added.
      type: object
      additionalProperties: true
      required: [userAssets, stockAccounts]
      properties:
        userAssets: { type: array, items: { type: object } }
        stockAccounts: { type: array, items: { $ref: "#/components/schemas/StockAccount" } }
    StockAccount:
      description: An account's cash in one currency, and its stocks that are quoted in that currency.
      type: object
      required: [currency, positions, cash, longValue, equity, buyingPower]
      properties:
        currency: { type: string }
        positions: { type: array, items: { $ref: "#/components/schemas/StockPosition" } }
        cash: { $ref: "#/components/schemas/Decimal", description: "Free and locked cash, less the debt" }
        longValue: { $ref: "#/components/schemas/Decimal" }
        equity: { $ref: "#/components/schemas/Decimal" }
        buyingPower: { $ref: "#/components/schemas/Decimal", description: The value of the new long positions that it can open }
        shortSales:
          description: Only for an account that may sell short
          type: object
          required: [shortValue, sellingPower, initialMargin, maintenanceMargin, cashDebt, hasMarginCall]
          properties:
            shortValue: { $ref: "#/components/schemas/Decimal" }
            sellingPower: { $ref: "#/components/schemas/Decimal", description: The value of the new short positions that it can open }
            initialMargin: { $ref: "#/components/schemas/Decimal" }
            maintenanceMargin: { $ref: "#/components/schemas/Decimal" }
            cashDebt: { $ref: "#/components/schemas/Decimal" }
            hasMarginCall: { type: boolean, description: A margin call is pending }
    StockPosition:
      type: object
      required: [symbol, quantity, locked, lastPrice, value]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        quantity: { $ref: "#/components/schemas/Decimal", description: Negative if it is short }
        locked: { $ref: "#/components/schemas/Decimal", description: The shares that open orders hold }
        lastPrice: { $ref: "#/components/schemas/Decimal", description: 0 if the stock has no price }
        value: { $ref: "#/components/schemas/Decimal" }
        buyIn:
          description: Only while a buy-in is pending
          type: object
          required: [cause, quantity]
          properties:
            cause: { enum: [MARGIN_CALL, RECALL] }
            quantity: { $ref: "#/components/schemas/Decimal" }
