  /admin/v1/faults:
    get:
      operationId: adminFaults
      tags: [Admin]
      summary: All fault rules
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FaultRuleState" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    delete:
      operationId: adminRemoveFaults
      tags: [Admin]
      summary: Removes all fault rules
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FaultRuleState" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/faults/{name}:
    get:
      operationId: adminFault
      tags: [Admin]
      summary: One fault rule
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FaultRuleState" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminPutFault
      tags: [Admin]
      summary: Adds or replaces a fault rule
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/FaultRule" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FaultRuleState" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    delete:
      operationId: adminRemoveFault
      tags: [Admin]
      summary: Removes a fault rule
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/FaultRuleState" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/faults/{name}/hits:
    get:
      operationId: adminFaultHits
      tags: [Admin]
      summary: The newest hits of a fault rule
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
        - { name: after, in: query, description: Only items with a higher number, schema: { type: integer, minimum: 0 } }
        - { name: wait, in: query, description: Seconds to wait for one, schema: { type: number, minimum: 0, maximum: 60 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/FaultHit" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/lanes:
    get:
      operationId: adminLanes
      tags: [Admin]
      summary: All lanes
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: array, items: { $ref: "#/components/schemas/Lane" } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: adminAddLane
      tags: [Admin]
      summary: Opens a port that stands for one client's address
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewLane" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Lane" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/lanes/{name}:
    delete:
      operationId: adminRemoveLane
      tags: [Admin]
      summary: Closes a lane with its connections and rules
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/lanes/{name}/record:
    get:
      operationId: adminLaneRecord
      tags: [Admin]
      summary: What the clients of a lane sent and received
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
        - { name: after, in: query, description: Only items with a higher number, schema: { type: integer, minimum: 0 } }
        - { name: wait, in: query, description: Seconds to wait for one, schema: { type: number, minimum: 0, maximum: 60 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/LaneRecord" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
