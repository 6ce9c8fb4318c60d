"""The clock of a recorded market."""

from __future__ import annotations

import math
import re
import time
from collections.abc import Iterator
from datetime import date, datetime, timedelta, timezone
from decimal import Decimal
from typing import Any, Union

from outcry.testing.account import Account
from outcry.testing.connection import Refused

Duration = Union[str, timedelta]
"""A length of time, as in "30ms", "5m" or "1d"."""
Time = Union[int, str, date]
"""Milliseconds since 1970, an ISO 8601 text, a date or a datetime. Without a time zone it is UTC."""
Speed = Union[float, str]
"""Recorded seconds per real second, or "max"."""

_DAY_MS = 86_400_000
_WEEK_MS = 7 * _DAY_MS
# The program reads the same texts.
_DURATION_PART = r"([0-9]+(?:\.[0-9]+)?)\s*([a-zµ]+)\s*"
_UNITS_MS = {
    name: Decimal(length_ms)
    for names, length_ms in [
        ("ns nsec nsecs nano nanos nanosecond nanoseconds", "0.000001"),
        ("us usec usecs µs µsec µsecs micro micros microsecond microseconds", "0.001"),
        ("ms msec msecs milli millis millisecond milliseconds", "1"),
        ("s sec secs second seconds", "1000"),
        ("m min mins minute minutes", "60000"),
        ("h hr hrs hour hours", "3600000"),
        ("d day days", "86400000"),
        ("w wk wks week weeks", "604800000"),
    ]
    for name in names.split()
}
# Weekly candles begin on Mondays, and 1970 began on a Thursday.
_FIRST_MONDAY_MS = 4 * _DAY_MS
_EPOCH = datetime(1970, 1, 1, tzinfo=timezone.utc)
_MILLISECOND = timedelta(milliseconds=1)


class Clock:
    """Times are milliseconds since 1970. A move returns the new time when all of its trades and fills are visible."""

    def __init__(self, account: Account) -> None:
        self._account = account
        self._last: tuple[dict[str, Any], float] | None = None

    def now(self) -> int:
        """The recorded time."""
        return int(self.state()["time"])

    def state(self) -> dict[str, Any]:
        """The response of `GET /admin/v1/clock`."""
        return self._request("GET")

    def run(self, duration: Duration | None = None, *, until: Time | None = None, speed: Speed | None = None) -> int:
        """Plays the recording for a duration, until a time, or until "end". Without `speed`, as fast as possible."""
        if duration is not None and until is None:
            return self._move("run", {"for": duration_ms(duration), **_speed(speed)})
        if until is not None and duration is None:
            return self._move("run", {"until": "end" if until == "end" else time_ms(until), **_speed(speed)})
        raise TypeError('run() takes a duration or `until`, as in run("5m") or run(until="end")')

    def step(self) -> int:
        """Plays the next trade or book update."""
        return self._move("step", {})

    def resume(self, speed: Speed | None = None) -> int:
        """Lets the clock run by itself, and returns at once."""
        return self._move("run", _speed(speed))

    def pause(self) -> int:
        return self._move("pause", {})

    def closes(self, interval: Duration) -> Iterator[int]:
        """Plays the rest of the recording, and pauses whenever a candle of this interval has closed.

        It yields the open time of the next candle. Candles without data are skipped, so that a bot cannot trade at
        the price from before a gap. The last candle has no next one: it is played, and the iteration ends.

        If a stock is closed at that time, it pauses in the opening auction, unless a candle opens with the session.
        """
        length = duration_ms(interval)
        if length == 0:
            raise ValueError(f'the interval is {interval!r}: pass a length above zero, such as "1h"')
        return self._closes(length)

    def _closes(self, length: int) -> Iterator[int]:
        state = self.state()
        end = state["to"] or math.inf
        while (boundary := _open_time(state["time"], length, state) + length) <= end:
            state = self._run_to_just_before(boundary)
            if state["next"] is None or state["next"] > end:
                break
            pause = max(_open_time(state["next"], length, state), boundary, _orders_from(state) or 0)
            self._move("run", {"until": pause})
            yield pause
            # The caller may have moved the clock too.
            state = self.state()
        if self.state()["next"] is not None and self.now() <= end:
            self.run(until="end")

    def _run_to_just_before(self, boundary: int) -> dict[str, Any]:
        """Returns a state whose next update is the first at or after the boundary that an order can meet."""
        state = self._request("POST", {"action": "run", "until": boundary - 1})
        # A recording can have finer times than milliseconds.
        while state["next"] is not None and (state["next"] < boundary or _orders_from(state) is None):
            state = self._request("POST", {"action": "step"})
        return state

    def _move(self, action: str, fields: dict[str, Any]) -> int:
        return int(self._request("POST", {"action": action, **fields})["time"])

    def _request(self, method: str, body: dict[str, Any] | None = None) -> dict[str, Any]:
        self._account._check_market()
        try:
            state: dict[str, Any] = self._account.server._admin(method, "clock", body)
        except Refused as refused:
            if refused.status != 404:
                raise
            raise RuntimeError("only a recorded market has a clock: pass `market`, the path of a recording") from None
        self._last = (state, time.monotonic())
        if state.get("damage") and state["next"] is None:
            raise RuntimeError(f"the recording stopped before its end: {state['damage']}")
        return state

    def _estimate(self) -> int:
        """The recorded time without a request: the last one seen, plus what a running clock has added since."""
        if self._last is None:
            return self.now()
        state, seen = self._last
        speed = float(state["speed"]) if state["running"] and state["speed"] != "max" else 0
        return int(state["time"] + (time.monotonic() - seen) * 1000 * speed)


def _open_time(moment: int, length: int, state: dict[str, Any]) -> int:
    """The start of the candle that contains this moment. The days of a stock are local."""
    origin = _FIRST_MONDAY_MS if length == _WEEK_MS else 0
    if "session" in state and length % _DAY_MS == 0:
        origin -= state["session"]["utcOffset"]
    return moment - (moment - origin) % length


def _orders_from(state: dict[str, Any]) -> int | None:
    """The time from which an order can meet the next update; None if none can."""
    orders_from: int | None = state["session"]["ordersFrom"] if "session" in state else 0
    return orders_from


def duration_ms(duration: Duration) -> int:
    if isinstance(duration, timedelta) and duration >= timedelta(0):
        return duration // _MILLISECOND
    text = duration.strip() if isinstance(duration, str) else ""
    if text == "0":
        return 0
    parts = re.findall(_DURATION_PART, text)
    if re.fullmatch(f"({_DURATION_PART})+", text) and all(unit in _UNITS_MS for _, unit in parts):
        return int(sum(Decimal(count) * _UNITS_MS[unit] for count, unit in parts) + Decimal("0.5"))
    raise ValueError(f'{duration!r} is not a duration: pass a number with ms, s, m, h, d or w, as in "1h30m"')


def time_ms(moment: Time) -> int:
    if isinstance(moment, int) and not isinstance(moment, bool):
        return moment
    try:
        parsed = datetime.fromisoformat(str(moment).replace("Z", "+00:00"))
    except ValueError:
        raise ValueError(f'{moment!r} is not a time: pass milliseconds, or a text like "2024-03-01T12:00"') from None
    return (parsed.replace(tzinfo=parsed.tzinfo or timezone.utc) - _EPOCH) // _MILLISECOND


def _speed(speed: Speed | None) -> dict[str, str]:
    return {} if speed is None else {"speed": str(speed)}
