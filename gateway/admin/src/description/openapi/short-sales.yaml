  /admin/v1/margin:
    get:
      operationId: adminMarginRates
      tags: [Admin]
      summary: Margin rates of accounts with short sales
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MarginRates" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetMarginRates
      tags: [Admin]
      summary: Changes the margin rates
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewMarginRates" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MarginRates" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/lending:
    get:
      operationId: adminLending
      tags: [Admin]
      summary: Lending terms of a stock, its loans and pending buy-ins
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Lending" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetLending
      tags: [Admin]
      summary: Changes the lending terms of a stock; existing loans stay
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewLendingTerms" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Lending" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/recall:
    post:
      operationId: adminRecall
      tags: [Admin]
      summary: Recalls borrowed shares, which causes buy-ins
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Recall" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Lending" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
