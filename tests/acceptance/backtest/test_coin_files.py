"""The periods and the volumes of a coin's candles, as pandas and the sites about coins write them."""

import subprocess
from collections.abc import Iterable
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from stock_tables import DAYS, PLAY_ALL, candles, convert, info, local, ms, refusal, write
from support.lockstep import backtest

DAY = timedelta(days=1)
MONTHS = [date(2023, month, 1) for month in range(1, 9)]
MONTH_ENDS = [date(2023, month + 1, 1) - DAY for month in range(1, 9)]
MONDAYS = [date(2023, 1, 2) + timedelta(weeks=number) for number in range(8)]
ALL_DAYS = [date(2024, 3, 1) + number * DAY for number in range(14)]
DOLLARS = 50_000_000


def numbered(times: Iterable[Any]) -> list[tuple[Any, int]]:
    return [(time, 100 + 10 * number) for number, time in enumerate(times)]


def shifted(days: list[date], count: int) -> list[date]:
    return [day + count * DAY for day in days]


def coin(folder: Path, times: Iterable[Any], name: str = "BTCUSDT") -> Path:
    return write(folder, numbered(times), name=name)


def klines(binary: Path, interval: str, *arguments: str | Path, symbol: str = "BTCUSDT") -> list[Any]:
    with backtest(binary, *arguments) as test:
        test.run("end")
        rows: list[Any] = test.get("klines", symbol=symbol, interval=interval, limit=1000)
    return rows


def opens(binary: Path, interval: str, *arguments: str | Path, symbol: str = "BTCUSDT") -> dict[date, Decimal]:
    with backtest(binary, *arguments) as test:
        return {day: prices[0] for day, prices in candles(test, interval, symbol).items()}


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("time", ["", " 23:59:59"])
def test_months_play_alike_by_their_first_and_their_last_day(
    binary: Path, tmp_path: Path, time: str, is_converted: bool
) -> None:
    expected = klines(binary, "1d", coin(tmp_path, MONTHS))
    path = coin(tmp_path, [f"{day}{time}" for day in MONTH_ENDS])
    assert klines(binary, "1d", convert(binary, path) if is_converted else path) == expected


@pytest.mark.parametrize("zone", ["Asia/Tokyo", "America/New_York"])
def test_a_month_that_is_dated_by_a_local_midnight_has_no_gap(binary: Path, tmp_path: Path, zone: str) -> None:
    shown = info(binary, coin(tmp_path, [local(day, 0, zone) for day in MONTH_ENDS]))
    assert f"span    {local(MONTHS[0], 0, zone).astimezone(UTC):%FT%T}Z" in shown
    assert "gaps    none" in shown


@pytest.mark.parametrize("first, step", [(date(2024, 1, 28), 30), (date(2022, 1, 1), 30), (date(2024, 1, 1), 28)])
def test_rows_with_a_constant_step_are_no_months(binary: Path, tmp_path: Path, first: date, step: int) -> None:
    shown = info(binary, coin(tmp_path, [first + number * step * DAY for number in range(12)]))
    assert f"span    {first}T00:00:00Z" in shown
    assert "gaps    none" in shown


def test_months_give_way_to_days_that_cover_a_part_of_them(binary: Path, tmp_path: Path) -> None:
    days = write(tmp_path, [(MONTHS[0] + number * DAY, 100) for number in range(10)], name="BTCUSDT-1d")
    shown = info(binary, days, coin(tmp_path, MONTH_ENDS))
    assert "silent from 2023-01-10T23:59:59.999Z to 2023-02-01T00:00:00Z" in shown


@pytest.mark.parametrize("offset, dated_by", [(6, "last"), (4, "last"), (-1, "first"), (3, "first")])
def test_weeks_need_a_flag_unless_they_begin_on_monday(
    binary: Path, tmp_path: Path, offset: int, dated_by: str
) -> None:
    dates = shifted(MONDAYS, offset)
    path = coin(tmp_path, dates)
    assert "`--dated-by first` or `--dated-by last`" in refusal(binary, path)
    days = opens(binary, "1d", path, "--dated-by", dated_by)
    firsts = shifted(dates, -6) if dated_by == "last" else dates
    assert days == {first + number * DAY: price for first, price in numbered(firsts) for number in range(7)}


