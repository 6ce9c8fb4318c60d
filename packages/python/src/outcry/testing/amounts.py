"""Exact prices and quantities."""

from __future__ import annotations

import contextlib
from decimal import Decimal, InvalidOperation
from typing import Union

Number = Union[Decimal, int, str]
"""An exact amount. Floats are rejected."""


def text(number: Number) -> str:
    """The amount as the API takes it, which is without an exponent."""
    if isinstance(number, (float, bool)):
        raise TypeError(f"{number!r} is not exact: pass it as a string or a Decimal")
    if isinstance(number, str) and not number.isdigit():
        # The exchange refuses any other text, and its error names the field.
        with contextlib.suppress(InvalidOperation):
            number = Decimal(number)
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
