  /admin/v1/state:
    get:
      operationId: adminState
      tags: [Admin]
      summary: Exchange status
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/State" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/snapshot:
    post:
      operationId: adminSnapshot
      tags: [Admin]
      summary: Requests a snapshot
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Requested" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/checkpoints:
    get:
      operationId: adminCheckpoints
      tags: [Admin]
      summary: All checkpoints
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Checkpoint" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: adminAddCheckpoint
      tags: [Admin]
      summary: Saves the balances and open orders of all accounts as a checkpoint
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewCheckpoint" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Checkpoint" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/checkpoints/{name}:
    delete:
      operationId: adminRemoveCheckpoint
      tags: [Admin]
      summary: Deletes a checkpoint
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
  /admin/v1/checkpoints/{name}/revert:
    post:
      operationId: adminRevert
      tags: [Admin]
      summary: Reverts to a checkpoint
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Reverted" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/requests:
    get:
      operationId: adminRequests
      tags: [Admin]
      summary: The newest requests of bots with their responses, oldest first
      description: 403 unless `server.request_log` is on.
      security: [{ Token: [] }]
      parameters:
        - { name: after, in: query, schema: { type: integer, minimum: 0 } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/RequestLog" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/problems:
    get:
      operationId: adminProblems
      tags: [Admin]
      summary: The problems of bots
      description: 403 unless `server.request_log` is on.
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/BotProblem" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/refusals:
    get:
      operationId: adminRefusals
      tags: [Admin]
      summary: Rejected orders, newest first
      security: [{ Token: [] }]
      parameters:
        - { name: account, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Refusal" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/cluster:
    get:
      operationId: adminCluster
      tags: [Admin]
      summary: The nodes of the cluster
      description: 404 if the node is not in a cluster.
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/cluster/leader:
    post:
      operationId: adminLead
      tags: [Admin]
      summary: Transfers leadership
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NodeNumber" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/cluster/remove:
    post:
      operationId: adminRemoveNode
      tags: [Admin]
      summary: Removes a node that is down from the cluster
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NodeNumber" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/cluster/recover:
    post:
      operationId: adminRecover
      tags: [Admin]
      summary: Recovers from the longest log after the majority is lost
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Recovery" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Recovered" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/standby:
    get:
      operationId: adminStandby
      tags: [Admin]
      summary: The role of this site, and the lag of its standbys
      description: 404 on a gateway that is a separate process.
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Site" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/standby/promote:
    post:
      operationId: adminPromote
      tags: [Admin]
      summary: Makes this standby the primary
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Recovery" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Promotion" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/cluster/skip:
    post:
      operationId: adminSkip
      tags: [Admin]
      summary: Skips the command before which the engine is halted
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Skip" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Skipped" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/cluster/kill:
    post:
      operationId: adminKill
      tags: [Admin]
      summary: Kills a node of the demo
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NodeNumber" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Cluster" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/latency:
    get:
      operationId: adminLatency
      tags: [Admin]
      summary: Order latency
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Latency" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/latency:
    get:
      operationId: adminAccountLatency
      tags: [Admin]
      summary: Latency of an account's orders
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Latency" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/performance:
    get:
      operationId: adminAccountPerformance
      tags: [Admin]
      summary: Profit and loss of an account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
        - { name: quote, in: query, description: The asset in which amounts are given, schema: { type: string } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Performance" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/ranking:
    get:
      operationId: adminRanking
      tags: [Admin]
      summary: All accounts by their return in the current round
      security: [{ Token: [] }]
      parameters:
        - { name: curves, in: query, description: Adds the course of each return, schema: { type: boolean } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Ranking" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/ranking/accounts:
    post:
      operationId: adminAddRankedAccounts
      tags: [Admin]
      summary: Makes accounts with starting funds
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewRankedAccounts" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AddedAccounts" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/ranking/reset:
    post:
      operationId: adminResetAccounts
      tags: [Admin]
      summary: Begins a new round, and returns the result of the one that has ended
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewRound" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Ranking" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/trace/{id}:
    get:
      operationId: adminTrace
      tags: [Admin]
      summary: When an order passed each stage
      security: [{ Token: [] }]
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Trace" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts:
    get:
      operationId: adminAccounts
      tags: [Admin]
      summary: All accounts
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/AdminAccount" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: adminDefineAccount
      tags: [Admin]
      summary: Adds an account
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewAccount" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminAccount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/accounts/{name}:
    get:
      operationId: adminAccount
      tags: [Admin]
      summary: An account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminAccount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminChangeAccount
      tags: [Admin]
      summary: Changes an account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/AccountTerms" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/AdminAccount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/keys:
    get:
      operationId: adminKeys
      tags: [Admin]
      summary: All keys, without secrets
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Key" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/accounts/{name}/keys:
    get:
      operationId: adminAccountKeys
      tags: [Admin]
      summary: Keys of an account, without secrets
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Key" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    post:
      operationId: adminAddKey
      tags: [Admin]
      summary: Adds a key
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewKey" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Key" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/keys/{key}:
    put:
      operationId: adminChangeKey
      tags: [Admin]
      summary: Changes the permissions of a key
      security: [{ Token: [] }]
      parameters:
        - { name: key, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/KeyTerms" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
    delete:
      operationId: adminRemoveKey
      tags: [Admin]
      summary: Removes a key
      security: [{ Token: [] }]
      parameters:
        - { name: key, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/deposits:
    post:
      operationId: adminDeposit
      tags: [Admin]
      summary: Deposits funds into an account
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewTransfer" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Transfer" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/withdrawals:
    post:
      operationId: adminWithdraw
      tags: [Admin]
      summary: Withdraws funds from an account
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewTransfer" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Transfer" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments:
    get:
      operationId: adminInstruments
      tags: [Admin]
      summary: All symbols and their status
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Instrument" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/instruments/{symbol}/status:
    put:
      operationId: adminSetStatus
      tags: [Admin]
      summary: Halts or resumes a symbol
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewStatus" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/rules:
    get:
      operationId: adminRules
      tags: [Admin]
      summary: Trading rules of a symbol
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/TradingRules" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetRules
      tags: [Admin]
      summary: Changes trading rules
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewTradingRules" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/TradingRules" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/instruments/{symbol}/calendar:
    get:
      operationId: adminCalendar
      tags: [Admin]
      summary: The trading calendar of a symbol
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Calendar" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetCalendar
      tags: [Admin]
      summary: Replaces the calendar of a symbol
      security: [{ Token: [] }]
      parameters:
        - { name: symbol, in: path, required: true, schema: { $ref: "#/components/schemas/Symbol" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/Calendar" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Calendar" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/orders:
    delete:
      operationId: adminCancelAll
      tags: [Admin]
      summary: "Cancels open orders: of an account, on a symbol, or all"
      security: [{ Token: [] }]
      parameters:
        - { name: account, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/CanceledCount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/orders/{id}:
    delete:
      operationId: adminCancelOrder
      tags: [Admin]
      summary: Cancels one order
      security: [{ Token: [] }]
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/CanceledCount" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
    put:
      operationId: adminReplaceOrder
      tags: [Admin]
      summary: Changes price and open quantity of a resting order
      security: [{ Token: [] }]
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/Id" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewTerms" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/ReplacedTerms" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/orders/{id}/life:
    get:
      operationId: adminLife
      tags: [Admin]
      summary: The audit trail of an order
      security: [{ Token: [] }]
      parameters:
        - { name: id, in: path, required: true, schema: { $ref: "#/components/schemas/OrderName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: object } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "500": { $ref: "#/components/responses/Broken" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/reasons:
    get:
      operationId: adminReasons
      tags: [Admin]
      summary: Why orders were closed without being filled, by order id
      security: [{ Token: [] }]
      parameters:
        - { name: orders, in: query, description: "Up to 500 order ids, with commas between them", schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { type: object, additionalProperties: { type: string } } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
  /admin/v1/risk:
    get:
      operationId: adminRisk
      tags: [Admin]
      summary: All limits
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Risk" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetRisk
      tags: [Admin]
      summary: Sets the limits of an account, of a symbol or of all
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/NewRisk" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Risk" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
    delete:
      operationId: adminRemoveRisk
      tags: [Admin]
      summary: Removes an entry
      security: [{ Token: [] }]
      parameters:
        - { name: account, in: query, schema: { $ref: "#/components/schemas/Text" } }
        - { name: symbol, in: query, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Risk" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/kill-switch:
    get:
      operationId: adminKillSwitches
      tags: [Admin]
      summary: Kill switches that are engaged
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitches" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetKillSwitch
      tags: [Admin]
      summary: Engages or releases the kill switch of the exchange
      security: [{ Token: [] }]
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitch" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitches" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/accounts/{name}/kill-switch:
    get:
      operationId: adminAccountKillSwitch
      tags: [Admin]
      summary: The kill switch of an account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitch" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
    put:
      operationId: adminSetAccountKillSwitch
      tags: [Admin]
      summary: Engages or releases the kill switch of an account
      security: [{ Token: [] }]
      parameters:
        - { name: name, in: path, required: true, schema: { $ref: "#/components/schemas/AccountName" } }
      requestBody: { required: true, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitch" } } } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/KillSwitch" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "409": { $ref: "#/components/responses/Conflict" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/bans:
    get:
      operationId: adminBans
      tags: [Admin]
      summary: Clients that are banned
      security: [{ Token: [] }]
      responses:
        "200":
          description: Success
          content:
            application/json:
              schema: { type: array, items: { $ref: "#/components/schemas/Ban" } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
    delete:
      operationId: adminLiftBans
      tags: [Admin]
      summary: Lifts all bans
      security: [{ Token: [] }]
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
  /admin/v1/bans/{client}:
    delete:
      operationId: adminLiftBan
      tags: [Admin]
      summary: Lifts a ban
      security: [{ Token: [] }]
      parameters:
        - { name: client, in: path, required: true, schema: { $ref: "#/components/schemas/Text" } }
      responses:
        "200": { description: Success, content: { application/json: { schema: { $ref: "#/components/schemas/Empty" } } } }
        "400": { $ref: "#/components/responses/Refused" }
        "401": { $ref: "#/components/responses/NoToken" }
        "403": { $ref: "#/components/responses/NotAllowed" }
        "404": { $ref: "#/components/responses/NotFound" }
        "503": { $ref: "#/components/responses/Unavailable" }
        "504": { $ref: "#/components/responses/Unknown" }
