"""Assertions on responses in Binance's format."""

import re
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from decimal import Decimal
from typing import Any

import pytest
from support.rest import ApiError


class Rounded(str):
    """An expected decimal that may differ by 2 in the eighth place."""


def assert_fields(row: Mapping[str, Any], **expected: Any) -> None:
    """A decimal given as a string must arrive as a string, and is compared by value: "1" equals "1.00"."""
    for name, value in expected.items():
        assert name in row, f"{name} is missing in {row}"
        actual, message = row[name], f"{name} is {row[name]!r}, expected {value!r}"
        if isinstance(value, str) and re.fullmatch(r"-?[\d.]+", value):
            tolerance = Decimal("2e-8") if isinstance(value, Rounded) else 0
            assert isinstance(actual, str), message
            assert abs(Decimal(actual) - Decimal(value)) <= tolerance, message
        else:
            assert actual == value, message
            assert isinstance(actual, bool) == isinstance(value, bool), message


@contextmanager
def rejected(code: int, message: str | None = None) -> Iterator[None]:
    with pytest.raises(ApiError) as caught:
        yield
    assert caught.value.code == code, f"expected {code}, got {caught.value}"
    if message is not None:
        assert caught.value.message == message, f"expected {message!r}, got {caught.value}"


def usdt(balances: list[Any]) -> Any:
    [row] = [row for row in balances if row["asset"] == "USDT"]
    return row


def levels(book_side: list[list[str]]) -> list[tuple[Decimal, Decimal]]:
    return [(Decimal(price), Decimal(quantity)) for price, quantity in book_side]
