"""Runs one strategy in backtesting.py and in outcry, on the same candles, and explains every difference.

The strategy buys when the fast moving average crosses above the slow one, with a stop loss below that close. It sells
when the averages cross back. Both sides must fill in the same candles, and at the prices that `REASONS` gives.
"""

import csv
import json
import random
import warnings
from collections import Counter
from dataclasses import dataclass
from datetime import datetime, timedelta
from decimal import Decimal
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

import backtesting
import pandas
from outcry.testing import Exchange, Server
from support.soak import IS_SOAK

FAST, SLOW = 10, 20
QUANTITY = 100
CASH = 100_000_000
SAMPLES = Path(backtesting.__file__).parent / "test"

# Each kind of fill, and its price in outcry. backtesting.py has no book: it uses the open or the stop price. outcry's
# smallest spread is one tick, so the open is either the bid or the ask, and half of the fills there cost one tick.
REASONS = {
    "entry": "a market order buys at the ask of the open",
    "exit": "a market order sells at the bid of the open",
    "stop": "a stop inside a candle sells at its stop price",
    "stop after a gap": "a stop that the open has passed sells at the bid of the open",
}


@dataclass
class Market:
    name: str
    file: Path
    pair: str
    interval: str
    tick: Decimal
    stop_distance: Decimal


@dataclass
class Fill:
    # The open time of its candle, in milliseconds.
    candle: int
    side: str
    price: Decimal
    kind: str = ""


def signal(closes: list[Decimal]) -> str | None:
    """The side to trade after the last of these closes. Exact sums make ties come out the same on both sides."""

    def is_above(last: list[Decimal]) -> bool:
        return sum(last[-FAST:]) * SLOW > sum(last[-SLOW:]) * FAST

    if len(closes) <= SLOW or is_above(closes) == is_above(closes[:-1]):
        return None
    return "BUY" if is_above(closes) else "SELL"


def stop_price(market: Market, close: Decimal) -> Decimal:
    return (close * (1 - market.stop_distance)).quantize(market.tick)


def exact(number: float) -> Decimal:
    return Decimal(str(float(number)))


def run_in_backtesting_py(market: Market) -> list[Fill]:
    class Crossover(backtesting.Strategy):
        def init(self) -> None:
            """The strategy has no precomputed indicators."""

        def next(self) -> None:
            closes = [exact(it) for it in self.data.Close[-SLOW - 1 :]]
            side = signal(closes)
            if side == "BUY":
                stop = stop_price(market, closes[-1])
                self.buy(size=QUANTITY, sl=float(stop), tag=stop)
            elif side == "SELL":
                self.position.close()

    candles = pandas.read_csv(market.file, index_col=0, parse_dates=True)
    with warnings.catch_warnings():
        # It warns of a position that is open at the end, which is compared too.
        warnings.simplefilter("ignore")
        strategy = backtesting.Backtest(candles, Crossover, cash=CASH).run()["_strategy"]

    def time_of(bar: int) -> int:
        return int(candles.index[bar].timestamp()) * 1000

    fills = []
    for trade in [*strategy.closed_trades, *strategy.trades]:
        fills.append(Fill(time_of(trade.entry_bar), "BUY", exact(trade.entry_price), "entry"))
        if trade.exit_bar is not None:
            price, opened = exact(trade.exit_price), exact(candles.Open.iloc[trade.exit_bar])
            kind = "stop after a gap" if opened <= trade.tag else "stop" if price == trade.tag else "exit"
            fills.append(Fill(time_of(trade.exit_bar), "SELL", price, kind))
    return fills


class Bot:
    """The strategy in outcry. It sees only what the API shows."""

    def __init__(self, market: Market, exchange: Exchange) -> None:
        self.market, self.exchange = market, exchange
        self.symbol = market.pair.replace("/", "")
        self.connection = HTTPConnection(urlsplit(exchange.server.http).netloc)
        # The best bid and ask at the open of each candle.
        self.quotes: dict[int, tuple[Decimal, Decimal]] = {}

    def run(self) -> list[Fill]:
        closes: list[Decimal] = []
        previous = self.exchange.clock.now()
        for opened in self.exchange.clock.closes(self.market.interval):
            (candle,) = self.get("klines", interval=self.market.interval, startTime=previous, limit=1)
            closes, previous = [*closes[-SLOW:], Decimal(candle[4])], opened
            best = self.get("ticker/bookTicker")
            self.quotes[opened] = Decimal(best["bidPrice"]), Decimal(best["askPrice"])
            self.trade(signal(closes), stop_price(self.market, closes[-1]))
        return [self.parse(it) for it in self.exchange.fills(self.symbol)]

    def trade(self, side: str | None, stop: Decimal) -> None:
        if side == "BUY":
            opened = self.exchange.price(self.symbol)
            self.send("BUY", type="MARKET")
            # Binance rejects a stop that would trigger immediately, where backtesting.py executes it.
            self.send("SELL", **({"type": "MARKET"} if opened <= stop else {"type": "STOP_LOSS", "stopPrice": stop}))
        elif side == "SELL" and self.exchange.cancel():
            self.send("SELL", type="MARKET")

    def send(self, side: str, **fields: Any) -> None:
        self.exchange.call("POST", "/api/v3/order", symbol=self.symbol, side=side, quantity=QUANTITY, **fields)

    def get(self, path: str, **parameters: Any) -> Any:
        self.connection.request("GET", f"/api/v3/{path}?{urlencode({'symbol': self.symbol, **parameters})}")
        return json.load(self.connection.getresponse())

    def parse(self, fill: dict[str, Any]) -> Fill:
        candle = max(it for it in self.quotes if it <= fill["time"])
        return Fill(candle, "BUY" if fill["isBuyer"] else "SELL", Decimal(fill["price"]))


