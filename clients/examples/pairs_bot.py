"""A pairs bot on ccxt. Each hour it is long the stock that has fallen behind the other, and short the other.

outcry backtest generated --stocks --short-sales -- python3 pairs_bot.py
"""

import os
import time
from decimal import Decimal
from statistics import fmean

import ccxt

SYMBOLS = ["STK001/USD", "STK002/USD"]
POSITION_VALUE = 6_000  # of each stock, in USD
CANDLES = 20
HOUR_SECONDS = 3600
START_SECOND = 2700  # of each hour: no auction runs then, so both orders fill at once


class Ledger:
    """Signed positions, and the change of the cash. It reads all trades, because a buy-in is no order of the bot."""

    def __init__(self) -> None:
        self.cash = Decimal(0)
        self.positions = dict.fromkeys(SYMBOLS, Decimal(0))
        self.next_trade = dict.fromkeys(SYMBOLS, 0)

    def update(self, client: ccxt.binance) -> None:
        for symbol in SYMBOLS:
            while trades := client.fetch_my_trades(symbol, params={"fromId": self.next_trade[symbol]}):
                for trade in (trade["info"] for trade in trades):
                    sign = 1 if trade["isBuyer"] else -1
                    self.positions[symbol] += sign * Decimal(trade["qty"])
                    self.cash -= sign * Decimal(trade["quoteQty"]) + Decimal(trade["commission"])
                    self.next_trade[symbol] = max(self.next_trade[symbol], int(trade["id"]) + 1)


def connect(base: str, key: str, secret: str) -> ccxt.binance:
    client = ccxt.binance({"apiKey": key, "secret": secret})
    urls = client.urls["api"]
    client.urls["api"] = {name: f"{base}/{url.split('/', 3)[3]}" for name, url in urls.items() if isinstance(url, str)}
    return client


def wanted_positions(client: ccxt.binance) -> dict[str, int]:
    first, second = ([candle[4] for candle in client.fetch_ohlcv(symbol, "1h", limit=CANDLES)] for symbol in SYMBOLS)
    ratios = [one / other for one, other in zip(first, second, strict=True)]
    sign = 1 if ratios[-1] < fmean(ratios) else -1
    return {SYMBOLS[0]: sign * int(POSITION_VALUE / first[-1]), SYMBOLS[1]: -sign * int(POSITION_VALUE / second[-1])}


def is_trading(client: ccxt.binance) -> bool:
    markets = client.load_markets(reload=True)
    return all(markets[symbol]["info"]["status"] == "TRADING" for symbol in SYMBOLS)


def trade(client: ccxt.binance, ledger: Ledger) -> None:
    # An order that waits in an auction is not in the ledger yet.
    if not is_trading(client) or any(client.fetch_open_orders(symbol) for symbol in SYMBOLS):
        return
    ledger.update(client)
    # The sale comes first, because its proceeds pay for the purchase.
    for symbol, wanted in sorted(wanted_positions(client).items(), key=lambda item: item[1]):
        held = int(ledger.positions[symbol])
        if held * wanted <= 0:
            client.create_order(symbol, "market", "buy" if wanted > held else "sell", abs(wanted - held))


def main() -> None:
    client = connect(os.environ["BASE_HTTP"], os.environ["KEY_A"], os.environ["SECRET_A"])
    ledger = Ledger()
    while True:
        time.sleep(HOUR_SECONDS - (time.time() - START_SECOND) % HOUR_SECONDS)
        try:
            trade(client, ledger)
        except ccxt.ExchangeError as error:
            # Margin is lacking, or the shares cannot be borrowed.
            print(f"cannot trade: {error}", flush=True)


if __name__ == "__main__":
    main()
