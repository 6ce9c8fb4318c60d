"""The days and the times at which the rows of a stock are played."""

import random
import re
import shlex
import subprocess
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import pytest
from stock_tables import DAYS, FUNDS, NEW_YORK, PLAY_ALL, candles, convert, hold, local, ms, refusal, write
from support.lockstep import Rejected, backtest

BERLIN = ["--hours", "Europe/Berlin,09:00-17:30"]
SHANGHAI = ["--hours", "Asia/Shanghai,09:30-11:30,13:00-15:00"]


def numbered(times):
    return [(time, 100 + number % 7) for number, time in enumerate(times)]


def opens(binary, *arguments, interval="1d"):
    with backtest(binary, *arguments) as test:
        return {day: prices[0] for day, prices in candles(test, interval).items()}


@pytest.mark.parametrize("flags", [["--stocks"], BERLIN, [*BERLIN, "--from", "2021-06-01"]])
def test_exactly_the_days_with_rows_trade_also_over_more_years_than_a_calendar_holds(binary, tmp_path, flags):
    draw = random.Random(134)
    all_days = [date(2019, 1, 1) + timedelta(days=number) for number in range(1500)]
    days = [day for day in all_days if draw.random() < (0.7 if day.weekday() < 5 else 0.03)]
    rows = numbered(days)
    with backtest(binary, write(tmp_path, rows), *flags, "--fee", "0") as test:
        chosen = [(day, price) for day, price in rows if day > date(2021, 6, 2)][::9]
        for day, _ in chosen:
            test.run(ms(local(day, 535, "Europe/Berlin") if BERLIN[0] in flags else local(day, 565)))
            test.order("ACMEUSD", 1)
        assert {day: prices[0] for day, prices in candles(test).items()} == dict(rows)
        assert [Decimal(fill["price"]) for fill in test.finish()["fillList"]] == [price for _, price in chosen]


def test_a_jump_of_the_clock_arrives_at_the_right_day(binary, tmp_path):
    days = [date(2019, 1, 1) + timedelta(days=3 * number) for number in range(500)]
    with backtest(binary, write(tmp_path, numbered(days)), "--stocks") as test:
        test.run(ms(local(days[-4] + timedelta(days=1), 720)), "jump")
        with pytest.raises(Rejected, match="closed"):
            test.order("ACMEUSD", 1)
        test.run(ms(local(days[-3], 720)))
        assert test.order("ACMEUSD", 1)["status"] == "FILLED"


def test_a_stock_without_a_row_does_not_trade_while_another_does(binary, tmp_path):
    days = DAYS[1:4] + DAYS[5:9]
    paths = write(tmp_path, numbered(days)), write(tmp_path, numbered(DAYS), name="BOLT")
    with backtest(binary, *paths, "--stocks") as test:
        test.run(ms(local(DAYS[4], 720)))
        assert test.order("BOLTUSD", 1)["status"] == "FILLED"
        with pytest.raises(Rejected, match="closed"):
            test.order("ACMEUSD", 1)
        assert list(candles(test)) == days
        assert list(candles(test, symbol="BOLTUSD")) == DAYS


TIMES_OF_DAYS = {
    "the open": lambda day: local(day, 570),
    "the close": lambda day: local(day, 960),
    "noon": lambda day: local(day, 720),
    "midnight in Tokyo": lambda day: local(day, 0, "Asia/Tokyo"),
    "midnight in Berlin": lambda day: local(day, 0, "Europe/Berlin"),
    "the close without a zone": lambda day: local(day, 960).replace(tzinfo=None),
    "midnight in Tokyo as UTC without a zone": lambda day: local(day, -540).replace(tzinfo=None),
}


@pytest.mark.parametrize("time_of", TIMES_OF_DAYS.values(), ids=TIMES_OF_DAYS)
def test_a_day_keeps_its_date_whichever_time_it_has(binary, tmp_path, time_of):
    path = write(tmp_path, numbered(map(time_of, DAYS)))
    assert opens(binary, path, "--stocks") == dict(numbered(DAYS))


