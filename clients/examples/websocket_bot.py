"""A bot on the WebSocket API, without a Binance client library. It buys at the market, offers half of that at a higher
price, and cancels the offer. docs/guides/websocket-api.md explains the messages.

It needs the package `websockets`, and BASE_WS, KEY_A and SECRET_A in the environment.
"""

import hashlib
import hmac
import itertools
import json
import os
import time
from collections import deque
from decimal import Decimal
from typing import Any

from websockets.sync.client import ClientConnection, connect

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
QUANTITY_MIN = Decimal("0.002")
MARKUP = Decimal("1.02")
TIMEOUT_SECONDS = 30


class Session:
    """Sends one request at a time, and keeps the user data events that arrive before its response."""

    def __init__(self, socket: ClientConnection) -> None:
        self.socket = socket
        self.ids = itertools.count(1)
        self.events: deque[dict[str, Any]] = deque()

    def request(self, method: str, **params: object) -> Any:
        request_id = next(self.ids)
        self.socket.send(json.dumps({"id": request_id, "method": method, "params": params}, default=str))
        while (message := self.receive()).get("id") != request_id:
            pass
        if "error" in message:
            raise SystemExit(f"{method} failed: {message['error']}")
        return message["result"]

    def receive(self) -> Any:
        message = json.loads(self.socket.recv(TIMEOUT_SECONDS))
        if "event" in message:
            self.events.append(message["event"])
        return message

    def log_on(self, key: str, secret: str) -> None:
        timestamp = now_ms()
        payload = f"apiKey={key}&timestamp={timestamp}"
        signature = hmac.new(secret.encode(), payload.encode(), hashlib.sha256).hexdigest()
        self.request("session.logon", apiKey=key, timestamp=timestamp, signature=signature)

    def trade(self, method: str, **params: object) -> dict[str, Any]:
        """Sends an order request. Prints and returns the execution report with the status of its response."""
        order = self.request(method, symbol=SYMBOL, timestamp=now_ms(), **params)
        while True:
            while not self.events:
                self.receive()
            event = self.events.popleft()
            if event["e"] == "executionReport" and (event["i"], event["X"]) == (order["orderId"], order["status"]):
                print(event["o"], event["S"], event["q"], event["s"], event["X"])
                return event


def now_ms() -> int:
    return time.time_ns() // 1_000_000


def main() -> None:
    with connect(os.environ["BASE_WS"] + "/ws-api/v3", proxy=None) as socket:
        session = Session(socket)
        session.log_on(os.environ["KEY_A"], os.environ["SECRET_A"])
        session.request("userDataStream.subscribe")

        [listing] = session.request("exchangeInfo", symbol=SYMBOL)["symbols"]
        filters = {rule["filterType"]: rule for rule in listing["filters"]}
        tick = Decimal(filters["PRICE_FILTER"]["tickSize"])
        quantity = max(QUANTITY_MIN, 2 * Decimal(filters["LOT_SIZE"]["minQty"]))

        # A new demo's book is empty until its bots have placed their orders.
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while sum(Decimal(size) for _, size in session.request("depth", symbol=SYMBOL)["asks"]) < quantity:
            if time.monotonic() > deadline:
                raise SystemExit(f"nobody sells {SYMBOL}")
            time.sleep(0.2)

        bought = session.trade("order.place", side="BUY", type="MARKET", quantity=quantity)
        price = Decimal(bought["L"]) * MARKUP // tick * tick
        offer = session.trade(
            "order.place", side="SELL", type="LIMIT", timeInForce="GTC", quantity=quantity / 2, price=price
        )
        session.trade("order.cancel", orderId=offer["i"])


if __name__ == "__main__":
    main()
