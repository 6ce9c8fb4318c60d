"""Turns a test's recording and its options into arguments of `outcry serve`."""

from __future__ import annotations

import os
from collections.abc import Mapping, Sequence
from datetime import date, timedelta
from typing import Any, Union

from outcry.testing.amounts import text
from outcry.testing.clock import duration_ms, time_ms
from outcry.testing.venue import Symbols, stock_name

Paths = Union[str, "os.PathLike[str]", Sequence[Union[str, "os.PathLike[str]"]]]
"""A file or a folder, or several."""


def arguments(market: Paths | None, options: Mapping[str, Any]) -> list[str]:
    """`options` are named as the flags, and None where they are not given."""
    given = {name: value for name, value in options.items() if value is not None}
    if market is None:
        if given:
            raise ValueError(f"{', '.join(given)} can only be used with a recording: pass its path as `market`")
        return []
    paths = [market] if isinstance(market, (str, os.PathLike)) else list(market)
    if not paths:
        raise ValueError("`market` is empty: pass the path of a recording")
    sources = ["generated"] if market == "generated" else [os.path.abspath(it) for it in paths]
    words = ["--market", *sources, "--own-clock"]
    words += [] if "speed" in given else ["--lockstep"]
    for name, value in given.items():
        values = value if isinstance(value, (list, tuple)) else [value]
        words += [f"--{name}" if item is True else f"--{name}={_text(name, item)}" for item in values]
    return words


def played_stocks(market: Paths, symbol: str | Sequence[str] | None, own: Symbols) -> str | Sequence[str] | None:
    """The option `symbol` for a market of stocks. Generated prices play the test's `own` stocks too."""
    own_stocks = [name for name in map(stock_name, own) if name is not None]
    if market != "generated":
        if own_stocks:
            raise ValueError(
                f"a recording lists its own stocks: leave {own_stocks[0]} out of `symbols`, and use set_filters() "
                "or `config` to change one"
            )
        return symbol
    named = [symbol] if isinstance(symbol, str) else symbol or []
    return [*(stock_name(name) or name for name in named), *own_stocks] or None


def _text(name: str, value: Any) -> str:
    if isinstance(value, date):
        return str(time_ms(value))
    if isinstance(value, timedelta):
        return f"{duration_ms(value)}ms"
    return str(value) if name in ("speed", "hours") else text(value)
