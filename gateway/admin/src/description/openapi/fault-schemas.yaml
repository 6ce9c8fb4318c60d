    FaultDelay:
      type: [string, object]
      description: 'A time such as "30ms", a range such as "10ms..80ms", or a log-normal distribution'
      properties: { median: { type: string }, p99: { type: string } }
    FaultRule:
      type: object
      required: ["on", do]
      properties:
        "on": { type: [string, array], items: { type: string }, description: "Requests, connections or events to match" }
        account: { type: string }
        lane: { type: string }
        symbol: { type: string }
        via: { enum: [rest, socket, fix] }
        params: { type: object, additionalProperties: { type: string } }
        since: { type: string }
        api: { enum: [spot, futures] }
        nth: { type: integer, minimum: 1 }
        every: { type: integer, minimum: 1 }
        chance: { type: [string, number] }
        times: { type: integer, minimum: 1 }
        for: { type: string }
        do: { enum: [fail, cut, delay, drop, repeat, swap, silence, lag, clock, novelty, expire, shutdown] }
        as: { enum: [timeout, unknown, internal, bus, busy, gateway, firewall, weight, ban, orders, region, maintenance, forbidden] }
        status: { type: integer, minimum: 200, maximum: 599 }
        code: { type: integer }
        msg: { type: string }
        body: {}
        executed: { enum: [true, false, late] }
        escalate: { type: boolean }
        hold: { type: string }
        how: { enum: [reset, close, half, hang] }
        before: { $ref: "#/components/schemas/FaultDelay" }
        after: { $ref: "#/components/schemas/FaultDelay" }
        pings: { type: boolean }
        by: { type: string }
    FaultRuleState:
      type: object
      description: The fields of the rule as they were given, and its state
      required: [name, matched, hit, ended, summary]
      additionalProperties: true
      properties:
        name: { type: string }
        matched: { type: integer }
        hit: { type: integer }
        ended: { type: boolean }
        summary: { type: string }
    FaultResponse:
      type: object
      required: [status, body]
      properties: { status: { type: integer }, body: {} }
    FaultHit:
      type: object
      required: [number, time, sequence, rule, match, method, summary]
      properties:
        number: { type: integer }
        time: { type: integer }
        sequence: { type: integer, description: The newest command at that time }
        exchangeTime: { type: integer, description: It differs from the system time in a recorded market }
        rule: { type: string }
        match: { type: integer }
        api: { enum: [futures], description: Absent for spot }
        lane: { type: string }
        account: { type: string }
        method: { type: string, description: "The request's method, or the event's stream" }
        symbol: { type: string }
        clientOrderId: { type: string }
        orderId: { type: integer }
        orderIds: { type: array, items: { type: integer } }
        executed: { enum: [true, false, late] }
        real: { $ref: "#/components/schemas/FaultResponse" }
        sent: { $ref: "#/components/schemas/FaultResponse" }
        summary: { type: string }
    NewLane:
      type: object
      required: [name]
      properties:
        name: { type: string }
        record: { type: boolean }
        port: { type: integer, minimum: 0, maximum: 65535, description: "Default: any free port" }
        fixPort: { type: integer, minimum: 0, maximum: 65533, description: "The first of three ports for FIX. Default: any free ports" }
        orderEntryPort: { type: integer, minimum: 0, maximum: 65535, description: "In place of fixPort: the port for FIX order entry. The other two are not opened" }
    Lane:
      type: object
      required: [name, http, ws, record]
      properties:
        name: { type: string }
        http: { type: string }
        ws: { type: string }
        record: { type: boolean }
        methods:
          type: array
          description: The values of `method` in the record; only when a lane with a record is opened
          items: { type: string }
        fix:
          type: object
          description: The lane's own address for each FIX port of the gateway
          properties: { orderEntry: { type: string }, dropCopy: { type: string }, marketData: { type: string } }
    LaneRecord:
      type: object
      required: [entries, lost]
      properties:
        lost: { type: integer, description: Entries after the given one that are no longer kept }
        entries:
          type: array
          items:
            type: object
            required: [number, time, connection, kind]
            additionalProperties: true
            properties:
              number: { type: integer }
              time: { type: integer }
              connection: { type: integer }
              kind: { enum: [open, request, response, event, close, unreadable] }
