    AdminRate: { description: "A fraction: 0.5 is 50 %", type: string, pattern: "^[0-9]{1,10}(\\.[0-9]{1,8})?$" }
    Borrowable:
      description: The shares that all accounts together can borrow
      type: string
      pattern: ^(unlimited|[0-9]{1,11}(\.[0-9]{1,8})?)$
    MarginRates:
      type: object
      required: [initial, maintenanceLong, maintenanceShort]
      properties:
        initial: { $ref: "#/components/schemas/AdminRate" }
        maintenanceLong: { $ref: "#/components/schemas/AdminRate" }
        maintenanceShort: { $ref: "#/components/schemas/AdminRate" }
    NewMarginRates:
      description: Omitted fields are unchanged. Each rate is at most 1, and `initial` is above 0.
      type: object
      properties:
        initial: { $ref: "#/components/schemas/AdminRate" }
        maintenanceLong: { $ref: "#/components/schemas/AdminRate" }
        maintenanceShort: { $ref: "#/components/schemas/AdminRate" }
    Lending:
      type: object
      required: [symbol, borrowFee, borrowable, lent, loans]
      properties:
        symbol: { type: string }
        borrowFee: { $ref: "#/components/schemas/AdminRate" }
        borrowable: { $ref: "#/components/schemas/Borrowable" }
        lent: { $ref: "#/components/schemas/Decimal" }
        loans: { type: array, items: { $ref: "#/components/schemas/ShareLoan" } }
    ShareLoan:
      type: object
      required: [account, borrowed]
      properties:
        account: { type: string }
        borrowed: { $ref: "#/components/schemas/Decimal" }
        buyIn: { $ref: "#/components/schemas/PendingBuyIn" }
    PendingBuyIn:
      description: "`quantity` is still to be bought. `orderId` is the latest order that was placed for it."
      type: object
      required: [cause, quantity]
      properties:
        cause: { type: string, enum: [MARGIN_CALL, RECALL] }
        quantity: { $ref: "#/components/schemas/Decimal" }
        orderId: { type: integer }
    NewLendingTerms:
      description: Omitted fields are unchanged. `borrowFee` is yearly, and at most 10.
      type: object
      properties:
        borrowFee: { $ref: "#/components/schemas/AdminRate" }
        borrowable: { $ref: "#/components/schemas/Borrowable" }
    Recall:
      description: Without `account`, from each borrower. Without `quantity`, all that it has borrowed.
      type: object
      properties:
        account: { $ref: "#/components/schemas/AccountName" }
        quantity: { $ref: "#/components/schemas/Quantity" }
