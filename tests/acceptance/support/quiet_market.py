"""Trades by REST on the demo's symbol that no bot trades. Account A sells, and account B buys."""

from collections.abc import Iterable, Mapping, Sequence
from decimal import Decimal
from typing import Any

from support.rest import Rest
from support.spot import PRICE, QUANTITY, SYMBOL, Market, limit_order


class QuietMarket(Market):
    def __init__(self, env: Mapping[str, str]) -> None:
        super().__init__(env)
        self.public = Rest(env["BASE_HTTP"])
        self.seller, self.buyer = self.account_a, self.account_b

    def sell(self, quantity: Decimal = QUANTITY, price: Decimal = PRICE, **more: Any) -> Any:
        return self.seller.call("POST", "/api/v3/order", **limit_order("SELL", quantity, price) | more)

    def buy(self, quantity: Decimal = QUANTITY, price: Decimal = PRICE, **more: Any) -> Any:
        return self.buyer.call("POST", "/api/v3/order", **limit_order("BUY", quantity, price) | more)

    def trade(self) -> None:
        """Makes one trade in an empty book. PRICE is then the last price, which stop orders are compared with."""
        self.sell()
        self.buy()

    def open_orders(self) -> Any:
        """The seller's open orders."""
        return self.seller.call("GET", "/api/v3/openOrders", symbol=SYMBOL)

    def last_fill(self) -> Any:
        """The seller's last fill."""
        return self.seller.call("GET", "/api/v3/myTrades", symbol=SYMBOL)[-1]

    def depth(self) -> Any:
        return self.public.call("GET", "/api/v3/depth", symbol=SYMBOL)

    def filter_value(self, filter_type: str, name: str) -> Decimal:
        filters = self.public.call("GET", "/api/v3/exchangeInfo", symbol=SYMBOL)["symbols"][0]["filters"]
        return next(Decimal(entry[name]) for entry in filters if entry["filterType"] == filter_type)


def levels(rows: Iterable[Sequence[str]]) -> dict[Decimal, Decimal]:
    """One side of a depth response, as quantities by price."""
    return {Decimal(price): Decimal(quantity) for price, quantity in rows}
