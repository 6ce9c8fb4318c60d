"""Waits for a test's condition, with or without an event loop."""

from __future__ import annotations

import asyncio
import inspect
import time
from collections.abc import AsyncIterator, Awaitable, Callable, Iterator
from typing import Any, TypeVar, cast

from outcry.testing.report import Reporter, source_of

T = TypeVar("T")

POLL_SECONDS = 0.02
# The last attempt begins after the timeout, and needs some time too.
ATTEMPT_SECONDS_MIN = 1


class _Attempts:
    def __init__(self, reporter: Reporter, condition: Callable[[], object], timeout: float) -> None:
        if not callable(condition):
            raise TypeError("wait_for() takes a function, as in wait_for(lambda: exchange.open_orders())")
        self._reporter = reporter
        self._condition = condition
        self._timeout = timeout
        self._end = time.monotonic() + timeout
        self._cause = ""

    def begin(self) -> float:
        """Returns the seconds that this attempt may take."""
        left = self._end - time.monotonic()
        if self._reporter.has_failed_bot():
            self._cause = "the bot exited with an error"
        elif left < 0:
            self._cause = f"{self._timeout:g} s passed"
        return max(left, ATTEMPT_SECONDS_MIN)

    def failed(self, how: str) -> None:
        """Raises if this was the last attempt."""
        __tracebackhide__ = True
        if self._cause:
            source = source_of(self._condition)
            activity = self._reporter.activity()
            raise AssertionError(f"{self._cause} while waiting for `{source}`, which last {how}\n{activity}")


def wait(reporter: Reporter, condition: Callable[[], T], timeout: float) -> T:
    __tracebackhide__ = True
    attempts = _Attempts(reporter, condition, timeout)
    while True:
        attempts.begin()
        try:
            if _is_true(result := condition()):
                return result
            how = f"returned {result!r}"
        except AssertionError as error:
            how = f"failed with: {error}"
        attempts.failed(how)
        time.sleep(POLL_SECONDS)


async def wait_async(reporter: Reporter, condition: Callable[[], T | Awaitable[T]], timeout: float) -> T:
    __tracebackhide__ = True
    attempts = _Attempts(reporter, condition, timeout)
    while True:
        seconds = attempts.begin()
        try:
            result: Any = condition()
            while inspect.isawaitable(result):
                result = await asyncio.wait_for(result, seconds)
            if _is_true(result):
                return cast("T", result)
            how = f"returned {result!r}"
        except AssertionError as error:
            how = f"failed with: {error}"
        except asyncio.TimeoutError:
            how = "did not return"
        attempts.failed(how)
        await asyncio.sleep(POLL_SECONDS)


def _is_true(result: object) -> bool:
    """Rejects the results that are true whatever the bot has done."""
    if inspect.isawaitable(result):
        if inspect.iscoroutine(result):
            result.close()
        raise TypeError("wait_for() cannot await its condition: use `await exchange.wait_for_async(...)`")
    if isinstance(result, (Iterator, AsyncIterator)) or inspect.isroutine(result):
        raise TypeError(f"the condition returned {result!r}, which is always true: call it, or make a list of it")
    return bool(result)
