"""A recorded stock opens and closes with an auction. Fills on random daily candles are calculated plainly."""

import random
from datetime import date, datetime, timedelta
from decimal import Decimal
from typing import NamedTuple
from zoneinfo import ZoneInfo

import pytest
from support.lockstep import Rejected, backtest

SYMBOL = "ACMEUSD"
SHARES = 10
CENT = Decimal("0.01")
FLAGS = ["--symbols", "ACME/USD", "--funds", "ACME=1000,USD=1000000", "--fee", "0"]


class Candle(NamedTuple):
    day: date
    open: Decimal
    high: Decimal
    low: Decimal
    close: Decimal


def random_candles(draw, first_day, count):
    days = [first_day + timedelta(days=number) for number in range(count)]
    close = 10_000
    for day in [day for day in days if day.weekday() < 5]:
        first = close + draw.choice([-1, 1]) * draw.randint(1, 700)
        close = first + draw.randint(-200, 200)
        cents = first, max(first, close) + draw.randint(1, 90), min(first, close) - draw.randint(1, 90), close
        yield Candle(day, *(price * CENT for price in cents))


def write(candles, folder):
    path = folder / "daily.csv"
    rows = [",".join(map(str, [*candle, 5_000_000])) for candle in candles]
    path.write_text("\n".join(["date,open,high,low,close,volume", *rows]))
    return path


def local_ms(day, clock):
    return int(datetime.fromisoformat(f"{day} {clock}").replace(tzinfo=ZoneInfo("America/New_York")).timestamp() * 1000)


def limit_price(candle, side, limit):
    """The price of a day order that was placed before the open; None if the price never passes its limit."""
    sign = 1 if side == "BUY" else -1
    if sign * (limit - candle.open) > 0:
        return candle.open
    return limit if sign * (limit - (candle.low if side == "BUY" else candle.high)) > 0 else None


def place(test, side, **terms):
    return test.signed("POST", "/api/v3/order", symbol=SYMBOL, side=side, quantity=SHARES, **terms)["orderId"]


# The first span has the beginning of summer time. The second is before the usual offsets of a calendar.
@pytest.mark.parametrize("seed, first_day", [(1, date(2024, 2, 26)), (2, date(2005, 7, 11))])
def test_each_fill_and_the_profit_equal_a_plain_calculation(binary, tmp_path, seed, first_day):
    draw = random.Random(seed)
    candles = list(random_candles(draw, first_day, 26))
    expected = {}
    with backtest(binary, write(candles, tmp_path), "--stocks", *FLAGS) as test:
        for before, candle in zip(candles, candles[1:], strict=False):
            test.run(local_ms(candle.day, "09:10"))
            # Orders of both sides could meet each other.
            side = draw.choice(["BUY", "SELL"])
            expected[place(test, side, type="MARKET", timeInForce="OPG")] = side, candle.open
            for _ in range(4):
                # A limit within the spread of the open or an extreme may or may not be reached.
                limit = draw.choice([before.close, candle.open]) + draw.randint(-250, 250) * CENT
                if all(abs(limit - price) > 3 * CENT for price in candle[1:4]):
                    order = place(test, side, type="LIMIT", timeInForce="DAY", price=limit)
                    expected[order] = side, limit_price(candle, side, limit)
            test.run(local_ms(candle.day, "15:00"))
            expected[place(test, side, type="MARKET", timeInForce="CLS")] = side, candle.close
        test.run("end")
        fills = test.signed("GET", "/api/v3/myTrades", symbol=SYMBOL)
        report = test.finish()

    for order, (_, price) in expected.items():
        own = [fill for fill in fills if fill["orderId"] == order]
        assert {Decimal(fill["price"]) for fill in own} == ({price} if price else set()), order
        assert sum(Decimal(fill["qty"]) for fill in own) == (SHARES if price else 0), order
    assert sum(price is None for _, price in expected.values()) > 5
    last = candles[-1].close
    trading = sum(SHARES * (last - price) * (1 if side == "BUY" else -1) for side, price in expected.values() if price)
    assert Decimal(report["profit"]) == trading + 1000 * (last - candles[0].open)


def test_a_stock_is_closed_at_night_and_a_pair_is_not(binary, tmp_path):
    path = write(random_candles(random.Random(3), date(2024, 3, 4), 5), tmp_path)
    night = local_ms("2024-03-05", "22:00")
    with backtest(binary, path, *FLAGS) as test:
        test.run(night)
        assert test.order(SYMBOL, SHARES)["status"] == "FILLED"
    with backtest(binary, path, "--stocks", *FLAGS) as test:
        test.run(night)
        with pytest.raises(Rejected, match="closed"):
            test.order(SYMBOL, SHARES)
