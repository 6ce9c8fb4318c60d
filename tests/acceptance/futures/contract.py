"""Controls the demo's futures contract and makes accounts, without any third-party client."""

import uuid
from collections.abc import Mapping
from typing import Any

from support.rest import Admin, Rest
from support.wait import until

# No bot of the demo trades this contract, or the spot symbol of the same name.
SYMBOL = "LTCUSDT"
ADMIN_SYMBOL = "LTCUSDT.P"


class Account:
    """A new account, with these amounts of USDT in its futures and spot wallets."""

    def __init__(self, admin: Admin, futures: int, spot: int) -> None:
        self.name = f"test-{uuid.uuid4().hex[:12]}"
        admin.call("POST", "accounts", {"name": self.name})
        key = admin.call("POST", f"accounts/{self.name}/keys", {})
        self.rest = Rest(admin.base_url, key["key"], key["secret"])
        for asset, amount in [("USDT.F", futures), ("USDT", spot)]:
            if amount:
                admin.call("POST", "deposits", {"account": self.name, "asset": asset, "amount": str(amount)})

    def order(self, **parameters: Any) -> Any:
        return self.rest.call("POST", "/fapi/v1/order", symbol=SYMBOL, **parameters)

    def limit(self, side: str, quantity: str, price: str) -> None:
        self.order(side=side, type="LIMIT", timeInForce="GTC", quantity=quantity, price=price)

    def cancel_all(self) -> None:
        self.rest.call("DELETE", "/fapi/v1/allOpenOrders", symbol=SYMBOL)


class Contract:
    def __init__(self, env: Mapping[str, str]) -> None:
        self.admin = Admin.of_demo(env)

    def reset(self) -> None:
        """Empties the book and sets the mark price to 100.

        Two extreme prices first liquidate the positions of earlier tests, which could otherwise take new orders.
        """
        for price in ["1", "1000", "100"]:
            self.admin.call("DELETE", f"orders?symbol={ADMIN_SYMBOL}")
            self.set_mark(price)

    def new_account(self, futures: int = 1000, spot: int = 0) -> Account:
        return Account(self.admin, futures, spot)

    def set_mark(self, price: str) -> None:
        """Sets the index and mark prices. Returns after the stops and liquidations that this causes."""
        prices = {"index": price, "mark": price, "fundingRate": "0"}
        self.admin.call("PUT", f"instruments/{ADMIN_SYMBOL}/prices", prices)

    def pay_funding(self, rate: str) -> None:
        self.admin.call("POST", f"instruments/{ADMIN_SYMBOL}/funding", {"rate": rate})

    def wait_for_periodic_updates(self) -> None:
        """Waits until the log has passed the work that is done once a second: price updates and batched streams."""

        def log_time_ms() -> int:
            return self.admin.call("GET", "state")["stamp"]

        start_ms = log_time_ms()
        until(lambda: log_time_ms() >= start_ms + 1200, "more than a second of log time")
