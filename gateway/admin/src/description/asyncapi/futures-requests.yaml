  futuresRequests:
    address: /ws-fapi/v1
    title: Requests of the WebSocket API for futures
    description: |
      `x-route` names the route in openapi.yaml that has the same parameters and the same response. Requests are
      signed as for spot.
    messages:
      ping:
        summary: Tests the connection
        x-route: GET /fapi/v1/ping
        payload: { properties: { method: { const: ping } } }
      time:
        summary: The exchange's time
        x-route: GET /fapi/v1/time
        payload: { properties: { method: { const: time } } }
      depth:
        summary: The order book
        x-route: GET /fapi/v1/depth
        payload: { properties: { method: { const: depth } } }
      ticker.price:
        summary: The last price
        x-route: GET /fapi/v1/ticker/price
        payload: { properties: { method: { const: ticker.price } } }
      ticker.book:
        summary: Best bid and ask
        x-route: GET /fapi/v1/ticker/bookTicker
        payload: { properties: { method: { const: ticker.book } } }
      order.place:
        summary: Places an order
        x-route: POST /fapi/v1/order
        payload: { properties: { method: { const: order.place } } }
      order.modify:
        summary: Changes the price or the quantity of an order
        x-route: PUT /fapi/v1/order
        payload: { properties: { method: { const: order.modify } } }
      order.cancel:
        summary: Cancels an order
        x-route: DELETE /fapi/v1/order
        payload: { properties: { method: { const: order.cancel } } }
      order.status:
        summary: An order
        x-route: GET /fapi/v1/order
        payload: { properties: { method: { const: order.status } } }
      algoOrder.place:
        summary: Places a conditional order
        x-route: POST /fapi/v1/algoOrder
        payload: { properties: { method: { const: algoOrder.place } } }
      algoOrder.cancel:
        summary: Cancels a conditional order
        x-route: DELETE /fapi/v1/algoOrder
        payload: { properties: { method: { const: algoOrder.cancel } } }
      account.status:
        summary: Wallets and margins, with all contracts
        x-route: GET /fapi/v2/account
        payload: { properties: { method: { const: account.status } } }
      v2.account.status:
        summary: Wallets and margins, with the contracts in use
        x-route: GET /fapi/v3/account
        payload: { properties: { method: { const: v2/account.status } } }
      account.balance:
        summary: The wallets
        x-route: GET /fapi/v2/balance
        payload: { properties: { method: { const: account.balance } } }
      v2.account.balance:
        summary: The wallets
        x-route: GET /fapi/v3/balance
        payload: { properties: { method: { const: v2/account.balance } } }
      account.position:
        summary: The positions on all contracts
        x-route: GET /fapi/v2/positionRisk
        payload: { properties: { method: { const: account.position } } }
      v2.account.position:
        summary: The positions on the contracts in use
        x-route: GET /fapi/v3/positionRisk
        payload: { properties: { method: { const: v2/account.position } } }
      userDataStream.start:
        summary: Creates a listen key
        x-route: POST /fapi/v1/listenKey
        payload: { properties: { method: { const: userDataStream.start } } }
      userDataStream.ping:
        summary: Keeps the listen key alive
        x-route: PUT /fapi/v1/listenKey
        payload: { properties: { method: { const: userDataStream.ping } } }
      userDataStream.stop:
        summary: Ends the listen key
        x-route: DELETE /fapi/v1/listenKey
        payload: { properties: { method: { const: userDataStream.stop } } }
      session.logon: { $ref: "#/channels/requests/messages/session.logon" }
      session.status: { $ref: "#/channels/requests/messages/session.status" }
      session.logout: { $ref: "#/channels/requests/messages/session.logout" }
  futuresResponses:
    address: /ws-fapi/v1
    title: Responses of the WebSocket API for futures
    messages:
      answer: { $ref: "#/channels/answers/messages/answer" }
      stopping: { $ref: "#/channels/answers/messages/stopping" }