MONTHS = [date(2024, month, 1) for month in range(1, 8)]
DATED_MONTHS = {
    "first days": MONTHS,
    "first trading days": [date(2024, month, day) for month, day in enumerate([2, 1, 1, 1, 1, 3, 1], 1)],
    "last days": [date(2024, month + 1, 1) - timedelta(days=1) for month in range(1, 8)],
    "last trading days": [date(2024, month, day) for month, day in enumerate([31, 29, 28, 30, 31, 28, 1], 1)],
}


@pytest.mark.parametrize("zone", [None, NEW_YORK, "Asia/Tokyo"])
@pytest.mark.parametrize("dates", DATED_MONTHS.values(), ids=DATED_MONTHS)
def test_a_month_plays_in_its_own_period(binary, tmp_path, dates, zone):
    path = write(tmp_path, numbered(local(day, 0, zone) if zone else day for day in dates))
    assert opens(binary, path, "--stocks", interval="1M") == dict(numbered(MONTHS))


MONDAYS = [date(2024, 2, 12) + timedelta(weeks=number) for number in range(9)]


@pytest.mark.parametrize(
    "offsets, flags",
    [
        ([0] * 9, ["--dated-by", "first"]),
        ([0, 1, *[0] * 7], []),
        ([*[4] * 6, 3, 4, 2], []),
        ([4, 3, 0, 4, 4, 4, 3, 4, 4], ["--interval", "1w"]),
        ([4] * 9, ["--dated-by", "last"]),
        ([6] * 9, ["--dated-by", "last"]),
        ([-1] * 9, ["--dated-by", "first"]),
    ],
)
def test_a_week_plays_in_its_own_period_or_needs_a_flag(binary, tmp_path, offsets, flags):
    dates = [monday + timedelta(days=offset) for monday, offset in zip(MONDAYS, offsets, strict=True)]
    path = write(tmp_path, numbered(dates))
    if "--dated-by" in flags:
        assert "--dated-by" in refusal(binary, path, "--stocks")
    assert opens(binary, path, "--stocks", *flags, interval="1w") == dict(numbered(MONDAYS))


@pytest.mark.parametrize(
    "offsets, flags, first",
    [
        ([0, -3, *[0] * 7], [], -6),
        ([0] * 9, ["--dated-by", "last"], -6),
        ([0, 0, 4, *[0] * 6], [], 0),
    ],
    ids=["a holiday ends a week on Friday", "the flag says so", "holidays begin a week on Friday"],
)
def test_a_monday_can_end_its_week(binary, tmp_path, offsets, flags, first):
    dates = [monday + timedelta(days=offset) for monday, offset in zip(MONDAYS, offsets, strict=True)]
    days = opens(binary, write(tmp_path, numbered(dates)), "--stocks", *flags)
    for monday, price in numbered(MONDAYS):
        week = [monday + timedelta(days=first + number) for number in range(7)]
        assert {days[day] for day in week if day in days} == {price}


def test_months_from_the_tenth_need_a_flag(binary, tmp_path):
    path = write(tmp_path, numbered(month.replace(day=10) for month in MONTHS))
    assert "the month that begins on that day" in refusal(binary, path, "--stocks")


def without_zone(minutes, zone):
    times = [local(day, minute) for day in DAYS for minute in minutes]
    return numbered(time.astimezone(UTC if zone == "UTC" else time.tzinfo).replace(tzinfo=None) for time in times)


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("zone", ["UTC", NEW_YORK])
def test_times_without_a_zone_get_the_only_one_that_fits(binary, tmp_path, zone, is_converted):
    def saved(minutes):
        path = write(tmp_path, without_zone(minutes, zone))
        return convert(binary, path) if is_converted else path

    regular = range(570, 961, 30)
    assert opens(binary, saved(regular), "--stocks") == {day: 100 for day in DAYS}

    path = saved(range(360, 1200, 30))
    message = refusal(binary, path, "--stocks")
    assert "neither in UTC nor in" in message
    assert f"at {DAYS[0]} 06:00:00 with `--timezone {zone}`" in message
    assert opens(binary, path, "--stocks", "--timezone", zone) == {day: 100 for day in DAYS}


