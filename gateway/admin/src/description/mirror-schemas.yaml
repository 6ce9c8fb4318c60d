    Fidelity:
      description: After each change, the exchange compares the best 20 levels of each side with the source.
      type: object
      required: [symbol, source, book, state, fidelity]
      properties:
        e: { const: mirror, description: Only in the stream }
        E: { type: integer, description: Only in the stream }
        symbol: { type: string }
        source: { type: string }
        book: { enum: [levels, orders, synthetic] }
        state: { enum: [following, withdrawn] }
        reason: { type: string }
        withdrawals: { type: integer, description: "How often the mirror was suspended" }
        sourceUpdateId: { type: integer, description: "The newest update of the source that was applied" }
        lastUpdateId: { type: integer, description: "The local update id after it" }
        updates: { type: integer }
        equalUpdates: { type: integer, description: "The updates after which both books were equal" }
        fidelity: { type: [string, "null"], description: Percent of the time in which both books were equal }
        watchedMs: { type: integer, description: "The time to which `fidelity` refers" }
        differedMs:
          description: "The rest of that time, by cause: your orders and their impact, a suspension, a delay over 100 ms"
          type: object
          properties: { ownOrders: { type: integer }, withdrawn: { type: integer }, lag: { type: integer } }
        bestPrice: { $ref: "#/components/schemas/Difference" }
        spread: { $ref: "#/components/schemas/Difference" }
        depth: { $ref: "#/components/schemas/Difference" }
        delayNs:
          description: From receiving a message to publishing its events
          type: object
          properties: { p50: { type: integer }, p90: { type: integer }, p99: { type: integer }, max: { type: integer } }
    Difference:
      description: The difference from the source now, its maximum, and its duration. That of `depth` is a sum of quantities.
      type: object
      properties: { now: { type: string }, max: { type: string }, ms: { type: integer } }
    Clock:
      type: object
      required: [time, running, speed, next, played, round, end]
      properties:
        time: { type: integer, description: Milliseconds since 1970 }
        running: { type: boolean }
        speed: { type: string }
        next: { type: [integer, "null"], description: The time of the next update or trade }
        played: { type: integer }
        round: { type: integer }
        end: { type: [string, "null"], description: Why the recording ended }
        session: { type: object, description: Only with stocks, properties: { utcOffset: { type: integer }, ordersFrom: { type: [integer, "null"] } } }
        books: { type: array, items: { type: object, properties: { name: { type: string }, sequence: { type: integer } } } }
