"""Exact prices and quantities."""

from __future__ import annotations

from decimal import Decimal, InvalidOperation
from typing import Union

Number = Union[Decimal, int, str]
"""An exact amount. Floats are rejected."""


def text(number: Number) -> str:
    """The amount as the API takes it."""
    if isinstance(number, (float, bool)):
        raise TypeError(f"{number!r} is not exact: pass it as a string or a Decimal")
    return format(number, "f") if isinstance(number, Decimal) else str(number)


def positive(name: str, number: Number) -> Decimal:
    """The value of the argument `name`, which must be above zero."""
    try:
        value = Decimal(text(number))
    except InvalidOperation:
        value = Decimal(0)
    if not value.is_finite() or value <= 0:
        raise ValueError(f"{name} is {number!r}: pass a number above zero")
    return value