def test_times_that_fit_both_zones_need_a_flag_unless_these_are_the_same(binary, tmp_path):
    assert "both in UTC and in" in refusal(binary, write(tmp_path, without_zone([870, 900], NEW_YORK)), "--stocks")
    winter = [datetime(2024, 1, day, hour) for day in (8, 9) for hour in range(8, 16)]  # noqa: DTZ001
    assert len(opens(binary, write(tmp_path, numbered(winter)), "--hours", "Europe/London,08:00-16:30")) == 2


@pytest.mark.parametrize("is_trades", [False, True])
@pytest.mark.parametrize("after_close, price", [([(960, 55)], 55), ([(960, 55), (965, 56)], 50)])
def test_the_last_row_of_a_day_gives_the_official_close(binary, tmp_path, is_trades, after_close, price):
    of_day = [*((minute, 50) for minute in range(570, 960, 5)), *after_close]
    rows = [(local(day, minute), own) for day in DAYS[:2] for minute, own in of_day]
    path = write(tmp_path, rows)
    if is_trades:
        path.write_text("\n".join(["time,price,quantity", *(f"{time},{own},9000" for time, own in rows)]))
    with backtest(binary, path, "--stocks", *FUNDS) as test:
        for day in DAYS[:2]:
            test.run(ms(local(day, 900)))
            test.order("ACMEUSD", -10, timeInForce="CLS")
        assert [Decimal(fill["price"]) for fill in test.finish()["fillList"]] == [price] * 2


def test_a_row_at_the_beginning_of_a_lunch_break_is_played(binary, tmp_path):
    minutes = [*range(585, 691, 15), *range(795, 901, 15)]
    rows = [(local(day, minute, "Asia/Shanghai"), 60 if minute == 690 else 50) for day in DAYS for minute in minutes]
    for dated_by in ["first", "last"]:
        with backtest(binary, write(tmp_path, rows), *SHANGHAI, "--dated-by", dated_by) as test:
            assert candles(test) == {day: [50, 60, 50, 50] for day in DAYS}


def closes_by_end(test, symbol="ACMEUSD"):
    """The close of each half hour, by the time at which it ends."""
    test.run("end")
    rows = test.get("klines", symbol=symbol, interval="30m", limit=1000)
    return {row[6] + 1: Decimal(row[4]) for row in rows}


def moving(times):
    """Each close is 2 above its open, and 1 below the next open."""
    return [(time, 100 + 3 * number) for number, time in enumerate(times)]


def write_moving(folder, rows, name="ACME"):
    path = folder / f"{name}.csv"
    lines = [f"{time},{price},{price + 2},{price},{price + 2},9000" for time, price in rows]
    path.write_text("\n".join(["time,open,high,low,close,volume", *lines]))
    return path


ENDS = {
    "half hours": (NEW_YORK, ["--stocks"], range(600, 961, 30)),
    "the first hour is short": (NEW_YORK, ["--stocks"], range(600, 961, 60)),
    "the last hour is short": (NEW_YORK, ["--stocks"], [*range(630, 931, 60), 960]),
    "hours around a break": ("Asia/Shanghai", SHANGHAI, [630, 690, 840, 900]),
    "with the opening auction": ("Asia/Shanghai", SHANGHAI, [*range(570, 691, 30), *range(810, 901, 30)]),
}


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("zone, flags, minutes", ENDS.values(), ids=ENDS)
def test_candles_that_are_dated_by_their_end_close_at_that_time(binary, tmp_path, zone, flags, minutes, is_converted):
    rows = moving([local(day, minute, zone) for day in DAYS for minute in minutes])
    path = write_moving(tmp_path, [(time.replace(tzinfo=None), price) for time, price in rows])
    path = convert(binary, path) if is_converted else path
    assert "`--dated-by last`" in refusal(binary, path, *flags)
    with backtest(binary, path, *flags, "--dated-by", "last") as test:
        closes = closes_by_end(test)
        days = candles(test)
    for time, price in rows:
        assert time.hour == 9 or closes[ms(time)] == price + 2
    assert [prices[0] for prices in days.values()] == [price for _, price in rows[:: len(minutes)]]


