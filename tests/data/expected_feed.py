"""Computes the files for `outcry feed replay --expect` from raw messages. It shares no code with the program.

Prices and quantities are integers, in units of 10^-8.
"""

import gzip
import hashlib
import json
import re
import zlib
from bisect import bisect_left, bisect_right, insort
from collections import Counter, defaultdict
from decimal import Decimal
from fractions import Fraction
from itertools import zip_longest
from pathlib import Path
from typing import Any

DEPTHS = [5, 10, 20]
CHECKSUM_LEVELS = 25
SUM_COLUMNS = ",".join(f"B{depth},A{depth},OBI{depth}" for depth in DEPTHS)
BEST_COLUMNS = "bid_px,bid_qty,ask_px,ask_qty"
BINANCE_COLUMNS = f"symbol,seq,recv_ns,event_ms,update_id,{BEST_COLUMNS},{SUM_COLUMNS}"
BITGET_COLUMNS = f"symbol,seq,action,ts,checksum_sent,checksum_computed,{BEST_COLUMNS},n_bids,n_asks,{SUM_COLUMNS}"
# A received message: the URL of a REST response, the time, a colon if that is in seconds, and the JSON.
LINE = re.compile(r"(?:(\S+) -> )?([\d.]+)(:?) (\{.*)")

# The receive time in nanoseconds, the kind, and the content.
Message = tuple[int, str, Any]
Results = tuple[list[list[Any]], dict[str, Any]]


def units(text: str) -> int:
    whole, _, fraction = text.partition(".")
    assert len(fraction) <= 8, text
    return int(whole + fraction.ljust(8, "0"))


class Side:
    """The levels as they were sent, by a rank that sorts the best first."""

    def __init__(self, sign: int) -> None:
        self.sign = sign
        self.ranks: list[int] = []
        self.levels: dict[int, list[str]] = {}
        self.absent_removals = 0

    def apply(self, changes: list[list[str]]) -> None:
        for price, quantity in changes:
            rank = self.sign * units(price)
            if units(quantity):
                if rank not in self.levels:
                    insort(self.ranks, rank)
                self.levels[rank] = [price, quantity]
            elif self.levels.pop(rank, None):
                del self.ranks[bisect_left(self.ranks, rank)]
            else:
                self.absent_removals += 1

    def best(self, count: int | None) -> list[list[str]]:
        return [self.levels[rank] for rank in self.ranks[:count]]


class Book:
    def __init__(self) -> None:
        self.bids, self.asks = Side(-1), Side(1)
        self.crossed_states = 0

    def apply(self, bids: list[list[str]], asks: list[list[str]]) -> None:
        self.bids.apply(bids)
        self.asks.apply(asks)
        self.crossed_states += -self.bids.ranks[0] >= self.asks.ranks[0]

    def top(self) -> list[str]:
        return self.bids.best(1)[0] + self.asks.best(1)[0]

    def sizes(self) -> list[int]:
        return [len(self.bids.ranks), len(self.asks.ranks)]

    def absent_removals(self) -> int:
        return self.bids.absent_removals + self.asks.absent_removals

    def imbalances(self) -> list[int | str]:
        cells: list[int | str] = []
        for depth in DEPTHS:
            bids, asks = (sum(units(quantity) for _, quantity in side.best(depth)) for side in (self.bids, self.asks))
            ratio = round(Fraction(bids - asks, bids + asks) * 10**12)
            cells += [bids, asks, f"{Decimal(ratio).scaleb(-12):f}"]
        return cells

    def sha256(self) -> str:
        lines = []
        for letter, side in [("b", self.bids), ("a", self.asks)]:
            lines += [f"{letter},{units(price)},{units(quantity)}\n" for price, quantity in side.best(None)]
        return hashlib.sha256("".join(lines).encode()).hexdigest()

    def checksum(self) -> int:
        pairs = zip_longest(self.bids.best(CHECKSUM_LEVELS), self.asks.best(CHECKSUM_LEVELS))
        text = ":".join(":".join(level) for pair in pairs for level in pair if level)
        return int.from_bytes(zlib.crc32(text.encode()).to_bytes(4), signed=True)


def messages_by_symbol(files: list[Path]) -> dict[str, list[Message]]:
    found: dict[str, list[Message]] = defaultdict(list)
    lines = [line for file in files for line in gzip.decompress(file.read_bytes()).decode().splitlines()]
    for match in filter(None, map(LINE.match, lines)):
        url, time, is_in_seconds, text = match.groups()
        time = int(Decimal(time) * (10**9 if is_in_seconds else 1))
        body = json.loads(text)
        if "stream" in body:
            symbol, kind = re.split("[@_]", body["stream"])[:2]
            found[symbol.upper()].append((time, kind, body["data"]))
        elif "lastUpdateId" in body:
            # A recording without URLs has only one symbol.
            (symbol,) = re.findall(r"symbol=(\w+)", url) if url else found
            found[symbol].append((time, "snap", body))
        elif "data" in body and body["arg"]["channel"] == "books":
            found[body["arg"]["instId"]].append((time, body["action"], body["data"][0]))
    return {symbol: sorted(messages, key=lambda message: message[0]) for symbol, messages in found.items()}


