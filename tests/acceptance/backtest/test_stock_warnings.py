"""What a backtest of stocks says about dividends, splits, other exchanges and the end of the data."""

import json
import re
import shlex
import subprocess
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal
from zoneinfo import ZoneInfo

import pytest
from support.lockstep import Rejected, backtest

DAYS = [day for day in (date(2024, 3, 11) + timedelta(days=number) for number in range(12)) if day.weekday() < 5]
FUNDS = ["--funds", "ACME=100,USD=1"]
YAHOO = "Adj Close,Dividends,Stock Splits"


def write(folder, rows, more="", name="ACME"):
    """A row has a time, one price, and the further cells."""
    lines = [",".join(map(str, [time, price, price, price, price, 9000, *cells])) for time, price, *cells in rows]
    path = folder / f"{name}.csv"
    path.write_text("\n".join([f"Date,Open,High,Low,Close,Volume,{more}".rstrip(","), *lines]))
    return path


def around(before, on, after):
    """Something happens on the sixth day."""
    return [(day, *cells) for day, cells in zip(DAYS, [before] * 5 + [on] + [after] * 4, strict=True)]


def hold(binary, *arguments):
    with backtest(binary, *arguments) as test:
        report = test.finish()
    return Decimal(report["profit"]), " ".join(report["warnings"])


@pytest.mark.parametrize(
    "columns, rows, missing",
    [
        (YAHOO, around((50, 48, 0, 0), (48, 48, 2, 0), (48, 48, 0, 0)), "200.00"),
        (YAHOO, around((50, 48, 0, 0), (48, 48, 2, 0), (48, 48, 0, 0))[::-1], "200.00"),
        ("Adj Close", around((50, 48), (48, 48), (48, 48)), "200.00"),
        ("dividend", around((50, 0), (48, 2), (48, 0)), "200.00"),
        ("split", around((50, 1), (40, "5:4"), (40, 1)), "1,000.00"),
        ("split", around((50, 1), (25, 2), (25, 1)), "2,500.00"),
        ("split", around((5, 1), (50, 0.1), (50, 1)), "-4,500.00"),
    ],
)
def test_what_a_holder_misses_is_named_and_adjust_includes_it(binary, tmp_path, columns, rows, missing):
    path = write(tmp_path, rows, columns)
    profit, warnings = hold(binary, path, "--stocks", *FUNDS)
    assert profit == -Decimal(missing.replace(",", ""))
    assert (f"too high by {missing[1:]} USD" if missing.startswith("-") else f"lacks {missing} USD") in warnings
    assert str(DAYS[5]) in warnings
    assert ("not real" in warnings) == missing.startswith("-")

    profit, warnings = hold(binary, path, "--stocks", "--adjust", *FUNDS)
    assert profit == 0
    assert "split" not in warnings
    for flags in [["--from", str(DAYS[5]), *FUNDS], ["--to", str(DAYS[5]), *FUNDS], []]:
        assert "The profit" not in hold(binary, path, "--stocks", *flags)[1]


@pytest.mark.parametrize(
    "columns, rows",
    [
        ("Dividends,Stock Splits", around((48, 0, 0), (48, 2, 0), (48, 0, 0))),
        ("Dividends,Stock Splits", around((48.12345, 0, 0), (47, 2, 0), (48.12345, 0, 0))),
        (YAHOO, around((48, 47, 0, 0), (48, 47, 0, 7), (48, 47, 0, 0))),
        (YAHOO, around((50, 50, 0, 0), (49, 49, 0, 1.03), (50, 50, 0, 0))),
    ],
)
def test_adjusted_prices_stay_as_they_are(binary, tmp_path, columns, rows):
    for flags in [[], ["--adjust"]]:
        profit, warnings = hold(binary, write(tmp_path, rows, columns), "--stocks", *FUNDS, *flags)
        assert profit == 0
        assert "split" not in warnings


def local(day, minute, zone):
    return datetime.combine(day, datetime.min.time(), ZoneInfo(zone)) + timedelta(minutes=minute)


def noon_ms(day):
    return int(local(day, 720, "America/New_York").timestamp() * 1000)


