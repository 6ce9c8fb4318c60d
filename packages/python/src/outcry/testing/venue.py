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

VOLATILITY_AUCTION_SECONDS = 30
_STOCK_CURRENCY = "USD"
_STOCK_NAME = re.compile(r"[A-Z0-9.-]{1,14}")
_LENDING_TERMS = ("borrow_fee", "borrowable")
# The calendars of the demo's stocks: only a clock that can skip a night keeps the hours of New York.
_AROUND_THE_CLOCK = {
    "23:59:57": "CLOSING_AUCTION", "23:59:59": "CLOSED", "00:00:00": "OPENING_AUCTION", "00:00:02": "TRADING",
}
_NEW_YORK_HOURS = {"09:00": "OPENING_AUCTION", "09:30": "TRADING", "16:00": "CLOSING_AUCTION", "16:10": "CLOSED"}


def check_names(what: str, given: Iterable[str], known: Iterable[str]) -> None:
    known = list(known)
    for name in given:
        if name not in known:
            raise TypeError(f"{what} has no option {name!r}: use {', '.join(known)}")


def api_symbol(symbol: str) -> str:
    """LTCUSDT for ccxt's LTC/USDT and LTC/USDT:USDT. Other names stay as they are."""
    return re.sub(r"^([^/:]+)/([^/:]+)(:\2)?$", r"\1\2", symbol)


def stock_name(symbol: str) -> str | None:
    """ACME for ACME and for ccxt's ACME/USD; None for another pair or a contract."""
    name = symbol.removesuffix(f"/{_STOCK_CURRENCY}")
    return None if "/" in name else name


def configuration(
    symbols: Symbols,
    fees: Mapping[str, Number],
    rate_limits: Mapping[str, int],
    *,
    has_stocks: bool = False,
    has_bots: bool = False,
    is_generated: bool = False,
) -> str:
    """TOML; empty if nothing is given. `is_generated`: the exchange plays generated prices on a clock of its own."""
    tables = []
    for symbol, options in symbols.items():
        stock = stock_name(symbol) if has_stocks else None
        if stock is None:
            tables.append(_instrument(symbol, options))
        else:
            tables.append(_stock(stock, options, has_bots=has_bots, is_generated=is_generated))
    if fees:
        check_names("fees", fees, ["maker", "taker"])
        tables.append(_table("[fees]", {"maker": "0.001", "taker": "0.001", **_texts(fees)}))
    check_names("rate_limits", rate_limits, _RATE_LIMITS)
    for name, limit in rate_limits.items():
        kind, interval, count = _RATE_LIMITS[name]
        tables.append(_table("[[rate_limit]]", {"kind": kind, "interval": interval, "count": count, "limit": limit}))
    return "\n".join(tables)


def _stock(name: str, options: Mapping[str, Number], *, has_bots: bool, is_generated: bool) -> str:
    """A stock with the rules of the demo's stocks."""
    if not _STOCK_NAME.fullmatch(name) or "price" not in options:
        raise ValueError(
            f"stock {name!r} needs a name of up to 14 capital letters, digits, `.` and `-`, and a price, "
            'as in {"ACME": {"price": 150}}'
        )
    check_names(f"stock {name}", options, ["price", *FILTER_FIELDS, *_LENDING_TERMS])
    given = _texts(options)
    tick = given.get("tick_size", "0.01")
    step = given.get("step_size", "1")
    fields: dict[str, Any] = {
        "symbol": name,
        "base": name,
        "quote": _STOCK_CURRENCY,
        "reference_price": text(positive(f"the price of {name}", options["price"])),
        "history_seed": 7,
        "price_filter": {
            "min_price": given.get("min_price", tick),
            "max_price": given.get("max_price", "100000"),
            "tick_size": tick,
        },
        "lot_size": {
            "min_qty": given.get("min_qty", step),
            "max_qty": given.get("max_qty", "1000000"),
            "step_size": step,
        },
        "trading": {
            "volatility_band": "0.1",
            "volatility_minutes": 5,
            "volatility_auction_s": VOLATILITY_AUCTION_SECONDS,
        },
        "calendar": _calendar(is_generated),
        **{term: given[term] for term in _LENDING_TERMS if term in given},
    }
    if "min_notional" in given:
        fields["notional"] = _notional(given["min_notional"], 0)
    if has_bots and not is_generated:
        fields["generated"] = True
    return _table("[[instrument]]", fields)


def _calendar(is_generated: bool) -> dict[str, Any]:
    days = "mon-fri" if is_generated else "mon-sun"
    hours = _NEW_YORK_HOURS if is_generated else _AROUND_THE_CLOCK
    entries = [{"days": days, "time": time, "status": status} for time, status in hours.items()]
    place = {"time_zone": "America/New_York", "holiday_rules": "NYSE"} if is_generated else {}
    return {**place, "trading_days": True, "daily_price_limit": "0.3", "entries": entries}


def _instrument(pair: str, options: Mapping[str, Number]) -> str:
    assets, _, margin = pair.partition(":")
    base, _, quote = assets.partition("/")
    if margin not in ("", quote):
        raise ValueError(f"symbol {pair!r} is no perpetual contract in its quote asset, such as SOL/USDT:USDT")
    if not base or not quote or "price" not in options:
        raise ValueError(
            f'symbol {pair!r} needs both assets and a price, as in {{"SOL/USDT": {{"price": 150}}}}; '
            "for a stock, also pass stocks=True"
        )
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
    spot = {"default_self_trade_prevention_mode": "EXPIRE_MAKER", "notional": _notional(smallest, 9_000_000)}
    return _table("[[instrument]]", {**fields, **spot})


def _notional(smallest: str, largest: int) -> dict[str, Any]:
    """The filter NOTIONAL. A `largest` of 0 is no limit."""
    return {
        "min_notional": smallest,
        "apply_min_to_market": True,
        "max_notional": largest,
        "apply_max_to_market": False,
        "avg_price_mins": 5,
    }


def _power_of_ten(exponent: int) -> str:
    return text(Decimal(1).scaleb(max(exponent, -8)))


def _texts(amounts: Mapping[str, Number]) -> dict[str, str]:
    return {name: text(amount) for name, amount in amounts.items()}


def _table(header: str, fields: Mapping[str, Any]) -> str:
    return "\n".join([header, *_pairs(fields), ""])


def _pairs(fields: Mapping[str, Any]) -> list[str]:
    return [f"{name} = {_value(value)}" for name, value in fields.items()]


def _value(value: Any) -> str:
    if isinstance(value, dict):
        return f"{{ {', '.join(_pairs(value))} }}"
    if isinstance(value, list):
        return f"[{', '.join(map(_value, value))}]"
    # Strings, integers and booleans have the same form in TOML and JSON.
    return json.dumps(value)
