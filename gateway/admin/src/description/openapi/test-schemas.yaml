    GeneratedVenue: { type: string, enum: [generated, generated-a, generated-b], description: "`generated` means both." }
    VenueLevels:
      description: Up to 120 pairs of a price and a quantity.
      type: array
      items: { type: array, minItems: 2, maxItems: 2, items: { $ref: "#/components/schemas/AdminSignedDecimal" } }
    NewVenueBook:
      description: Either `imbalance`, or `bids` and `asks`. Without a field, the book is as it was before it was set.
      type: object
      properties:
        imbalance: { $ref: "#/components/schemas/AdminSignedDecimal" }
        bids: { $ref: "#/components/schemas/VenueLevels" }
        asks: { $ref: "#/components/schemas/VenueLevels" }
    NewOutage:
      type: object
      required: [outage]
      properties:
        outage: { type: string, enum: [silence, gap, disconnect, none] }
    WantedTestReport:
      type: object
      required: [language, counterparty]
      properties:
        language: { type: string, enum: [python, node], description: Advice names the calls of this package. }
        lane: { type: string, description: "The bot's lane, which must have a record." }
        counterparty: { $ref: "#/components/schemas/AccountName" }
        withOrders: { type: boolean }
        wasRestarted: { type: boolean }
    TestReport:
      type: object
      required: [activity, orders]
      properties:
        activity: { type: array, items: { type: string }, description: "Requests, silent streams and rejections." }
        orders: { type: array, items: { type: string }, description: Debts and the histories of orders. }