WITH_HOLIDAY = [date(2024, 3, 25) + timedelta(days=number) for number in range(12) if number % 7 < 5]
INDIAN_TIMES = [local(day, minute, "Asia/Kolkata") for day in WITH_HOLIDAY for minute in range(555, 930, 15)]
OTHER_EXCHANGES = {
    "dates": (WITH_HOLIDAY, "1 day is left out, because the calendar is closed then: 2024-03-29."),
    "tokyo": ([local(day, 0, "Asia/Tokyo") for day in WITH_HOLIDAY], "closed then: 2024-03-29."),
    "madrid": ([local(day, 0, "Europe/Madrid") for day in WITH_HOLIDAY], "Europe/Berlin"),
    "minutes": (INDIAN_TIMES, "`--hours Asia/Kolkata"),
    "no zone": ([time.replace(tzinfo=None) for time in INDIAN_TIMES], "`--timezone Asia/Kolkata --hours"),
}


@pytest.mark.parametrize("name", OTHER_EXCHANGES)
def test_the_next_step_for_another_exchange_works_when_pasted(binary, tmp_path, name):
    times, expected = OTHER_EXCHANGES[name]
    path = write(tmp_path, [(time, 50 + number % 7) for number, time in enumerate(times)])
    _, warnings = hold(binary, path, "--stocks", *FUNDS)
    assert expected in warnings
    [step] = re.findall(r"`(--[^`]*)`", warnings)
    assert hold(binary, path, "--stocks", *FUNDS, *shlex.split(step))[1] == "The bot had no fills."


@pytest.mark.parametrize(
    "zone, minutes",
    [("America/Mexico_City", range(510, 900, 15)), ("Asia/Singapore", [*range(540, 720, 15), *range(780, 1020, 15)])],
)
def test_an_unknown_exchange_is_not_given_hours_that_leave_data_out(binary, tmp_path, zone, minutes):
    path = write(tmp_path, [(local(day, minute, zone), 50) for day in DAYS for minute in minutes])
    _, warnings = hold(binary, path, "--stocks", *FUNDS)
    assert "give its zone and hours" in warnings


def test_the_last_day_has_a_closing_auction_although_its_data_ends_a_little_early(binary, tmp_path):
    times = [local(day, minute, "America/New_York") for day in DAYS[:2] for minute in range(570, 950, 5)]
    with backtest(binary, write(tmp_path, [(time, 50) for time in times]), "--stocks", *FUNDS) as test:
        test.run(int(times[-10].timestamp() * 1000))
        test.signed(
            "POST", "/api/v3/order", symbol="ACMEUSD", side="SELL", type="MARKET", quantity=100, timeInForce="CLS"
        )
        test.run("end")
        assert test.finish()["fills"] == 1


def test_only_a_stock_whose_data_ends_counts_as_delisted(binary, tmp_path):
    other = write(tmp_path, [(day, 20) for day in DAYS], name="BOLT")
    for days, has_ended in [(DAYS, False), (DAYS[:4] + DAYS[8:], False), (DAYS[:7], False), (DAYS[:4], True)]:
        path = write(tmp_path, [(day, 50) for day in days])
        assert ("delisted" in hold(binary, path, other, "--stocks", "--to", str(DAYS[7]), *FUNDS)[1]) == has_ended


def test_candles_before_1970_are_left_out(binary, tmp_path):
    days = [date(1968, 1, 1) + timedelta(days=number) for number in range(760)]
    rows = [(day, 90 if day < date(1970, 1, 9) else 93) for day in days if day.weekday() < 5]
    assert hold(binary, write(tmp_path, rows), "--stocks", *FUNDS)[0] == 300


def test_a_run_of_generated_stocks_ends_at_to(binary):
    with backtest(binary, "generated", "--stocks", "--symbols", "ACME", "--to", "2025-01-03") as test:
        state = test.run("end")
    assert state["time"] == state["to"] == datetime(2025, 1, 3, tzinfo=UTC).timestamp() * 1000 - 1


def test_hours_alone_take_the_commission_in_cash(binary, tmp_path):
    path = write(tmp_path, [(day, 50) for day in DAYS])
    with backtest(binary, path, "--hours", "America/New_York,09:30-16:00") as test:
        test.run(noon_ms(DAYS[1]))
        assert {fill["commissionAsset"] for fill in test.order("ACMEUSD", 10)["fills"]} == {"USD"}
        assert test.order("ACMEUSD", -10)["status"] == "FILLED"
        test.finish()


