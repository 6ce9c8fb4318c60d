"""A ccxt bot for `--lockstep` that moves the clock with plain HTTP. It joins the best bid once a minute."""

import json
import os
import urllib.request

import ccxt

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A", "ADMIN_TOKEN"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")


def clock(**body: object) -> dict:
    headers = {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
    url = os.environ["BASE_HTTP"] + "/admin/v1/clock"
    return json.load(urllib.request.urlopen(urllib.request.Request(url, json.dumps(body).encode(), headers)))


def main() -> None:
    exchange = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
    urls = exchange.urls["api"].items()
    exchange.urls["api"] = {name: os.environ["BASE_HTTP"] + "/" + url.split("/", 3)[3] for name, url in urls}
    exchange.get_exceptions_by_url = lambda url, table: exchange.exceptions["spot"].get(table, {})
    now = clock(action="step")["time"]
    exchange.nonce = lambda: now
    exchange.load_markets()
    market = exchange.market(os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT"))
    symbol, amount = market["symbol"], max(0.01, market["limits"]["amount"]["min"])

    for minute in range(10):
        bid = exchange.fetch_order_book(symbol)["bids"][0][0]
        # Without an id ccxt would generate a random one, and each log would differ.
        exchange.create_order(symbol, "limit", "buy", amount, bid, {"clientOrderId": f"bid-{minute}"})
        now = clock(action="run", until=now + 60_000)["time"]
    fills = exchange.fetch_my_trades(symbol)
    print("first fill:", fills[0]["datetime"] if fills else "none")


if __name__ == "__main__":
    try:
        main()
    except (OSError, ccxt.BaseError) as error:
        raise SystemExit(f"{error}. This bot needs an exchange that runs with --market and --lockstep") from None
