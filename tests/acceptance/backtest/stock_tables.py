"""Small tables of a stock, and backtests that only hold it."""

import subprocess
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any
from zoneinfo import ZoneInfo

from support.lockstep import Backtest, backtest

NEW_YORK = "America/New_York"
DAYS = [day for day in (date(2024, 3, 11) + timedelta(days=number) for number in range(12)) if day.weekday() < 5]
FUNDS = ["--funds", "ACME=100,USD=1"]
DAY_MS = 86_400_000
TO_END = (
    'curl -s -H "Authorization: Bearer $ADMIN_TOKEN" '
    """-d '{"action":"run","until":"end"}' $BASE_HTTP/admin/v1/clock"""
)
PLAY_ALL = ["sh", "-c", TO_END]


def write(folder: Path, rows: list[Any], more: str = "", name: str = "ACME") -> Path:
    """A row has a time, one price, and the further cells."""
    lines = [",".join(map(str, [time, price, price, price, price, 9000, *cells])) for time, price, *cells in rows]
    path = folder / f"{name}.csv"
    path.write_text("\n".join([f"Date,Open,High,Low,Close,Volume,{more}".rstrip(","), *lines]))
    return path


def hold(binary: Path, *arguments: str | Path) -> tuple[Decimal, str]:
    """The profit, and the result's warnings and notes."""
    with backtest(binary, *arguments) as test:
        report = test.finish()
    return Decimal(report["profit"]), " ".join(report["warnings"] + report["notes"])


def refusal(binary: Path, *arguments: str | Path) -> str:
    command = [binary, "backtest", *arguments, "--lockstep", "--", "true"]
    ran = subprocess.run(command, capture_output=True, text=True, check=False, cwd=Path(arguments[0]).parent)
    assert ran.returncode == 2, ran.stderr
    return " ".join(ran.stderr.split())


def convert(binary: Path, original: Path, *flags: str) -> Path:
    converted = original.with_suffix(".market")
    converted.unlink(missing_ok=True)
    subprocess.run([binary, "market", "convert", original, *flags, "--out", converted], check=True)
    return converted


def info(binary: Path, *arguments: str | Path) -> str:
    return subprocess.run([binary, "market", "info", *arguments], stdout=subprocess.PIPE, text=True, check=True).stdout


def local(day: date, minute: int, zone: str = NEW_YORK) -> datetime:
    return datetime.combine(day, datetime.min.time(), ZoneInfo(zone)) + timedelta(minutes=minute)


def ms(time: datetime) -> int:
    return int(time.timestamp() * 1000)


def candles(test: Backtest, interval: str = "1d", symbol: str = "ACMEUSD") -> dict[date, list[Decimal]]:
    """Open, high, low and close by the date in UTC, after the whole recording."""
    test.run("end")
    rows = []
    start = 1
    while page := test.get("klines", symbol=symbol, interval=interval, limit=1000, startTime=start):
        rows += page
        start = page[-1][6]
    return {date(1970, 1, 1) + timedelta(days=row[0] // DAY_MS): list(map(Decimal, row[1:5])) for row in rows}
