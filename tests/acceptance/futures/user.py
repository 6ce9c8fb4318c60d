"""An account that sends plain requests, and a maker that gives it a book."""

import contextlib
import json
from decimal import Decimal

from contract import ADMIN_SYMBOL, SYMBOL
from support.rest import ApiError
from support.wait import TIMEOUT_SECONDS
from websockets.sync.client import connect


class User:
    def __init__(self, contract, funds=1000):
        account = contract.new_account(funds, spot=10)
        self.contract, self.rest, self.name = contract, account.rest, account.name

    def call(self, method, route, **parameters):
        """Returns the code of an error."""
        try:
            path = route if route.startswith("/") else f"/fapi/v1/{route}"
            return self.rest.call(method, path, **{"symbol": SYMBOL} | parameters)
        except ApiError as error:
            return error.code

    def order(self, side, quantity, **more):
        kind = {"type": "LIMIT", "timeInForce": "GTC"} if {"price", "priceMatch"} & set(more) else {"type": "MARKET"}
        return self.call("POST", "order", side=side, quantity=quantity, newOrderRespType="RESULT", **kind | more)

    def algo(self, side, kind, **more):
        terms = {"algoType": "CONDITIONAL", "workingType": "MARK_PRICE"}
        return self.call("POST", "algoOrder", side=side, type=kind, **terms | more)

    def give(self, quantity, **more):
        path = f"accounts/{self.name}/positions/{ADMIN_SYMBOL}"
        self.contract.admin.call("PUT", path, {"quantity": str(quantity), **more})

    def size(self):
        return sum(Decimal(it["positionAmt"]) for it in self.call("GET", "/fapi/v3/positionRisk"))

    def quote(self, price):
        """Sets the mark, with five levels on each side of it."""
        self.call("DELETE", "allOpenOrders")
        self.contract.set_mark(str(price))
        for step in range(1, 6):
            self.order("BUY", 30, price=f"{price - step / 100:.2f}")
            self.order("SELL", 30, price=f"{price + step / 100:.2f}")

    @contextlib.contextmanager
    def events(self):
        """The list has the user data of the block once that ends."""
        key, events = self.call("POST", "listenKey")["listenKey"], []
        with connect(self.rest.base_url.replace("http", "ws") + "/private/ws", proxy=None, max_queue=None) as socket:
            socket.send(json.dumps({"id": 1, "method": "SUBSCRIBE", "params": [key]}))
            socket.recv(TIMEOUT_SECONDS)
            yield events
            self.call("POST", "leverage", symbol="BTCUSDT", leverage=3)
            while (event := json.loads(socket.recv(TIMEOUT_SECONDS)))["e"] != "ACCOUNT_CONFIG_UPDATE":
                events.append(event)
