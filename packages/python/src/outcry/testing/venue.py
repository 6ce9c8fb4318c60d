"""Writes a test's own symbols, fees and rate limits as a configuration file."""

from __future__ import annotations

import json
import re
from collections.abc import Iterable, Mapping
from decimal import Decimal
from typing import Any

from outcry.testing.amounts import Number, positive, text

Symbols = Mapping[str, Mapping[str, Number]]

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

_RATE_LIMITS = {
    "weight_per_minute": ("REQUEST_WEIGHT", "MINUTE", 1),
    "orders_per_10_seconds": ("ORDERS", "SECOND", 10),
    "orders_per_day": ("ORDERS", "DAY", 1),
    "requests_per_5_minutes": ("RAW_REQUESTS", "MINUTE", 5),
}


def check_names(what: str, given: Iterable[str], known: Iterable[str]) -> None:
    known = list(known)
    for name in given:
        if name not in known:
            raise TypeError(f"{what} has no option {name!r}: use {', '.join(known)}")


def api_symbol(symbol: str) -> str:
    """LTCUSDT for ccxt's LTC/USDT and LTC/USDT:USDT. Other names stay as they are."""
    return re.sub(r"^([^/:]+)/([^/:]+)(:\2)?$", r"\1\2", symbol)


def configuration(symbols: Symbols, fees: Mapping[str, Number], rate_limits: Mapping[str, int]) -> str:
    """TOML; empty if nothing is given."""
    tables = [_instrument(pair, options) for pair, options in symbols.items()]
    if fees:
        check_names("fees", fees, ["maker", "taker"])
        tables.append(_table("[fees]", {"maker": "0.001", "taker": "0.001", **_texts(fees)}))
    check_names("rate_limits", rate_limits, _RATE_LIMITS)
    for name, limit in rate_limits.items():
        kind, interval, count = _RATE_LIMITS[name]
        tables.append(_table("[[rate_limit]]", {"kind": kind, "interval": interval, "count": count, "limit": limit}))
    return "\n".join(tables)


def _instrument(pair: str, options: Mapping[str, Number]) -> str:
    assets, _, margin = pair.partition(":")
    base, _, quote = assets.partition("/")
    if margin not in ("", quote):
        raise ValueError(f"symbol {pair!r} is no perpetual contract in its quote asset, such as SOL/USDT:USDT")
    if not base or not quote or "price" not in options:
        raise ValueError(f'symbol {pair!r} needs both assets and a price, as in {{"SOL/USDT": {{"price": 150}}}}')
    check_names(f"symbol {pair}", options, ["price", *FILTER_FIELDS, *(["price_precision"] if margin else [])])
    price, given = positive(f"the price of {pair}", options["price"]), _texts(options)
    # By default a price has five digits, and one step is worth between 0.1 and 1 of the quote asset.
    tick = given.get("tick_size", _power_of_ten(min(price.adjusted() - 4, -2)))
    step = given.get("step_size", _power_of_ten(min(-price.adjusted() - 1, 0)))
    smallest = given.get("min_notional", "5" if "USD" in quote else "0.0001")
    fields = {
        "symbol": base + quote + (".P" if margin else ""),
        "base": base,
        "quote": quote,
        "reference_price": text(price),
        "history_seed": 7,
        "price_filter": {
            "min_price": given.get("min_price", tick),
            "max_price": given.get("max_price", "10000000"),
            "tick_size": tick,
        },
        "lot_size": {
            "min_qty": given.get("min_qty", step),
            "max_qty": given.get("max_qty", "1000000000"),
            "step_size": step,
        },
    }
    if margin:
        notional = {"min_notional": smallest, "apply_to_market": True, "avg_price_mins": 0}
        precision = {name: int(it) for name, it in given.items() if name == "price_precision"}
        return _table("[[contract]]", {**fields, **precision, "funding_rate": 0, "min_notional": notional})
    spot = {
        "default_self_trade_prevention_mode": "EXPIRE_MAKER",
        "notional": {
            "min_notional": smallest,
            "apply_min_to_market": True,
            "max_notional": 9_000_000,
            "apply_max_to_market": False,
            "avg_price_mins": 5,
        },
    }
    return _table("[[instrument]]", {**fields, **spot})


def _power_of_ten(exponent: int) -> str:
    return text(Decimal(1).scaleb(max(exponent, -8)))


def _texts(amounts: Mapping[str, Number]) -> dict[str, str]:
    return {name: text(amount) for name, amount in amounts.items()}


def _table(header: str, fields: Mapping[str, Any]) -> str:
    return "\n".join([header, *_pairs(fields), ""])


def _pairs(fields: Mapping[str, Any]) -> list[str]:
    """Strings, integers and booleans have the same form in TOML and JSON."""
    return [
        f"{name} = {{ {', '.join(_pairs(value))} }}" if isinstance(value, dict) else f"{name} = {json.dumps(value)}"
        for name, value in fields.items()
    ]
