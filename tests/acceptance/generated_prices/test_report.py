"""The figures that say how far a result on candles can be trusted."""

import numpy as np
import pytest
from support.lockstep import futures_backtest
from markets import HOUR, MINUTE, START, candles, walks, write

ROWS = candles(walks(5, 48, 300)[0], 300, HOUR)


def report_of(binary, folder, act):
    with futures_backtest(binary, write(folder / "BTCUSDT.csv", ROWS)) as test:
        for hour, row in enumerate(ROWS[1:-1], 1):
            test.run(START + hour * HOUR)
            act(test, row)
        return test.finish()


def test_a_profit_from_knowing_the_close_disappears_at_the_recorded_prices(binary, tmp_path):
    def act(test, row):
        test.run(test.now + 30 * MINUTE)
        direction = np.sign(row[4] - test.price("BTCUSDT"))
        test.order("BTCUSDT", direction)
        test.run(test.now + 30 * MINUTE - 1)
        test.order("BTCUSDT", -direction)

    report = report_of(binary, tmp_path, act)
    costs = float(report["fees"]) + float(report["slippage"])
    assert float(report["profit"]) > 0
    assert float(report["revaluedProfit"]) == pytest.approx(-costs)
    assert (report["revaluedFills"], report["fills"]) == (46, 92)
    assert "Use finer data" in report["warnings"][0]


def test_orders_at_the_open_need_no_generated_price(binary, tmp_path):
    def act(test, row):
        test.order("BTCUSDT", 0.1)
        test.order("BTCUSDT", -0.1, type="LIMIT", timeInForce="GTC", price=f"{row[1] + 10:.2f}")

    report = report_of(binary, tmp_path, act)
    assert (report["revaluedFills"], report["revaluedProfit"]) == (0, report["profit"])
    assert report["sharpeRatio"] is None, "two days say nothing about a year"
    profits = np.array([it["profit"] for it in report["tradeList"]], float)
    assert float(report["profitFactor"]) == pytest.approx(profits[profits > 0].sum() / -profits[profits < 0].sum())


def test_the_sharpe_ratio_is_that_of_the_equity_curve(binary, tmp_path):
    rows = candles(walks(5, 48, 300)[0], 300, 24 * HOUR)
    with futures_backtest(binary, write(tmp_path / "BTCUSDT.csv", rows)) as test:
        test.order("BTCUSDT", 0.1)
        report = test.finish()
    values = np.array([10_000] + [it["value"] for it in report["equity"]], float)
    returns = values[1:] / values[:-1] - 1
    sharpe_ratio = returns.mean() / returns.std(ddof=1) * 365**0.5
    assert float(report["sharpeRatio"]) == pytest.approx(sharpe_ratio, rel=0.01)
