"""An ordinary ccxt bot, which knows nothing about backtests: it reads URL and key from the environment, and sleeps.
It bids below the market, and offers what it has bought at a higher price. The strategy is a placeholder.

    outcry backtest BTCUSDT_1h.csv --from 2024-03-20T18:00 -- python3 limit_bot.py
"""

import os
import time
from contextlib import suppress
from typing import Any

import ccxt

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
ORDER_VALUE = 500  # in the quote asset
DISTANCE = 0.0001
PAUSE_SECONDS = 30


def connect() -> ccxt.binance:
    client = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
    base, urls = os.environ["BASE_HTTP"], client.urls["api"]
    client.urls["api"] = {name: f"{base}/{url.split('/', 3)[3]}" for name, url in urls.items() if isinstance(url, str)}
    return client


def trade(client: ccxt.binance, market: dict[str, Any], position: float) -> None:
    """Rests an order behind the best price for one pause: a bid without a position, and otherwise an offer."""
    book = client.fetch_order_book(market["symbol"], 5)
    side, price = "buy", book["bids"][0][0] * (1 - DISTANCE)
    amount = max(ORDER_VALUE / price, market["limits"]["amount"]["min"])
    if position >= amount / 2:
        side, price = "sell", book["asks"][0][0] * (1 + DISTANCE)
        amount = position
    order = client.create_limit_order(market["symbol"], side, amount, price)
    print(f"{order['datetime']} {side} {order['amount']} at {order['price']}", flush=True)
    time.sleep(PAUSE_SECONDS)
    # It may have been filled.
    with suppress(ccxt.OrderNotFound):
        client.cancel_order(order["id"], market["symbol"])


def main() -> None:
    client = connect()
    client.load_markets()
    market = client.market(SYMBOL)

    def balance() -> float:
        return float(client.fetch_balance()["total"].get(market["base"], 0))

    first_balance = balance()
    while True:
        try:
            trade(client, market, balance() - first_balance)
        except (ccxt.BaseError, IndexError) as error:
            # The book is empty and orders are rejected while the market is closed.
            print(f"cannot trade: {error}", flush=True)
            time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    try:
        main()
    except ccxt.BaseError as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_HTTP']}: {error!r}. Is it running?") from None
    except KeyboardInterrupt:
        pass
