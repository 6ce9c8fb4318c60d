"""A strategy earns no more on hourly candles than on the minutes that they are made of, or the report warns.

OUTCRY_MINUTE_CANDLES can name a folder with real data in place of random walks: SOLUSDT.csv and ETHUSDT.csv with the
same whole hours of 1m candles, and marks.csv for SOLUSDT. All have the columns of `markets.HEADER`.
"""

import os

import numpy as np
import pytest
from support.lockstep import futures_backtest
from markets import HOUR, MINUTE, candles, marks_of, merged, walks, write
from strategies import OTHER, STRATEGIES, SYMBOL, Hour, basis, bracket, close_all, pairs
from support.soak import IS_SOAK

HOURS, MOVES = 480, 60
STANDARD_ERRORS_MAX = 3
# A long run tries all strategies.
FEW_STRATEGIES = [bracket]


@pytest.fixture(scope="module")
def market():
    if folder := os.environ.get("OUTCRY_MINUTE_CANDLES"):
        return {it: np.loadtxt(f"{folder}/{it}.csv", delimiter=",", skiprows=1) for it in (SYMBOL, OTHER, "marks")}
    first, second = walks(4, HOURS, 60 * MOVES)
    marks = candles(marks_of(first), 8 * 60 * MOVES, 8 * HOUR)
    return {SYMBOL: candles(first, MOVES, MINUTE), OTHER: candles(second, MOVES, MINUTE), "marks": marks}


def play(binary, folder, market, strategy, minutes):
    """Returns the profit of each hour, and the report."""
    symbols = [SYMBOL, OTHER] if strategy is pairs else [SYMBOL]
    arguments = [write(folder / f"{it}.csv", merged(market[it], minutes)) for it in symbols]
    if strategy is basis:
        arguments += ["--mark", write(folder / f"marks/{SYMBOL}.csv", market["marks"])]
    balances = [10_000]
    with futures_backtest(binary, *arguments) as test:
        for hour in market[SYMBOL][:-60:60, 0]:
            test.run(int(hour) + HOUR // 2)
            strategy(Hour(test))
            test.run(int(hour) + HOUR)
            close_all(test)
            balances.append(float(test.signed("GET", "v3/balance")[0]["balance"]))
        return np.diff(balances), test.finish()


@pytest.mark.parametrize("strategy", STRATEGIES if IS_SOAK else FEW_STRATEGIES)
def test_hours_are_no_better_than_minutes(binary, tmp_path, market, strategy):
    (fine, _), (coarse, report) = (play(binary, tmp_path, market, strategy, minutes) for minutes in (1, 60))
    error = (coarse - fine).std() * len(fine) ** 0.5
    warns = any("Use finer data" in it for it in report["warnings"])
    name = strategy.__name__.replace("_", " ")
    print(f"| {name} | {fine.sum():.0f} | {coarse.sum():.0f}{' (warns)' * warns} | {error:.0f} |")
    assert report["fills"] > 100
    assert coarse.sum() - fine.sum() < STANDARD_ERRORS_MAX * error or warns
