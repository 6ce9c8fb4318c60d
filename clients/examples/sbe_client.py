"""Reads a book, places an order and cancels it, with responses in SBE. It needs only the standard library.

A real client generates its decoders from Binance's schema file. This one reads the few fields that it needs.

    set -a; . DATA/demo.env; python3 sbe_client.py
"""

import hashlib
import hmac
import json
import os
import struct
import time
import urllib.error
import urllib.parse
import urllib.request
from decimal import Decimal

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
ERROR, DEPTH, NEW_ORDER_ACK, CANCEL_ORDER = 100, 200, 300, 305


class Message:
    """The fixed block of a message, and a cursor in the groups and texts after it."""

    def __init__(self, data: bytes) -> None:
        self._rest = data
        length, self.template, _schema, _version = struct.unpack("<HHHH", self._take(8))
        # A later version of the schema may have a longer block, so always use the length in the header.
        self.block = self._take(length)

    def group(self) -> list[bytes]:
        length, count = struct.unpack("<HI", self._take(6))
        return [self._take(length) for _ in range(count)]

    def text(self, length_bytes: int = 1) -> str:
        return self._take(int.from_bytes(self._take(length_bytes), "little")).decode()

    def _take(self, length: int) -> bytes:
        taken, self._rest = self._rest[:length], self._rest[length:]
        return taken


def request(method: str, path: str, template: int, **params: object) -> Message:
    query = urllib.parse.urlencode(params)
    if method != "GET":
        query += f"&timestamp={time.time_ns() // 1_000_000}"
        query += "&signature=" + hmac.new(os.environ["SECRET_A"].encode(), query.encode(), hashlib.sha256).hexdigest()
    headers = {"Accept": "application/sbe", "X-MBX-SBE": "3:6", "X-MBX-APIKEY": os.environ["KEY_A"]}
    url = f"{os.environ['BASE_HTTP']}/api/v3/{path}?{query}"
    try:
        with urllib.request.urlopen(urllib.request.Request(url, method=method, headers=headers)) as response:
            message = Message(response.read())
    except urllib.error.HTTPError as error:
        message = Message(error.read())
    if message.template == ERROR:
        raise SystemExit(f"error {struct.unpack_from('<h', message.block)[0]}: {message.text(2)}")
    if message.template != template:
        raise SystemExit(f"unexpected template {message.template}")
    return message


def best_bid() -> Decimal:
    depth = request("GET", "depth", DEPTH, symbol=SYMBOL, limit=5)
    _update_id, price_exponent, _qty_exponent = struct.unpack_from("<qbb", depth.block)
    if not (bids := depth.group()):
        raise SystemExit(f"{SYMBOL} has no bids")
    return Decimal(struct.unpack_from("<q", bids[0])[0]).scaleb(price_exponent)


def small_bid() -> dict[str, str]:
    """The price and the quantity of an order below the market that passes the symbol's filters."""
    price = best_bid() * Decimal("0.98")
    with urllib.request.urlopen(f"{os.environ['BASE_HTTP']}/api/v3/exchangeInfo?symbol={SYMBOL}") as response:
        filters = {rule["filterType"]: rule for rule in json.load(response)["symbols"][0]["filters"]}
    tick = Decimal(filters["PRICE_FILTER"]["tickSize"])
    step = Decimal(filters["LOT_SIZE"]["stepSize"])
    value_min = Decimal(filters.get("NOTIONAL", {}).get("minNotional", 0))
    least = max(Decimal(filters["LOT_SIZE"]["minQty"]), 2 * value_min / price)
    return {"price": f"{price // tick * tick:f}", "quantity": f"{(least // step + 1) * step:f}"}


def main() -> None:
    order = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC"} | small_bid()
    ack = request("POST", "order", NEW_ORDER_ACK, symbol=SYMBOL, newOrderRespType="ACK", **order)
    (order_id,) = struct.unpack_from("<q", ack.block)
    print(f"placed order {order_id} on {ack.text()} at {order['price']}")
    canceled = request("DELETE", "order", CANCEL_ORDER, symbol=SYMBOL, orderId=order_id)
    _price_exponent, _qty_exponent, canceled_id = struct.unpack_from("<bbq", canceled.block)
    print(f"canceled order {canceled_id}")


if __name__ == "__main__":
    try:
        main()
    except OSError as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_HTTP']}: {error!r}. Is it running?") from None
