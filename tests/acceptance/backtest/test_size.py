"""The share of the volume and the estimated impact, against a calculation from the files and the list of fills."""

import gzip
import json
import math
import sys
from itertools import groupby
from pathlib import Path

import pytest
from candles import DAY, HOUR, START, walk, write
from support.commands import run
from support.external import recording
from support.lockstep import backtest, futures_backtest

FUNDS = "--funds=USDT=100000000"


def expected(fills, volume, low, high):
    """The share, the low and the high estimate of one hour."""

    def cost(part):
        signed = [(float(fill["quantity"]) * (1 if fill["side"] == "BUY" else -1), fill) for fill in part]
        value = sum(quantity * float(fill["price"]) for quantity, fill in signed)
        share = sum(quantity for quantity, _ in signed) / volume
        return 2 / 3 * math.log(high / low) * math.sqrt(math.pi / 8) * math.sqrt(abs(share)) * abs(value)

    law = max(cost(fills), sum(cost(part) for _, part in groupby(fills, lambda fill: fill["side"])))
    paid = max(sum(float(fill["slippage"]) for fill in fills), 0)
    return sum(float(fill["quantity"]) for fill in fills) / volume, max(law / 2 - paid, 0), max(law - paid, 0)


def assert_figures(report, hours):
    shares, lows, highs = zip(*hours, strict=True)
    found = [float(report[name]) for name in ("maxVolumeShare", "impactLow", "impactHigh")]
    assert found == pytest.approx([max(shares), sum(lows), sum(highs)], rel=0.01)
    assert found[2] > 0


@pytest.mark.parametrize(("start", "length"), [(backtest, HOUR), (futures_backtest, HOUR), (backtest, DAY)])
def test_slices_on_candles(binary, tmp_path, start, length):
    paths = walk(8, 100, 0.03)
    volumes = [1_000 + 100 * index for index in range(8)]
    with start(binary, write(tmp_path / "ABCUSDT.csv", paths, length, volumes), FUNDS, "--depth=100") as test:
        for step in range(30):
            test.run(START + 3 * length + step * length // 10 + 1_000)
            test.order("ABCUSDT", 30 if step < 24 else -20)
        report = test.finish()
    by_candle = groupby(report["fillList"], lambda fill: (fill["time"] - START) // length)
    hours = [expected(list(fills), volumes[at], min(paths[at]), max(paths[at])) for at, fills in by_candle]
    assert_figures(report, hours)
    assert "23.08 % of the market's volume in ABCUSDT" in report["warnings"][0]
    assert report["symbols"][0]["maxVolumeShareTime"] == START + 3 * length
    assert report["symbols"][0]["source"] == "recorded"


def test_slices_and_a_deep_order_on_a_real_book(binary):
    file = recording("binance-hftbacktest/spot_btcusdt_20240808.gz")
    with backtest(binary, file, FUNDS) as test:
        began = test.now
        for second in range(5, 200):
            test.run(began + 1_000 * second)
            test.order("BTCUSDT", 0.3)
        report = test.finish()
    lines = [line.split(" ", 1) for line in gzip.decompress(file.read_bytes()).decode().splitlines()]
    trades = [json.loads(text)["data"] for time, text in lines if "@trade" in text and int(time) >= began * 10**6]
    prices = [float(trade["p"]) for trade in trades]
    volume = sum(float(trade["q"]) for trade in trades)
    assert_figures(report, [expected(report["fillList"], volume, min(prices), max(prices))])
    assert "known depth" not in str(report["warnings"])
    with backtest(binary, file, FUNDS) as test:
        test.run(began + 200_000)
        test.order("BTCUSDT", 400)
        assert "into a book that is known for" in str(test.finish()["warnings"])


@pytest.mark.parametrize(
    ("levels", "quantity", "warning"),
    [(1, 5, None), (1, 6, "beyond the best price"), (3, 15, None), (3, 16, "used up a side")],
)
def test_an_order_beyond_the_recorded_levels(binary, tmp_path, levels, quantity, warning):
    names = "".join(f",bid{level},bid_qty{level},ask{level},ask_qty{level}" for level in range(levels))
    rows = [
        f"{START + 1_000 * row}" + "".join(f",{99 - row - level},5,{101 + row + level},5" for level in range(levels))
        for row in range(1, 9)
    ]
    (tmp_path / "ABCUSDT.csv").write_text("\n".join([f"time{names}", *rows, ""]))
    with backtest(binary, tmp_path / "ABCUSDT.csv") as test:
        test.run(START + 5_000)
        test.order("ABCUSDT", quantity)
        report = test.finish()
    assert (warning in str(report["sizeWarnings"])) if warning else not report["sizeWarnings"]
    assert report["impactHigh"] is None


def test_a_comparison_marks_the_large_row(binary, tmp_path):
    file = write(tmp_path / "ABCUSDT_1h.csv", walk(8, 100, 0.03), volumes=[300] * 8)
    bot = [sys.executable, Path(__file__).with_name("buying_bot.py")]
    printed = run(binary, "backtest", file, "--lockstep", "--vary=SIZE=0.06,50", "--vary=ENTRY=2", "--", *bot)
    assert [line.split()[0] for line in printed.splitlines() if line.endswith("TOO LARGE")] == ["50"]
