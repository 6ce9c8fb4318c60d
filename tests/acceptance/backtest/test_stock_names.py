"""The symbol in the name of a stock's file, renamed headers, and what `market info` shows of a stock."""

import subprocess
from datetime import date
from pathlib import Path

import pytest
from stock_tables import DAYS, PLAY_ALL, candles, info, local, write
from support.lockstep import backtest

ROWS = [(day, 50) for day in DAYS]
INDIA = ["--hours", "Asia/Kolkata,09:15-15:30"]
TICKERS = {
    "T": "T",
    "MARUTI": "MARUTI",
    "BHARTIARTL.NS": "BHARTIARTL",
    "M&M.NS": "MM",
    "7203.T": "7203",
    "^GSPC": "GSPC",
    "F Historical Data": "F",
}
ONLY_OF_STOCKS = {"aapl.us": "AAPL", "PETR4": "PETR4", "ALL": "ALL", "GBTC": "GBTC", "HYUNDAI.NS": "HYUNDAI"}


@pytest.mark.parametrize("flags", [[], ["--stocks"], INDIA])
def test_the_name_of_a_file_gives_the_symbol(binary: Path, tmp_path: Path, flags: list[str]) -> None:
    tickers = TICKERS | ONLY_OF_STOCKS if flags else TICKERS
    for name in tickers:
        write(tmp_path, ROWS, name=name)
    with backtest(binary, tmp_path, *flags) as test:
        listed = {symbol["symbol"]: symbol["quoteAsset"] for symbol in test.get("exchangeInfo")["symbols"]}
    assert {f"{ticker}USD": "USD" for ticker in tickers.values()}.items() <= listed.items()


def test_symbols_selects_among_such_names_or_replaces_the_only_one(binary: Path, tmp_path: Path) -> None:
    paths = [write(tmp_path, [(day, price) for day in DAYS], name=name) for name, price in [("T", 20), ("MARUTI", 90)]]
    for files, symbol, price in [(paths, "T", 20), (paths[1:], "SUZUKI", 90)]:
        with backtest(binary, *files, "--stocks", "--symbols", symbol) as test:
            assert candles(test, symbol=f"{symbol}USD")[DAYS[0]][0] == price


def test_compared_runs_read_the_name_too(binary: Path, tmp_path: Path) -> None:
    path = write(tmp_path, ROWS, name="aapl")
    command = [binary, "backtest", path, "--stocks", "--lockstep", "--seeds", "2", "--", *PLAY_ALL]
    subprocess.run(command, check=True, cwd=tmp_path)


@pytest.mark.parametrize("name", ["Adj Close", "adj_close", "adjusted_close"])
def test_a_row_without_an_open_is_left_out_under_a_renamed_header(binary: Path, tmp_path: Path, name: str) -> None:
    path = write(tmp_path, [(day, 50, 50) for day in DAYS], name)
    path.write_text(path.read_text().replace(f"{DAYS[1]},50", f"{DAYS[1]},0"))
    with backtest(binary, path, "--stocks") as test:
        assert list(candles(test)) == [DAYS[0], *DAYS[2:]]


def test_info_shows_the_sessions_and_only_the_gaps_within_them(binary: Path, tmp_path: Path) -> None:
    days = write(tmp_path, ROWS)
    shown = info(binary, days, "--stocks")
    assert f"10 with sessions, from {DAYS[0]} to {DAYS[-1]} in America/New_York" in shown
    assert f"span    {DAYS[0]}T13:30:00Z" in shown
    assert "gaps    none" in shown
    assert f"span    {DAYS[0]}T03:45:00Z" in info(binary, days, *INDIA)

    times = [local(day, minute).replace(tzinfo=None) for day in DAYS for minute in range(570, 960, 30)]
    del times[3]
    shown = info(binary, write(tmp_path, [(time, 50) for time in times]), "--stocks")
    assert "are read in America/New_York" in shown
    assert "UTC" not in shown
    assert shown.count("silent from") == 1


def test_info_takes_the_flag_that_weeks_need(binary: Path, tmp_path: Path) -> None:
    path = write(tmp_path, [(date(2024, 5, day), 50) for day in range(3, 32, 7)])
    assert "from 2024-04-29 to 2024-05-31" in info(binary, path, "--stocks", "--dated-by", "last")
