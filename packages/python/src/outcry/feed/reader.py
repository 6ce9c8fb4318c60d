"""The iterator over updates, with and without asyncio."""

from __future__ import annotations

import asyncio
import os
import queue
import threading
import warnings
import weakref
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import Future

from outcry.feed.lockstep import Lockstep
from outcry.feed.server_events import RESET, UNREACHABLE, ServerEvents
from outcry.feed.shared_memory import SharedMemory
from outcry.feed.update import Book, Depth, FeedError, Selection, Update, venue_name

_DEFAULT_URL = "http://127.0.0.1:8080"
_LEVELS_MAX = 100
_ENDED = "the recording has ended"


def updates(
    *sources: str,
    depth: Depth | Sequence[Depth] = 5,
    levels: int = 0,
    trades: bool = False,
    data: str | os.PathLike[str] | None = None,
    url: str | Sequence[str] | None = None,
    move_clock: bool = True,
) -> Updates:
    """Every update of these books, as in "binance:BTCUSDT", beginning with the current state of each.

    Each update has the best `levels` of each side, and with `trades` the venue's trades since the previous one.

    With `data`, the exchange's data folder, it reads shared memory. Otherwise it reads `url`, by default BASE_HTTP;
    several are the nodes of a cluster. Under `outcry backtest`, both mean the backtest's own exchange.

    If the clock of a recorded market is paused, each step of the iteration moves it to the next update.
    """
    if not 0 <= levels <= _LEVELS_MAX:
        raise FeedError(f"levels={levels}: choose a number from 0 to {_LEVELS_MAX}")
    depths = [depth] if isinstance(depth, (int, float, str)) else list(depth)
    books = {name.lower(): _book(name, depths) for name in sources or [""]}
    if backtest := os.environ.get("BACKTEST_DATA"):
        data, url = data and backtest, None
    url = url or os.environ.get("BASE_HTTP", _DEFAULT_URL)
    urls = [url] if isinstance(url, str) else url
    selection = Selection(",".join(map(str, depths)), levels, trades)
    if data is None:
        transport: SharedMemory | ServerEvents = ServerEvents(urls, list(books.values()), selection)
    else:
        transport = SharedMemory(os.fspath(data), sources, selection)
    return Updates(transport, books, Lockstep.find(urls[0], books) if move_clock else None)


def _book(name: str, depths: Sequence[Depth]) -> Book:
    venue, _, symbol = name.partition(":")
    if not venue or not symbol:
        raise FeedError(f'{name!r} is not the name of a book: write VENUE:SYMBOL, as in "binance:BTCUSDT"')
    return Book(venue.lower(), symbol.upper(), depths)


class Updates:
    """Use it with `for` or `async for`. It ends with a recording, or when it is closed."""

    def __init__(
        self, transport: SharedMemory | ServerEvents, books: Mapping[str, Book], clock: Lockstep | None
    ) -> None:
        self._updates = _read(transport, books, clock)
        self._requests: queue.SimpleQueue[Future[Update | None] | None] = queue.SimpleQueue()
        # A daemon, because it may wait for an update when the program ends.
        self._thread = threading.Thread(target=_serve, args=(self._updates, self._requests), daemon=True)
        self._pending: Future[Update | None] | None = None
        self._close = weakref.finalize(self, _close, transport, self._requests)

    def close(self) -> None:
        """Ends the iteration. Any thread may call it."""
        self._close()

    def __enter__(self) -> Updates:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def __iter__(self) -> Updates:
        return self

    def __next__(self) -> Update:
        if not self._close.alive:
            raise StopIteration
        return next(self._updates)

    def __aiter__(self) -> Updates:
        return self

    async def __anext__(self) -> Update:
        """A wait that is canceled, as by a timeout, loses no update."""
        if not self._close.alive:
            raise StopAsyncIteration
        if self._thread.ident is None:
            self._thread.start()
        if self._pending is None:
            self._pending = Future()
            self._pending.set_running_or_notify_cancel()
            self._requests.put(self._pending)
        update = await asyncio.wrap_future(self._pending)
        self._pending = None
        if update is None:
            raise StopAsyncIteration
        return update


def _close(transport: SharedMemory | ServerEvents, requests: queue.SimpleQueue[Future[Update | None] | None]) -> None:
    transport.close()
    requests.put(None)


def _serve(updates: Iterator[Update], requests: queue.SimpleQueue[Future[Update | None] | None]) -> None:
    """Reads only on request, because a read may move the clock."""
    while request := requests.get():
        try:
            request.set_result(next(updates, None))
        except Exception as error:
            request.set_exception(error)


def _read(
    transport: SharedMemory | ServerEvents, books: Mapping[str, Book], clock: Lockstep | None
) -> Iterator[Update]:
    is_resumed = isinstance(transport, ServerEvents)
    for message in transport.messages():
        if message is RESET:
            for it in books.values():
                it.has_gap = True
        elif message is UNREACHABLE:
            yield from (it.unreachable("the exchange does not respond") for it in books.values())
        elif book := books.get(f"{venue_name(message)}:{message['s']}".lower()):
            update = book.update(message, is_resumed=is_resumed, is_in_lockstep=clock is not None)
            if update.state == "synced" and update.reason:
                warnings.warn(f"{update.venue}:{update.symbol}: {update.reason}", stacklevel=3)
            yield update
            has_ended = all(it.last is not None and it.last.reason == _ENDED for it in books.values())
            if has_ended or (clock is not None and not clock.advance()):
                return
