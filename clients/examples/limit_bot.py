"""An ordinary ccxt bot, which knows nothing about backtests: it reads URL and key from the environment, and sleeps.
It bids below the market, and offers what it has bought at a higher price. The strategy is a placeholder.

    outcry backtest BTCUSDT_1h.csv --from 2024-03-20T18:00 --skip-idle --isolate -- python3 limit_bot.py
"""

import os
import time

import ccxt

PAIR = "BTC/USDT"
AMOUNT = 0.01
DISTANCE = 0.0001
FEE = 0.001  # a buyer pays it in BTC
PAUSE_SECONDS = 30


def connect() -> ccxt.binance:
    client = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
    base, urls = os.environ["BASE_HTTP"], client.urls["api"]
    client.urls["api"] = {name: f"{base}/{url.split('/', 3)[3]}" for name, url in urls.items() if isinstance(url, str)}
    return client


def trade(client: ccxt.binance, side: str, amount: float) -> float:
    """Rests an order behind the best price for one pause. Returns the quantity that was filled."""
    book = client.fetch_order_book(PAIR, 5)
    price = book["bids"][0][0] * (1 - DISTANCE) if side == "buy" else book["asks"][0][0] * (1 + DISTANCE)
    order = client.create_limit_order(PAIR, side, amount, price)
    print(f"{order['datetime']} {side} {order['amount']} at {order['price']}", flush=True)
    time.sleep(PAUSE_SECONDS)
    try:
        return client.cancel_order(order["id"], PAIR)["filled"]
    except ccxt.OrderNotFound:
        return client.fetch_order(order["id"], PAIR)["filled"]


def main() -> None:
    client = connect()
    position = 0.0
    while True:
        try:
            if position < AMOUNT / 2:
                position += trade(client, "buy", AMOUNT) * (1 - FEE)
            else:
                position -= trade(client, "sell", position)
        except (ccxt.BaseError, IndexError) as error:
            # The book is empty and orders are rejected while the market is closed.
            print(f"cannot trade: {error}", flush=True)
            time.sleep(PAUSE_SECONDS)


if __name__ == "__main__":
    main()
