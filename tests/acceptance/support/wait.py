"""Waits for a condition. The timeout is long enough for a heavily loaded machine."""

import asyncio
import inspect
import time
from collections.abc import Callable
from typing import Any, TypeVar

TIMEOUT_SECONDS = 120
POLL_SECONDS = 0.05

T = TypeVar("T")


def until(condition: Callable[[], T | None], what: str, timeout: float = TIMEOUT_SECONDS) -> T:
    """Returns the first true result of `condition`."""
    deadline = time.monotonic() + timeout
    while not (result := condition()):
        assert time.monotonic() < deadline, f"timed out after {timeout} s waiting for: {what}"
        time.sleep(POLL_SECONDS)
    return result


def away_from_midnight(seconds: float) -> None:
    """Waits until the UTC day has begun, and has this long to go."""
    until(lambda: 5 < time.time() % 86_400 < 86_400 - seconds, "midnight UTC to pass", seconds + TIMEOUT_SECONDS)


async def until_async(condition: Callable[[], Any], what: str, timeout: float = TIMEOUT_SECONDS) -> Any:
    """Like `until`, but other tasks run meanwhile. `condition` may be an async function."""
    deadline = time.monotonic() + timeout
    while True:
        result = condition()
        if inspect.isawaitable(result):
            result = await result
        if result:
            return result
        assert time.monotonic() < deadline, f"timed out after {timeout} s waiting for: {what}"
        await asyncio.sleep(POLL_SECONDS)
