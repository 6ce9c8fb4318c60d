"""Reads a feed as Server-Sent Events. After a lost connection it resumes, on the next node if there are several."""

from __future__ import annotations

import contextlib
import itertools
import json
import socket
import threading
from collections.abc import Iterator, Sequence
from http.client import HTTPConnection, HTTPException, HTTPResponse, HTTPSConnection
from urllib.parse import urlencode, urlsplit

from outcry.feed.update import Book, FeedError, Message, Selection

_INVALID_SYMBOL = -1121
# The server sends something at least every 15 seconds.
_SILENCE_SECONDS_MAX = 20.0
_RETRY_SECONDS = 1.0

RESET: Message = {"e": "reset"}
"""Messages are missing here."""
UNREACHABLE: Message = {"e": "unreachable"}
"""No node responds. The reader keeps trying."""


class ServerEvents:
    def __init__(self, urls: Sequence[str], books: Sequence[Book], selection: Selection) -> None:
        self._urls = urls
        self._socket: socket.socket | None = None
        self._closed = threading.Event()
        self._last_id = ""
        venues = {book.venue for book in books}
        if {"outcry", "outcry-usdm"} <= venues:
            raise FeedError("outcry and outcry-usdm have separate streams: call updates() once for each")
        if selection.has_trades and venues & {"outcry", "outcry-usdm"}:
            raise FeedError("only the books of other venues have trades: read the stream <symbol>@aggTrade instead")
        topic = "obi" + selection.depths.replace(",", "_")
        topic += f"@levels{selection.levels}" if selection.levels else ""
        topic += "@trades" if selection.has_trades else ""
        streams = "/".join(f"{book.symbol.lower()}@{topic}@0ms" for book in books)
        prefix = "/market" if "outcry-usdm" in venues else ""
        self._path = f"{prefix}/stream/sse?{urlencode({'streams': streams, 'timeUnit': 'microsecond'})}"
        for book in books:
            self._check(book, selection.depths)

    def _check(self, book: Book, depths: str) -> None:
        """A stream would accept any venue and symbol, and stay silent."""
        query = {"symbol": book.symbol, "venue": book.venue, "depth": depths}
        if "-" not in book.venue:
            query["market"] = "spot"
        for url in self._urls:
            try:
                with self._get(url, f"/feed/v1/obi?{urlencode(query)}"):
                    return
            except (OSError, HTTPException) as error:
                cause = error
            except FeedError as error:
                raise FeedError(f"{book.venue}:{book.symbol}: {error}") from None
        raise FeedError(f"{', '.join(self._urls)} does not respond ({cause}): start the exchange, or pass another url")

    @contextlib.contextmanager
    def _get(self, url: str, path: str) -> Iterator[HTTPResponse]:
        """Raises FeedError if a retry would get the same response."""
        parts = urlsplit(url)
        kind = {"http": HTTPConnection, "https": HTTPSConnection}.get(parts.scheme)
        if kind is None:
            raise FeedError(f"{url} is no HTTP address: write it as in http://127.0.0.1:8080")
        with contextlib.closing(kind(parts.netloc, timeout=_SILENCE_SECONDS_MAX)) as connection:
            headers = {"Last-Event-ID": self._last_id} if self._last_id else {}
            connection.request("GET", parts.path.rstrip("/") + path, headers=headers)
            self._socket = connection.sock
            with connection.getresponse() as response:
                if response.status == 400 and "json" in response.getheader("content-type", ""):
                    rejection = json.load(response)
                    advice = " A book needs --feed, --mirror or a recorded order book."
                    raise FeedError(rejection["msg"] + (advice if rejection["code"] == _INVALID_SYMBOL else ""))
                if response.status != 200 or self._closed.is_set():
                    raise HTTPException(f"status {response.status}")
                yield response

    def messages(self) -> Iterator[Message]:
        failures = 0
        for url in itertools.cycle(self._urls):
            failures += 1
            with contextlib.suppress(OSError, HTTPException), self._get(url, self._path) as response:
                for message in self._events(response):
                    failures = 0
                    yield message
            if failures == len(self._urls) and not self._closed.is_set():
                yield UNREACHABLE
            if self._closed.wait(_RETRY_SECONDS if failures >= len(self._urls) else 0):
                return

    def _events(self, response: HTTPResponse) -> Iterator[Message]:
        fields: dict[str, str] = {}
        for line in response:
            if line != b"\n":
                name, _, value = line.decode(errors="replace").rstrip("\n").partition(": ")
                fields[name] = value
                continue
            self._last_id = fields.get("id", self._last_id)
            if fields.get("event") == "reset":
                yield RESET
            elif "data" in fields and "event" not in fields:
                yield json.loads(fields["data"])["data"]
            fields = {}

    def close(self) -> None:
        self._closed.set()
        if self._socket is not None:
            with contextlib.suppress(OSError):
                self._socket.shutdown(socket.SHUT_RDWR)
