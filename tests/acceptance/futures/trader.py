"""One interface to the client libraries that return Binance's own fields, so that they share their tests."""

from abc import ABC, abstractmethod
from contextlib import AbstractAsyncContextManager
from decimal import Decimal
from typing import Any

from checks import assert_fields, usdt
from contract import SYMBOL, Account

REQUESTS_WITHOUT_SYMBOL = {
    "account", "balance", "batch", "cancel_algo", "exchange_info", "income", "position_mode", "query_algo",
    "set_position_mode",
}  # fmt: skip


class Trader(ABC):
    """An account that trades through a client library. An error response raises `ApiError`."""

    account: Account

    @abstractmethod
    def send(self, request: str, parameters: dict[str, Any]) -> Any:
        """Calls the library's method for this request. The parameters have Binance's names."""

    @abstractmethod
    def transfer(self, direction: str, amount: str) -> Any:
        """Moves USDT between the spot and futures wallets."""

    @abstractmethod
    def subscribe(self) -> AbstractAsyncContextManager[list[Any]]:
        """Yields a list that receives user data, markPrice@1s, aggTrade, depth@100ms and forceOrder."""

    def call(self, request: str, **parameters: Any) -> Any:
        return self.send(request, parameters if request in REQUESTS_WITHOUT_SYMBOL else {"symbol": SYMBOL} | parameters)

    def market(self, side: str, quantity: str, **more: str) -> Any:
        return self.call("order", side=side, type="MARKET", quantity=quantity, newOrderRespType="RESULT", **more)

    def limit(self, side: str, quantity: str, price: str, **more: str) -> Any:
        more.setdefault("timeInForce", "GTC")
        return self.call("order", side=side, type="LIMIT", quantity=quantity, price=price, **more)

    def conditional(self, side: str, order_type: str, **more: str) -> Any:
        """Places an order that the mark price triggers."""
        return self.call("algo", algoType="CONDITIONAL", side=side, type=order_type, workingType="MARK_PRICE", **more)

    def open_at_100(self, counterparty: Account, side: str, quantity: str, **more: str) -> None:
        counterparty.limit("SELL" if side == "BUY" else "BUY", quantity, "100")
        assert_fields(self.market(side, quantity, **more), status="FILLED")

    def positions(self) -> list[Any]:
        return [row for row in self.call("positions") if Decimal(row["positionAmt"])]

    def position(self) -> Any:
        """The only open position."""
        [position] = self.positions()
        return position

    def wallet(self) -> Any:
        return usdt(self.call("balance"))

    def income(self, kind: str) -> Decimal:
        return sum((Decimal(row["income"]) for row in self.call("income") if row["incomeType"] == kind), Decimal(0))
