"""Moves the paused clock of a recorded market from one update of a book to the next."""

from __future__ import annotations

import json
import os
import warnings
from collections.abc import Mapping
from http.client import HTTPException
from typing import Any

from outcry.feed.update import Book, FeedError
from outcry.testing.connection import Connection, Refused

_NEXT_BOOK = json.dumps({"action": "run", "until": "book"})


class Lockstep:
    def __init__(self, url: str, books: Mapping[str, Book]) -> None:
        self._connection, self._books = Connection(url, has_timeout=False), books
        self._state = self._request("GET")

    @classmethod
    def find(cls, url: str, books: Mapping[str, Book]) -> Lockstep | None:
        """Returns None unless the exchange plays one of these books, and its clock waits."""
        if not url.startswith("http:") or "ADMIN_TOKEN" not in os.environ:
            return None
        try:
            clock = cls(url, books)
        except (Refused, OSError, HTTPException):
            return None
        if clock._state["running"]:
            return None
        if not clock._sequences():
            recorded = ", ".join(book["name"] for book in clock._state.get("books", [])) or "none"
            warnings.warn(f"only a recorded book moves the clock, and this market has {recorded}", stacklevel=3)
            return None
        return clock

    def _request(self, method: str, body: str | None = None) -> Any:
        headers = {"Authorization": "Bearer " + os.environ["ADMIN_TOKEN"]}
        return self._connection.call(method, "/admin/v1/clock", headers, body)

    def _sequences(self) -> list[tuple[Book, int]]:
        played = ((it["name"].lower(), it["sequence"]) for it in self._state.get("books", []))
        return [(self._books[name], sequence) for name, sequence in played if name in self._books]

    def _has_unread(self) -> bool:
        return any(book.sequence < sequence for book, sequence in self._sequences())

    def advance(self) -> bool:
        """Plays until there is an update to read. Returns False at the end of the recording."""
        if not self._has_unread():
            # The latency of an order, or the caller, may have moved the clock.
            self._state = self._request("GET")
        while not self._has_unread():
            if self._state["next"] is None:
                if self._state["damage"]:
                    raise FeedError(f"the recording stopped before its end: {self._state['damage']}")
                return False
            self._state = self._request("POST", _NEXT_BOOK)
        return True
