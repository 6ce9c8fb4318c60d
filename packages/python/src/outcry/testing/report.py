"""Text for failed tests: what the bot sent, what was rejected, and what happened to its orders."""

from __future__ import annotations

import inspect
import re
from collections import Counter
from collections.abc import Callable, Mapping, Sequence
from http.client import HTTPException
from typing import TYPE_CHECKING, Any

from outcry.testing.connection import Refused, escaped
from outcry.testing.stream_advice import advice
from outcry.testing.subscriptions import USER

if TYPE_CHECKING:
    from outcry.testing.exchange import Exchange

LINES_SHOWN = 10
ORDERS_EXPLAINED = 10
_CONTROL_CHARACTERS = re.compile(r"[\x00-\x08\x0b-\x1f\x7f-\x9f]")


def activity(exchange: Exchange) -> str:
    """What the bot has done so far."""
    return _join(exchange, [_requests, _streams, _rejections, _bots])


def failure(exchange: Exchange) -> str:
    """The same, with fault rules and orders."""
    return _join(exchange, [_requests, _streams, _rejections, _faults, _debts, _orders, _bots])


def source_of(function: Callable[[], object]) -> str:
    try:
        return " ".join(inspect.getsource(function).split())[:200]
    except (OSError, TypeError):
        return repr(function)


def _join(exchange: Exchange, parts: Sequence[Callable[[Exchange], list[str]]]) -> str:
    lines: list[str] = []
    for part in parts:
        try:
            lines += part(exchange)
        except (OSError, HTTPException, Refused, RuntimeError) as error:
            lines.append(f"cannot read the {part.__name__.lstrip('_')}: {error}")
    return _CONTROL_CHARACTERS.sub(lambda it: f"\\x{ord(it[0]):02x}", "\n".join(lines))


def _requests(exchange: Exchange) -> list[str]:
    if exchange._lane is None:
        return []
    requests = exchange.requests()
    if not requests:
        return [f"no request has reached {exchange.http}: check that the bot runs and uses this URL"]
    counts = Counter(it["method"] for it in requests).most_common(LINES_SHOWN)
    errors = Counter(_error(it) for it in requests if (it["status"] or 0) >= 400).most_common(LINES_SHOWN)
    lines = ["requests: " + ", ".join(f"{count} {method}" for method, count in counts)]
    reads_market = any(it["method"].startswith(("depth", "ticker")) for it in requests)
    has_book = exchange._admin("GET", f"accounts/{escaped(exchange.others.name)}")["openOrders"] > 0
    if reads_market and not exchange._recorded_symbols() and not has_book:
        lines.append("the test has no orders in the book: set_price() gives the bot a price, a bid and an ask")
    return lines + _section("error responses", [f"{count} x {error}" for error, count in errors])


def _error(request: Mapping[str, Any]) -> str:
    body = request["body"]
    detail = f" {body.get('code')} {body.get('msg')}" if isinstance(body, dict) else ""
    rule = f" (rule {request['rule']})" if request["rule"] else ""
    return f"{request['method']}: status {request['status']}{detail}{rule}"


def _streams(exchange: Exchange) -> list[str]:
    """Each one is named, because any of them may be what the bot waits for."""
    silent = exchange._lane.silent_subscriptions() if exchange._lane else []
    if not silent:
        return []
    recorded = exchange._recorded_symbols()
    lines = ["streams that have sent nothing:"]
    for subscription in silent:
        name = "user data" if subscription.name == USER else subscription.name
        place = f" on {subscription.base}" if subscription.base else ""
        lines.append(f"  {name}{place}: {advice(subscription, exchange.server._instruments(), recorded)}")
    return lines


def _rejections(exchange: Exchange) -> list[str]:
    lines = []
    for it in sorted(exchange.refusals(), key=lambda it: it["number"]):
        asked = " ".join(f"{name}={value}" for name, value in (it["asked"] or {}).items())
        check = f" ({it['check']})" if it["check"] else ""
        lines.append(f"{it['method']} {asked}: {it['code']} {it['msg']}{check}")
    return _section("rejected orders", lines)


def _faults(exchange: Exchange) -> list[str]:
    lines = []
    for fault in exchange._faults:
        lines += _section(fault._describe(), [hit["summary"] for hit in fault.hits()]) or [fault._describe()]
    return lines


def _debts(exchange: Exchange) -> list[str]:
    debts = [f"{amount.normalize():f} {asset}" for asset, amount in exchange.debts().items()]
    return [f"the account has borrowed {', '.join(debts)}"] if debts else []


def _orders(exchange: Exchange) -> list[str]:
    symbols = [it["symbol"] for it in exchange._admin("GET", "instruments")]
    ids = sorted(order["orderId"] for symbol in symbols for order in exchange.orders(symbol))
    contracts = exchange.server._contracts()
    algos = [it for symbol in contracts for it in exchange._direct("GET", "allAlgoOrders", symbol=symbol)]
    lines = _explained(exchange, "orders", ids)
    lines += _explained(exchange, "algo orders", sorted(it["algoId"] for it in algos))
    return lines or ["the account has no orders"]


def _explained(exchange: Exchange, kind: str, ids: Sequence[int]) -> list[str]:
    if not ids:
        return []
    heading = f"the last {ORDERS_EXPLAINED} of {len(ids)} {kind}:" if len(ids) > ORDERS_EXPLAINED else f"{kind}:"
    return [heading, *(f"\n{exchange.server.explain(it)}" for it in ids[-ORDERS_EXPLAINED:]), ""]


def _bots(exchange: Exchange) -> list[str]:
    lines = []
    for bot in exchange._bots:
        status = bot.process.poll()
        state = "is running" if status is None else f"ended with status {status}"
        output = [f"  {line}" for line in bot.output().splitlines()]
        lines += [f"`{bot.command}` {state}, and printed{':' if output else ' nothing'}", *output]
    return lines


def _section(heading: str, lines: Sequence[str]) -> list[str]:
    if len(lines) > LINES_SHOWN:
        heading += f", the last {LINES_SHOWN} of {len(lines)}"
    return [f"{heading}:", *(f"  {line}" for line in lines[-LINES_SHOWN:])] if lines else []