def test_the_weeks_of_exchanges_and_of_yahoo_need_no_flag(binary: Path, tmp_path: Path) -> None:
    assert opens(binary, "1w", coin(tmp_path, MONDAYS)) == dict(numbered(MONDAYS))
    thursdays = shifted(MONDAYS, 3)
    of_kraken = coin(tmp_path, [ms(local(day, 0, "UTC")) // 1000 for day in thursdays])
    of_yahoo = write(tmp_path, [(day, price, price) for day, price in numbered(thursdays)], "Adj Close", "BTC-USD")
    for path in [of_kraken, of_yahoo]:
        assert f"span    {thursdays[0]}T00:00:00Z" in info(binary, path)


def test_the_flag_moves_only_the_symbol_that_needs_it(binary: Path, tmp_path: Path) -> None:
    paths = [coin(tmp_path, shifted(MONDAYS, 6)), coin(tmp_path, MONDAYS, "ETHUSDT")]
    for symbol in ["BTCUSDT", "ETHUSDT"]:
        assert opens(binary, "1w", *paths, "--dated-by", "last", symbol=symbol) == dict(numbered(MONDAYS))
    command = [binary, "backtest", *paths, "--dated-by", "last", "--lockstep", "--seeds", "2", "--", *PLAY_ALL]
    subprocess.run(command, check=True, cwd=tmp_path)


@pytest.mark.parametrize("is_converted", [False, True])
def test_weeks_with_close_times_stay_where_they_are(binary: Path, tmp_path: Path, is_converted: bool) -> None:
    sundays = shifted(MONDAYS, -1)
    rows = [(day, price, f"{day + 6 * DAY} 23:59:59") for day, price in numbered(sundays)]
    path = write(tmp_path, rows, "close_time", "BTCUSDT")
    path = convert(binary, path) if is_converted else path
    for flags in [[], ["--dated-by", "last"]]:
        assert f"span    {sundays[0]}T00:00:00Z" in info(binary, path, *flags)


def test_years_and_pairs_of_weeks_can_be_dated_by_their_last_day(binary: Path, tmp_path: Path) -> None:
    years = coin(tmp_path, [date(year, 12, 31) for year in range(2017, 2024)])
    assert "span    2017-01-01T00:00:00Z to 2023-12-31" in info(binary, years)
    fortnights = coin(tmp_path, [date(2023, 1, 15) + timedelta(weeks=2 * number) for number in range(8)])
    assert "--dated-by" in refusal(binary, fortnights)
    assert "span    2023-01-02T00:00:00Z" in info(binary, fortnights, "--dated-by", "last")


def test_a_day_that_has_its_last_second_keeps_its_date(binary: Path, tmp_path: Path) -> None:
    assert opens(binary, "1d", coin(tmp_path, [f"{day} 23:59:59" for day in ALL_DAYS])) == dict(numbered(ALL_DAYS))


def test_hours_that_are_dated_by_their_end_follow_the_flag(binary: Path, tmp_path: Path) -> None:
    hours = [datetime(2024, 3, 1, hour, tzinfo=UTC) for hour in range(9)]
    expected = klines(binary, "15m", coin(tmp_path, hours[:-1]))
    assert klines(binary, "15m", coin(tmp_path, hours[1:]), "--dated-by", "last") == expected


def with_volumes(folder: Path, name: str, header: str, days: list[date], price: str, more: str) -> Path:
    path = folder / f"{name}.csv"
    lines = [f"{day},{price},{price},{price},{price},{DOLLARS},{more}" for day in days]
    path.write_text("\n".join([f"date,open,high,low,close,{header}", *lines]))
    return path


@pytest.mark.parametrize("price", ["0.0002", "250"])
@pytest.mark.parametrize("header", ["volume,marketCap", "Volume USD,Market Cap", "total_volume,market_cap_usd"])
def test_a_volume_beside_a_capitalization_is_in_the_quote_currency(
    binary: Path, tmp_path: Path, header: str, price: str
) -> None:
    path = with_volumes(tmp_path, "MADE", header, ALL_DAYS, price, "900000000")
    assert Decimal(klines(binary, "1d", path, symbol="MADEUSD")[3][5]) == DOLLARS / Decimal(price)


@pytest.mark.parametrize(
    "header, more, days, flags",
    [
        ("Volume MADE,Market Cap", "9", ALL_DAYS, []),
        ("volume,value,Market Cap", f"{DOLLARS * 250},9", ALL_DAYS, []),
        ("volume,Market Cap", "9", ALL_DAYS, ["--table", "candles,ignore=Market Cap"]),
        ("volume,Market Cap", "9", DAYS, []),
        ("volume,Market Cap", "9", DAYS[:5], ["--stocks"]),
    ],
    ids=["by its name", "by the value", "as stated", "without weekends", "of a stock"],
)
def test_a_volume_that_counts_units_stays(
    binary: Path, tmp_path: Path, header: str, more: str, days: list[date], flags: list[str]
) -> None:
    path = with_volumes(tmp_path, "MADE", header, days, "250", more)
    assert Decimal(klines(binary, "1d", path, *flags, symbol="MADEUSD")[3][5]) == DOLLARS


def test_the_number_of_a_currency_is_no_symbol(binary: Path, tmp_path: Path) -> None:
    for name in ["Made Up", "TRON"]:
        name += "_3_1_2024-3_15_2024_historical_data_coinmarketcap"
        with_volumes(tmp_path, name, "volume,marketCap,name", ALL_DAYS, "250", "900000000,2781")
    shown = info(binary, tmp_path)
    assert "(MADEUP/USD)" in shown
    assert "(TRON/USD)" in shown
