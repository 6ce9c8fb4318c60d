"""A moving-average crossover with a stop loss. It is an ordinary ccxt bot, which sleeps until the next hour.

outcry backtest BTCUSDT_1h.csv --from 2024-03-01 --skip-idle --isolate -- python3 crossover_bot.py
"""

import os
import time
from statistics import fmean

import ccxt

PAIR = "BTC/USDT"
FAST = int(os.environ.get("FAST", "10"))  # candles
SLOW = int(os.environ.get("SLOW", "30"))
ORDER_VALUE = 5000  # USDT
STOP_DISTANCE = 0.01
HOUR_SECONDS = 3600


def connect() -> ccxt.binance:
    client = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
    base, urls = os.environ["BASE_HTTP"], client.urls["api"]
    client.urls["api"] = {name: f"{base}/{url.split('/', 3)[3]}" for name, url in urls.items() if isinstance(url, str)}
    return client


def is_rising(closes: list[float]) -> bool:
    return fmean(closes[-FAST:]) > fmean(closes[-SLOW:])


def trade(client: ccxt.binance) -> None:
    # The last candle has only just opened.
    closes = [candle[4] for candle in client.fetch_ohlcv(PAIR, "1h", limit=SLOW + 2)[:-1]]
    if len(closes) <= SLOW or is_rising(closes) == is_rising(closes[:-1]):
        return
    if is_rising(closes):
        bought = client.create_market_buy_order(PAIR, ORDER_VALUE / closes[-1])
        # The fee was paid in BTC, so the account has a little less than it bought.
        amount = client.fetch_balance()["BTC"]["free"]
        stop = {"stopLossPrice": bought["average"] * (1 - STOP_DISTANCE)}
        client.create_order(PAIR, "market", "sell", amount, None, stop)
    else:
        for order in client.fetch_open_orders(PAIR):
            client.cancel_order(order["id"], PAIR)
            client.create_market_sell_order(PAIR, order["amount"])


def main() -> None:
    client = connect()
    while True:
        time.sleep(HOUR_SECONDS - time.time() % HOUR_SECONDS + 1)
        trade(client)


if __name__ == "__main__":
    main()