def test_a_rejected_sale_does_not_hide_why_the_purchase_was_rejected(binary, tmp_path):
    with backtest(binary, write(tmp_path, [(day, 50) for day in DAYS]), "--stocks", "--funds", "USD=10000") as test:
        test.run(noon_ms(DAYS[1]))
        for quantity in [300, 301, -300]:
            with pytest.raises(Rejected):
                test.order("ACMEUSD", quantity)
        [purchases, sale] = [warning for warning in test.finish()["warnings"] if "-2010" in warning]
    assert "(2 times): the account lacks USD" in purchases
    assert "(1 time): the account lacks shares" in sale


@pytest.mark.parametrize("weekday, is_late", [(0, False), (2, True), (4, True)])
def test_weekly_candles_that_do_not_begin_their_week_get_a_warning(binary, tmp_path, weekday, is_late):
    # Three of these Mondays are holidays.
    rows = [(date(2024, 1, 1) + timedelta(days=weekday, weeks=number), 50) for number in range(12)]
    _, warnings = hold(binary, write(tmp_path, rows), "--stocks", *FUNDS)
    assert ("Date each candle by the first day of its week" in warnings) == is_late


def test_a_converted_file_does_not_pass_for_one_without_dividends(binary, tmp_path):
    original = write(tmp_path, around((50, 0), (48, 2), (48, 0)), "dividend")
    converted = tmp_path / "acme.market"
    subprocess.run([binary, "market", "convert", original, "--out", converted], check=True)
    advice = "convert the originals with --adjust"
    assert advice in hold(binary, converted, "--stocks", "--adjust", *FUNDS)[1]
    assert "names no dividends" in hold(binary, converted, "--stocks", *FUNDS)[1]
    assert "dividends" not in hold(binary, converted, "--stocks")[1]
    info = subprocess.check_output([binary, "market", "info", converted, "--adjust"], text=True)
    assert info.count(advice) == 1
    assert "show nothing" not in info

    # A comparison converts its files again.
    plain = write(tmp_path, [(day, 50) for day in DAYS], name="ACME-1d")
    for path, adjust in [(converted, ["--adjust"]), (original, ["--adjust"]), (converted, []), (plain, [])]:
        report = tmp_path / "comparison.json"
        flags = ["--stocks", *adjust, *FUNDS, "--lockstep", "--seeds", "2", "--json", report]
        subprocess.run([binary, "backtest", path, *flags, "--", "true"], cwd=tmp_path, check=False)
        warnings = " ".join(json.loads(report.read_text())["runs"][0]["warnings"])
        assert "no fills" in warnings
        assert ("converted" in warnings) == (path == converted)


@pytest.mark.parametrize(
    "adjusted, missing", [((48, 46.08, 48), "200.00"), ((24, 23.04, 48), "2,696.00"), ((46, 46, 48), "400.00")]
)
def test_a_dividend_counts_once_if_the_adjusted_close_steps_a_row_late(binary, tmp_path, adjusted, missing):
    """A step of another size, or a second step, is another action."""
    before, on, after = adjusted
    cells = [(50, before, 0, 0)] * 5 + [(48, on, 2, 0)] + [(48, after, 0, 0)] * 4
    path = write(tmp_path, [(DAYS[0] + timedelta(weeks=number), *row) for number, row in enumerate(cells)], YAHOO)
    assert f"lacks {missing} USD" in hold(binary, path, "--stocks", *FUNDS)[1]


def test_a_market_that_trades_on_sundays_is_pointed_to_a_calendar(binary, tmp_path):
    path = write(tmp_path, [(local(day - timedelta(days=1), 0, "Asia/Jerusalem"), 50) for day in DAYS])
    flags = ["--hours", "Asia/Jerusalem,10:00-17:25", *FUNDS]
    _, warnings = hold(binary, path, *flags)
    assert "a calendar in the configuration" in warnings
    assert "`--hours" not in warnings

    config = tmp_path / "exchange.toml"
    config.write_text("""
        [[instrument]]
        symbol = "ACMEUSD"
        base = "ACME"
        quote = "USD"
        [instrument.calendar]
        time_zone = "Asia/Jerusalem"
        entries = [
            { days = "sun,mon-thu", time = "10:00", status = "TRADING" },
            { days = "sun,mon-thu", time = "17:25", status = "CLOSED" },
        ]
    """)
    assert "left out" not in hold(binary, path, *flags, "--config", config)[1]
