"""A moving-average crossover with a stop loss. It is an ordinary ccxt bot, which sleeps until the next hour.

outcry backtest BTCUSDT_1h.csv --from 2024-03-01 -- python3 crossover_bot.py
"""

import os
import time
from statistics import fmean

import ccxt

for variable in ["BASE_HTTP", "KEY_A", "SECRET_A"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

SYMBOL = os.environ.get("BUSY_SYMBOL") or os.environ.get("SYMBOL", "BTCUSDT")
FAST = int(os.environ.get("FAST", "10"))  # candles
SLOW = int(os.environ.get("SLOW", "30"))
ORDER_VALUE = 5000  # in the quote asset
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
    market = client.market(SYMBOL)
    pair = market["symbol"]
    # The last candle has only just opened.
    closes = [candle[4] for candle in client.fetch_ohlcv(pair, "1h", limit=SLOW + 2)[:-1]]
    if len(closes) <= SLOW or is_rising(closes) == is_rising(closes[:-1]):
        return
    if is_rising(closes):
        bought = client.create_market_buy_order(pair, ORDER_VALUE / closes[-1])
        if bought["status"] == "open":
            # During a stock's auction the order waits, and its shares would have no stop loss.
            client.cancel_order(bought["id"], pair)
        if not bought["filled"]:
            return
        # If the fee was paid in the base asset, the account has a little less than it bought.
        amount = min(bought["filled"], client.fetch_balance()[market["base"]]["free"])
        stop = {"stopLossPrice": bought["average"] * (1 - STOP_DISTANCE)}
        client.create_order(pair, "market", "sell", amount, None, stop)
    else:
        for order in client.fetch_open_orders(pair):
            client.cancel_order(order["id"], pair)
            client.create_market_sell_order(pair, order["amount"])


def main() -> None:
    client = connect()
    client.load_markets()
    while True:
        time.sleep(HOUR_SECONDS - time.time() % HOUR_SECONDS + 1)
        try:
            trade(client)
        except ccxt.ExchangeError as error:
            # A stock rejects orders while its market is closed.
            print(f"cannot trade: {error}", flush=True)


if __name__ == "__main__":
    try:
        main()
    except ccxt.BaseError as error:
        raise SystemExit(f"cannot use the exchange at {os.environ['BASE_HTTP']}: {error!r}. Is it running?") from None
    except KeyboardInterrupt:
        pass
