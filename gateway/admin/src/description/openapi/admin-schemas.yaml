    State:
      description: "`sequence` and `stamp` are the number and the time of the newest command that this gateway has seen."
      type: object
      required: [isRunning, version, durability, isPolling, serverTime, clockApartMs, sequence, stamp, rulesVersion,
        stateHash, cursors, connections, pending]
      properties:
        isRunning: { type: boolean }
        version: { type: string }
        build: { type: string, enum: [release, development] }
        durability: { type: string }
        isPolling: { type: boolean, description: "The order threads never sleep, as with --low-latency" }
        engine: { $ref: "#/components/schemas/Engine" }
        demoFolder: { type: string, description: The folder with a demo's demo.env. }
        serverTime: { $ref: "#/components/schemas/Time" }
        clockApartMs: { type: integer, description: How far log time is ahead of the clock }
        sequence: { type: integer }
        stamp: { $ref: "#/components/schemas/Time" }
        rulesVersion: { type: integer, description: "In a cluster it rises once every node is upgraded" }
        stateHash: { $ref: "#/components/schemas/StateHash" }
        cursors: { $ref: "#/components/schemas/Cursors" }
        connections: { type: integer, description: "Open WebSockets" }
        pending: { type: integer, description: "Requests that await a response" }
    Engine:
      description: Where the matching engine runs, as the kernel reports it. Null in a gateway that is a process of its own.
      type: [object, "null"]
      required: [isPinned, isExclusive, isShared, cores, thread, threadId]
      properties:
        isPinned: { type: boolean }
        isExclusive: { type: boolean, description: No other thread of this process runs on its cores }
        isShared: { type: boolean, description: "Another exchange has reserved its core too, or every other core" }
        cores: { type: array, items: { type: integer }, description: The cores that its thread may use }
        thread: { type: string }
        threadId: { type: integer }
    StateHash:
      description: The newest hash in the event log. A replay up to that sequence gives the same one.
      type: object
      required: [sequence, hash]
      properties:
        sequence: { type: integer }
        hash: { type: string }
    Cursors:
      description: Each stage's position in bytes and commands. `published` is of the event log, the others of the command log.
      type: object
      required: [appended, committed, applied, published]
      properties:
        appended: { $ref: "#/components/schemas/Cursor" }
        committed: { $ref: "#/components/schemas/Cursor" }
        applied: { $ref: "#/components/schemas/Cursor" }
        published: { $ref: "#/components/schemas/Cursor" }
    Cursor:
      type: object
      required: [position, sequence]
      properties:
        position: { type: integer }
        sequence: { type: integer }
    Requested:
      type: object
      required: [requested]
      properties:
        requested: { type: boolean }
    NewCheckpoint:
      type: object
      required: [name]
      properties:
        name: { type: string, minLength: 1, maxLength: 64 }
    Checkpoint:
      type: object
      required: [name, time, orders]
      properties:
        name: { type: string }
        time: { $ref: "#/components/schemas/Time" }
        orders: { type: integer, description: "Orders, order lists and algo orders that were open" }
        lastRevert: { $ref: "#/components/schemas/Reverted" }
    Funds:
      description: Amounts by asset
      type: object
      additionalProperties: { $ref: "#/components/schemas/Decimal" }
    NewRankedAccounts:
      type: object
      required: [names]
      additionalProperties: false
      properties:
        names: { type: array, minItems: 1, items: { $ref: "#/components/schemas/AccountName" } }
        funds: { $ref: "#/components/schemas/Funds" }
        shortSales: { type: boolean }
    AddedAccounts:
      type: object
      required: [names, funds]
      properties:
        names: { type: array, items: { type: string } }
        funds:
          type: array
          items:
            type: object
            required: [asset, amount]
            properties:
              asset: { type: string }
              amount: { $ref: "#/components/schemas/Decimal" }
    NewRound:
      description: It has either `names` or `all`
      type: object
      additionalProperties: false
      properties:
        names: { type: array, items: { $ref: "#/components/schemas/AccountName" } }
        all: { type: boolean }
        funds: { $ref: "#/components/schemas/Funds" }
    Ranking:
      type: object
      required: [quote, time, isCurrent, accountsMax, accounts]
      properties:
        quote: { type: string, description: The asset of all amounts }
        time: { $ref: "#/components/schemas/Time" }
        isCurrent: { type: boolean, description: False while a long log is read }
        accountsMax: { type: integer }
        accounts: { type: array, items: { $ref: "#/components/schemas/Standing" } }
    Standing:
      description: An account in its current round. A ratio of 0.0123 is 1.23 %
      type: object
      required: [rank, name, round, from, truncated, isAdded, startingFunds, value, profit, return, maxDrawdown, fills, fees]
      properties:
        rank: { type: integer }
        name: { type: string }
        round: { type: integer }
        from: { type: [integer, "null"] }
        truncated: { type: boolean }
        isAdded: { type: boolean }
        startingFunds: { $ref: "#/components/schemas/Funds" }
        value: { $ref: "#/components/schemas/Decimal" }
        profit: { $ref: "#/components/schemas/Decimal" }
        return: { type: [string, "null"] }
        maxDrawdown: { type: [string, "null"] }
        fills: { type: integer }
        fees: { $ref: "#/components/schemas/Decimal" }
        curve:
          type: object
          required: [times, returns]
          properties:
            times: { type: array, items: { type: integer } }
            returns: { type: array, items: { $ref: "#/components/schemas/Decimal" } }
    Reverted:
      type: object
      required: [name, transfers, orders, refused, complete, left]
      properties:
        name: { type: string }
        transfers: { type: integer }
        orders: { type: integer }
        refused: { type: array, items: { type: string } }
        complete: { type: boolean }
        left: { type: array, items: { type: string }, description: Every step that was not done }
    Refusal:
      type: object
      required: [e, E, number, account, method, asked, code, msg, text, check]
      properties:
        e: { enum: [refusal] }
        E: { $ref: "#/components/schemas/Time" }
        number: { type: integer }
        account: { type: [string, "null"] }
        method: { type: string }
        isFutures: { type: boolean }
        asked: { type: object }
        code: { type: integer }
        msg: { type: string }
        text: { type: string, description: "The reason, for people" }
        check: { type: [string, "null"] }
    Cluster:
      description: The cluster as this node sees it. A node is a learner while it joins.
      type: object
      required: [node, pid, role, leader, term, hasQuorum, lastPauseMs, elections, committed, applied,
        members]
      properties:
        node: { type: integer }
        pid: { type: integer }
        role: { enum: [leader, follower, learner] }
        leader: { type: [integer, "null"] }
        term: { type: integer }
        hasQuorum: { type: boolean }
        lastPauseMs: { type: number, description: "How long this node last had no leader" }
        elections: { type: integer, description: "Leaders that this node has seen since its start" }
        committed: { $ref: "#/components/schemas/Committed" }
        applied: { type: integer }
        electionTimeoutMs: { type: integer }
        encryption: { enum: ["off", preferred, required] }
        nextStep: { type: string, description: "Only without a leader, in a split cluster, and on a duplicate" }
        problems: { type: array, items: { type: string }, description: As in /readyz }
        members: { type: array, items: { $ref: "#/components/schemas/Member" } }
        sockets: { type: integer, description: "Open on this node" }
        socketsEver: { type: integer, description: "Opened since its start" }
        doomed: { type: integer, description: "The node of a demo that is about to be killed" }
    Recovered:
      type: object
      required: [node]
      properties:
        node: { type: integer }
        promotion: { $ref: "#/components/schemas/Promotion" }
    Site:
      type: object
      required: [role, sequence, lagMaxMs, isSplit, standbys, problems]
      properties:
        role: { enum: [primary, standby, fenced] }
        sequence: { type: integer }
        lagMaxMs: { type: integer }
        isSplit: { type: boolean }
        standbys: { type: array, description: "On a standby, only itself", items: { $ref: "#/components/schemas/Standby" } }
        promotion: { $ref: "#/components/schemas/Promotion" }
        takeover: { enum: [requested, unfinished, finished], description: "On a standby or a fenced site, if it knows" }
        successorAddress: { type: string, description: Where the site that has taken over listens for standbys }
        nextStep: { type: string, description: Only on a site that takes no new orders }
        differences: { type: array, description: The problems that only a forced promotion ignores, items: { type: string } }
        problems: { type: array, items: { type: string } }
    Standby:
      type: object
      required: [id, state, lagMs, behindCommands]
      properties:
        id: { type: string }
        state: { enum: [following, disconnected, fetching a snapshot, diverged, too old] }
        address: { type: string, description: The other end of its link }
        lagMs: { type: integer }
        behindCommands: { type: integer }
    Promotion:
      type: object
      required: [epoch, lastCommand, completeUntil, idGap]
      properties:
        epoch: { type: string }
        lastCommand: { type: integer }
        completeUntil: { type: integer, description: The time of that command. Orders from then on may be lost }
        idGap: { type: integer, description: How far all ids have skipped ahead; 0 if nothing is lost }
        isFormerPrimaryFenced: { type: boolean, description: Missing on a node that cannot know it }
        lagMs: { type: integer, description: Only in the response to a forced promotion }
    Committed:
      type: object
      required: [index, sequence]
      properties:
        index: { type: integer }
        sequence: { type: integer }
    Member:
      type: object
      required: [node, isVoter, link, matched]
      properties:
        node: { type: integer }
        isVoter: { type: boolean }
        link: { enum: [up, down] }
        isEncrypted: { type: boolean, description: Only for a link to another node that is up }
        matched: { type: [integer, "null"], description: "The last frame that the member has. Only the leader knows it" }
        refusal: { type: string, description: "Why the connection to the member was rejected" }
        lastFrame: { $ref: "#/components/schemas/LastFrame" }
        disk: { enum: [full, stalled, missing] }
        missingSources: { type: integer, description: "The number of mirrored sources of which it has no book, up to 6" }
        isStopping: { type: boolean, description: "It has told its clients to move" }
        haltedAt: { type: integer, description: "The command before which its engine is halted" }
        clockApartMs: { type: number, description: "How far its clock is ahead" }
        version: { type: string }
        venueHash: { type: string, description: "Of its configured instruments, accounts, fees and limits" }
        stateHash: { $ref: "#/components/schemas/EqualState" }
    LastFrame:
      description: The end of the member's log.
      type: object
      required: [term, index]
      properties:
        term: { type: integer }
        index: { type: integer }
    Recovery:
      type: object
      properties:
        force: { type: boolean, description: Proceed even if a node does not respond }
    Skip:
      type: object
      required: [sequence]
      properties:
        sequence: { type: integer, minimum: 0 }
    Skipped:
      type: object
      required: [skipped]
      properties:
        skipped: { type: integer }
    EqualState:
      description: Whether both nodes had the same state at the newest command that both have hashed.
      type: object
      required: [sequence, isEqual]
      properties:
        sequence: { type: integer }
        isEqual: { type: boolean }
    Trace:
      description: An order that was sent through this node since its start. A follower counts `sequenced` in `committed`.
      type: object
      required: [orderId, account, sequence, received, whole, commandsAhead, stages]
      properties:
        orderId: { type: integer }
        account: { type: string }
        sequence: { type: integer }
        received: { $ref: "#/components/schemas/Time" }
        whole: { type: integer }
        commandsAhead: { type: integer, description: "Earlier commands in the same batch" }
        stages: { type: array, items: { $ref: "#/components/schemas/Stage" } }
    Stage:
      description: "Nanoseconds: `at` since the request arrived, `took` since the previous stage. The resolution is 16."
      type: object
      required: [stage, at, took, waitedFor]
      properties:
        stage: { type: string }
        at: { type: integer }
        took: { type: integer }
        waitedFor: { type: string }
    AdminAccount:
      type: object
      required: [name, uid, tradeGroup, permissions, openOrders, balances, positions]
      properties:
        name: { type: string }
        uid: { type: integer }
        tradeGroup: { type: integer }
        permissions: { type: array, items: { $ref: "#/components/schemas/AccountPermission" } }
        shortSales: { type: boolean, description: Present only if true }
        openOrders: { type: integer }
        balances: { type: array, items: { $ref: "#/components/schemas/AdminBalance" } }
        positions: { $ref: "#/components/schemas/AdminPositions" }
    NewAccount:
      type: object
      required: [name]
      properties:
        name: { $ref: "#/components/schemas/AccountName" }
        tradeGroup: { $ref: "#/components/schemas/Count" }
        permissions: { type: array, items: { $ref: "#/components/schemas/AccountPermission" } }
        shortSales: { type: boolean, description: It borrows the shares that a sale of a stock lacks }
    AccountTerms:
      description: Omitted fields are unchanged.
      type: object
      properties:
        tradeGroup: { $ref: "#/components/schemas/Count" }
        permissions: { type: array, items: { $ref: "#/components/schemas/AccountPermission" } }
        shortSales: { type: boolean, description: It cannot end while the account owes something }
    Key:
      description: "`secret` is shown once, if the server generated it."
      type: object
      required: [key, account, kind, permissions, added, isUsable]
      properties:
        key: { type: string }
        account: { type: string }
        kind: { enum: [HMAC, ED25519, RSA] }
        permissions: { type: array, items: { $ref: "#/components/schemas/KeyPermission" } }
        added: { $ref: "#/components/schemas/Time" }
        isUsable: { type: boolean }
        fixSenders: { type: array, items: { type: string } }
        fixAddresses: { type: array, items: { type: string } }
        secret: { type: string }
    NewKey:
      description: "`{}` generates an HMAC key. `publicKey` adds an Ed25519 or RSA key."
      type: object
      properties:
        kind: { enum: [hmac, ed25519, rsa] }
        key: { type: string }
        secret: { type: string }
        publicKey: { type: string }
        fixSenders: { type: array, items: { type: string } }
        fixAddresses: { type: array, items: { type: string } }
        permissions: { type: array, items: { $ref: "#/components/schemas/KeyPermission" } }
    KeyTerms:
      type: object
      required: [permissions]
      properties:
        permissions: { type: array, items: { $ref: "#/components/schemas/KeyPermission" } }
    NewTransfer:
      description: Each `id` is executed once; without one the server generates one.
      type: object
      required: [account, asset, amount]
      properties:
        id: { type: string }
        account: { $ref: "#/components/schemas/AccountName" }
        asset: { type: string }
        amount: { $ref: "#/components/schemas/Quantity" }
        createsAsset: { type: boolean, description: A deposit may name an asset that no symbol has. }
    Transfer:
      type: object
      required: [id, account, asset, amount]
      properties:
        id: { type: string }
        account: { type: string }
        asset: { type: string }
        amount: { $ref: "#/components/schemas/Decimal" }
    Instrument:
      type: object
      required: [symbol, status]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        status: { type: string }
        hasCalendar: { type: boolean, description: Left out if it has none }
        isStock: { type: boolean, description: Left out if it is none }
        isDelisted: { type: boolean, description: Left out if it is listed }
        tradingDay: { $ref: "#/components/schemas/TradingDayState" }
        generatedPrice: { $ref: "#/components/schemas/Decimal" }
        contract: { $ref: "#/components/schemas/AdminContract" }
    RequestLog:
      type: object
      required: [requests, newest, lost]
      properties:
        requests:
          type: array
          items:
            type: object
            required: [number, time, via, request, params, response]
            properties:
              number: { type: integer }
              time: { type: integer }
              via: { type: string, enum: [rest, socket, stream, fix, fault] }
              account: { type: string }
              request: { type: string }
              params: { type: string }
              status: { type: integer }
              code: { type: integer }
              response: { type: string }
              isSilent: { type: boolean, description: The subscribed stream can never send. }
              isRejected: { type: boolean, description: A FIX request was rejected. It may have no code. }
        newest: { type: integer }
        lost: { type: integer }
    BotProblem:
      type: object
      required: [kind, text, count, advice]
      properties:
        kind: { type: string }
        text: { type: string }
        count: { type: integer }
        advice: { type: string }
    Listing:
      type: object
      required: [symbol, status, tickSize, minPrice, maxPrice, stepSize, minQty, maxQty, minNotional, delisted,
        delistTime]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        status: { type: string }
        tickSize: { $ref: "#/components/schemas/Decimal" }
        minPrice: { $ref: "#/components/schemas/Decimal" }
        maxPrice: { $ref: "#/components/schemas/Decimal" }
        stepSize: { $ref: "#/components/schemas/Decimal" }
        minQty: { $ref: "#/components/schemas/Decimal" }
        maxQty: { $ref: "#/components/schemas/Decimal" }
        minNotional: { $ref: "#/components/schemas/Decimal" }
        delisted: { type: boolean }
        delistTime: { type: [integer, "null"], description: The announced time in milliseconds }
        contract: { $ref: "#/components/schemas/AdminContract" }
    AdminSignedDecimal: { type: string, pattern: "^-?[0-9]+(\\.[0-9]+)?$" }
    AdminBalance:
      description: Of a futures wallet, `free` is the cross wallet and `locked` the sum of the isolated ones.
      type: object
      required: [asset, free, locked]
      properties:
        asset: { type: string }
        free: { $ref: "#/components/schemas/AdminSignedDecimal" }
        locked: { $ref: "#/components/schemas/AdminSignedDecimal" }
        borrowed: { description: Only for an account with short sales, $ref: "#/components/schemas/AdminSignedDecimal" }
    AdminContract:
      type: object
      required: [apiSymbol, wallet, index, mark, fundingRate, nextFundingTime, pinned, openInterest]
      properties:
        apiSymbol: { $ref: "#/components/schemas/Symbol" }
        wallet: { type: string }
        index: { $ref: "#/components/schemas/Decimal" }
        mark: { $ref: "#/components/schemas/Decimal" }
        fundingRate: { $ref: "#/components/schemas/AdminSignedDecimal" }
        nextFundingTime: { $ref: "#/components/schemas/Time" }
        pinned: { type: boolean }
        openInterest: { $ref: "#/components/schemas/Decimal" }
    ContractPrices:
      type: object
      required: [symbol, index, mark, fundingRate, nextFundingTime, pinned]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        index: { $ref: "#/components/schemas/Decimal" }
        mark: { $ref: "#/components/schemas/Decimal" }
        fundingRate: { $ref: "#/components/schemas/AdminSignedDecimal" }
        nextFundingTime: { $ref: "#/components/schemas/Time" }
        pinned: { type: boolean }
    NewContractPrices:
      description: Any of the prices, or only `follow`. The index is the mark by default.
      type: object
      properties:
        index: { $ref: "#/components/schemas/Decimal" }
        mark: { $ref: "#/components/schemas/Decimal" }
        fundingRate: { $ref: "#/components/schemas/AdminSignedDecimal" }
        follow: { type: boolean }
    PriceMove:
      description: Without an account, it moves a generated price.
      type: object
      required: [price]
      properties:
        account: { $ref: "#/components/schemas/AccountName" }
        price: { $ref: "#/components/schemas/AdminSignedDecimal" }
        steps: { type: integer, minimum: 1, maximum: 10000 }
        liquidity: { $ref: "#/components/schemas/AdminSignedDecimal" }
        partner: { $ref: "#/components/schemas/AccountName" }
        markOnly: { type: boolean }
    MovedPrice:
      type: object
      required: [symbol, price]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        price: { $ref: "#/components/schemas/Decimal" }
    NewFill:
      type: object
      required: [account]
      properties:
        account: { $ref: "#/components/schemas/AccountName" }
        quantity: { $ref: "#/components/schemas/AdminSignedDecimal" }
    FilledOrder:
      type: object
      required: [orderId, symbol, status, executedQty]
      properties:
        orderId: { type: integer }
        symbol: { $ref: "#/components/schemas/Symbol" }
        status: { type: string }
        executedQty: { $ref: "#/components/schemas/Decimal" }
    NewFunding:
      type: object
      properties:
        rate: { $ref: "#/components/schemas/AdminSignedDecimal" }
    PaidFunding:
      type: object
      required: [symbol, rate, mark, time]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        rate: { $ref: "#/components/schemas/AdminSignedDecimal" }
        mark: { $ref: "#/components/schemas/Decimal" }
        time: { $ref: "#/components/schemas/Time" }
    AdminPosition:
      type: object
      required: [symbol, positionSide, quantity, entryPrice, mark, unrealized, liquidationPrice, leverage, marginType]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        positionSide: { enum: [BOTH, LONG, SHORT] }
        quantity: { $ref: "#/components/schemas/AdminSignedDecimal" }
        entryPrice: { $ref: "#/components/schemas/AdminSignedDecimal" }
        mark: { $ref: "#/components/schemas/Decimal" }
        unrealized: { $ref: "#/components/schemas/AdminSignedDecimal" }
        liquidationPrice: { $ref: "#/components/schemas/Decimal" }
        leverage: { type: integer }
        marginType: { enum: [CROSSED, ISOLATED] }
        isolatedWallet: { $ref: "#/components/schemas/AdminSignedDecimal" }
    AdminPositions: { type: array, items: { $ref: "#/components/schemas/AdminPosition" } }
    NewPosition:
      description: A negative quantity is short, and 0 removes the position.
      type: object
      required: [quantity]
      properties:
        quantity: { $ref: "#/components/schemas/AdminSignedDecimal" }
        entryPrice: { $ref: "#/components/schemas/Decimal" }
        positionSide: { enum: [BOTH, LONG, SHORT] }
        leverage: { type: integer, minimum: 1, maximum: 1000 }
        marginType: { enum: [CROSSED, ISOLATED] }
        isolatedWallet: { $ref: "#/components/schemas/Decimal" }
    NewFilters:
      type: object
      minProperties: 1
      properties:
        tickSize: { $ref: "#/components/schemas/Decimal" }
        minPrice: { $ref: "#/components/schemas/Decimal" }
        maxPrice: { $ref: "#/components/schemas/Decimal" }
        stepSize: { $ref: "#/components/schemas/Decimal" }
        minQty: { $ref: "#/components/schemas/Decimal" }
        maxQty: { $ref: "#/components/schemas/Decimal" }
        minNotional: { $ref: "#/components/schemas/Decimal" }
    NewDelisting:
      type: object
      properties:
        at: { type: integer, description: Milliseconds since 1970; without it the symbol is delisted at once }
    Fees:
      description: The rates of one symbol, of one account, or without either of the whole exchange.
      type: object
      required: [maker, taker]
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        account: { type: string }
        maker: { $ref: "#/components/schemas/Decimal" }
        taker: { $ref: "#/components/schemas/Decimal" }
    NewStatus:
      type: object
      required: [status]
      properties:
        status: { enum: [TRADING, HALT, CANCEL_ONLY, BREAK, CLOSED, OPENING_AUCTION, CLOSING_AUCTION] }
    TradingRules:
      type: object
      required: [bidLimitMultUp, bidLimitMultDown, askLimitMultUp, askLimitMultDown, referencePrice,
        bucketWidthMs, bucketCount, volatilityBand, volatilityMinutes, volatilityAuctionSeconds]
      properties:
        bidLimitMultUp: { $ref: "#/components/schemas/Decimal" }
        bidLimitMultDown: { $ref: "#/components/schemas/Decimal" }
        askLimitMultUp: { $ref: "#/components/schemas/Decimal" }
        askLimitMultDown: { $ref: "#/components/schemas/Decimal" }
        referencePrice: { $ref: "#/components/schemas/Decimal" }
        bucketWidthMs: { type: integer }
        bucketCount: { type: integer }
        volatilityBand: { $ref: "#/components/schemas/Decimal" }
        volatilityMinutes: { type: integer }
        volatilityAuctionSeconds: { type: integer }
    NewTradingRules:
      description: 0 removes a rule; an omitted rule is unchanged.
      type: object
      properties:
        bidLimitMultUp: { $ref: "#/components/schemas/Price" }
        bidLimitMultDown: { $ref: "#/components/schemas/Price" }
        askLimitMultUp: { $ref: "#/components/schemas/Price" }
        askLimitMultDown: { $ref: "#/components/schemas/Price" }
        referencePrice: { $ref: "#/components/schemas/Price" }
        bucketWidthMs: { $ref: "#/components/schemas/Count" }
        bucketCount: { $ref: "#/components/schemas/Count" }
        volatilityBand: { $ref: "#/components/schemas/Price" }
        volatilityMinutes: { $ref: "#/components/schemas/Count" }
        volatilityAuctionSeconds: { $ref: "#/components/schemas/Count" }
    Calendar:
      type: object
      required: [entries]
      properties:
        entries: { type: array, items: { $ref: "#/components/schemas/CalendarEntry" } }
        timeZone: { type: string, description: "As in `America/New_York`; default: UTC" }
        holidays: { type: array, items: { type: string }, description: "Dates, as in `2027-12-24`" }
        earlyCloses:
          type: array
          items: { type: object, required: [date, time], properties: { date: { type: string }, time: { type: string } } }
        holidayRules: { enum: [NYSE, NONE], description: NONE if it is left out }
        tradingDays: { type: boolean, description: "If it is left out, it stays as it is. A stock's first calendar that closes has them" }
        dailyPriceLimit: { $ref: "#/components/schemas/Decimal" }
    NewPhase:
      type: object
      required: [phase]
      properties:
        phase: { enum: [OPENING_AUCTION, TRADING, CLOSING_AUCTION, CLOSED, BREAK, CANCEL_ONLY] }
    NewClose:
      type: object
      required: [price]
      properties:
        price: { $ref: "#/components/schemas/Price" }
        cancelOrders: { type: boolean, description: Cancels the symbol's open orders first. Required if some would trade or trigger at the price }
    LastCloseSet:
      type: object
      required: [canceled, openOrders]
      properties:
        canceled: { type: integer }
        openOrders: { type: integer }
    EndOfDay:
      description: With `date`, a repeated request cannot end a second day.
      type: object
      properties:
        symbol: { $ref: "#/components/schemas/Symbol" }
        date: { $ref: "#/components/schemas/Date" }
    EndedDay:
      type: object
      required: [date, nextDate]
      properties:
        date: { $ref: "#/components/schemas/Date" }
        nextDate: { $ref: "#/components/schemas/Date" }
        hadBegun: { type: boolean, description: False if the market had not opened on that date }
    CalendarEntry:
      description: "`days` takes `mon` to `sun`, ranges and lists; `time` is in the calendar's time zone."
      type: object
      required: [days, time, status]
      properties:
        days: { type: string }
        time: { type: string }
        status: { type: string }
    Risk:
      description: An account or symbol that is null means all.
      type: object
      required: [account, symbol, orderNotionalMax, openOrdersMax, dayQuantityMax, collar]
      properties:
        account: { type: [string, "null"] }
        symbol: { type: [string, "null"] }
        orderNotionalMax: { $ref: "#/components/schemas/Decimal" }
        openOrdersMax: { type: integer }
        dayQuantityMax: { $ref: "#/components/schemas/Decimal" }
        collar: { $ref: "#/components/schemas/Decimal" }
    NewRisk:
      description: An omitted limit is removed.
      type: object
      properties:
        account: { type: string }
        symbol: { type: string }
        orderNotionalMax: { $ref: "#/components/schemas/Quantity" }
        openOrdersMax: { $ref: "#/components/schemas/Count" }
        dayQuantityMax: { $ref: "#/components/schemas/Quantity" }
        collar: { $ref: "#/components/schemas/Price" }
    KillSwitches:
      type: object
      required: [engaged, accounts]
      properties:
        engaged: { type: boolean }
        accounts: { type: array, items: { type: string } }
    KillSwitch:
      type: object
      required: [engaged]
      properties:
        engaged: { type: boolean }
    CanceledCount:
      type: object
      required: [canceled]
      properties:
        canceled: { type: integer }
    NewTerms:
      type: object
      required: [price, quantity]
      properties:
        price: { $ref: "#/components/schemas/Price" }
        quantity: { $ref: "#/components/schemas/Quantity" }
    ReplacedTerms:
      type: object
      required: [orderId, symbol, price, quantity]
      properties:
        orderId: { type: integer }
        symbol: { $ref: "#/components/schemas/Symbol" }
        price: { $ref: "#/components/schemas/Decimal" }
        quantity: { $ref: "#/components/schemas/Decimal" }
    NodeNumber:
      type: object
      required: [node]
      properties:
        node: { $ref: "#/components/schemas/Count" }
    DecimalOrNull:
      type: [string, "null"]
      pattern: ^-?[0-9]+(\.[0-9]+)?$
    Performance:
      description: Amounts are in the asset `quote`. A ratio of 0.0123 is 1.23 %
      type: object
      required: [account, quote, from, to, truncated, startValue, endValue, transfers, realized, unrealized,
        fees, profit, holdingsProfit, tradingProfit, return, buyAndHoldReturn, buyAndHoldSymbols, maxDrawdown,
        fills, turnover, trades, wins, winRate, makerShare, slippage, slippageRate, rejectedOrders,
        rejections, unpriced, symbols]
      properties:
        account: { type: string }
        quote: { type: string }
        from: { $ref: "#/components/schemas/Time" }
        to: { $ref: "#/components/schemas/Time" }
        truncated: { type: boolean, description: Retention has removed the beginning }
        startValue: { $ref: "#/components/schemas/Decimal" }
        endValue: { $ref: "#/components/schemas/Decimal" }
        transfers: { $ref: "#/components/schemas/Decimal" }
        realized: { $ref: "#/components/schemas/Decimal" }
        unrealized: { $ref: "#/components/schemas/Decimal" }
        fees: { $ref: "#/components/schemas/Decimal" }
        profit: { $ref: "#/components/schemas/Decimal" }
        holdingsProfit: { $ref: "#/components/schemas/Decimal" }
        tradingProfit: { $ref: "#/components/schemas/Decimal" }
        return: { $ref: "#/components/schemas/DecimalOrNull" }
        buyAndHoldReturn: { $ref: "#/components/schemas/DecimalOrNull" }
        buyAndHoldSymbols: { type: array, items: { type: string } }
        maxDrawdown: { $ref: "#/components/schemas/DecimalOrNull" }
        fills: { type: integer }
        turnover: { $ref: "#/components/schemas/Decimal" }
        trades: { type: integer }
        wins: { type: integer }
        winRate: { $ref: "#/components/schemas/DecimalOrNull" }
        makerShare: { $ref: "#/components/schemas/DecimalOrNull" }
        slippage: { $ref: "#/components/schemas/Decimal" }
        slippageRate: { $ref: "#/components/schemas/DecimalOrNull" }
        maxVolumeShare: { $ref: "#/components/schemas/DecimalOrNull" }
        impactLow: { $ref: "#/components/schemas/DecimalOrNull" }
        impactHigh: { $ref: "#/components/schemas/DecimalOrNull" }
        sizeWarnings: { type: array, items: { type: string } }
        rejectedOrders: { type: integer }
        rejections: { type: array, items: { $ref: "#/components/schemas/RejectedOrders" } }
        unpriced: { type: array, items: { type: string } }
        symbols: { type: array, items: { $ref: "#/components/schemas/SymbolPerformance" } }
        funding: { $ref: "#/components/schemas/Decimal" }
        liquidations: { type: integer, description: Only a futures wallet has this and the fields around it }
        liquidationFees: { $ref: "#/components/schemas/Decimal" }
        insuranceCover: { $ref: "#/components/schemas/Decimal" }
        borrowFees: { $ref: "#/components/schemas/Decimal" }
        marginCalls: { type: integer, description: Only an account with short sales has this and the fields around it }
        buyIns: { type: integer }
        netBalances:
          type: object
          description: The balance less the debt, by asset
          additionalProperties: { $ref: "#/components/schemas/Decimal" }
        otherWallets: { type: array, items: { type: string }, description: Futures wallets that are left out }
    SymbolPerformance:
      type: object
      required: [symbol, position, entryPrice, lastPrice, realized, unrealized, fees, fills]
      properties:
        symbol: { type: string }
        source: { type: string, description: "The source of its prices, such as `generated` or `live from binance`" }
        positionSide: { type: string, enum: [BOTH, LONG, SHORT], description: Only on a contract }
        funding: { $ref: "#/components/schemas/Decimal" }
        position: { $ref: "#/components/schemas/Decimal" }
        entryPrice: { $ref: "#/components/schemas/DecimalOrNull" }
        lastPrice: { $ref: "#/components/schemas/DecimalOrNull" }
        realized: { $ref: "#/components/schemas/Decimal" }
        unrealized: { $ref: "#/components/schemas/Decimal" }
        fees: { $ref: "#/components/schemas/Decimal" }
        borrowFees: { $ref: "#/components/schemas/Decimal" }
        fills: { type: integer }
        maxVolumeShare: { $ref: "#/components/schemas/Decimal" }
        maxVolumeShareTime: { $ref: "#/components/schemas/Time" }
    RejectedOrders:
      type: object
      required: [code, reason, count]
      properties:
        code: { type: [integer, "null"] }
        reason: { type: string }
        count: { type: integer }
    Ban:
      type: object
      required: [client, until]
      properties:
        client: { type: string }
        until: { $ref: "#/components/schemas/Time" }
    MirrorPolicy:
      type: object
      properties:
        impact: { enum: [turnover, update, delay, decay] }
        impactMs: { type: integer, minimum: 1, maximum: 86400000 }
        queue: { enum: [back, cube, square, pro-rata, front] }
        crossing: { enum: [shown, whole] }
        depth: { $ref: "#/components/schemas/Count" }
        withdrawnStatus: { enum: [CANCEL_ONLY, HALT, BREAK, TRADING] }
        suspended: { type: boolean, writeOnly: true, description: Only in a recorded market. While true the symbol is an ordinary one }
    Deleveraging:
      type: object
      properties:
        quantity: { $ref: "#/components/schemas/Decimal" }
        price: { $ref: "#/components/schemas/Decimal" }
        positionSide: { enum: [BOTH, LONG, SHORT] }
    OrderIds:
      type: object
      required: [next]
      properties:
        next: { type: string, pattern: "^[0-9]{1,19}$" }
    ClockWish:
      type: object
      required: [action]
      properties:
        action: { enum: [pause, step, run, jump] }
        speed: { type: [string, number], description: "0.001 to 1000000, or max" }
        for: { type: integer, minimum: 0, description: Milliseconds }
        until: { oneOf: [{ type: integer, minimum: 0, description: Milliseconds since 1970 }, { enum: [end, book] }] }
