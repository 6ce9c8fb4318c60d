"""A market maker that keeps its own order book and ledger, and reconnects

It manages all orders of its account on one symbol. `outcry docs guides/market-maker` explains it. It needs the package
`websockets`, version 15 or later, and the variables of a demo in the environment.
"""

import hashlib
import hmac
import itertools
import json
import os
import signal
import time
from collections import defaultdict
from contextlib import suppress
from decimal import Decimal
from pathlib import Path
from typing import Any

from websockets.exceptions import WebSocketException
from websockets.sync.client import ClientConnection, connect

for variable in ["BASE_WS", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
API_URL = os.environ["BASE_WS"] + "/ws-api/v3"
DEPTH_URL = f"{os.environ['BASE_WS']}/ws/{SYMBOL.lower()}@depth@100ms"
LEDGER_FILE = Path(os.environ.get("BOT_DIR", ".")) / "ledger.json"

DISTANCE = Decimal(os.environ.get("DISTANCE", "0.001"))  # of each quote from the mid price
ORDER_VALUE = 500  # in the quote asset
POSITION_VALUE_MAX = 1000  # from there on, the bot quotes only the side that reduces its position
QUOTE_INTERVAL_SECONDS = 1
TIMEOUT_SECONDS = 10
RECV_WINDOW_MS = 2000
# An order without a response can still arrive until two seconds after its recvWindow.
RECONNECT_PAUSE_SECONDS = RECV_WINDOW_MS // 1000 + 2
TRADES_PER_PAGE = 1000


class Gap(Exception):
    """The depth stream has lost an update."""


class Rejected(Exception):
    def __init__(self, method: str, response: dict[str, Any]) -> None:
        super().__init__(f"{method}: {response['error']['code']} {response['error']['msg']}")
        self.status = response["status"]
        self.retry_at_ms = response["error"].get("data", {}).get("retryAfter", 0)


class Book:
    """The order book: a snapshot, and the updates that follow it."""

    def __init__(self, snapshot: dict[str, Any]) -> None:
        self.bids = {Decimal(price): Decimal(quantity) for price, quantity in snapshot["bids"]}
        self.asks = {Decimal(price): Decimal(quantity) for price, quantity in snapshot["asks"]}
        self.update_id = snapshot["lastUpdateId"]

    def follow(self, stream: ClientConnection, seconds: float) -> None:
        deadline = time.monotonic() + seconds
        with suppress(TimeoutError):
            while (seconds_left := deadline - time.monotonic()) > 0:
                message = json.loads(stream.recv(seconds_left))
                if message.get("e") == "depthUpdate":
                    self.apply(message)

    def apply(self, update: dict[str, Any]) -> None:
        if update["u"] <= self.update_id:
            return
        if update["U"] > self.update_id + 1:
            raise Gap(f"the book lacks update {self.update_id + 1}")
        for levels, changes in [(self.bids, update["b"]), (self.asks, update["a"])]:
            for price, quantity in changes:
                if Decimal(quantity) == 0:
                    levels.pop(Decimal(price), None)
                else:
                    levels[Decimal(price)] = Decimal(quantity)
        self.update_id = update["u"]

    def mid_price(self) -> Decimal | None:
        if not self.bids or not self.asks:
            return None
        return (max(self.bids) + min(self.asks)) / 2


class Ledger:
    """How the fills since the bot's start have changed its balances. Each fill counts once."""

    def __init__(self, listing: dict[str, Any], first_trade_id: int) -> None:
        self.base = listing["baseAsset"]
        self.quote = listing["quoteAsset"]
        self.changes: dict[str, Decimal] = defaultdict(Decimal)
        self.counted: set[tuple[int, int]] = set()
        # Only a query moves this on, so the next one also finds a fill whose report was lost.
        self.next_trade_id = first_trade_id
        self.save()

    def add(self, trade: dict[str, Any]) -> None:
        """Takes a fill in the form of `myTrades`."""
        fill_id = (trade["id"], trade["orderId"])
        if fill_id in self.counted:
            return
        self.counted.add(fill_id)
        sign = 1 if trade["isBuyer"] else -1
        self.changes[self.base] += sign * Decimal(trade["qty"])
        self.changes[self.quote] -= sign * Decimal(trade["quoteQty"])
        if Decimal(trade["commission"]) != 0:
            self.changes[trade["commissionAsset"]] -= Decimal(trade["commission"])
        self.save()
        print("bought" if trade["isBuyer"] else "sold", trade["qty"], "at", trade["price"], flush=True)

    def add_report(self, report: dict[str, Any]) -> None:
        names = {"id": "t", "orderId": "i", "price": "L", "qty": "l", "quoteQty": "Y"}
        names |= {"commission": "n", "commissionAsset": "N"}
        trade = {name: report[letter] for name, letter in names.items()}
        self.add(trade | {"isBuyer": report["S"] == "BUY"})

    def save(self) -> None:
        # A reader never sees half a file.
        draft = LEDGER_FILE.with_suffix(".part")
        draft.write_text(json.dumps({asset: f"{change:f}" for asset, change in self.changes.items()}))
        draft.replace(LEDGER_FILE)


class Session:
    """Sends one request at a time. The fills that arrive before its response go to the ledger."""

    def __init__(self, socket: ClientConnection, ledger: Ledger | None = None) -> None:
        self.socket = socket
        self.ledger = ledger
        self.ids = itertools.count(1)

    def request(self, method: str, **params: object) -> Any:
        request_id = next(self.ids)
        self.socket.send(json.dumps({"id": request_id, "method": method, "params": params}))
        while (message := json.loads(self.socket.recv(TIMEOUT_SECONDS))).get("id") != request_id:
            event = message.get("event", {})
            if self.ledger is not None and event.get("x") == "TRADE" and event["s"] == SYMBOL:
                self.ledger.add_report(event)
        if "error" in message:
            raise Rejected(method, message)
        return message["result"]

    def signed(self, method: str, **params: object) -> Any:
        params |= {"apiKey": os.environ["KEY_A"], "timestamp": time.time_ns() // 1_000_000}
        params |= {"recvWindow": RECV_WINDOW_MS}
        payload = "&".join(f"{name}={value}" for name, value in sorted(params.items()))
        signature = hmac.new(os.environ["SECRET_A"].encode(), payload.encode(), hashlib.sha256).hexdigest()
        return self.request(method, signature=signature, **params)

    def trade(self, method: str, **params: object) -> None:
        """Survives a plain rejection, such as that of a cancel whose order has just been filled."""
        try:
            self.signed(method, symbol=SYMBOL, **params)
        except Rejected as rejection:
            # Other statuses mean a rate limit or an unknown outcome.
            if rejection.status != 400:
                raise
            print(rejection, flush=True)


class MarketMaker:
    def __init__(self, session: Session) -> None:
        [listing] = session.request("exchangeInfo", symbol=SYMBOL)["symbols"]
        filters = {rule["filterType"]: rule for rule in listing["filters"]}
        self.tick = Decimal(filters["PRICE_FILTER"]["tickSize"])
        self.lot = Decimal(filters["LOT_SIZE"]["stepSize"])
        newest = session.signed("myTrades", symbol=SYMBOL, limit=1)
        self.ledger = Ledger(listing, newest[0]["id"] + 1 if newest else 0)

    def run_until_disconnected(self) -> None:
        with connect(API_URL, proxy=None) as socket, connect(DEPTH_URL, proxy=None) as stream:
            session = Session(socket, self.ledger)
            # Subscribe before each query, so that nothing happens unseen between the two.
            session.signed("userDataStream.subscribe.signature")
            self.add_missed_fills(session)
            book = Book(session.request("depth", symbol=SYMBOL, limit=1000))
            print("connected", flush=True)
            while True:
                book.follow(stream, QUOTE_INTERVAL_SECONDS)
                orders = session.signed("openOrders.status", symbol=SYMBOL)
                for side in ["BUY", "SELL"]:
                    self.quote(session, side, book.mid_price(), [order for order in orders if order["side"] == side])

    def add_missed_fills(self, session: Session) -> None:
        while True:
            trades = session.signed("myTrades", symbol=SYMBOL, fromId=self.ledger.next_trade_id, limit=TRADES_PER_PAGE)
            for trade in trades:
                self.ledger.add(trade)
                self.ledger.next_trade_id = trade["id"] + 1
            if len(trades) < TRADES_PER_PAGE:
                return

    def quote(self, session: Session, side: str, mid: Decimal | None, orders: list[dict[str, Any]]) -> None:
        """Cancels or places. A new order waits for the next round, which shows whether the old one was filled."""
        price = self.wanted_price(side, mid)
        # A quote that is near enough stays, and keeps its place in the queue.
        if price is not None and len(orders) == 1 and abs(Decimal(orders[0]["price"]) - price) <= price * DISTANCE / 2:
            return
        for order in orders:
            session.trade("order.cancel", orderId=order["orderId"])
        if price is not None and not orders:
            quantity = max(ORDER_VALUE / price // self.lot, 1) * self.lot
            session.trade("order.place", side=side, type="LIMIT_MAKER", price=f"{price:f}", quantity=f"{quantity:f}")

    def wanted_price(self, side: str, mid: Decimal | None) -> Decimal | None:
        if mid is None:
            return None
        sign = 1 if side == "BUY" else -1
        if sign * self.ledger.changes[self.ledger.base] * mid >= POSITION_VALUE_MAX:
            return None
        ticks = mid * (1 - sign * DISTANCE) / self.tick
        return ticks.to_integral_value("ROUND_FLOOR" if side == "BUY" else "ROUND_CEILING") * self.tick

    def stop(self) -> None:
        with connect(API_URL, proxy=None) as socket:
            session = Session(socket)
            if session.signed("openOrders.status", symbol=SYMBOL):
                session.trade("openOrders.cancelAll")
            self.add_missed_fills(session)


def main() -> None:
    with connect(API_URL, proxy=None) as socket:
        maker = MarketMaker(Session(socket))
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    with suppress(KeyboardInterrupt):
        while True:
            try:
                maker.run_until_disconnected()
            except (Gap, Rejected, OSError, WebSocketException) as error:
                print(f"reconnecting after {error!r}", flush=True)
                retry_at_ms = error.retry_at_ms if isinstance(error, Rejected) else 0
                time.sleep(max(RECONNECT_PAUSE_SECONDS, retry_at_ms / 1000 - time.time()))
    maker.stop()


if __name__ == "__main__":
    try:
        main()
    except Rejected as rejection:
        raise SystemExit(f"the exchange has rejected {rejection}") from None
    except (OSError, WebSocketException) as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_WS']}: {error!r}. Is it running?") from None