def test_only_candles_that_can_be_dated_by_their_end_follow_the_flag(binary, tmp_path):
    starts = moving([local(day, minute) for day in DAYS for minute in range(570, 960, 30)])
    ends = [(time + timedelta(minutes=30), price) for time, price in starts]
    paths = write_moving(tmp_path, starts), write_moving(tmp_path, ends, "BOLT")
    with backtest(binary, *paths, "--stocks", "--dated-by", "last") as test:
        assert closes_by_end(test) == closes_by_end(test, "BOLTUSD")


def test_an_hour_lasts_an_hour_although_the_first_of_a_day_is_shorter(binary, tmp_path):
    rows = moving([local(day, minute) for day in DAYS for minute in [570, *range(600, 960, 60)]])
    with backtest(binary, write_moving(tmp_path, rows), "--stocks") as test:
        test.run(ms(local(DAYS[0], 631)))
        [*_, half_hour, _] = test.get("klines", symbol="ACMEUSD", interval="30m")
    assert 0 < Decimal(half_hour[5]) < 9000


def write_finam(folder, times, form):
    path = folder / "ACME.csv"
    lines = [f"ACME;D;{time:{form}};{time:%H%M%S};{price};{price};{price};{price};9000" for time, price in times]
    path.write_text("\n".join(["<TICKER>;<PER>;<DATE>;<TIME>;<OPEN>;<HIGH>;<LOW>;<CLOSE>;<VOL>", *lines]))
    return path


@pytest.mark.parametrize("minutes", [[0], range(570, 960, 30)], ids=["days", "half hours"])
@pytest.mark.parametrize("form, order", [("%y%m%d", "ymd"), ("%d%m%y", "dmy")])
def test_dates_of_six_digits_have_the_one_order_that_sorts_them(binary, tmp_path, form, order, minutes):
    def saved(days):
        return write_finam(tmp_path, [(local(day, minute), price) for day, price in days for minute in minutes], form)

    days = numbered(date(2023, 1, 23) + timedelta(days=number) for number in range(19) if number % 7 < 5)
    assert opens(binary, saved(days), "--stocks") == dict(days)
    assert opens(binary, saved(days[::-1]), "--stocks") == dict(days)
    assert "--date-order ymd" in refusal(binary, saved(days[:5]), "--stocks")
    assert opens(binary, saved(days[:5]), "--stocks", "--date-order", order) == dict(days[:5])


def test_years_with_their_months_are_not_taken_for_days(binary, tmp_path):
    months = [date(year, month, 1) for year in (2010, 2011) for month in range(1, 13)]
    assert "six digits" in refusal(binary, write_finam(tmp_path, numbered(months), "%Y%m"), "--stocks")


def test_a_halted_day_that_has_only_the_last_close_is_closed(binary, tmp_path):
    path = write(tmp_path, [(day, 50) for day in DAYS])
    path.write_text(path.read_text().replace(f"{DAYS[4]},50,50,50,50,9000", f"{DAYS[4]},0,0,0,50,0"))
    assert list(opens(binary, path, "--stocks")) == DAYS[:4] + DAYS[5:]


@pytest.mark.parametrize(
    "zone, minutes",
    [("Europe/Berlin", range(540, 1050, 15)), ("America/Mexico_City", range(510, 900, 15)), ("Asia/Tokyo", [540, 555])],
)
def test_rows_of_another_exchange_are_refused(binary, tmp_path, zone, minutes):
    path = write(tmp_path, [(local(day, minute, zone), 50) for day in DAYS for minute in minutes])
    [step] = re.findall(r"`(--hours[^`]*)`", refusal(binary, path, "--stocks"))
    if zone in step:
        assert hold(binary, path, *shlex.split(step), *FUNDS)[1] == "The bot had no fills."


