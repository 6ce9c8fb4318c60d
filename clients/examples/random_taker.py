"""A taker that buys or sells a little at the market, at random, once a second

`outcry docs guides/several-bots` runs two of them. It needs only the variables of a demo in the environment.
"""

import hashlib
import hmac
import json
import os
import random
import time
from contextlib import suppress
from decimal import Decimal
from typing import Any
from urllib.error import HTTPError
from urllib.parse import urlencode
from urllib.request import Request, urlopen

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
ORDER_VALUE = 200  # in the quote asset
PAUSE_SECONDS = 1
TIMEOUT_SECONDS = 10


def call(method: str, path: str, query: str) -> Any:
    url = f"{os.environ['BASE_HTTP']}/api/v3/{path}?{query}"
    request = Request(url, method=method, headers={"X-MBX-APIKEY": os.environ["KEY_A"]})
    with urlopen(request, timeout=TIMEOUT_SECONDS) as response:
        return json.load(response)


def signed(method: str, path: str, **params: object) -> Any:
    query = urlencode(params | {"timestamp": time.time_ns() // 1_000_000})
    signature = hmac.new(os.environ["SECRET_A"].encode(), query.encode(), hashlib.sha256).hexdigest()
    return call(method, path, f"{query}&signature={signature}")


def trade(base_asset: str, lot: Decimal) -> None:
    price = Decimal(call("GET", "ticker/price", f"symbol={SYMBOL}")["price"])
    quantity = max(ORDER_VALUE / price // lot, 1) * lot
    # It asks for its balance each time, so it also works in a new round.
    balances = signed("GET", "account")["balances"]
    held = sum(Decimal(balance["free"]) for balance in balances if balance["asset"] == base_asset)
    side = random.choice(["BUY", "SELL"]) if held >= quantity else "BUY"
    signed("POST", "order", symbol=SYMBOL, side=side, type="MARKET", quantity=f"{quantity:f}")


def main() -> None:
    [listing] = call("GET", "exchangeInfo", f"symbol={SYMBOL}")["symbols"]
    [lot] = (Decimal(rule["stepSize"]) for rule in listing["filters"] if rule["filterType"] == "LOT_SIZE")
    while True:
        try:
            trade(listing["baseAsset"], lot)
        except HTTPError as error:
            print(f"rejected: {error.read().decode()}", flush=True)
        time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    try:
        with suppress(KeyboardInterrupt):
            main()
    except OSError as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_HTTP']}: {error!r}. Is it running?") from None
