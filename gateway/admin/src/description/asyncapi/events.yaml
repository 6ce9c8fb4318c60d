operations:
  publish:
    action: send
    channel: { $ref: "#/channels/streams" }
  publishSbe:
    action: send
    channel: { $ref: "#/channels/sbeStreams" }
  publishFuturesPublic:
    action: send
    channel: { $ref: "#/channels/futuresPublic" }
  publishFuturesMarket:
    action: send
    channel: { $ref: "#/channels/futuresMarket" }
  publishFuturesPrivate:
    action: send
    channel: { $ref: "#/channels/futuresPrivate" }
  control:
    action: receive
    channel: { $ref: "#/channels/controls" }
    reply: { channel: { $ref: "#/channels/streams" }, messages: [{ $ref: "#/channels/streams/messages/controlled" }] }
  request:
    action: receive
    channel: { $ref: "#/channels/requests" }
    reply: { channel: { $ref: "#/channels/answers" }, messages: [{ $ref: "#/channels/answers/messages/answer" }] }
  requestFutures:
    action: receive
    channel: { $ref: "#/channels/futuresRequests" }
    reply: { channel: { $ref: "#/channels/futuresResponses" }, messages: [{ $ref: "#/channels/futuresResponses/messages/answer" }] }
  tell:
    action: send
    channel: { $ref: "#/channels/answers" }
