"""Finds the subscriptions that have received no event, in the record of a lane."""

from __future__ import annotations

import re
from collections.abc import Iterable, Mapping
from dataclasses import dataclass
from typing import Any
from urllib.parse import parse_qs, unquote, urlsplit

USER = "user"
"""The record's name for user data, also in place of a listen key."""

_USER_METHODS = ("userDataStream.subscribe", "userDataStream.subscribe.signature")
_COMBINED_PATH = re.compile(r"(/public|/market|/private|/sbe)?/stream")
# ccxt numbers its sockets, as in `/ws/stream/0`.
_SOCKET_LABEL = re.compile(r"stream|\d*")


@dataclass
class Subscription:
    """`base` is the path before `/ws` or `/stream`, such as `/market`; that of spot is empty."""

    name: str
    base: str
    connection: int
    is_over_http: bool
    withheld_by: str | None = None


class Subscriptions:
    """Only the newest subscription of a stream counts, so a stream is silent again after a reconnect."""

    def __init__(self) -> None:
        self._silent: dict[tuple[str, str], Subscription] = {}
        self._paths: dict[int, str] = {}
        self._unanswered: dict[int, list[Subscription]] = {}

    def silent(self) -> list[Subscription]:
        return list(self._silent.values())

    def forget(self) -> None:
        """For a gap in the record, in which any stream may have sent."""
        self._silent.clear()

    def read(self, entry: Mapping[str, Any]) -> None:
        if entry["kind"] == "open":
            self._paths[entry["connection"]] = entry["path"]
            self._add(entry, _names_in(entry["path"]))
        elif entry["kind"] == "close":
            self._paths.pop(entry["connection"], None)
        elif entry["kind"] == "request" and (names := _names_of_request(entry)):
            self._unanswered[entry["number"]] = self._add(entry, names)
        elif entry["kind"] == "response":
            requested = self._unanswered.pop(entry["request"], [])
            if (entry.get("status") or 0) >= 400:
                self._remove(requested)
        elif entry["kind"] == "event":
            self._read_event(entry)

    def _add(self, entry: Mapping[str, Any], names: Iterable[str]) -> list[Subscription]:
        path = urlsplit(self._paths.get(entry["connection"], "")).path
        prefix = re.match(r"/(public|market|private|sbe)\b", path)
        # On Binance's futures host, a path without a prefix serves the streams of `/public`.
        default = "/public" if entry.get("api") == "futures" else ""
        base = prefix[0] if prefix else default
        added = [Subscription(name, base, entry["connection"], path.endswith("/sse")) for name in names]
        self._silent.update({(base, subscription.name): subscription for subscription in added})
        return added

    def _remove(self, subscriptions: Iterable[Subscription]) -> None:
        for subscription in subscriptions:
            self._silent.pop((subscription.base, subscription.name), None)

    def _read_event(self, entry: Mapping[str, Any]) -> None:
        own = [subscription for subscription in self.silent() if subscription.connection == entry["connection"]]
        # The events of a combined stream say their name. For the others, the record infers it from their fields.
        is_named = _COMBINED_PATH.match(self._paths.get(entry["connection"], ""))
        senders = [
            subscription
            for subscription in own
            if subscription.name == entry["stream"] or (not is_named and _looks_like(subscription, entry["stream"]))
        ]
        if entry["delivered"]:
            self._remove(senders)
            return
        for subscription in senders:
            subscription.withheld_by = entry.get("rule")


def _names_in(address: str) -> list[str]:
    url = urlsplit(address)
    # The plus sign of a time zone is no space.
    query = parse_qs(url.query.replace("+", "%2B"))
    lists = [unquote(url.path.partition("/ws/")[2]), *query.get("streams", []), *query.get("listenKey", [])]
    return [name for names in lists for name in names.split("/") if not _SOCKET_LABEL.fullmatch(name)]


def _names_of_request(entry: Mapping[str, Any]) -> list[str]:
    if entry["method"] in _USER_METHODS:
        return [USER]
    if entry["method"] != "SUBSCRIBE":
        return []
    parameters = entry.get("params") or {}
    if entry.get("via") == "fix":
        # A subscription to a book is answered with a snapshot, so only one to trades is recorded under this method.
        return [f"{parameters['symbol'].lower()}@trade"] if "symbol" in parameters else []
    return [name for name in parameters.get("streams", "").split("/") if name]


def _looks_like(subscription: Subscription, stream: str) -> bool:
    """Whether the events of both have the same fields, so that the record cannot tell them apart."""
    symbol, kind = _symbol_and_kind(subscription.name, subscription.base)
    other_symbol, other_kind = _symbol_and_kind(stream, subscription.base)
    return kind == other_kind and symbol in ("", other_symbol)


def _symbol_and_kind(name: str, base: str) -> tuple[str, str]:
    symbol, kind, *_ = f"{name.replace('!', '@', 1)}@".split("@")
    if re.fullmatch(r"depth\d+", kind):
        # Spot's partial books name no symbol, and those of futures look like changes of the book.
        return (symbol, "depth") if base == "/public" else ("", "partial book")
    if not kind:
        return name, name
    return symbol, "obi" if kind.startswith("obi") else kind
