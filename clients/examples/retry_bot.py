"""A bot with a common mistake: after a timeout it sends its order again, although the first may have been placed.

It keeps one order below the market, and needs no packages.

    outcry certify --only timeout-placed -- python3 retry_bot.py
"""

import hmac
import json
import os
import time
from typing import Any
from urllib.parse import urlencode
from urllib.request import Request, urlopen

QUANTITY = "0.001" if os.environ["SYMBOL"].startswith("BTC") else "1"


def call(method: str, route: str, **parameters: Any) -> Any:
    query = urlencode({"symbol": os.environ["SYMBOL"], **parameters, "timestamp": int(time.time() * 1000)})
    signature = hmac.digest(os.environ["SECRET_A"].encode(), query.encode(), "sha256").hex()
    url = f"{os.environ['BASE_HTTP']}/api/v3/{route}?{query}&signature={signature}"
    with urlopen(Request(url, method=method, headers={"X-MBX-APIKEY": os.environ["KEY_A"]}), timeout=10) as response:
        return json.load(response)


def buy(price: float) -> Any:
    return call("POST", "order", side="BUY", type="LIMIT", timeInForce="GTC", quantity=QUANTITY, price=f"{price:.2f}")


def quote() -> None:
    price = float(call("GET", "ticker/bookTicker")["bidPrice"]) * 0.99
    try:
        order = buy(price)
    except OSError:
        # The mistake. careful_bot.py first asks whether the exchange has the order.
        order = buy(price)
    time.sleep(5)
    if call("GET", "order", orderId=order["orderId"])["status"] != "FILLED":
        call("DELETE", "order", orderId=order["orderId"])


if __name__ == "__main__":
    while True:
        try:
            quote()
        except OSError as error:
            print(error)
            time.sleep(1)