@pytest.mark.parametrize("is_reversed", [False, True])
@pytest.mark.parametrize("bad", ["{},50,40,45,50,9000", "{},50,x,50,50,9000", "{},50", "31st,50,50,50,50,9000"])
def test_a_bad_row_stops_only_a_run_that_plays_it(binary, tmp_path, bad, is_reversed):
    days = [date(2024, 1, 1) + timedelta(days=number) for number in range(70) if number % 7 < 5]
    lines = [f"{day},{50 + day.day},{52 + day.day},{49 + day.day},{51 + day.day},9000" for day in days]
    lines[30] = bad.format(days[30])
    path = tmp_path / "ACME.csv"
    path.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *(lines[::-1] if is_reversed else lines)]))
    line = 21 if is_reversed else 32
    for flags in [["--from", str(days[33])], ["--to", str(days[28])]]:
        assert f"line {line}: a bad row" in hold(binary, path, "--stocks", *flags)[1]
    assert set(opens(binary, path, "--stocks", "--from", str(days[33]))) == {*days} - {days[30]}
    command = [binary, "backtest", path, "--stocks", "--from", str(days[20]), "--to", str(days[40]), "--lockstep"]
    ran = subprocess.run([*command, "--", *PLAY_ALL], capture_output=True, text=True, check=False, cwd=tmp_path)
    assert ran.returncode != 0
    assert f"line {line}: " in ran.stdout + ran.stderr
    assert "a bad row lies" not in ran.stdout + ran.stderr


def test_a_configured_calendar_gives_weeks_their_weekdays_and_gets_the_days_of_the_rows(binary, tmp_path):
    config = tmp_path / "exchange.toml"
    config.write_text("""
        [[instrument]]
        symbol = "ACMEUSD"
        base = "ACME"
        quote = "USD"
        [instrument.calendar]
        time_zone = "Asia/Riyadh"
        entries = [
            { days = "sun,mon-thu", time = "10:00", status = "TRADING" },
            { days = "sun,mon-thu", time = "15:00", status = "CLOSED" },
        ]
    """)
    sundays = [monday - timedelta(days=1) for monday in MONDAYS]
    days = opens(binary, write(tmp_path, numbered(sundays)), "--config", config, "--dated-by", "first")
    assert {day.isoweekday() for day in days} == {7, 1, 2, 3, 4}
    rows = numbered(DAYS[:2] + DAYS[3:])
    assert opens(binary, write(tmp_path, rows), "--config", config) == dict(rows)


def test_the_flag_for_weeks_does_not_move_candles_with_extended_hours(binary, tmp_path):
    rows = moving([local(day, minute) for day in DAYS for minute in range(480, 1080, 30)])
    weeks = numbered(date(2024, 3, 1) + timedelta(days=7 * number) for number in range(6))
    paths = write_moving(tmp_path, rows), write(tmp_path, weeks, name="BOLT")
    assert "`--dated-by last`" in refusal(binary, *paths, "--stocks")
    days = opens(binary, *paths, "--stocks", "--dated-by", "last")
    assert days == {time.date(): price for time, price in rows if (time.hour, time.minute) == (9, 30)}


def test_sundays_among_mondays_do_not_end_their_weeks(binary, tmp_path):
    dates = MONDAYS[:6] + [monday - timedelta(days=1) for monday in MONDAYS[6:]]
    assert "`--dated-by first`" in refusal(binary, write(tmp_path, numbered(dates)), "--stocks")


def test_an_index_with_whole_times_precedes_a_date_of_six_digits(binary, tmp_path):
    path = tmp_path / "ACME.csv"
    lines = [f"{day},{day:%Y%m},{price},{price},{price},{price},9000" for day, price in numbered(DAYS)]
    path.write_text("\n".join([",date,open,high,low,close,volume", *lines]))
    assert opens(binary, path, "--stocks") == dict(numbered(DAYS))


