"""Each fill, candle and figure of a recorded stock equals a plain calculation, whatever its file and its hours."""

import itertools
import json
import random
import subprocess
import sys
from datetime import UTC, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from zoneinfo import ZoneInfo

import pytest
from stock_files import CENT, MARKETS, MINUTE_MS, MINUTES, Recording
from support.lockstep import backtest

PACKAGES = Path(__file__).parents[3] / "packages"
SYMBOL = "ACMEUSD"
SHARES = 10
HELD = 1000
CASH = 1_000_000
FLAGS = ["--funds", f"ACME={HELD},USD={CASH}", "--fee", "0", "--spread", "0", "--slippage", "0", "--depth", "100000"]
# A taker pays the spread, which is one tick.
SPREAD = CENT


def cases():
    draw = random.Random(124)
    for seed, (market, interval) in enumerate(itertools.product(MARKETS, [*MINUTES, "1d", "1w"])):
        hours = ["extended", "regular", "broken"][(seed + seed // 6) % 3] if interval in MINUTES else "regular"
        is_thin = interval in MINUTES and draw.random() < 0.5
        yield seed, market, interval, hours, is_thin, draw.random() < 0.5, draw.random() < 0.5


def move(test, draw, until):
    """Moves the clock in one of the ways that play all prices."""
    way = draw.choice(["until", "for", "speed", "step"])
    if way == "step":
        for _ in range(20):
            if (test.clock(action="pause")["next"] or until) < until:
                test.clock(action="step")
    if way == "for":
        test.clock(action="run", **{"for": until - test.now})
    test.clock(action="run", until=until, **({"speed": "1000000"} if way == "speed" else {}))


def place_orders(test, draw, period, is_thin):
    """Returns each order with its kind and its price. All have one side, so that they cannot meet each other."""
    side = draw.choice(["BUY", "SELL"])
    sign = 1 if side == "BUY" else -1
    opening, high, low, _ = period.prices
    worst, best = (high, low) if side == "BUY" else (low, high)
    orders = [("market", None, {"type": "MARKET"})]
    if not is_thin:
        orders.append(("market", None, {"type": "MARKET", "timeInForce": "OPG"}))
    for limit in [worst + sign * 3, best + sign * 3 * CENT, best - sign * 3 * CENT]:
        orders.append(("limit", limit, {"type": "LIMIT", "timeInForce": "GTC", "price": limit}))
    last = Decimal(test.get("ticker/price", symbol=SYMBOL)["price"])
    for stop in [worst - sign * 3 * CENT, worst + sign * 3 * CENT]:
        if sign * (stop - last) > 0 and sign * (stop - opening) > 0 and last:
            orders.append(("stop", stop, {"type": "STOP_LOSS", "stopPrice": stop}))
    return {place(test, side, terms): (period, sign, kind, price) for kind, price, terms in orders}, side


def place(test, side, terms):
    return test.signed("POST", "/api/v3/order", symbol=SYMBOL, side=side, quantity=SHARES, **terms)["orderId"]


def check_order(order, fills, interval, is_thin):
    period, sign, kind, price = order
    opening, high, low, close = period.prices
    prices = {Decimal(fill["price"]) for fill in fills}
    is_filled = True
    if kind == "limit":
        # The market order uses up the volume of a thin opening.
        with_volume = period.bars[1:] if is_thin else period.bars
        is_filled = any(sign * (price - (bar.low if sign > 0 else bar.high)) > 0 for bar in with_volume)
    elif kind == "stop":
        is_filled = sign * ((high if sign > 0 else low) - price) >= 0
    assert sum(Decimal(fill["qty"]) for fill in fills) == SHARES * is_filled, (kind, sign, price, period.bars[0])
    if kind == "close":
        assert prices == {close}
        return
    if not is_thin and (kind == "market" or (kind == "limit" and sign * (price - opening) > 0)):
        assert prices == {opening}
    for fill in fills:
        paid = Decimal(fill["price"])
        assert any(fill["time"] in session for session in period.sessions)
        index = next(index for index, bar in enumerate(period.bars) if fill["time"] in bar.time)
        # Between two trades, an order is filled at its limit.
        bars = period.bars[max(index - (interval == "trades"), 0) : index + 1]
        margin = 0 if kind == "limit" else SPREAD
        assert min(bar.low for bar in bars) - margin <= paid <= max(bar.high for bar in bars) + margin
        if kind == "limit":
            assert sign * (price - paid) >= 0
            assert paid == price or sign * (price - bars[-1].open) > 0
        elif kind == "stop":
            expected = price if sign * (price - bars[-1].open) > 0 else bars[-1].open
            assert abs(paid - expected) <= SPREAD


def check_candle(test, market, period, interval):
    """A fill of the bot may lie a spread outside."""
    offset = datetime.fromtimestamp(period.sessions[0].start // 1000, ZoneInfo(market.zone)).utcoffset()
    query = {"interval": "1w" if interval == "1w" else "1d", "timeZone": offset // timedelta(hours=1), "limit": 1000}
    rows = test.get("klines", symbol=SYMBOL, **query)
    row = next(row for row in rows if row[0] <= period.sessions[0].start <= row[6])
    for shown, expected in zip(row[1:5], period.prices, strict=True):
        assert abs(Decimal(shown) - expected) <= SPREAD, (period.day, row)


def utc_text(ms):
    return datetime.fromtimestamp(ms // 1000, UTC).strftime("%Y-%m-%dT%H:%M")


@pytest.mark.parametrize("seed, name, interval, hours, is_thin, has_from, has_to", list(cases()))
def test_fills_candles_and_figures(binary, tmp_path, seed, name, interval, hours, is_thin, has_from, has_to):
    draw = random.Random(seed)
    market = MARKETS[name]
    recording = Recording(draw, market, interval, hours, is_thin)
    known = recording.periods[: -1 if has_to else None]
    played = known[2 if has_from else 0 :]
    flags = [*recording.flags, *FLAGS]
    flags += ["--from", utc_text(market.ms(played[0].day, "00:00"))] if has_from else []
    flags += ["--to", utc_text(played[-1].sessions[-1].stop + 180 * MINUTE_MS)] if has_to else []
    orders = {}
    with backtest(binary, recording.write(tmp_path), *flags) as test:
        # Without --from, the run begins with the first price.
        for period in played[0 if has_from else 1 :]:
            move(test, draw, period.sessions[0].start - 10 * MINUTE_MS)
            if test.signed("GET", "/api/v3/openOrders"):
                test.signed("DELETE", "/api/v3/openOrders", symbol=SYMBOL)
            placed, side = place_orders(test, draw, period, is_thin)
            move(test, draw, period.sessions[-1].stop + MINUTE_MS)
            for_close = place(test, side, {"type": "MARKET", "timeInForce": "CLS"})
            orders |= placed | {for_close: (period, 0, "close", None)}
        test.run("end")
        for period in known:
            check_candle(test, market, period, interval)
        fills = test.signed("GET", "/api/v3/myTrades", symbol=SYMBOL, limit=1000)
        report = test.finish()

    for number, order in orders.items():
        check_order(order, [fill for fill in fills if fill["orderId"] == number], interval, is_thin)
    first = played[0].bars[0].open
    last = played[-1].bars[-1].close
    gains = [Decimal(fill["qty"]) * (last - Decimal(fill["price"])) * (1 if fill["isBuyer"] else -1) for fill in fills]
    assert Decimal(report["startValue"]) == CASH + HELD * first
    assert Decimal(report["profit"]) == sum(gains) + HELD * (last - first)
    for false_warning in ["delisted", "without any volume", "calendar is closed", "--timezone", "--hours"]:
        assert false_warning not in str(report["warnings"])


PYTHON_BOT = """
import sys
from outcry.testing import connect
exchange = connect()
for _ in exchange.clock.closes(sys.argv[1]):
    exchange.call("POST", "/api/v3/order", symbol="ACMEUSD", side="BUY", type="MARKET", quantity="1")
"""
NODE_BOT = f"""
import {{ connect }} from '{PACKAGES / "npm/testing.js"}';
const exchange = await connect();
for await (const _ of exchange.clock.closes(process.argv[1])) {{
  await exchange.call('POST', '/api/v3/order', {{ symbol: 'ACMEUSD', side: 'BUY', type: 'MARKET', quantity: '1' }});
}}
"""
BOTS = {
    "python": ["env", f"PYTHONPATH={PACKAGES / 'python/src'}", sys.executable, "-c", PYTHON_BOT],
    "node": ["node", "--input-type=module", "-e", NODE_BOT],
}


@pytest.mark.parametrize("language", BOTS)
@pytest.mark.parametrize(
    "name, interval, hours, pause",
    [
        ("new-york", "1d", "regular", "1d"),
        ("new-york", "5m", "extended", "1d"),
        ("new-york", "5m", "broken", "15m"),
        ("new-york", "1d", "regular", "4h"),
        ("tokyo", "1d", "regular", "1d"),
        ("tokyo", "30m", "extended", "1h"),
        ("berlin", "1w", "regular", "1w"),
        ("sydney", "trades", "extended", "1d"),
    ],
)
def test_a_bot_trades_wherever_the_clock_pauses(binary, tmp_path, language, name, interval, hours, pause):
    recording = Recording(random.Random(5), MARKETS[name], interval, hours, is_thin=False)
    command = [binary, "backtest", recording.write(tmp_path), *recording.flags, *FLAGS, "--lockstep", "--json", "-"]
    # A rejected order fails the bot.
    ran = subprocess.run([*command, "--", *BOTS[language], pause], stdout=subprocess.PIPE, check=True, cwd=tmp_path)
    report = json.loads(ran.stdout)
    prices = [Decimal(fill["price"]) for fill in report["fillList"]]
    if pause in ("1d", "1w"):
        assert prices == [period.bars[0].open for period in recording.periods[1:]]
    else:
        assert len(prices) > len(recording.periods)
