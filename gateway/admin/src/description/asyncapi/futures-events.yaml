    FuturesTradeEvent:
      description: "`t`: id, `m`: whether the buyer was the maker"
      type: object
      required: [e, E, s, T, t, p, q, X, m]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        T: { $ref: "#/components/schemas/Time" }
        t: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        X: { type: string }
        m: { type: boolean }
    FuturesAggregateTradeEvent:
      description: "`a`: id, `f` and `l`: first and last trade; `nq` equals `q`"
      type: object
      required: [e, E, s, a, p, q, nq, f, l, T, m]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        a: { type: integer }
        p: { $ref: "#/components/schemas/Decimal" }
        q: { $ref: "#/components/schemas/Decimal" }
        nq: { $ref: "#/components/schemas/Decimal" }
        f: { type: integer }
        l: { type: integer }
        T: { $ref: "#/components/schemas/Time" }
        m: { type: boolean }
        st: { type: integer }
    FuturesBestPricesEvent:
      description: "Best bid `b` with quantity `B`, best ask `a` with `A`; `u` is the book's update id"
      type: object
      required: [e, E, s, T, u, b, B, a, A]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        T: { $ref: "#/components/schemas/Time" }
        u: { type: integer }
        b: { $ref: "#/components/schemas/Decimal" }
        B: { $ref: "#/components/schemas/Decimal" }
        a: { $ref: "#/components/schemas/Decimal" }
        A: { $ref: "#/components/schemas/Decimal" }
        ps: { type: string }
        st: { type: integer }
    FuturesDepthEvent:
      description: "`u`: the book's update id after this message; `U` and `pu`: before it"
      type: object
      required: [e, E, s, T, U, u, pu, b, a]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        T: { $ref: "#/components/schemas/Time" }
        U: { type: integer }
        u: { type: integer }
        pu: { type: integer }
        b: { type: array, items: { $ref: "#/components/schemas/Level" } }
        a: { type: array, items: { $ref: "#/components/schemas/Level" } }
        ps: { type: string }
        st: { type: integer }
    MarkPriceEvent:
      description: "`p` and `ap`: mark, `i` and `P`: index, `r`: funding rate, `T`: next funding"
      type: object
      required: [e, E, s, p, ap, i, P, r, T]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        p: { $ref: "#/components/schemas/Decimal" }
        ap: { $ref: "#/components/schemas/Decimal" }
        i: { $ref: "#/components/schemas/Decimal" }
        P: { $ref: "#/components/schemas/Decimal" }
        r: { $ref: "#/components/schemas/Decimal" }
        T: { $ref: "#/components/schemas/Time" }
        st: { type: integer }
    ContinuousCandleEvent:
      description: "`ps`: pair, `ct`: PERPETUAL"
      type: object
      required: [e, E, ps, ct, k]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        ps: { type: string }
        ct: { type: string }
        k: { $ref: "#/components/schemas/ContinuousCandle" }
    ContinuousCandle:
      description: "A candle without its symbol"
      type: object
      required: [t, T, i, f, L, o, c, h, l, v, "n", x, q, V, Q, B]
      properties:
        t: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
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
    FuturesTickerEvent:
      description: "Like spot's, without the previous close and the best prices"
      type: object
      required: [e, E, s, p, P, w, c, Q, o, h, l, v, q, O, C, F, L, "n"]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        p: { $ref: "#/components/schemas/Decimal" }
        P: { $ref: "#/components/schemas/Decimal" }
        w: { $ref: "#/components/schemas/Decimal" }
        c: { $ref: "#/components/schemas/Decimal" }
        Q: { $ref: "#/components/schemas/Decimal" }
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
        ps: { type: string }
        st: { type: integer }
    LiquidationEvent:
      type: object
      required: [e, E, o]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        o: { $ref: "#/components/schemas/LiquidationOrder" }
        ps: { type: string }
        st: { type: integer }
    LiquidationOrder:
      description: "`p`: limit, `ap`: average price, `l` and `z`: last and total filled quantity"
      type: object
      required: [s, S, o, f, q, p, ap, X, l, z, T]
      properties:
        s: { type: string }
        S: { type: string }
        o: { type: string }
        f: { type: string }
        q: { $ref: "#/components/schemas/Decimal" }
        p: { $ref: "#/components/schemas/Decimal" }
        ap: { $ref: "#/components/schemas/Decimal" }
        X: { type: string }
        l: { $ref: "#/components/schemas/Decimal" }
        z: { $ref: "#/components/schemas/Decimal" }
        T: { $ref: "#/components/schemas/Time" }
    OrderTradeUpdate:
      type: object
      required: [e, E, T, o]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        o: { $ref: "#/components/schemas/FuturesOrderUpdate" }
    FuturesOrderUpdate:
      description: "`x`: what happened, `X`: status; `l`, `L`, `n`, `rp`: quantity, price, commission and profit of the fill; `b`, `a`: open notionals"
      type: object
      required: [s, c, S, o, f, q, p, ap, sp, x, X, i, l, z, L, "n", "N", T, t, b, a, m, R, wt, ot, ps, cp, rp, pP, si, ss, V, pm, gtd, er]
      properties:
        s: { type: string }
        c: { type: string }
        S: { type: string }
        o: { type: string }
        f: { type: string }
        q: { $ref: "#/components/schemas/Decimal" }
        p: { $ref: "#/components/schemas/Decimal" }
        ap: { $ref: "#/components/schemas/Decimal" }
        sp: { $ref: "#/components/schemas/Decimal" }
        x: { type: string }
        X: { type: string }
        i: { type: integer }
        l: { $ref: "#/components/schemas/Decimal" }
        z: { $ref: "#/components/schemas/Decimal" }
        L: { $ref: "#/components/schemas/Decimal" }
        "n": { $ref: "#/components/schemas/Decimal" }
        "N": { type: string }
        T: { $ref: "#/components/schemas/Time" }
        t: { type: integer }
        b: { $ref: "#/components/schemas/Decimal" }
        a: { $ref: "#/components/schemas/Decimal" }
        m: { type: boolean }
        R: { type: boolean }
        wt: { type: string }
        ot: { type: string }
        ps: { type: string }
        cp: { type: boolean }
        rp: { $ref: "#/components/schemas/Decimal" }
        pP: { type: boolean }
        si: { type: integer }
        ss: { type: integer }
        V: { type: string }
        pm: { type: string }
        gtd: { type: integer }
        er: { type: string }
        M: { type: string }
    FuturesAccountUpdate:
      type: object
      required: [e, E, T, a]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        a: { $ref: "#/components/schemas/FuturesAccountChange" }
    FuturesAccountChange:
      description: "`m`: the cause"
      type: object
      required: [m, B, P]
      properties:
        m: { type: string }
        B: { type: array, items: { $ref: "#/components/schemas/WalletUpdate" } }
        P: { type: array, items: { $ref: "#/components/schemas/PositionUpdate" } }
        S: { type: string }
    WalletUpdate:
      description: "`wb`: wallet balance, `cw`: its cross part, `bc`: the change other than by profit and commission"
      type: object
      required: [a, wb, cw, bc]
      properties:
        a: { type: string }
        wb: { $ref: "#/components/schemas/Decimal" }
        cw: { $ref: "#/components/schemas/Decimal" }
        bc: { $ref: "#/components/schemas/Decimal" }
    PositionUpdate:
      description: "`pa`: quantity, `ep`: entry price, `bep`: break-even, `cr` and `up`: realised and unrealised profit, `iw`: isolated wallet"
      type: object
      required: [s, pa, ep, bep, cr, up, mt, iw, ps]
      properties:
        s: { type: string }
        pa: { $ref: "#/components/schemas/Decimal" }
        ep: { $ref: "#/components/schemas/Decimal" }
        bep: { $ref: "#/components/schemas/Decimal" }
        cr: { $ref: "#/components/schemas/Decimal" }
        up: { $ref: "#/components/schemas/Decimal" }
        mt: { type: string }
        iw: { $ref: "#/components/schemas/Decimal" }
        ps: { type: string }
    AlgoUpdate:
      type: object
      required: [e, E, T, o]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        o: { $ref: "#/components/schemas/AlgoOrderUpdate" }
    AlgoOrderUpdate:
      description: "`X`: status, `tp`: trigger price; `ai`, `ap`, `aq`, `act`: the order that it has placed; `rm`: why it was rejected"
      type: object
      required: [caid, aid, at, o, s, S, ps, f, q, X, ai, tp, p, V, wt, pm, cp, pP, R, tt, gtd]
      properties:
        caid: { type: string }
        aid: { type: integer }
        at: { type: string }
        o: { type: string }
        s: { type: string }
        S: { type: string }
        ps: { type: string }
        f: { type: string }
        q: { $ref: "#/components/schemas/Decimal" }
        X: { type: string }
        ai: { type: string }
        tp: { $ref: "#/components/schemas/Decimal" }
        p: { $ref: "#/components/schemas/Decimal" }
        V: { type: string }
        wt: { type: string }
        pm: { type: string }
        cp: { type: boolean }
        pP: { type: boolean }
        R: { type: boolean }
        tt: { $ref: "#/components/schemas/Time" }
        gtd: { type: integer }
        ap: { $ref: "#/components/schemas/Decimal" }
        aq: { $ref: "#/components/schemas/Decimal" }
        act: { type: string }
        rm: { type: string }
        ia: { type: boolean }
    AccountConfigUpdate:
      type: object
      required: [e, E, T, ac]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        ac: { $ref: "#/components/schemas/LeverageUpdate" }
    LeverageUpdate:
      type: object
      required: [s, l]
      properties:
        s: { type: string }
        l: { type: integer }
    ListenKeyExpired:
      type: object
      required: [e, E, listenKey]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        listenKey: { type: string }
    TradeLite:
      type: object
      required: [e, E, T, s, q, p, m, c, S, L, l, t, i]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        T: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        q: { $ref: "#/components/schemas/Decimal" }
        p: { $ref: "#/components/schemas/Decimal" }
        m: { type: boolean }
        c: { type: string }
        S: { type: string }
        L: { $ref: "#/components/schemas/Decimal" }
        l: { $ref: "#/components/schemas/Decimal" }
        t: { type: integer }
        i: { type: integer }
    MarginCall:
      type: object
      required: [e, E, p]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        p: { type: array, items: { $ref: "#/components/schemas/MarginCallPosition" } }
        cw: { $ref: "#/components/schemas/Decimal" }
    MarginCallPosition:
      type: object
      required: [s, ps, pa, mt, iw, mp, up, mm]
      properties:
        s: { type: string }
        ps: { type: string }
        pa: { $ref: "#/components/schemas/Decimal" }
        mt: { type: string }
        iw: { $ref: "#/components/schemas/Decimal" }
        mp: { $ref: "#/components/schemas/Decimal" }
        up: { $ref: "#/components/schemas/Decimal" }
        mm: { $ref: "#/components/schemas/Decimal" }
    ContractInfoEvent:
      type: object
      required: [e, E, s, ct, dt, ot, cs, st]
      properties:
        e: { type: string }
        E: { $ref: "#/components/schemas/Time" }
        s: { type: string }
        ct: { type: string }
        dt: { $ref: "#/components/schemas/Time" }
        ot: { $ref: "#/components/schemas/Time" }
        cs: { type: string }
        st: { type: integer }
        bks: { type: array, items: { $ref: "#/components/schemas/ContractBracket" } }
    ContractBracket:
      type: object
      required: [bs, bnf, bnc, mmr, cf, mi, ma]
      properties:
        bs: { type: integer }
        bnf: { type: number }
        bnc: { type: number }
        mmr: { type: number }
        cf: { type: number }
        mi: { type: integer }
        ma: { type: integer }
