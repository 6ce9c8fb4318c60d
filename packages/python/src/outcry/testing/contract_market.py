"""The counterparty's trading in one futures contract: moves of the mark and the last price, and fills."""

from __future__ import annotations

import contextlib
import secrets
from collections.abc import Iterator
from decimal import Decimal
from math import ceil, floor

from outcry.testing.account import Account
from outcry.testing.amounts import Number, positive, short, text
from outcry.testing.connection import Refused, escaped
from outcry.testing.market import OPPOSITE, QUOTE_PREFIX, ROUNDS_MAX, UNIT, Order

COUNTERPARTY_WALLET = 10_000_000_000
QUOTE_VALUE = 1_000_000
# The codes of an order whose price is too far from the mark.
OUTSIDE_BAND = (-4016, -4024)


class ContractMarket:
    """A contract with its current filters. `symbol` is its stored name, such as LTCUSDT.P."""

    def __init__(self, others: Account, symbol: str) -> None:
        self._others = others
        self._symbol = symbol
        self._path = f"instruments/{escaped(symbol)}"
        described = others._admin("GET", self._path)
        self._status: str = described["status"]
        self._wallet: str = described["contract"]["wallet"]
        self.mark = Decimal(described["contract"]["mark"])
        self._tick, self._step = (Decimal(described[it]) or UNIT for it in ("tickSize", "stepSize"))
        self._min_qty, self._max_qty, self._min_notional = (
            Decimal(described[it]) for it in ("minQty", "maxQty", "minNotional")
        )

    def place(self, side: str, price: Number, quantity: Number, account: Account | None = None, **more: str) -> Order:
        account = account or self._others
        if self._symbol not in account._funded_contracts:
            account.deposit(self._wallet, COUNTERPARTY_WALLET)
            # The lowest leverage allows the largest position.
            account._direct("POST", "leverage", symbol=self._symbol, leverage=1)
            account._funded_contracts |= {self._symbol}
        limit = {"type": "LIMIT", "timeInForce": "GTC", "price": text(price), "quantity": text(quantity), **more}
        limit["newOrderRespType"] = "RESULT"
        order: Order = account._direct("POST", "order", symbol=self._symbol, side=side, **limit)
        return order

    def price(self) -> Decimal:
        """The last price, or the mark before the first trade."""
        return Decimal(self._others._public("ticker/price", symbol=self._symbol).get("price", 0)) or self.mark

    def path_to(self, price: Number, steps: int) -> list[Decimal]:
        """Equally spaced prices from the mark; the last is `price`."""
        target = positive("the price", price)
        if target % self._tick:
            raise ValueError(f"{self._symbol} cannot move to {short(target)}: use a multiple of {short(self._tick)}")
        if not isinstance(steps, int) or steps < 1:
            raise ValueError(f"steps is {steps!r}: pass a whole number above zero")
        if self._status != "TRADING":
            raise RuntimeError(f"{self._symbol} cannot trade while its status is {self._status}: resume it first")
        between = (self.mark + (target - self.mark) * step / steps for step in range(1, steps))
        return [*(round(it / self._tick) * self._tick for it in between), target]

    def move_to(self, price: Decimal, liquidity: Decimal | None, partner: Account | None) -> None:
        """Sets the mark, with a bid and an ask next to it. With a `partner`, the last price moves too.

        The book moves first, so that stops and liquidations trade at the new price. What the price band around the
        old mark does not allow follows the mark.
        """
        for order in self._quotes():
            self._cancel(order)
        sides = ["BUY", "SELL"] if price <= self.mark else ["SELL", "BUY"]
        missing = sides if liquidity != 0 and self._status == "TRADING" else []
        with _within_band():
            while missing:
                self._quote(missing[0], price, liquidity)
                missing.pop(0)
            if partner:
                self._trade_at(price, partner)
                partner = None
        self._others._admin("PUT", f"{self._path}/prices", {"mark": text(price)})
        self.mark = price
        for side in missing:
            self._quote(side, price, liquidity)
        if partner:
            self._trade_at(price, partner)

    def _quote(self, side: str, mark: Decimal, liquidity: Decimal | None) -> None:
        ticks = ceil(mark / self._tick) - 1 if side == "BUY" else floor(mark / self._tick) + 1
        if ticks > 0:
            price = ticks * self._tick
            quantity = liquidity or self._largest_quantity(price)
            self.place(side, price, quantity, newClientOrderId=QUOTE_PREFIX + secrets.token_hex(8))

    def _trade_at(self, price: Decimal, partner: Account) -> None:
        """No account trades with itself on a contract, so a trade at the price takes two."""
        quantity = self._smallest_quantity(price)
        for _ in range(ROUNDS_MAX):
            bid = self.place("BUY", price, quantity)
            try:
                ask = self.place("SELL", price, quantity, partner, timeInForce="IOC")
            finally:
                self._cancel(bid)
            if Decimal(bid["avgPrice"]) in (0, price) and Decimal(ask["avgPrice"]) in (0, price):
                return
        raise RuntimeError(f"{self._symbol} has orders beyond {short(price)}: allow more liquidity, or stop the bot")

    def fill(self, owner: Account, order_id: int, quantity: Number | None) -> Order:
        """Trades with a resting order, and first with the orders that have priority over it."""
        order: Order = owner._direct("GET", "order", symbol=self._symbol, orderId=order_id)
        side, price, total = order["side"], Decimal(order["price"]), Decimal(order["origQty"])
        goal = total if quantity is None else Decimal(order["executedQty"]) + positive("the quantity", quantity)
        if goal > total:
            raise ValueError(f"order {order_id} cannot be filled by {quantity}: that is more than remains of it")
        sign = 1 if side == "BUY" else -1
        for quote in self._quotes():
            if quote["side"] == side and sign * (Decimal(quote["price"]) - price) >= 0:
                self._cancel(quote)
        for _ in range(ROUNDS_MAX):
            missing = goal - Decimal(order["executedQty"])
            if missing <= 0:
                return order
            if order["status"] not in ("NEW", "PARTIALLY_FILLED"):
                raise ValueError(f"order {order_id} cannot be filled, because it is {order['status']}")
            book = self._others._public("depth", symbol=self._symbol, limit=100)["bids" if side == "BUY" else "asks"]
            better = sum(Decimal(size) for level, size in book if sign * (Decimal(level) - price) > 0)
            self.place(OPPOSITE[side], price, max(better + missing, self._smallest_quantity(price)), timeInForce="IOC")
            order = owner._direct("GET", "order", symbol=self._symbol, orderId=order_id)
        raise RuntimeError(f"{ROUNDS_MAX} orders did not reach order {order_id}: cancel the orders ahead of it")

    def _quotes(self) -> list[Order]:
        return [it for it in self._others.open_orders(self._symbol) if it["clientOrderId"].startswith(QUOTE_PREFIX)]

    def _cancel(self, order: Order) -> None:
        try:
            self._others._direct("DELETE", "order", symbol=self._symbol, orderId=order["orderId"])
        except Refused as refused:
            # -2011 means that it was filled meanwhile.
            if refused.code != -2011:
                raise

    def _smallest_quantity(self, price: Decimal) -> Decimal:
        value = self._min_notional / min(price, self.mark or price)
        return ceil(max(self._min_qty, value, UNIT) / self._step) * self._step

    def _largest_quantity(self, price: Decimal) -> Decimal:
        return floor(min(self._max_qty or Decimal("Infinity"), QUOTE_VALUE / price) / self._step) * self._step


@contextlib.contextmanager
def _within_band() -> Iterator[None]:
    """Ends the block at the first order whose price is too far from the mark."""
    try:
        yield
    except Refused as refused:
        if refused.code not in OUTSIDE_BAND:
            raise
