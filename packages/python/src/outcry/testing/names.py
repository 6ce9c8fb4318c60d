"""The names of symbols, options and filters."""

from __future__ import annotations

import re
from collections.abc import Iterable

FILTER_FIELDS = {
    "tick_size": ("PRICE_FILTER", "tickSize"),
    "min_price": ("PRICE_FILTER", "minPrice"),
    "max_price": ("PRICE_FILTER", "maxPrice"),
    "step_size": ("LOT_SIZE", "stepSize"),
    "min_qty": ("LOT_SIZE", "minQty"),
    "max_qty": ("LOT_SIZE", "maxQty"),
    "min_notional": ("NOTIONAL", "minNotional"),
}
"""The filters that a test can set, with their place in `exchangeInfo`."""

VOLATILITY_AUCTION_SECONDS = 30


def check_names(what: str, given: Iterable[str], known: Iterable[str]) -> None:
    known = list(known)
    for name in given:
        if name not in known:
            raise TypeError(f"{what} has no option {name!r}: use {', '.join(known)}")


def api_symbol(symbol: str) -> str:
    """LTCUSDT for ccxt's LTC/USDT and LTC/USDT:USDT. Other names stay as they are."""
    return re.sub(r"^([^/:]+)/([^/:]+)(:\2)?$", r"\1\2", symbol)
