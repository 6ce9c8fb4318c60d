"""The demo's spot symbol that no bot trades, and the two accounts that the tests trade it with."""

from collections.abc import Mapping
from decimal import Decimal
from typing import Any

from support.rest import Rest

SYMBOL, BASE, QUOTE = "LTCUSDT", "LTC", "USDT"
TICK_SIZE = Decimal("0.01")
STEP_SIZE = Decimal("0.001")
INITIAL_BASE_BALANCE = 20_000
PRICE = Decimal("100")
QUANTITY = Decimal("0.2")


def limit_order(side: str, quantity: Decimal, price: Decimal) -> dict[str, str]:
    """The parameters of a GTC limit order."""
    return dict(symbol=SYMBOL, side=side, type="LIMIT", timeInForce="GTC", quantity=str(quantity), price=str(price))


class Market:
    """Prepares the symbol for each test, without the client under test."""

    def __init__(self, env: Mapping[str, str]) -> None:
        assert (env["SYMBOL"], Decimal(env["REF_PRICE"])) == (SYMBOL, PRICE)
        self.account_a, self.account_b = Rest.of_demo(env, "A"), Rest.of_demo(env, "B")
        self._price = PRICE

    def new_price(self) -> Decimal:
        """A price for one test, so that the trades and late events of other tests cannot satisfy its assertions."""
        self._price += 5 * TICK_SIZE
        return self._price

    def cancel_open_orders(self) -> None:
        for account in (self.account_a, self.account_b):
            if account.call("GET", "/api/v3/openOrders", symbol=SYMBOL):
                account.call("DELETE", "/api/v3/openOrders", symbol=SYMBOL)

    def add_history(self) -> None:
        """Leaves trades and closed orders of many kinds. A client must also parse those that it did not place."""

        def sell(path: str = "order", **parameters: Any) -> Any:
            return self.account_a.call("POST", f"/api/v3/{path}", symbol=SYMBOL, side="SELL", **parameters)

        def buy(**parameters: Any) -> None:
            self.account_b.call("POST", "/api/v3/order", symbol=SYMBOL, side="BUY", **parameters)

        sell(type="LIMIT", timeInForce="GTC", quantity=3, price=100)
        buy(type="MARKET", quantity=1)
        buy(type="MARKET", quoteOrderQty=100)
        buy(type="LIMIT", timeInForce="IOC", quantity=1, price=99)
        buy(type="LIMIT", timeInForce="FOK", quantity=2, price=100)

        # The trade at 99 triggers the stop order.
        sell(type="STOP_LOSS_LIMIT", timeInForce="GTC", quantity=1, price=98, stopPrice=99)
        buy(type="LIMIT", timeInForce="GTC", quantity=3, price=99)
        sell(type="MARKET", quantity=1)

        order_id = sell(type="LIMIT", timeInForce="GTC", quantity=2, price=101)["orderId"]
        self.account_a.call("PUT", "/api/v3/order/amend/keepPriority", symbol=SYMBOL, orderId=order_id, newQty=1)
        cancel = {"cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": order_id}
        sell("order/cancelReplace", type="LIMIT_MAKER", quantity=1, price=102, **cancel)

        below = {"belowType": "STOP_LOSS_LIMIT", "belowStopPrice": 97, "belowPrice": 96, "belowTimeInForce": "GTC"}
        sell("orderList/oco", quantity=1, aboveType="LIMIT_MAKER", abovePrice=103, **below)
        self.cancel_open_orders()
