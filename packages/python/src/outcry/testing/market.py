"""The counterparty's trading in one symbol: single orders, and the admin routes that move a price or fill an order."""

from __future__ import annotations

from collections.abc import Callable, Mapping
from decimal import Decimal
from typing import Any

from outcry.testing.account import Account
from outcry.testing.amounts import Number, positive, text
from outcry.testing.connection import Refused, escaped

Order = dict[str, Any]

COUNTERPARTY_WALLET = 10_000_000_000


class Market:
    """A spot symbol or a contract, by its stored name. `partner` returns the second counterparty of a contract."""

    def __init__(self, others: Account, symbol: str, partner: Callable[[], Account]) -> None:
        self._others = others
        self._partner = partner
        self.symbol = symbol
        self.path = f"instruments/{escaped(symbol)}"
        self.contract = others.server._contracts().get(symbol)
        self._described = {} if self.contract else others._public("exchangeInfo", symbol=symbol)["symbols"][0]

    def filter(self, kind: str, field: str) -> Decimal:
        """The value of a spot symbol's filter; 0 if there is none."""
        return Decimal(next((it[field] for it in self._described["filters"] if it["filterType"] == kind), 0))

    def place(self, side: str, price: Number, quantity: Number) -> Order:
        """The counterparty stands for many traders, so its orders trade with each other if the symbol allows that."""
        limit = {"type": "LIMIT", "timeInForce": "GTC", "price": text(price), "quantity": text(quantity)}
        if self.contract:
            limit["newOrderRespType"] = "RESULT"
        elif "NONE" in self._described["allowedSelfTradePreventionModes"]:
            limit["selfTradePreventionMode"] = "NONE"
        order: Order = self._funded(self._others)._direct("POST", "order", symbol=self.symbol, side=side, **limit)
        return order

    def price(self) -> Decimal:
        """The last price. Before the first trade, it is the mark or the configured price."""
        if last := Decimal(self._others._public("ticker/price", symbol=self.symbol).get("price", 0)):
            return last
        return self.mark() if self.contract else Decimal(self._others._public("avgPrice", symbol=self.symbol)["price"])

    def mark(self) -> Decimal:
        return Decimal(self._others._admin("GET", f"{self.path}/prices")["mark"])

    def move(self, price: Number, liquidity: Number | None, *, steps: int = 1, mark_only: bool = False) -> None:
        body = {"price": text(positive("the price", price)), "steps": steps, "markOnly": mark_only}
        if liquidity is not None:
            body["liquidity"] = text(liquidity)
        if self.contract and not mark_only:
            body["partner"] = self._funded(self._partner()).name
        self._check_daily_limit(Decimal(text(price)))
        self._trade(f"{self.path}/move", body)

    def _check_daily_limit(self, price: Decimal) -> None:
        day = self._auction().get("tradingDay") or {}
        lower = Decimal(day.get("lowerLimit") or 0)
        upper = Decimal(day.get("upperLimit") or 0)
        if upper and not lower <= price <= upper:
            raise RuntimeError(
                f"the daily limit of {self.symbol} allows {lower.normalize():f} to {upper.normalize():f}: start "
                f'the stock there with symbols={{"{self.symbol}": {{"price": {price.normalize():f}}}}}, or move '
                "the price within the limit and call end_day(), after which the limit is measured from that price"
            )

    def _auction(self) -> Mapping[str, Any]:
        """The current status and trading day of a spot symbol."""
        return {} if self.contract else self._others._public("auction", symbol=self.symbol)

    def is_interrupted(self) -> bool:
        """Whether a trade outside the volatility band has begun an auction."""
        return self._auction().get("status") == "VOLATILITY_AUCTION"

    def fill(self, order_id: int, quantity: Number | None) -> None:
        part = {} if quantity is None else {"quantity": text(positive("the quantity", quantity))}
        self._trade(f"orders/{order_id}/fill", part)

    def _trade(self, path: str, body: Mapping[str, Any]) -> None:
        try:
            self._others._admin("POST", path, {"account": self._funded(self._others).name, **body})
        except Refused as refused:
            # Any other code is that of a rejected order.
            if refused.code != -1000 or refused.status not in (400, 409):
                raise
            # The exchange's own advice is a command, and no command finds a test's exchange.
            if refused.status == 409 and self.is_interrupted():
                raise RuntimeError(
                    f"the price of {self.symbol} has left the volatility band, so an auction has begun, which "
                    f'resume("{self.symbol}") ends. To move the price without an auction, first call '
                    f'set_volatility_band("{self.symbol}", 0)'
                ) from None
            raise (ValueError if refused.status == 400 else RuntimeError)(refused.message) from None

    def _funded(self, account: Account) -> Account:
        """It is checked each time, because a revert may have taken the funds away."""
        if self.contract:
            if account.balance(self.contract["wallet"]) < COUNTERPARTY_WALLET // 2:
                account.deposit(self.contract["wallet"], COUNTERPARTY_WALLET)
            # The lowest leverage allows the largest position.
            account._direct("POST", "leverage", symbol=self.symbol, leverage=1)
        return account
