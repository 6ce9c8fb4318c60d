"""Text for failed tests. The exchange writes what it knows, and this adds the fault rules and the bots' output."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable, Sequence
from http.client import HTTPException

from outcry.testing.account import Account
from outcry.testing.bots import Bot
from outcry.testing.connection import Refused, escaped
from outcry.testing.lane import Lane

READ_ERRORS = (OSError, HTTPException, Refused, RuntimeError)
"""A report names these errors in its text, so that they do not hide the test's own failure."""

_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


class Reporter:
    """Tells what the bots of one test have done. `bots` is the test's own list, which grows as it starts them."""

    def __init__(self, account: Account, others: Account, lane: Lane | None, bots: Sequence[Bot]) -> None:
        self._account = account
        self._others = others
        self._lane = lane
        self._bots = bots
        self._before_restarts: list[str] = []
        self._activity_at_close: list[str] | None = None

    def activity(self) -> str:
        """The requests, the rejections and the bots' output so far."""
        return self._text(self._read(with_orders=False))

    def report(self, fault_lines: Sequence[str]) -> str:
        """The activity, with these lines about the fault rules, the debts and the orders."""
        return self._text(self._read(with_orders=True, fault_lines=fault_lines))

    def has_failed_bot(self) -> bool:
        """Whether the bot that was started last has exited with an error."""
        return bool(self._bots) and (self._bots[-1].process.poll() or 0) > 0

    def keep_before_restart(self, event: str) -> None:
        """The exchange keeps requests and rejections only until it stops."""
        self._before_restarts += [*self._read(with_orders=False), event]

    def keep_before_close(self) -> None:
        """The exchange deletes the record of the requests together with the lane."""
        self._activity_at_close = self._read(with_orders=False)

    def _read(self, *, with_orders: bool, fault_lines: Sequence[str] = ()) -> list[str]:
        name = self._account.name
        wanted = {
            "language": "python",
            "lane": name if self._lane and self._lane.is_open else None,
            "counterparty": self._others.name,
            "withOrders": with_orders,
            "wasRestarted": bool(self._before_restarts),
        }
        try:
            report = self._account._admin("POST", f"accounts/{escaped(name)}/report", wanted)
        except READ_ERRORS as error:
            report = {"activity": [f"cannot read the report of the exchange: {error}"], "orders": []}
        activity = self._activity_at_close or report["activity"]
        return [*activity, *fault_lines, *report["orders"]]

    def _text(self, of_exchange: Sequence[str]) -> str:
        lines = [*self._before_restarts, *of_exchange, *_bot_lines(self._bots)]
        return _CONTROL_CHARACTERS.sub(lambda found: f"\\x{ord(found[0]):02x}", "\n".join(lines))


def source_of(function: Callable[[], object]) -> str:
    try:
        return " ".join(inspect.getsource(function).split())[:200]
    except (OSError, TypeError):
        return repr(function)


def _bot_lines(bots: Sequence[Bot]) -> list[str]:
    lines = []
    for bot in bots:
        status = bot.process.poll()
        state = "is running" if status is None else f"ended with status {status}"
        output = [f"  {line}" for line in bot.output().splitlines()]
        lines += [f"`{bot.command}` {state}, and printed{':' if output else ' nothing'}", *output]
        if problem := bot.isolation_problem():
            lines.append(problem)
    return lines
