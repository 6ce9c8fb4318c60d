"""A result warns of slippage, impact and data that is left out only where they matter."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from candles import HOUR, START, walk, write
from support.lockstep import backtest


@pytest.mark.parametrize(("funds", "is_warned"), [(10_000, True), (100_000_000, False)])
def test_a_cost_below_a_thousandth_of_the_funds_gets_no_warning(binary, tmp_path, funds, is_warned):
    # Each candle closes where it opens, so the round trip has no result but its costs.
    file = write(tmp_path / "ABCUSDT.csv", [[100.01, 115.02, 85.03, 100.01]] * 4, volumes=[1_000] * 4)
    with backtest(binary, file, f"--funds=USDT={funds}", "--fee=0", "--spread=1%", "--depth=100") as test:
        test.run(START + HOUR)
        test.order("ABCUSDT", 90)
        test.order("ABCUSDT", -90)
        warnings = " ".join(test.finish()["warnings"])
    assert ("decides this result" in warnings) == is_warned
    assert ("would have cost" in warnings) == is_warned


def test_an_impact_that_rounds_to_zero_is_left_out(binary, tmp_path, capfd):
    with backtest(binary, write(tmp_path / "ABCUSDT.csv", walk(4, 100))) as test:
        test.run(START + HOUR)
        test.order("ABCUSDT", 0.1)
        assert test.finish()["fills"] == 1
    printed = capfd.readouterr().out
    assert "Profit" in printed
    assert "Impact" not in printed


def test_extended_hours_get_a_line_and_no_warning(binary, tmp_path, capfd):
    midnights = [datetime(2024, 3, day, tzinfo=ZoneInfo("America/New_York")) for day in range(11, 16)]
    times = [midnight + timedelta(minutes=minute) for midnight in midnights for minute in range(240, 1_200, 15)]
    file = tmp_path / "ACME.csv"
    file.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *(f"{time},50,51,49,50,9000" for time in times)]))
    with backtest(binary, file, "--stocks") as test:
        assert test.finish()["warnings"] == ["The bot had no fills."]
    assert "the extended hours are left out: 60 % of the data" in capfd.readouterr().err