def expected_price(their: Fill, bid: Decimal, ask: Decimal, tick: Decimal) -> Decimal:
    """The price in outcry, from the price in backtesting.py and the book at the open of that candle."""
    if their.kind == "stop":
        return their.price
    assert ask - bid == tick and their.price in (bid, ask), f"the book {bid} to {ask} is not at the open of {their}"
    return ask if their.side == "BUY" else bid


def compare(market: Market) -> Counter[tuple[str, bool]]:
    """Counts the fills by their kind, and by whether the prices differ."""
    theirs, quote = run_in_backtesting_py(market), market.pair.split("/")[1]
    book = {"spread": 0, "slippage": 0, "depth": QUANTITY}
    with Server(market=market.file, symbol=market.pair, **book) as server, server.exchange({quote: CASH}) as exchange:
        exchange.set_fees(maker=0, taker=0)
        bot = Bot(market, exchange)
        ours, performance = bot.run(), exchange.performance(quote)

    for their, our in zip(theirs, ours, strict=False):
        expected = Fill(their.candle, their.side, expected_price(their, *bot.quotes[their.candle], market.tick))
        assert our == expected, f"{market.name}: {REASONS[their.kind]}, so {their} should be {expected}, not {our}"
    assert len(ours) == len(theirs), f"{market.name}: {len(ours)} fills here, {len(theirs)} in backtesting.py"
    assert (performance["trades"], performance["realized"]) == (len(ours) // 2, realized(ours)), performance

    profits = f"profit {realized(ours).normalize():f} here, {realized(theirs).normalize():f} there"
    print(f"{market.name}: {len(ours)} fills in the same candles; {profits}")
    return Counter((their.kind, their.price != our.price) for their, our in zip(theirs, ours, strict=True))


def realized(fills: list[Fill]) -> Decimal:
    trades = zip(fills[::2], fills[1::2], strict=False)
    return sum(((sell.price - buy.price) * QUANTITY for buy, sell in trades), Decimal(0))


def made_up(folder: Path, seed: int) -> Market:
    """Hourly candles of a random walk. Some open far from the previous close, and some hours are missing."""
    generator, file = random.Random(seed), folder / f"seed-{seed}.csv"
    time, cents = datetime(2024, 1, 1), 100_000
    with file.open("w") as output:
        rows = csv.writer(output)
        rows.writerow(["Date", "Open", "High", "Low", "Close", "Volume"])
        for _ in range(1000):
            path = [cents + (generator.randint(-1500, 1500) if generator.random() < 0.2 else 0)]
            for _ in range(8):
                path.append(path[-1] + generator.randint(-200, 200))
            cents = path[-1]
            rows.writerow([time, *(Decimal(it).scaleb(-2) for it in (path[0], max(path), min(path), cents)), 5000])
            time += timedelta(hours=generator.choices([1, 2, 30], [95, 4, 1])[0])
    return Market(f"seed {seed}", file, "ABC/USDT", "1h", Decimal("0.01"), Decimal("0.01"))


def test_every_kind_of_fill_agrees_with_backtesting_py(binary, tmp_path, monkeypatch):
    monkeypatch.setenv("OUTCRY_BINARY", str(binary))
    markets = [
        *(made_up(tmp_path, seed) for seed in (1, 2, 3)),
        Market("GOOG, daily", SAMPLES / "GOOG.csv", "GOOG/USD", "1d", Decimal("0.01"), Decimal("0.03")),
    ]
    if IS_SOAK:
        markets.append(
            Market("EURUSD, hourly", SAMPLES / "EURUSD.csv", "EUR/USD", "1h", Decimal("0.00001"), Decimal("0.002"))
        )
    kinds = sum((compare(it) for it in markets), Counter())
    for kind, reason in REASONS.items():
        equal, different = kinds[kind, False], kinds[kind, True]
        print(f"{equal:4} equal, {different:4} one tick worse: {reason}")
        assert equal + different, f"no fill was of the kind {kind!r}"
