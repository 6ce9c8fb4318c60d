components:
  securitySchemes:
    Key:
      type: apiKey
      in: header
      name: X-MBX-APIKEY
    Signature:
      type: apiKey
      in: query
      name: signature
    Token:
      type: http
      scheme: bearer
  parameters:
    timestamp:
      name: timestamp
      in: query
      required: true
      description: When the request was sent
      schema: { $ref: "#/components/schemas/Time" }
    recvWindow:
      name: recvWindow
      in: query
      description: Milliseconds after `timestamp` in which the request is valid; the default is 5000
      schema: { type: number, minimum: 0, maximum: 60000 }
  responses:
    Refused:
      description: |
        The request is invalid, or the exchange rejected it.

        | code | reason |
        |---|---|
        | -1000 | rejected by the admin API; `msg` says why |
        | -1013 | a rule or filter of the symbol |
        | -1014, -1106, -1128, -1158 to -1168, -1196 to -1199, -1222, -1223, -1225 | an invalid combination of parameters |
        | -1018, -1111 | a number that is too large or too precise |
        | -1020 | not supported |
        | -1021 | `timestamp` is outside of the window |
        | -1022 | the signature is wrong |
        | -1100, -1105, -1108, -1115 to -1122, -1127, -1130, -1134, -1139, -1145, -1151, -1194, -1210, -1211, -1220 | a value that is not allowed |
        | -1101, -1104 | too many parameters, or unknown ones |
        | -1102 | a mandatory parameter is missing |
        | -1125 | no such listen key |
        | -2010 | the order is rejected |
        | -2011, -2013 | there is no such order |
        | -2022 | both halves of a cancel-replace failed |
        | -2035, -2036, -2038, -2039, -2042, -2043 | as `msg` says |
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    FuturesError:
      description: An error, with the same HTTP statuses as on spot and with Binance's code for futures
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    NoSuchKey:
      description: The key is malformed (-2014), unknown, or may not do this (-2015)
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    NoToken:
      description: The token is missing or wrong
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    NotAllowed:
      description: This caller may not use the admin API, or the API is off
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    NotFound:
      description: Not found
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Conflict:
      description: It exists already, was executed before, or would change nothing
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    HalfDone:
      description: One half of the cancel-replace failed (-2021); `data` has both responses
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Retired:
      description: Listen keys are off (-1020)
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Banned:
      description: The client kept sending requests after 429 and is banned (-1003); `Retry-After` says for how many seconds
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    TooMany:
      description: A rate limit is reached (-1003, -1015, -1034); `Retry-After` says for how many seconds
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Broken:
      description: The log cannot be read, or no random key can be generated
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Unavailable:
      description: The exchange is busy (-1008), or is starting or stopping (-1016). Nothing was executed
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
    Unknown:
      description: It is not known whether the request was executed (-1007)
      content: { application/json: { schema: { $ref: "#/components/schemas/Error" } } }
  schemas:
    Error:
      type: object
      required: [code, msg]
      properties:
        code: { type: integer }
        msg: { type: string }
        data: { type: object }
    Text: { type: string }
    Flag: { type: boolean }
    Id: { type: integer, minimum: 0, maximum: 9223372036854775807 }
    Count: { type: integer, minimum: 0, maximum: 4294967295 }
    Time:
      description: Milliseconds since 1970, or microseconds; -1 if it has not happened
      type: integer
    Decimal:
      type: string
      pattern: ^-?[0-9]+(\.[0-9]+)?$
    Price:
      description: At most 8 decimals
      type: string
      pattern: ^[0-9]{1,10}(\.[0-9]{1,8})?$
      examples: ["100"]
    Quantity:
      description: At most 8 decimals
      type: string
      pattern: ^[0-9]{1,10}(\.[0-9]{1,8})?$
      examples: ["0.5"]
    Symbol:
      type: string
      pattern: ^[^a-z\s/]{1,50}$
      examples: [BTCUSDT]
    FeedSymbol:
      type: string
      examples: [BTCUSDT]
    Symbols:
      description: A JSON array without spaces
      type: string
      examples: ['["BTCUSDT","ETHUSDT"]']
    SymbolStatus: { enum: [TRADING, HALT, CANCEL_ONLY, BREAK, END_OF_DAY, AUCTION_MATCH] }
    Side: { enum: [BUY, SELL] }
    OrderType: { enum: [LIMIT, LIMIT_MAKER, MARKET, STOP_LOSS, STOP_LOSS_LIMIT, TAKE_PROFIT, TAKE_PROFIT_LIMIT] }
    OrderStatus:
      enum: [NEW, PARTIALLY_FILLED, FILLED, CANCELED, REJECTED, EXPIRED, EXPIRED_IN_MATCH, PENDING_NEW]
    TimeInForce: { enum: [GTC, IOC, FOK] }
    Validity: { enum: [DAY, GTD, OPG, CLS], description: A time in force that Binance lacks. `timeInForce` is then GTC }
    ShortSale: { enum: [SHORT, SHORT_EXEMPT] }
    Date: { type: string, pattern: "^[0-9]{4}-[0-9]{2}-[0-9]{2}$" }
    StpMode:
      description: The action taken when an account would trade with itself
      enum: [NONE, EXPIRE_TAKER, EXPIRE_MAKER, EXPIRE_BOTH, DECREMENT, TRANSFER]
    ResponseType: { enum: [ACK, RESULT, FULL] }
    ClientOrderId:
      type: string
      pattern: ^[A-Za-z0-9_-]{1,36}$
    ExistingClientOrderId:
      description: Orders of standard FIX and of earlier releases may also have `.`, `:` and `/`
      type: string
      pattern: ^[.A-Z:/a-z0-9_-]{1,36}$
    StrategyType: { type: integer, minimum: 1000000, maximum: 2147483647 }
    TrailingDelta:
      description: Distance from the best price since the order was placed, in hundredths of a percent
      type: integer
      minimum: 0
      maximum: 1000000
    PegPriceType: { enum: [PRIMARY_PEG, MARKET_PEG] }
    PegOffsetType: { enum: [PRICE_LEVEL] }
    PegLevel: { type: integer, minimum: 0, maximum: 100 }
    CancelReplaceMode: { enum: [STOP_ON_FAILURE, ALLOW_FAILURE] }
    CancelRestrictions: { enum: [ONLY_NEW, ONLY_PARTIALLY_FILLED] }
    OrderLimitMode: { enum: [DO_NOTHING, CANCEL_ONLY] }
    Permissions:
      description: One, or a JSON array without spaces
      type: string
      examples: [SPOT]
    Limit:
      description: The maximum number of results; a value above the allowed maximum is reduced to it
      type: integer
      minimum: 1
    Interval: { enum: [1s, 1m, 3m, 5m, 15m, 30m, 1h, 2h, 4h, 6h, 8h, 12h, 1d, 3d, 1w, 1M] }
    TimeZone:
      description: Hours, or hours and minutes, from -12:00 to +14:00
      type: string
      examples: ["0", "-1:00", "05:45"]
    WindowSize:
      description: 1m to 59m, 1h to 23h, 1d to 7d
      type: string
      pattern: ^([1-9]|[1-5][0-9])m$|^([1-9]|1[0-9]|2[0-3])h$|^[1-7]d$
    TickerType: { enum: [FULL, MINI] }
    TimeUnit: { enum: [MILLISECOND, MICROSECOND] }
    Streams:
      description: Stream names, separated by `/`
      type: string
      examples: [btcusdt@trade/btcusdt@depth]
    AccountName:
      type: string
      pattern: ^[^\s/]{1,32}$
      examples: [demo-a]
    OrderName:
      description: Its id, or its client order id
      type: string
    AccountPermission: { enum: [TRADE, DEPOSIT, WITHDRAW] }
    KeyPermission: { enum: [TRADE, USER_DATA, UNLIMITED] }
    Level:
      description: Price and quantity
      type: array
      prefixItems: [{ $ref: "#/components/schemas/Decimal" }, { $ref: "#/components/schemas/Decimal" }]
      minItems: 2
      maxItems: 2
    ConsolidatedLevel:
      description: Price, quantity, and `[index in venues, quantity]` of each venue that has it
      type: array
      prefixItems:
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - type: array
          items: { type: array, prefixItems: [{ type: integer }, { $ref: "#/components/schemas/Decimal" }] }
      minItems: 3
      maxItems: 3
    Candle:
      description: |
        Open time; open, high, low and close price; volume; close time; quote volume; trades; volume and quote volume
        that takers bought; an unused value
      type: array
      prefixItems:
        - $ref: "#/components/schemas/Time"
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Time"
        - $ref: "#/components/schemas/Decimal"
        - type: integer
        - $ref: "#/components/schemas/Decimal"
        - $ref: "#/components/schemas/Decimal"
        - type: string
      minItems: 12
      maxItems: 12
    Filter:
      description: "`filterType`, and the bounds that it sets"
      type: object
      required: [filterType]
      properties:
        filterType: { type: string }
      additionalProperties: true
    Canceled:
      oneOf: [{ $ref: "#/components/schemas/CanceledOrder" }, { $ref: "#/components/schemas/CanceledList" }]
