"""A test's own port on the exchange, and the record of what the bot sent to it."""

from __future__ import annotations

import time
from collections import deque
from difflib import get_close_matches
from typing import Any, NamedTuple
from urllib.parse import urlsplit

from outcry.testing.admin_client import AdminClient
from outcry.testing.connection import Connection, Refused, escaped

REQUESTS_KEPT = 100_000


class NodeUrls(NamedTuple):
    """The URLs of one node of a cluster."""

    http: str
    ws: str


class Lane:
    """Fault rules of the test match only this port, which has its own counter of request weight."""

    def __init__(self, server: AdminClient, name: str) -> None:
        self._server = server
        self._name = name
        self._requests: deque[dict[str, Any]] = deque(maxlen=REQUESTS_KEPT)
        self._open({})

    def reopen(self) -> None:
        """Opens the same ports on a restarted exchange."""
        self.connection.close()
        port = urlsplit(self.http).port or 0
        try:
            self._open({"port": port, "orderEntryPort": urlsplit(f"//{self.fix_order_entry}").port or 0})
        except Refused:
            # Another program may have taken the FIX port. That must not fail a test that does not use FIX.
            self._open({"port": port})

    def _open(self, ports: dict[str, int]) -> None:
        lane = {"name": self._name, "record": True, **ports}
        opened = self._server._lane_admin("POST", "lanes", lane)
        self.fix_order_entry: str | None = opened.get("fix", {}).get("orderEntry")
        self.http: str = opened["http"]
        self.ws: str = opened["ws"]
        self.nodes = {number: NodeUrls(**urls) for number, urls in enumerate(opened.get("nodes", []), 1)}
        self._methods: list[str] = opened["methods"]
        self.connection: Connection = Connection(self.http)
        self.is_open = True
        self._last_entry = 0
        self._unanswered: dict[int, dict[str, Any]] = {}

    def requests(self) -> list[dict[str, Any]]:
        """All requests, each with its response once that was sent."""
        path = f"lanes/{escaped(self._name)}/record"
        began_ms = time.time_ns() // 1_000_000
        while self.is_open:
            entries = self._server._lane_admin("GET", f"{path}?after={self._last_entry}")["entries"]
            if not entries:
                break
            for entry in entries:
                self._read(entry)
            self._last_entry = entries[-1]["number"]
            # The record of a busy bot has no end.
            if entries[-1]["time"] > began_ms:
                break
        return list(self._requests)

    def requests_of(self, method: str) -> list[dict[str, Any]]:
        """A misspelled method is an error, or a test that expects no such request would always pass."""
        found = [it for it in self.requests() if it["method"] == method]
        if not found and method not in self._methods:
            similar = " or ".join(get_close_matches(str(method), self._methods)) or "order.place"
            raise ValueError(f"no request is named {method!r}: use a method of the WebSocket API, such as {similar}")
        return found

    def _read(self, entry: dict[str, Any]) -> None:
        if entry["kind"] == "request":
            request = {name: entry.get(name) for name in ("time", "via", "method", "params")}
            request.update(status=None, body=None, rule=None)
            self._requests.append(request)
            self._unanswered[entry["number"]] = request
        elif entry["kind"] == "response" and entry["request"] in self._unanswered:
            self._unanswered.pop(entry["request"]).update({it: entry.get(it) for it in ("status", "body", "rule")})

    def close(self) -> None:
        self.requests()
        self.is_open = False
        self.connection.close()
        self._server._lane_admin("DELETE", f"lanes/{escaped(self._name)}")
