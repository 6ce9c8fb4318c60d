"""Text for failed tests. The exchange writes what it knows, and this adds the fault rules and the bots' output."""

from __future__ import annotations

import inspect
import re
from collections.abc import Callable
from http.client import HTTPException
from typing import TYPE_CHECKING

from outcry.testing.connection import Refused, escaped

if TYPE_CHECKING:
    from outcry.testing.exchange import Exchange

HITS_SHOWN = 10
_READ_ERRORS = (OSError, HTTPException, Refused, RuntimeError)
_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def text_of(exchange: Exchange, *, with_orders: bool) -> str:
    """What the bot has done so far. `with_orders` adds the fault rules, the debts and the orders."""
    lines = [*exchange._before_restarts, *of_exchange(exchange, with_orders=with_orders), *_bots(exchange)]
    return _CONTROL_CHARACTERS.sub(lambda found: f"\\x{ord(found[0]):02x}", "\n".join(lines))


def of_exchange(exchange: Exchange, *, with_orders: bool) -> list[str]:
    lane = exchange.name if exchange._lane and exchange._lane.is_open else None
    wanted = {"language": "python", "lane": lane, "counterparty": exchange.others.name, "withOrders": with_orders}
    wanted["wasRestarted"] = bool(exchange._before_restarts)
    try:
        report = exchange._admin("POST", f"accounts/{escaped(exchange.name)}/report", wanted)
    except _READ_ERRORS as error:
        report = {"activity": [f"cannot read the report of the exchange: {error}"], "orders": []}
    activity = exchange._activity_at_close or report["activity"]
    return [*activity, *(_faults(exchange) if with_orders else []), *report["orders"]]


def source_of(function: Callable[[], object]) -> str:
    try:
        return " ".join(inspect.getsource(function).split())[:200]
    except (OSError, TypeError):
        return repr(function)


def _faults(exchange: Exchange) -> list[str]:
    lines = []
    for fault in exchange._faults:
        try:
            lines += [fault._describe(), *(f"  {hit['summary']}" for hit in fault.hits()[-HITS_SHOWN:])]
        except _READ_ERRORS as error:
            lines.append(f"cannot read the rule {fault.name}: {error}")
    return lines


def _bots(exchange: Exchange) -> list[str]:
    lines = []
    for bot in exchange._bots:
        status = bot.process.poll()
        state = "is running" if status is None else f"ended with status {status}"
        output = [f"  {line}" for line in bot.output().splitlines()]
        lines += [f"`{bot.command}` {state}, and printed{':' if output else ' nothing'}", *output]
        if problem := bot.isolation_problem():
            lines.append(problem)
    return lines