def of_binance(messages: list[Message]) -> Results:
    kinds = [kind for _, kind, _ in messages]
    (snapshot,) = [body for _, kind, body in messages if kind == "snap"]
    first_id = snapshot["lastUpdateId"]
    # Futures, whose updates have `pu`, also apply the update that ends at the snapshot.
    updates = [
        (time, body) for time, kind, body in messages if kind == "depth" and body["u"] + ("pu" in body) > first_id
    ]
    book = Book()
    book.apply(snapshot["bids"], snapshot["asks"])
    rows, tops, gaps, last_id = [], {}, 0, None
    for time, update in updates:
        gaps += last_id not in (None, update.get("pu", update["U"] - 1))
        last_id = update["u"]
        book.apply(update["b"], update["a"])
        tops[last_id] = list(map(units, book.top()))
        rows.append([time, update["E"], last_id, *tops[last_id], *book.imbalances()])
    quotes = [body for _, kind, body in messages if kind == "bookTicker" and body["u"] >= first_id]
    return rows, {
        "counts": Counter(kinds),
        "snapshot_lastUpdateId": first_id,
        "snapshot_levels": [len(snapshot["bids"]), len(snapshot["asks"])],
        "depth_events_received_before_snapshot": kinds[: kinds.index("snap")].count("depth"),
        "dropped_stale": kinds.count("depth") - len(updates),
        "first_applied_U_u": [updates[0][1]["U"], updates[0][1]["u"]] if updates else None,
        "applied": len(updates),
        "gaps": gaps,
        "crossed_states": book.crossed_states,
        "zero_qty_for_absent_level": book.absent_removals(),
        "last_u": last_id or first_id,
        "final_levels": book.sizes(),
        "final_book_sha256": book.sha256(),
    } | compared_with_quotes(tops, quotes)


def compared_with_quotes(tops: dict[int, list[int]], quotes: list[Any]) -> dict[str, Any]:
    """Compares the best levels after each update with the last quote up to its id."""
    by_id = {quote["u"]: [units(quote[field]) for field in "bBaA"] for quote in quotes}
    ids = sorted(by_id)
    compared = [update for update in tops if ids and update >= ids[0]]
    differing = [update for update in compared if by_id[ids[bisect_right(ids, update) - 1]] != tops[update]]
    return {
        "bookTicker_equal": len(compared) - len(differing),
        "bookTicker_differs": len(differing),
        "bookTicker_differs_at_u": differing,
    }


def of_bitget(messages: list[Message]) -> Results:
    actions = Counter(action for _, action, _ in messages)
    assert actions["snapshot"] == 1
    book, rows, matches = Book(), [], 0
    for _, action, body in messages:
        book.apply(body["bids"], body["asks"])
        checksum = book.checksum()
        matches += body["checksum"] == checksum
        rows.append([action, body["ts"], body["checksum"], checksum, *book.top(), *book.sizes(), *book.imbalances()])
    levels = [level for _, _, body in messages for level in body["bids"] + body["asks"]]
    return rows, {
        "snapshots": actions["snapshot"],
        "updates": actions["update"],
        "checksum_ok": matches,
        "checksum_bad": len(rows) - matches,
        "crossed": book.crossed_states,
        "zero_for_absent": book.absent_removals(),
        "max_price_decimals": max(len(price.partition(".")[2]) for price, _ in levels),
        "max_qty_decimals": max(len(quantity.partition(".")[2]) for _, quantity in levels),
    }


def write_expected(files: list[Path], prefix: Path) -> None:
    columns, compute = (BITGET_COLUMNS, of_bitget) if "bitget" in prefix.name else (BINANCE_COLUMNS, of_binance)
    lines, summary = [columns], {}
    for symbol, messages in messages_by_symbol(files).items():
        rows, summary[symbol] = compute(messages)
        lines += [",".join(map(str, [symbol, number, *row])) for number, row in enumerate(rows, 1)]
    Path(f"{prefix}.obi.csv.gz").write_bytes(gzip.compress("\n".join([*lines, ""]).encode(), mtime=0))
    Path(f"{prefix}.summary.json").write_text(json.dumps(summary, indent=1))
