"""Exact comparisons of prices, quantities and balances, which the clients return as strings or floats."""

from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from typing import NamedTuple

Number = str | float | Decimal


class Balance(NamedTuple):
    free: Decimal
    locked: Decimal

    @classmethod
    def parse(cls, free: Number, locked: Number) -> "Balance":
        return cls(exact(free), exact(locked))

    def plus(self, free: Decimal, locked: Decimal = Decimal(0)) -> "Balance":
        return Balance(self.free + free, self.locked + locked)


def exact(number: Number) -> Decimal:
    return Decimal(str(number))


def amounts(message: Mapping[str, Number], *fields: str) -> tuple[Decimal, ...]:
    return tuple(exact(message[field]) for field in fields)


def levels(side: Iterable[Sequence[Number]]) -> list[tuple[Decimal, Decimal]]:
    """The prices and quantities of one side of a book."""
    return [(exact(level[0]), exact(level[1])) for level in side]


def assert_commission(commission: Number, received: Decimal, rate: Number) -> None:
    """A commission has eight decimals, and may be rounded either way."""
    assert abs(exact(commission) - received * exact(rate)) < Decimal("1e-8")
