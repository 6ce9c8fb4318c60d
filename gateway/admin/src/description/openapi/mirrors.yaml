  /feed/v1/mirror:
    get:
      operationId: feedMirror
      tags: [Other venues]
      summary: How closely each mirror matches its source
      parameters:
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Fidelity" } }
        "400": { $ref: "#/components/responses/Refused" }
        "418": { $ref: "#/components/responses/Banned" }
        "429": { $ref: "#/components/responses/TooMany" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/instruments/{symbol}/mirror:
    get:
      operationId: adminMirror
      tags: [Admin]
      summary: The policies of a mirror
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MirrorPolicy" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetMirror
      tags: [Admin]
      summary: Changes the policies of a mirror; omitted fields are unchanged
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/MirrorPolicy" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/MirrorPolicy" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/clock:
    get:
      operationId: adminClock
      tags: [Admin]
      summary: The state of a recorded market's clock
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Clock" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: adminMoveClock
      tags: [Admin]
      summary: Advances the clock and responds when it has finished
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/ClockWish" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Clock" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
