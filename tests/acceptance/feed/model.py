"""An independent calculation of all signals from the raw messages of a recording, with exact fractions."""

import bisect
import functools
import gzip
import json
import re
from collections import defaultdict
from decimal import Decimal
from fractions import Fraction
from itertools import islice, takewhile

DEPTHS = [1, 7, 20, "2.5bps"]


def messages(path):
    """Yields the text before the JSON of each line, and the JSON."""
    with gzip.open(path, "rt") as lines:
        for line in lines:
            head, brace, rest = line.partition("{")
            if brace and " <- " not in head and not head.startswith("configuration"):
                yield head, json.loads(brace + rest)


def rounded(numerator, denominator):
    exact = denominator and Fraction(numerator) / Fraction(denominator)
    return Decimal(round(exact * 10**12)).scaleb(-12) if denominator else None


class Side:
    def __init__(self, sign):
        self.sign, self.keys, self.quantities = sign, [], {}

    def set(self, levels):
        for price, quantity in levels:
            key = self.sign * Decimal(price)
            if self.quantities.pop(key, None):
                del self.keys[bisect.bisect_left(self.keys, key)]
            if Decimal(quantity):
                self.quantities[key] = Decimal(quantity)
                bisect.insort(self.keys, key)

    def __iter__(self):
        return ((self.sign * key, self.quantities[key]) for key in self.keys)

    def total(self, depth, mid):
        if isinstance(depth, int):
            return sum(quantity for _, quantity in islice(self, depth))
        reach = mid * Decimal(depth.removesuffix("bps")) / 10_000
        return sum(quantity for _, quantity in takewhile(lambda it: self.sign * (it[0] - mid) <= reach, self))


def rows_of(changes):
    """For each change of one book: id, bid, its quantity, ask, its quantity, microprice, imbalances, order flow."""
    bids, asks, before = Side(-1), Side(1), None
    for update_id, bid_levels, ask_levels in changes:
        bids.set(bid_levels)
        asks.set(ask_levels)
        best = bid, bid_size, ask, ask_size = (*next(iter(bids)), *next(iter(asks)))
        totals = [[side.total(depth, (bid + ask) / 2) for side in (bids, asks)] for depth in DEPTHS]
        weighted = Fraction(bid) * Fraction(ask_size) + Fraction(ask) * Fraction(bid_size)
        flow = before and (
            (bid >= before[0]) * bid_size
            - (bid <= before[0]) * before[1]
            - (ask <= before[2]) * ask_size
            + (ask >= before[2]) * before[3]
        )
        yield (
            update_id,
            *best,
            rounded(weighted, bid_size + ask_size),
            *(rounded(b - a, b + a) for b, a in totals),
            flow,
        )
        before = best


@functools.cache
def expected_rows(path):
    """The rows of each symbol, beginning with that of its snapshot."""
    changes, updates = defaultdict(list), defaultdict(list)
    for head, message in messages(path):
        if "lastUpdateId" in message:
            named = re.search(r"symbol=(\w+)", head)
            snapshot = message["lastUpdateId"], message["bids"], message["asks"]
            changes.setdefault(named[1] if named else "BTCUSDT", [snapshot])
        elif "@depth" in message.get("stream", ""):
            updates[message["data"]["s"]].append(message["data"])
        elif "action" in message and message["arg"]["channel"] == "books":
            changes[message["arg"]["instId"]] += [(0, it["bids"], it["asks"]) for it in message["data"]]
    for symbol, known in changes.items():
        # USD-M also applies the update that ends at the snapshot.
        known += [(it["u"], it["b"], it["a"]) for it in updates[symbol] if it["u"] + ("pu" in it) > known[0][0]]
    return {symbol: list(rows_of(it)) for symbol, it in changes.items()}
