"""An update of a book, and how it is made from the messages of the stream `<symbol>@obi@0ms`."""

from __future__ import annotations

import math
import time
from collections.abc import Mapping, Sequence
from dataclasses import dataclass, field
from decimal import Decimal
from typing import Any, NamedTuple, Union

Depth = Union[int, str]
"""A number of levels, or a band around the mid price as in "10bps"."""
Message = Mapping[str, Any]


class FeedError(Exception):
    """The feed cannot be read. The message names the cause and the next step."""


class Level(NamedTuple):
    price: Decimal
    quantity: Decimal


class Trade(NamedTuple):
    price: Decimal
    quantity: Decimal
    side: str
    """The taker's side: "BUY" or "SELL"."""
    id: int | None
    event_time: float | None
    receive_time: float


class Selection(NamedTuple):
    """What a reader asks for with each update."""

    depths: str
    levels: int
    has_trades: bool


@dataclass(frozen=True)
class Update:
    """An update of a book, or a change of its state. Prices, signals and times are None unless it is synced."""

    venue: str
    symbol: str
    state: str
    reason: str = ""
    missed: int = 0
    """How many updates before this one the reader did not get, as far as that is known."""
    after_gap: bool = False
    """The book may have changed unseen since the previous synced update, so rolling values should start over."""
    bid: Decimal | None = None
    bid_quantity: Decimal | None = None
    ask: Decimal | None = None
    ask_quantity: Decimal | None = None
    obi: Decimal | None = None
    """The imbalance at the first depth."""
    imbalances: Mapping[Depth, Decimal | None] = field(default_factory=dict)
    microprice: Decimal | None = None
    ofi: Decimal | None = None
    """The order flow imbalance since the previous update."""
    update_id: int | None = None
    event_time: float | None = None
    """The venue's time, in milliseconds since 1970."""
    receive_time: float | None = None
    wait_ms: float = 0
    """How much longer than the quickest update this one has waited for the reader."""
    bids: tuple[Level, ...] = ()
    """The best levels, as many as `levels` asks for and the book has."""
    asks: tuple[Level, ...] = ()
    trades: tuple[Trade, ...] = ()
    """With `trades=True`, the venue's trades since the previous update, the oldest first."""
    missed_trades: int = 0
    """How many more trades there were, which the reader did not get, as far as that is known."""


def venue_name(message: Message) -> str:
    """The name of a message's venue and market, as in `--mirror`."""
    venue, market = str(message["v"]), message["m"]
    if (venue, market) == ("bitget", "mix"):
        coin = {"USDT": "usdt", "PERP": "usdc"}.get(message["s"][-4:], "coin")
        return f"bitget-{coin}-futures"
    return venue if market == "spot" else f"{venue}-{market}"


class Book:
    """What a reader has had of one book."""

    def __init__(self, venue: str, symbol: str, depths: Sequence[Depth]) -> None:
        self.venue, self.symbol, self._depths = venue, symbol, depths
        self.last: Update | None = None
        self.sequence = 0
        self.has_gap = False
        self._feed_id: str | None = None
        self._trade_count = 0
        self._shortest_wait_ms = math.inf

    def unreachable(self, reason: str) -> Update:
        self.last = Update(self.venue, self.symbol, "down", reason)
        return self.last

    def update(self, message: Message, *, is_resumed: bool, is_in_lockstep: bool) -> Update:
        """With `is_resumed`, another feed id means another node, and the server reports any gap."""
        sequence, feed_id, state = message.get("q", 0), message.get("F"), message["st"]
        missed = max(sequence - self.sequence - 1, 0) if feed_id == self._feed_id else 0
        if self.last is not None:
            has_restarted = feed_id != self._feed_id and not is_resumed
            self.has_gap |= missed > 0 or has_restarted or (self.last.state == "synced" != state)
        values = self._values(message, is_in_lockstep) if "u" in message else {}
        if "t" in message:
            values["trades"] = tuple(map(_trade, message["t"]))
            if feed_id == self._feed_id:
                values["missed_trades"] = max(message["tq"] - self._trade_count - len(message["t"]), 0)
            self._trade_count = message["tq"]
        self.sequence, self._feed_id = sequence, feed_id
        self.last = Update(self.venue, message["s"], state, message.get("rs", ""), missed, **values)
        return self.last

    def _values(self, message: Message, is_in_lockstep: bool) -> dict[str, Any]:
        after_gap, self.has_gap = self.has_gap, False
        ratios = [_decimal(it["r"]) for it in message["i"]]
        bid, ask = (message[side] or (None, None) for side in "ba")
        wait_ms = 0 if is_in_lockstep else time.time() * 1000 - message["R"] / 1000
        self._shortest_wait_ms = min(self._shortest_wait_ms, wait_ms)
        return {
            "after_gap": after_gap,
            "bid": _decimal(bid[0]),
            "bid_quantity": _decimal(bid[1]),
            "ask": _decimal(ask[0]),
            "ask_quantity": _decimal(ask[1]),
            "bids": _levels(message.get("bids", ())),
            "asks": _levels(message.get("asks", ())),
            "obi": ratios[0],
            "imbalances": {depth: ratios[at] for at, depth in enumerate(self._depths)},
            "microprice": _decimal(message["p"]),
            "ofi": None if after_gap else _decimal(message["f"]),
            "update_id": message["u"],
            "event_time": message["T"] / 1000 or None,
            "receive_time": message["R"] / 1000,
            "wait_ms": wait_ms - self._shortest_wait_ms,
        }


def _levels(pairs: Sequence[Sequence[str]]) -> tuple[Level, ...]:
    return tuple(Level(Decimal(price), Decimal(quantity)) for price, quantity in pairs)


def _trade(fields: Message) -> Trade:
    times = fields["T"] / 1000 or None, fields["R"] / 1000
    return Trade(Decimal(fields["p"]), Decimal(fields["q"]), fields["S"], fields["t"] or None, *times)


def _decimal(text: str | None) -> Decimal | None:
    return None if text is None else Decimal(text)
