  /admin/v1/instruments/{symbol}/phase:
    put:
      operationId: adminSetPhase
      tags: [Admin]
      summary: Sets the phase of a symbol with trading days, and keeps its halt
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewPhase" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/halt:
    delete:
      operationId: adminLiftHalt
      tags: [Admin]
      summary: Lifts the halt of a symbol with trading days
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/close:
    put:
      operationId: adminSetLastClose
      tags: [Admin]
      summary: Sets the last close of a symbol with trading days, as after a split
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewClose" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/LastCloseSet" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/end-of-day:
    post:
      operationId: adminEndDay
      tags: [Admin]
      summary: Ends the trading day now
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/EndOfDay" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/EndedDay" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}:
    get:
      operationId: adminListing
      tags: [Admin]
      summary: Filters and delisting of a symbol
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Listing" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetFilters
      tags: [Admin]
      summary: Changes filters
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewFilters" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Listing" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/delist:
    post:
      operationId: adminDelist
      tags: [Admin]
      summary: Delists a symbol, or announces it
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewDelisting" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Listing" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
    delete:
      operationId: adminWithdrawDelisting
      tags: [Admin]
      summary: Withdraws an announced delisting
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Listing" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/fees:
    put:
      operationId: adminSetFees
      tags: [Admin]
      summary: Changes commission rates
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Fees" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Fees" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/prices:
    get:
      operationId: adminPrices
      tags: [Admin]
      summary: Index, mark and funding rate of a contract
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ContractPrices" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetPrices
      tags: [Admin]
      summary: Pins the prices of a contract, or releases them
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewContractPrices" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ContractPrices" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/funding:
    post:
      operationId: adminSettleFunding
      tags: [Admin]
      summary: Pays funding now
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewFunding" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/PaidFunding" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/move:
    post:
      operationId: adminMovePrice
      tags: [Admin]
      summary: Moves a generated price, or trades the price through the book
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/PriceMove" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MovedPrice" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/orders/{id}/fill:
    post:
      operationId: adminFillOrder
      tags: [Admin]
      summary: Fills a resting order
      security: [{ Token: [] }]
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewFill" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FilledOrder" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/accounts/{name}/symbols:
    get:
      operationId: adminRecentSymbols
      tags: [Admin]
      summary: Up to 400 symbols on which an account has closed orders, the latest first
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { type: string } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/stocks:
    get:
      operationId: adminStocks
      tags: [Admin]
      summary: Cash, equity, buying power and stock positions of an account, for each currency
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/StockAccount" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/positions:
    get:
      operationId: adminPositions
      tags: [Admin]
      summary: Open positions of an account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminPositions" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/positions/{symbol}:
    put:
      operationId: adminSetPosition
      tags: [Admin]
      summary: Replaces a position without a trade
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewPosition" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminPosition" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/accounts/{name}/positions/{symbol}/deleverage:
    post:
      operationId: adminDeleverage
      tags: [Admin]
      summary: Auto-deleverages a position
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Deleveraging" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminPosition" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/order-ids:
    put:
      operationId: adminSkipOrderIds
      tags: [Admin]
      summary: Makes the ids of new orders at least this high
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/OrderIds" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
