"""The dates on which the long candles of a stock are played."""

from datetime import datetime, timedelta
from zoneinfo import ZoneInfo

import pytest
from support.lockstep import backtest

MONTH_ENDS = [(2024, 1, 31), (2024, 2, 29), (2024, 3, 28), (2024, 4, 30), (2024, 5, 31), (2024, 6, 28)]


def test_a_holiday_on_a_monday_does_not_move_weekly_candles_that_begin_at_the_open(binary, tmp_path):
    # The exchange was closed on 2023-02-20.
    first = datetime(2023, 2, 6, 9, 30, tzinfo=ZoneInfo("America/New_York"))
    rows = [f"{first + timedelta(weeks=week)},50,51,49,50,9000" for week in range(4)]
    path = tmp_path / "ACME.csv"
    path.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *rows]))
    with backtest(binary, path, "--stocks") as test:
        report = test.finish()
    assert not [warning for warning in report["warnings"] if "time zone" in warning]
    assert report["from"] == first.timestamp() * 1000


@pytest.mark.parametrize(
    "dates",
    [
        [(2025, month, 1) for month in range(1, 13)],
        MONTH_ENDS,
        [(2024, 1, 2), (2024, 2, 1), (2024, 3, 1), (2024, 4, 2), (2024, 5, 2), (2024, 6, 3)],
        [(2024, 1, day) for day in range(16, 20)],
    ],
    ids=["months", "month ends", "first trading days", "days after a holiday"],
)
def test_candles_that_begin_at_another_midnight_do_not_play_a_day_early(binary, tmp_path, dates):
    starts = [datetime(*date, tzinfo=ZoneInfo("Europe/Berlin")) for date in dates]
    path = tmp_path / "ACME.csv"
    path.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *(f"{start},50,51,49,50,9000" for start in starts)]))
    with backtest(binary, path, "--stocks") as test:
        report = test.finish()
    assert report["from"] > starts[0].timestamp() * 1000
    assert not [warning for warning in report["warnings"] if "left out" in warning]


DAYS_FROM_HOLIDAY = [(2024, 1, day) for day in range(15, 19)]
FIRST_DAYS = [(2024, 7, 1), (2024, 8, 1), (2024, 9, 3), (2024, 10, 1)]
LOCAL_TIMES = {
    "month ends at midnight": MONTH_ENDS,
    "month ends at the open": [(*date, 9, 30) for date in MONTH_ENDS],
    "month ends at the close": [(*date, 16) for date in MONTH_ENDS],
    "a month end on a Saturday": [(2024, 7, 31, 16), (2024, 8, 31, 16), (2024, 9, 30, 16), (2024, 10, 31, 16)],
    "a month end with an early close": [(2024, 9, 30, 16), (2024, 10, 31, 16), (2024, 11, 29, 13), (2024, 12, 31, 16)],
    "first trading days at noon": [(*date, 12) for date in FIRST_DAYS],
    "days from a holiday at the open": [(*date, 9, 30) for date in DAYS_FROM_HOLIDAY],
    "days from a holiday at the close": [(*date, 16) for date in DAYS_FROM_HOLIDAY],
}


@pytest.mark.parametrize("times", LOCAL_TIMES.values(), ids=LOCAL_TIMES)
def test_candles_at_a_local_time_keep_their_dates(binary, tmp_path, times):
    starts = [datetime(*time, tzinfo=ZoneInfo("America/New_York")) for time in times]
    path = tmp_path / "ACME.csv"
    path.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *(f"{start},50,51,49,50,9000" for start in starts)]))
    with backtest(binary, path, "--stocks") as test:
        report = test.finish()
    assert not [warning for warning in report["warnings"] if "time zone" in warning]