@pytest.mark.parametrize("hours, minutes", [("10:00-23:50", range(600, 1430, 10)), ("00:10-06:00", range(10, 360, 10))])
def test_a_session_can_lie_close_to_midnight(binary, tmp_path, hours, minutes):
    zone = "Europe/Moscow"
    rows = moving([local(day, minute, zone) for day in DAYS[:2] for minute in minutes])
    with backtest(binary, write_moving(tmp_path, rows), "--hours", f"{zone},{hours}", *FUNDS) as test:
        for day in DAYS[:2]:
            test.run(ms(local(day, minutes[5], zone)))
            test.order("ACMEUSD", -10, timeInForce="CLS")
        closes = [Decimal(fill["price"]) for fill in test.finish()["fillList"]]
    assert closes == [rows[len(minutes) - 1][1] + 2, rows[-1][1] + 2]


LONG_MONDAYS = [MONDAYS[0] + timedelta(weeks=number) for number in range(30)]
LONG_MONTHS = [date(year, month, 1) for year in (2023, 2024) for month in range(1, 13)]


@pytest.mark.parametrize(
    "dates, interval, days",
    [(LONG_MONDAYS, "1w", 1), (LONG_MONDAYS, "1w", 2), (LONG_MONDAYS, "1w", 4), (LONG_MONTHS, "1M", 21)],
)
def test_the_last_day_of_an_earlier_download_needs_no_flag(binary, tmp_path, dates, interval, days):
    last_day = dates[4] + timedelta(days=days)
    rows = sorted([*numbered(dates), (last_day, 90)])
    path = write(tmp_path, [(day, price, price) for day, price in rows], "Adj Close")
    assert opens(binary, path, "--stocks", interval=interval) == dict(numbered(dates))
    assert opens(binary, path, "--stocks")[last_day] == 90


@pytest.mark.parametrize(
    "zone, flags, minutes",
    [
        (NEW_YORK, ["--stocks"], range(241, 1201)),
        (NEW_YORK, ["--stocks"], range(300, 1201, 60)),
        ("Europe/Berlin", BERLIN, range(485, 1321, 5)),
    ],
)
def test_extended_hours_show_that_candles_are_dated_by_their_end(binary, tmp_path, zone, flags, minutes):
    ends = moving([local(day, minute, zone) for day in DAYS[:3] for minute in minutes])
    starts = [(time - timedelta(minutes=minutes.step), price) for time, price in ends]
    with backtest(binary, write_moving(tmp_path, starts), *flags) as test:
        expected = closes_by_end(test)
    paths = [write_moving(tmp_path, ends)]
    assert "`--dated-by last`" in refusal(binary, *paths, *flags)
    if zone == NEW_YORK:
        paths.append(write_moving(tmp_path, starts, "BOLT"))
    with backtest(binary, *paths, *flags, "--dated-by", "last") as test:
        for path in paths:
            closes = closes_by_end(test, f"{path.stem}USD")
            assert all(closes[end] == close for end, close in expected.items() if end % 3_600_000 == 0)


def weeks_of_yahoo(folder, header):
    path = folder / "BOLT.csv"
    more = header.count(",") - 1
    path.write_text("\n".join([header, *(f"{day}{f',{price}' * more},9000" for day, price in numbered(MONDAYS))]))
    return path


YAHOO_HEADERS = ["Date,Open,High,Low,Close,Adj Close,Volume", "Date,Close,High,Low,Open,Volume"]


@pytest.mark.parametrize("is_converted", [False, True])
@pytest.mark.parametrize("header", YAHOO_HEADERS)
def test_only_the_mondays_of_yahoo_begin_their_weeks_without_a_flag(binary, tmp_path, header, is_converted):
    yahoo = weeks_of_yahoo(tmp_path, header)
    yahoo = convert(binary, yahoo) if is_converted else yahoo
    days = write(tmp_path, numbered(DAYS), name="COIL")
    resampled = write(tmp_path, numbered(MONDAYS))
    for others in [[], [days], [yahoo]]:
        assert "ACME: the row of" in refusal(binary, resampled, *others, "--stocks")
    for arguments in [[days], [resampled, "--dated-by", "last"]]:
        with backtest(binary, yahoo, *arguments, "--stocks") as test:
            assert candles(test, symbol="BOLTUSD")[MONDAYS[2] + timedelta(days=1)][0] == 102
            if resampled in arguments:
                assert candles(test)[MONDAYS[2] + timedelta(days=1)][0] == 103
