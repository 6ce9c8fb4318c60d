      order.life:
        summary: The audit trail of one of the account's orders
        x-result: { type: object }
        payload:
          required: [params, id]
          properties:
            method: { const: order.life }
            params:
              required: [signature, timestamp]
              properties:
                orderId: { type: integer }
                origClientOrderId: { type: string }
                signature: { type: string }
                timestamp: { $ref: "#/components/schemas/Time" }
                recvWindow: { type: number }
      session.logon:
        summary: "Logs an account on: later requests need no key and no signature"
        x-result: { $ref: "#/components/schemas/Session" }
        payload:
          required: [params, id]
          properties:
            method: { const: session.logon }
            params:
              required: [apiKey, signature, timestamp]
              properties:
                apiKey: { type: string }
                cancelOnDisconnect: { type: boolean }
                signature: { type: string }
                timestamp: { $ref: "#/components/schemas/Time" }
                recvWindow: { type: number }
      session.status:
        summary: The session's status
        x-result: { $ref: "#/components/schemas/Session" }
        payload:
          required: [id]
          properties:
            method: { const: session.status }
      session.logout:
        summary: Logs off
        x-result: { $ref: "#/components/schemas/Session" }
        payload:
          required: [id]
          properties:
            method: { const: session.logout }
      session.subscriptions:
        summary: Subscriptions of this connection
        x-result: { type: array, items: { $ref: "#/components/schemas/Subscription" } }
        payload:
          required: [id]
          properties:
            method: { const: session.subscriptions }
      clock.status:
        summary: The state of a recorded market's clock
        x-result: { $ref: "#/components/schemas/Clock" }
        payload:
          required: [id]
          properties:
            method: { const: clock.status }
      clock.move:
        summary: Advances the clock and responds when it has finished
        x-result: { $ref: "#/components/schemas/Clock" }
        payload:
          required: [params, id]
          properties:
            method: { const: clock.move }
            params:
              required: [token, action]
              properties:
                token: { type: string }
                action: { enum: [pause, step, run, jump] }
                speed: { type: [string, number], description: "0.001 to 1000000, or max" }
                for: { type: integer, minimum: 0, description: Milliseconds }
                until: { type: integer, minimum: 0, description: Milliseconds since 1970 }
      console.logon:
        summary: Logs an operator on as any account
        x-result: { $ref: "#/components/schemas/Session" }
        payload:
          required: [params, id]
          properties:
            method: { const: console.logon }
            params:
              required: [token, account]
              properties:
                token: { type: string }
                account: { type: string }
      userDataStream.subscribe:
        summary: Subscribes to the events of the logged-on account
        x-result: { $ref: "#/components/schemas/Subscription" }
        payload:
          required: [id]
          properties:
            method: { const: userDataStream.subscribe }
            params:
              properties:
                filter: { $ref: "#/components/schemas/UserFilter" }
      userDataStream.subscribe.signature:
        summary: Subscribes to the events of the account that signed the request
        x-result: { $ref: "#/components/schemas/Subscription" }
        payload:
          required: [params, id]
          properties:
            method: { const: userDataStream.subscribe.signature }
            params:
              required: [apiKey, signature, timestamp]
              properties:
                apiKey: { type: string }
                filter: { $ref: "#/components/schemas/UserFilter" }
                signature: { type: string }
                timestamp: { $ref: "#/components/schemas/Time" }
                recvWindow: { type: number }
      userDataStream.unsubscribe:
        summary: Ends a subscription, or all
        x-result: { type: object }
        payload:
          required: [id]
          properties:
            method: { const: userDataStream.unsubscribe }
            params:
              properties:
                subscriptionId: { type: integer }
      userDataStream.start:
        summary: Creates a listen key; retired at Binance
        x-result: { type: object }
        payload:
          required: [id]
          properties:
            method: { const: userDataStream.start }
      userDataStream.ping:
        summary: Keeps a listen key alive; retired at Binance
        x-result: { type: object }
        payload:
          required: [id]
          properties:
            method: { const: userDataStream.ping }
            params:
              properties:
                listenKey: { type: string }
      userDataStream.stop:
        summary: Closes a listen key; retired at Binance
        x-result: { type: object }
        payload:
          required: [id]
          properties:
            method: { const: userDataStream.stop }
            params:
              properties:
                listenKey: { type: string }
