"""A bot with a common mistake: after a timeout it sends its order again, although the first may have been placed.

It keeps one order below the market, and needs no packages.

    outcry certify --only timeout-placed -- python3 retry_bot.py
"""

import hmac
import json
import os
import time
from contextlib import suppress
from decimal import Decimal
from typing import Any
from urllib.parse import urlencode
from urllib.request import Request, urlopen

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A", "SYMBOL"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")


def call(method: str, route: str, **parameters: Any) -> Any:
    query = urlencode({"symbol": os.environ["SYMBOL"], **parameters, "timestamp": int(time.time() * 1000)})
    signature = hmac.digest(os.environ["SECRET_A"].encode(), query.encode(), "sha256").hex()
    url = f"{os.environ['BASE_HTTP']}/api/v3/{route}?{query}&signature={signature}"
    with urlopen(Request(url, method=method, headers={"X-MBX-APIKEY": os.environ["KEY_A"]}), timeout=10) as response:
        return json.load(response)


def small_bid() -> dict[str, str]:
    """The price and the quantity of an order below the market that passes the symbol's filters."""
    filters = {rule["filterType"]: rule for rule in call("GET", "exchangeInfo")["symbols"][0]["filters"]}
    tick = Decimal(filters["PRICE_FILTER"]["tickSize"])
    price = Decimal(call("GET", "ticker/bookTicker")["bidPrice"]) * Decimal("0.99") // tick * tick
    quantity = Decimal(filters["LOT_SIZE"]["minQty"])
    while 0 < quantity * price < 3 * Decimal(filters.get("NOTIONAL", {}).get("minNotional", 0)):
        quantity *= 10
    return {"price": f"{price:f}", "quantity": f"{quantity:f}"}


def quote() -> None:
    bid = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC"} | small_bid()
    try:
        order = call("POST", "order", **bid)
    except OSError:
        # The mistake. careful_bot.py first asks whether the exchange has the order.
        order = call("POST", "order", **bid)
    time.sleep(5)
    if call("GET", "order", orderId=order["orderId"])["status"] != "FILLED":
        call("DELETE", "order", orderId=order["orderId"])


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        while True:
            try:
                quote()
            except OSError as error:
                print(error)
                time.sleep(1)