components:
  schemas:
    RequestId:
      description: Any number, string or null; the response echoes it
      type: [integer, string, "null"]
    Time:
      description: Milliseconds since 1970, or microseconds; -1 if it has not happened
      type: integer
    Decimal: { type: string }
    Level: { type: array, items: { type: string }, minItems: 2, maxItems: 2 }
    ConsolidatedLevel: { type: array, minItems: 3, maxItems: 3 }
    Error:
      type: object
      required: [code, msg]
      properties:
        code: { type: integer }
        msg: { type: string }
        data: { type: object }
    Answer:
      description: "`result` with status 200, `error` with any other"
      type: object
      required: [id, status]
      properties:
        id: { $ref: "#/components/schemas/RequestId" }
        status: { type: integer }
        result: {}
        error: { $ref: "#/components/schemas/Error" }
        rateLimits: { type: array, items: { type: object } }
    ControlAnswer:
      description: "`result`, or an error's code and message, which are repeated in `error`"
      type: object
      properties:
        id: { $ref: "#/components/schemas/RequestId" }
        result: {}
        code: { type: integer }
        msg: { type: string }
        error: { $ref: "#/components/schemas/Error" }
    TradeEvent:
      description: "`t`: id, `p`: price, `q`: quantity, `m`: whether the buyer was the maker"
      type: object
      required: [e, E, s, t, p, q, T, m, M]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        t: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        T: { $ref: "#/components/schemas/Time" }
        m: { type: boolean }
        M: { type: boolean }
    AggregateTradeEvent:
      description: "`a`: id, `f` and `l`: first and last trade"
      type: object
      required: [e, E, s, a, p, q, f, l, T, m, M]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        a: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        f: { type: integer }
        l: { type: integer }
        T: { $ref: "#/components/schemas/Time" }
        m: { type: boolean }
        M: { type: boolean }
    BestPricesEvent:
      description: Best bid `b` with quantity `B`, best ask `a` with `A`; `u` is the book's update id
      type: object
      required: [u, s, b, B, a, A]
      properties:
        u: { type: integer }
        s: { type: string }
        b: { $ref: "#/components/schemas/Decimal" }
        B: { $ref: "#/components/schemas/Decimal" }
        a: { $ref: "#/components/schemas/Decimal" }
        A: { $ref: "#/components/schemas/Decimal" }
    DepthEvent:
      description: Changed levels, from update `U` to `u`. A quantity of 0 removes the level
      type: object
      required: [e, E, s, U, u, b, a]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        U: { type: integer }
        u: { type: integer }
        b: { type: array, items: { $ref: "#/components/schemas/Level" } }
        a: { type: array, items: { $ref: "#/components/schemas/Level" } }
    BookEvent:
      description: The best levels
      type: object
      required: [lastUpdateId, bids, asks]
      properties:
        lastUpdateId: { type: integer }
        bids: { type: array, items: { $ref: "#/components/schemas/Level" } }
        asks: { type: array, items: { $ref: "#/components/schemas/Level" } }
    CandleEvent:
      type: object
      required: [e, E, s, k]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        k: { $ref: "#/components/schemas/Candle" }
    Candle:
      description: "`t` to `T`: open and close time; `o`, `h`, `l`, `c`: prices; `v`, `q`: volume; `V`, `Q`: taker buy volume; `x`: whether the candle is closed"
      type: object
      required: [t, T, s, i, f, L, o, c, h, l, v, "n", x, q, V, Q, B]
      properties:
        t: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        i: { type: string }
        f: { type: integer }
        L: { type: integer }
        o: { $ref: "#/components/schemas/Decimal" }
        c: { $ref: "#/components/schemas/Decimal" }
        h: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        v: { $ref: "#/components/schemas/Decimal" }
        "n": { type: integer }
        x: { type: boolean }
        q: { $ref: "#/components/schemas/Decimal" }
        V: { $ref: "#/components/schemas/Decimal" }
        Q: { $ref: "#/components/schemas/Decimal" }
        B: { type: string }
    MiniTickerEvent:
      type: object
      required: [e, E, s, c, o, h, l, v, q]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        c: { $ref: "#/components/schemas/Decimal" }
        o: { $ref: "#/components/schemas/Decimal" }
        h: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        v: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        ps: { type: string }
        st: { type: integer }
    TickerEvent:
      type: object
      required: [e, E, s, p, P, w, x, c, Q, b, B, a, A, o, h, l, v, q, O, C, F, L, "n"]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        p: { $ref: "#/components/schemas/Decimal" }
        P: { $ref: "#/components/schemas/Decimal" }
        w: { $ref: "#/components/schemas/Decimal" }
        x: { $ref: "#/components/schemas/Decimal" }
        c: { $ref: "#/components/schemas/Decimal" }
        Q: { $ref: "#/components/schemas/Decimal" }
        b: { $ref: "#/components/schemas/Decimal" }
        B: { $ref: "#/components/schemas/Decimal" }
        a: { $ref: "#/components/schemas/Decimal" }
        A: { $ref: "#/components/schemas/Decimal" }
        o: { $ref: "#/components/schemas/Decimal" }
        h: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        v: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        O: { $ref: "#/components/schemas/Time" }
        C: { $ref: "#/components/schemas/Time" }
        F: { type: integer }
        L: { type: integer }
        "n": { type: integer }
    WindowTickerEvent:
      type: object
      required: [e, E, s, p, P, o, h, l, c, w, v, q, O, C, F, L, "n"]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        p: { $ref: "#/components/schemas/Decimal" }
        P: { $ref: "#/components/schemas/Decimal" }
        o: { $ref: "#/components/schemas/Decimal" }
        h: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        c: { $ref: "#/components/schemas/Decimal" }
        w: { $ref: "#/components/schemas/Decimal" }
        v: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        O: { $ref: "#/components/schemas/Time" }
        C: { $ref: "#/components/schemas/Time" }
        F: { type: integer }
        L: { type: integer }
        "n": { type: integer }
    AveragePriceEvent:
      type: object
      required: [e, E, s, i, w, T]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        i: { type: string }
        w: { $ref: "#/components/schemas/Decimal" }
        T: { $ref: "#/components/schemas/Time" }
    ReferencePriceEvent:
      type: object
      required: [e, s, r, t]
      properties:
        e: { type: string }
        s: { type: string }
        r: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        t: { $ref: "#/components/schemas/Time" }
    AuctionEvent:
      description: "`p`, `q`: price and quantity that would trade now; `S`, `Q`: the surplus; `x`: whether the auction has ended"
      type: object
      required: [e, E, s, p, q, S, Q, r, st, x]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        S: { enum: [BUY, SELL] }
        Q: { $ref: "#/components/schemas/Decimal" }
        r: { $ref: "#/components/schemas/Decimal" }
        st: { type: string }
        x: { type: boolean }
    OrdersEvent:
      type: object
      required: [e, E, s, u, pu, r, a, c]
      properties:
        e: { const: orders }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        u: { type: integer, description: The sequence of the command }
        pu: { type: integer, description: "`u` of the previous message" }
        r: { type: integer, description: How many more messages this command has }
        a: { type: boolean, description: Whether an auction hides the book after this command }
        c: { type: array, maxItems: 400, items: { $ref: "#/components/schemas/OrderChange" } }
    OrderChange:
      description: "`i`: the id of a displayed order; `S`: its side, or the maker's side; `q`: the quantity that was added, traded or removed; `t`: the trade id"
      type: object
      required: [x, S, p, q]
      properties:
        x: { enum: [ADDED, EXECUTED, REDUCED, DELETED, TRADE, AUCTION_TRADE] }
        i: { type: string, pattern: "^[0-9]+$" }
        S: { enum: [BUY, SELL] }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        t: { type: integer }
    ImbalanceEvent:
      description: One message for each venue `v` and market `m`; `st` is the state of its feed, `rs` why it is not synced, `p` the microprice, `f` the order flow imbalance
      type: object
      required: [e, E, s, v, m, st, i]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        v: { type: string }
        m: { type: string }
        st: { type: string }
        rs: { type: string }
        u: { type: integer }
        T: { $ref: "#/components/schemas/Time" }
        i: { type: array, items: { $ref: "#/components/schemas/Imbalance" } }
        R: { $ref: "#/components/schemas/Time" }
        b: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        a: { oneOf: [{ $ref: "#/components/schemas/Level" }, { type: "null" }] }
        p: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        f: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        F: { type: string, description: Changes when the feed restarts }
        q: { type: integer, description: Counts the updates and changes of state }
        bids: { type: array, items: { $ref: "#/components/schemas/Level" } }
        asks: { type: array, items: { $ref: "#/components/schemas/Level" } }
        t:
          description: The venue's trades since the previous message; `S` is the taker's side
          type: array
          items:
            type: object
            required: [t, p, q, S, T, R]
            properties:
              t: { type: integer }
              p: { $ref: "#/components/schemas/Decimal" }
              q: { $ref: "#/components/schemas/Decimal" }
              S: { enum: [BUY, SELL] }
              T: { $ref: "#/components/schemas/Time" }
              R: { $ref: "#/components/schemas/Time" }
        tq: { type: integer, description: Counts the trades }
    Imbalance:
      description: "Of the best `n` levels or the band `w`: quantity of bids `B` and asks `A`, ratio `r`"
      type: object
      required: [B, A, r]
      properties:
        w: { type: string }
        "n": { type: integer }
        B: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        A: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
        r: { oneOf: [{ $ref: "#/components/schemas/Decimal" }, { type: "null" }] }
    ConsolidatedEvent:
      description: "Levels are `[price, quantity, [[index in v, quantity], …]]`; `x`: whether the book is crossed"
      type: object
      required: [e, E, s, v, x, b, a]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        v: { type: array, items: { $ref: "#/components/schemas/VenueOfBook" } }
        x: { type: boolean }
        b: { type: array, items: { $ref: "#/components/schemas/ConsolidatedLevel" } }
        a: { type: array, items: { $ref: "#/components/schemas/ConsolidatedLevel" } }
    VenueOfBook:
      type: object
      required: [v, m, st, u, in]
      properties:
        v: { type: string }
        m: { type: string }
        st: { type: string }
        u: { type: [integer, "null"] }
        in: { type: boolean }
    LatencyEvent:
      description: The windows are those of `Latency` in openapi.yaml
      type: object
      required: [e, E, since, leftOut, "1s", "10s", "1m", start]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        since: { $ref: "#/components/schemas/Time" }
        leftOut: { type: integer }
        "1s": { type: object }
        "10s": { type: object }
        "1m": { type: object }
        start: { type: object }
    StateEvent:
      description: "`executed`: commands in each 100 ms of the last 30 s. Nodes are listed only in a cluster, and `clock` in a recorded market"
      type: object
      required: [e, E, sequence, executed, statuses]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        startTime: { type: integer, description: When this gateway started. It counts rejected requests from then on }
        sequence: { type: integer }
        executed: { type: array, items: { type: integer } }
        statuses: { type: array, items: { type: object }, description: "`symbol` and `status` of up to 1,000 symbols that do not trade; `opens` says when a closed one opens" }
        engine: { type: [object, "null"], description: "As in `GET /admin/v1/state`" }
        clock: { $ref: "#/components/schemas/Clock" }
        faults: { type: object, required: [active], properties: { active: { type: integer } } }
        node: { type: integer }
        term: { type: integer }
        kills: { type: boolean, description: "Whether `POST cluster/kill` is enabled" }
        staleness: { enum: [cutOff, behind, fenced], description: "Only if the node is not current" }
        site: { type: object, description: "As `GET /admin/v1/standby`. Only with a standby, or after a fence" }
        nodes: { type: array, items: { type: object }, description: "`node`, `role`, `address`, and `behind`: the frames that it lacks" }
        changes: { type: array, items: { type: object }, description: "The newest 64 changes of a role: `time`, `node`, `role`, `term`, and `pauseUs` without a leader before it" }
    ExecutionReport:
      description: "An order update: `x` is the execution type, `X` the order status. The names are Binance's"
      type: object
      required: [e, E, s, c, S, o, f, q, p, P, F, g, C, x, X, r, i, l, z, L, "n", "N", T, t, I, w, m, M, O,
        Z, "Y", Q, V]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        c: { type: string }
        S: { enum: [BUY, SELL] }
        o: { type: string }
        f: { type: string }
        q: { $ref: "#/components/schemas/Decimal" }
        p: { $ref: "#/components/schemas/Decimal" }
        P: { $ref: "#/components/schemas/Decimal" }
        F: { $ref: "#/components/schemas/Decimal" }
        g: { type: integer }
        C: { type: string }
        x: { type: string }
        X: { type: string }
        r: { type: string }
        i: { type: integer }
        l: { $ref: "#/components/schemas/Decimal" }
        z: { $ref: "#/components/schemas/Decimal" }
        L: { $ref: "#/components/schemas/Decimal" }
        "n": { $ref: "#/components/schemas/Decimal" }
        "N": { type: [string, "null"] }
        T: { $ref: "#/components/schemas/Time" }
        t: { type: integer }
        v: { type: integer }
        I: { type: integer }
        w: { type: boolean }
        m: { type: boolean }
        M: { type: boolean }
        O: { $ref: "#/components/schemas/Time" }
        Z: { $ref: "#/components/schemas/Decimal" }
        "Y": { $ref: "#/components/schemas/Decimal" }
        Q: { $ref: "#/components/schemas/Decimal" }
        W: { $ref: "#/components/schemas/Time" }
        V: { type: string }
        d: { type: integer }
        D: { $ref: "#/components/schemas/Time" }
        gP: { type: string }
        gOT: { type: string }
        gOV: { type: integer }
        gp: { $ref: "#/components/schemas/Decimal" }
        j: { type: integer }
        J: { type: integer }
        A: { $ref: "#/components/schemas/Decimal" }
        B: { $ref: "#/components/schemas/Decimal" }
        u: { type: integer }
        U: { type: integer }
        Cs: { type: string }
        pl: { $ref: "#/components/schemas/Decimal" }
        pL: { $ref: "#/components/schemas/Decimal" }
        pY: { $ref: "#/components/schemas/Decimal" }
        eV: { type: string }
        eR: { type: string }
        validity: { enum: [DAY, GTD, OPG, CLS] }
        expireDate: { type: string, pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}$" }
        shortSale: { enum: [SHORT, SHORT_EXEMPT] }
        customerAccount: { type: string }
    AccountPosition:
      description: Balances that may have changed
      type: object
      required: [e, E, u, B]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        u: { $ref: "#/components/schemas/Time" }
        B: { type: array, items: { $ref: "#/components/schemas/Balance" } }
    Balance:
      description: Asset, free and locked
      type: object
      required: [a, f, l]
      properties:
        a: { type: string }
        f: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        borrowed: { $ref: "#/components/schemas/Decimal", description: The debt; only for an account that may sell short }
    StockMarginCall:
      description: A short seller's equity in this currency is below the maintenance margin, or covers it again
      type: object
      required: [e, E, a, isMet, equity, maintenanceMargin]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        a: { type: string }
        isMet: { type: boolean }
        equity: { $ref: "#/components/schemas/Decimal" }
        maintenanceMargin: { $ref: "#/components/schemas/Decimal" }
    BalanceUpdate:
      description: A deposit, a withdrawal or a borrow fee
      type: object
      required: [e, E, a, d, T]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        a: { type: string }
        d: { $ref: "#/components/schemas/Decimal" }
        T: { $ref: "#/components/schemas/Time" }
        borrowFeeOf: { type: string, description: The stock's symbol; only for a borrow fee }
    ListStatus:
      type: object
      required: [e, E, s, g, c, l, L, r, C, T, O]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        g: { type: integer }
        c: { type: string }
        l: { type: string }
        L: { type: string }
        r: { type: string }
        C: { type: string }
        T: { $ref: "#/components/schemas/Time" }
        O: { type: array, items: { $ref: "#/components/schemas/OrderOfList" } }
    OrderOfList:
      type: object
      required: [s, i, c]
      properties:
        s: { type: string }
        i: { type: integer }
        c: { type: string }
    StreamEnded:
      description: "`eventStreamTerminated`: the key was removed, or the session was logged off"
      type: object
      required: [e, E]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
    ServerShutdown:
      description: The exchange is shutting down; the connection closes at `T` at the latest
      type: object
      required: [e, E, T]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
    RefusalEvent:
      description: A rejected order, for operators after `console.logon`
      type: object
      required: [e, E, number, account, method, asked, code, msg, check]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        number: { type: integer }
        account: { type: [string, "null"] }
        method: { type: string }
        asked: { type: object }
        code: { type: integer }
        msg: { type: string }
        check: { type: [string, "null"] }
    Session:
      type: object
      required: [apiKey, authorizedSince, connectedSince, returnRateLimits, serverTime, userDataStream]
      properties:
        apiKey: { type: [string, "null"] }
        authorizedSince: { oneOf: [{ $ref: "#/components/schemas/Time" }, { type: "null" }] }
        connectedSince: { $ref: "#/components/schemas/Time" }
        returnRateLimits: { type: boolean }
        cancelOnDisconnect: { type: boolean }
        serverTime: { $ref: "#/components/schemas/Time" }
        userDataStream: { type: boolean }
    Subscription:
      type: object
      required: [subscriptionId]
      properties:
        subscriptionId: { type: integer }
    UserFilter:
      description: Event types `e`, symbols `s`, assets `a`, execution types `x`
      type: object
      properties:
        e: { type: array, items: { type: string } }
        s: { type: array, items: { type: string } }
        a: { type: array, items: { type: string } }
        x: { type: array, items: { type: string } }
