  /admin/v1/venues/{venue}/books/{symbol}:
    put:
      operationId: adminSetVenueBook
      tags: [Admin]
      summary: Sets the book of a generated venue, and waits until the feed shows it
      security: [{ Token: [] }]
      parameters:
        - { name: venue, in: path, required: true, schema: { $ref: "#/components/schemas/GeneratedVenue" } }
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewVenueBook" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/venues/{venue}/outage:
    put:
      operationId: adminSetVenueOutage
      tags: [Admin]
      summary: Begins or ends an outage of a generated venue, and waits until the feed shows it
      security: [{ Token: [] }]
      parameters:
        - { name: venue, in: path, required: true, schema: { $ref: "#/components/schemas/GeneratedVenue" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewOutage" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/accounts/{name}/report:
    post:
      operationId: adminTestReport
      tags: [Admin]
      summary: The text of a failed test, as lines
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/WantedTestReport" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/TestReport" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
