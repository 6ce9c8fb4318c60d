"""A bot on the WebSocket API, without a Binance client library. It buys at the market, offers half of that at a higher
price, and cancels the offer. docs/guides/websocket-api.md explains the messages.

It needs the package `websockets`, and the variables of a demo in the environment.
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

from websockets.exceptions import WebSocketException
from websockets.sync.client import ClientConnection, connect

for variable in ["BASE_WS", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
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

    def signed(self, method: str, **params: object) -> Any:
        params |= {"apiKey": os.environ["KEY_A"], "timestamp": time.time_ns() // 1_000_000}
        payload = "&".join(f"{name}={value}" for name, value in sorted(params.items()))
        signature = hmac.new(os.environ["SECRET_A"].encode(), payload.encode(), hashlib.sha256).hexdigest()
        return self.request(method, signature=signature, **params)

    def trade(self, method: str, **params: object) -> dict[str, Any]:
        """Sends an order request. Prints and returns the execution report with the status of its response."""
        order = self.signed(method, symbol=SYMBOL, **params)
        while True:
            while not self.events:
                self.receive()
            event = self.events.popleft()
            if event["e"] == "executionReport" and (event["i"], event["X"]) == (order["orderId"], order["status"]):
                print(event["o"], event["S"], event["q"], event["s"], event["X"])
                return event


def small_quantity(filters: dict[str, Any], price: Decimal) -> Decimal:
    """A round quantity that is well above the symbol's smallest order."""
    quantity = Decimal(filters["LOT_SIZE"]["minQty"]) or Decimal(filters["LOT_SIZE"]["stepSize"])
    while 0 < quantity * price < 2 * Decimal(filters.get("NOTIONAL", {}).get("minNotional", 0)):
        quantity *= 10
    return quantity


def wait_for_sellers(session: Session, filters: dict[str, Any]) -> Decimal:
    """Returns the quantity to buy. A new demo's book is empty until its bots have placed their orders."""
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while time.monotonic() < deadline:
        if asks := session.request("depth", symbol=SYMBOL)["asks"]:
            quantity = 2 * small_quantity(filters, Decimal(asks[0][0]))
            if sum(Decimal(size) for _, size in asks) >= quantity:
                return quantity
        time.sleep(0.2)
    raise SystemExit(f"nobody sells {SYMBOL}: start the exchange with --demo, or place an offer with KEY_B")


def main() -> None:
    with connect(os.environ["BASE_WS"] + "/ws-api/v3", proxy=None) as socket:
        session = Session(socket)
        session.signed("userDataStream.subscribe.signature")

        [listing] = session.request("exchangeInfo", symbol=SYMBOL)["symbols"]
        filters = {rule["filterType"]: rule for rule in listing["filters"]}
        tick = Decimal(filters["PRICE_FILTER"]["tickSize"])
        quantity = wait_for_sellers(session, filters)

        bought = session.trade("order.place", side="BUY", type="MARKET", quantity=quantity)
        price = Decimal(bought["L"]) * MARKUP // tick * tick
        offer = session.trade(
            "order.place", side="SELL", type="LIMIT", timeInForce="GTC", quantity=quantity / 2, price=price
        )
        session.trade("order.cancel", orderId=offer["i"])


if __name__ == "__main__":
    try:
        main()
    except (OSError, WebSocketException) as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_WS']}: {error!r}. Is it running?") from None
