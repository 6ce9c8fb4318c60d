"""Random recordings of a stock, and the plain facts about their sessions."""

import random
from dataclasses import dataclass
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import NamedTuple
from zoneinfo import ZoneInfo

CENT = Decimal("0.01")
MINUTE_MS = 60_000
THIN_VOLUME = 4
MINUTES = {"trades": 1, "1m": 1, "5m": 5, "30m": 30}


@dataclass(frozen=True)
class Market:
    zone: str
    hours: tuple[str, ...]
    monday: date
    holiday: date | None = None
    half_day: date | None = None

    @property
    def flags(self) -> list[str]:
        return ["--stocks"] if self.holiday else ["--hours", ",".join([self.zone, *self.hours])]

    def ms(self, day: date, clock: str) -> int:
        return int(datetime.fromisoformat(f"{day} {clock}").replace(tzinfo=ZoneInfo(self.zone)).timestamp() * 1000)

    def sessions(self, day: date) -> list[range]:
        if day.weekday() > 4 or day == self.holiday:
            return []
        hours = ["09:30-13:00"] if day == self.half_day else self.hours
        return [range(*(self.ms(day, clock) for clock in session.split("-"))) for session in hours]


# Berlin and Sydney change their clocks on the first weekend.
MARKETS = {
    "new-york": Market(
        "America/New_York", ("09:30-16:00",), date(2024, 11, 25), date(2024, 11, 28), date(2024, 11, 29)
    ),
    "tokyo": Market("Asia/Tokyo", ("09:00-11:30", "12:30-15:30"), date(2025, 3, 3)),
    "berlin": Market("Europe/Berlin", ("09:00-17:30",), date(2024, 10, 21)),
    "sydney": Market("Australia/Sydney", ("10:00-16:00",), date(2024, 9, 30)),
}


class Bar(NamedTuple):
    """A candle or a trade, with the time in which it is played."""

    time: range
    open: Decimal
    high: Decimal
    low: Decimal
    close: Decimal
    volume: int


class Period(NamedTuple):
    """A trading day, or the week of a weekly candle."""

    day: date
    sessions: list[range]
    bars: list[Bar]

    @property
    def prices(self) -> list[Decimal]:
        bars = self.bars
        return [bars[0].open, max(bar.high for bar in bars), min(bar.low for bar in bars), bars[-1].close]


class Recording:
    """`hours` is regular, extended (other prices outside the sessions) or broken (some minutes are missing)."""

    def __init__(self, draw: random.Random, market: Market, interval: str, hours: str, is_thin: bool) -> None:
        self.draw = draw
        self.market = market
        self.interval = interval
        self.periods: list[Period] = []
        self.rows: list[tuple[str, Bar]] = []
        self.cents = 10_000
        length = 7 if interval == "1w" else 1
        for number in range(9):
            day = market.monday + timedelta(days=number * length)
            sessions = [part for later in range(length) for part in market.sessions(day + timedelta(days=later))]
            if not sessions:
                continue
            self.cents += draw.choice([-1, 1]) * draw.randint(150, 400)
            bars = self.add_minutes(sessions, hours, is_thin) if interval in MINUTES else self.add_day(day, sessions)
            self.periods.append(Period(day, sessions, bars))

    def bar(self, time: range, reach: int, volume: int, shift: int = 0) -> Bar:
        first = self.cents + self.draw.randint(-3, 3)
        if self.interval == "trades":
            self.cents = first
            return Bar(time, *[(first + shift) * CENT] * 4, volume)
        self.cents = first + self.draw.randint(-reach, reach)
        high = max(first, self.cents) + self.draw.randint(1, reach)
        low = min(first, self.cents) - self.draw.randint(1, reach)
        return Bar(time, *((cents + shift) * CENT for cents in (first, high, low, self.cents)), volume)

    def add_day(self, day: date, sessions: list[range]) -> list[Bar]:
        bar = self.bar(range(sessions[0].start, sessions[-1].stop), 200, self.draw.randint(4, 6) * 10**6)
        # Files have the date alone, or its local midnight.
        midnight = datetime.fromtimestamp(self.market.ms(day, "00:00") // 1000, ZoneInfo(self.market.zone))
        self.rows.append((str(day if self.market.monday.day % 2 else midnight), bar))
        return [bar]

    def add_minutes(self, sessions: list[range], hours: str, is_thin: bool) -> list[Bar]:
        step = MINUTES[self.interval] * MINUTE_MS
        margin = 120 * MINUTE_MS if hours == "extended" else 0
        bars: list[Bar] = []
        for start in range(sessions[0].start - margin, sessions[-1].stop + margin, step):
            time = range(start, start + step)
            is_inside = any(start in session for session in sessions)
            is_edge = not bars or time.stop == sessions[-1].stop
            if is_inside and (is_edge or hours != "broken" or self.draw.random() > 0.15):
                bars.append(self.bar(time, 8, THIN_VOLUME if is_thin and not bars else self.draw.randint(4000, 9000)))
                self.rows.append((str(start), bars[-1]))
            elif not is_inside and hours == "extended":
                self.rows.append((str(start), self.bar(time, 8, self.draw.choice([1, 300]), shift=900)))
        return bars

    @property
    def flags(self) -> list[str]:
        """Mondays may also end their weeks."""
        return [*self.market.flags, *(["--dated-by", "first"] if self.interval == "1w" else [])]

    def write(self, folder: Path) -> Path:
        if self.interval == "trades":
            lines = ["time,price,quantity", *(f"{time},{bar.open},{bar.volume}" for time, bar in self.rows)]
        else:
            lines = [
                "time,open,high,low,close,volume",
                *(",".join(map(str, [time, *bar[1:]])) for time, bar in self.rows),
            ]
        path = folder / "ACME.csv"
        path.write_text("\n".join(lines))
        return path
