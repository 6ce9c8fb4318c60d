"""An account: the requests that a bot could send, and a test's own view of the results."""

from __future__ import annotations

import hashlib
import hmac
import re
import secrets
import time
from collections.abc import Mapping
from decimal import Decimal
from typing import Any
from urllib.parse import urlencode

from outcry.testing.admin_client import AdminClient, Stock
from outcry.testing.amounts import Number, text
from outcry.testing.connection import Connection, Refused, escaped
from outcry.testing.names import api_symbol

FUNDS: Mapping[str, Number] = {"BTC": 10, "ETH": 100, "LTC": 1000, "USDT": 1_000_000}
"""The default balances of a test account."""

PAGE_LENGTH = 1000
_FUTURES_PATHS = {"myTrades": "userTrades"}
_NAME_FIELDS = ("account", "asset", "quote", "symbol")


class Account:
    """An account with an API key, and helpers for tests.

    `call` and `order` use `key`, as a bot does. All other methods use the admin API or a second key with the
    permission UNLIMITED, so fault rules and rate limits neither affect nor count them.

    A symbol such as LTCUSDT is the spot symbol. The contract of that name is LTCUSDT.P, and its wallet is USDT.F.
    """

    def __init__(
        self,
        server: AdminClient,
        name: str,
        funds: Mapping[str, Number],
        *,
        unlimited: bool = False,
        short_sales: bool = False,
    ) -> None:
        self.server = server
        self.name = name
        self._market_number = server._market_number
        # An older exchange would reject the field.
        server._admin("POST", "accounts", {"name": name, "shortSales": True} if short_sales else {"name": name})
        # Only an exchange that the fixtures have started lets a sender in without a password.
        has_sender = server._extras.fix_order_entry is not None and not unlimited
        self._fix_sender = f"TEST-{secrets.token_hex(6)}" if has_sender else None
        fields = {"fixSenders": [self._fix_sender]} if has_sender else {}
        own = None if unlimited else self._new_key(**fields)
        self._unlimited_key = self._new_key(permissions=["TRADE", "USER_DATA", "UNLIMITED"])
        self.key, self.secret = own or self._unlimited_key
        for asset, amount in funds.items():
            self.deposit(asset, amount)

    def _new_key(self, **fields: Any) -> tuple[str, str]:
        created = self._admin("POST", f"accounts/{escaped(self.name)}/keys", fields)
        return created["key"], created["secret"]

    def call(self, method: str, path: str, **parameters: Any) -> Any:
        """Sends a signed request: `call("GET", "/api/v3/account")`."""
        return self._signed(self._bot_connection(), (self.key, self.secret), method, path, parameters)

    def _bot_connection(self) -> Connection:
        return self.server._connection

    def _direct(self, method: str, path: str, **parameters: Any) -> Any:
        """A signed request that is exempt from fault rules and rate limits."""
        return self._signed(self.server._connection, self._unlimited_key, method, *self._route(path, parameters))

    def _route(self, path: str, parameters: Mapping[str, Any]) -> tuple[str, Mapping[str, Any]]:
        """The path and parameters of a request: those of futures if its symbol is a contract."""
        if "symbol" in parameters:
            parameters = {**parameters, "symbol": self._stored_name(parameters["symbol"])}
        contract = self.server._contracts().get(parameters.get("symbol", ""))
        if contract is None:
            return f"/api/v3/{path}", parameters
        return f"/fapi/v1/{_FUTURES_PATHS.get(path, path)}", {**parameters, "symbol": contract["apiSymbol"]}

    def _stored_name(self, symbol: str) -> str:
        """Also takes the name of a stock's shares, and the spelling of ccxt: LTC/USDT, LTC/USDT:USDT or ACME/USD."""
        if ":" in symbol:
            return self._contract(symbol)
        if any(known["symbol"] == symbol for known in self.server._instruments()):
            return symbol
        if stock := self._stock(symbol):
            return stock.symbol
        return api_symbol(symbol) if "/" in symbol else symbol

    def _stock(self, name: str) -> Stock | None:
        """Finds a stock by its symbol, the name of its shares, or the spelling of ccxt."""
        for stock in self.server._stocks().values():
            if name in (stock.symbol, stock.shares, f"{stock.shares}/{stock.currency}"):
                return stock
        return None

    def _contract(self, symbol: str) -> str:
        """The stored name of a contract, given that, its symbol on `/fapi`, or the spelling of ccxt."""
        symbol, contracts = api_symbol(symbol), self.server._contracts()
        names = {it["apiSymbol"]: name for name, it in contracts.items()} | {name: name for name in contracts}
        if symbol not in names:
            raise ValueError(f"{symbol} is no futures contract: this exchange has {', '.join(contracts) or 'none'}")
        return names[symbol]

    def _public(self, path: str, **parameters: Any) -> Any:
        """The same for market data. A tool's weight is counted per connection, so each request closes its own."""
        self._check_market()
        connection = self.server._connection
        headers = {"x-mbx-apikey": self._unlimited_key[0], "user-agent": "outcry/testing"}
        route, query = self._route(path, parameters)
        try:
            return connection.call("GET", f"{route}?{urlencode(query)}", headers)
        finally:
            connection.close()

    def _admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        self._check_market()
        return self.server._admin(method, path, body)

    def _signed(
        self, connection: Connection, key: tuple[str, str], method: str, path: str, parameters: Mapping[str, Any]
    ) -> Any:
        self._check_market()
        query = urlencode({"timestamp": time.time_ns() // 1_000_000, **parameters})
        signature = hmac.new(key[1].encode(), query.encode(), hashlib.sha256).hexdigest()
        return connection.call(method, f"{path}?{query}&signature={signature}", {"x-mbx-apikey": key[0]})

    def _check_market(self) -> None:
        if self._market_number != self.server._market_number:
            raise RuntimeError(
                f"account {self.name} belongs to an earlier test, whose market is gone: use Server(shared=True) "
                "to keep one market for all tests"
            )

    def order(self, symbol: str, side: str, price: Number, quantity: Number) -> dict[str, Any]:
        """Places a limit order."""
        limit = {"type": "LIMIT", "timeInForce": "GTC", "price": text(price), "quantity": text(quantity)}
        path, parameters = self._route("order", {"symbol": symbol, "side": side, **limit})
        order: dict[str, Any] = self.call("POST", path, **parameters)
        return order

    def balances(self) -> dict[str, Decimal]:
        """The total balance of each spot asset, free plus locked."""
        balances = self._direct("GET", "account")["balances"]
        return {it["asset"]: Decimal(it["free"]) + Decimal(it["locked"]) for it in balances}

    def balance(self, asset: str) -> Decimal:
        """The total balance of an asset, free plus locked. That of a futures wallet excludes unrealized profit."""
        if stock := self._stock(asset):
            asset = stock.shares
        if all(it["wallet"] != asset for it in self.server._contracts().values()):
            return self.balances().get(asset, Decimal(0))
        balances = self._admin("GET", f"accounts/{escaped(self.name)}")["balances"]
        return sum((Decimal(it["free"]) + Decimal(it["locked"]) for it in balances if it["asset"] == asset), Decimal(0))

    def debts(self) -> dict[str, Decimal]:
        """The borrowed amount of each asset that the account owes. `balance` does not subtract it."""
        balances = self._admin("GET", f"accounts/{escaped(self.name)}")["balances"]
        borrowed = {balance["asset"]: Decimal(balance.get("borrowed", 0)) for balance in balances}
        return {asset: amount for asset, amount in borrowed.items() if amount}

    def debt(self, asset: str) -> Decimal:
        """The borrowed amount of an asset. It includes the shares that open sell orders have borrowed."""
        stock = self._stock(asset)
        return self.debts().get(stock.shares if stock else asset, Decimal(0))

    def position(self, symbol: str, side: str | None = None) -> dict[str, Any] | None:
        """The open position in a contract or a stock, or None. Amounts are `Decimal`, and a short quantity is negative.

        That of a contract has the fields of the admin API; in hedge mode, `side` chooses between "LONG" and "SHORT".
        That of a stock has `symbol`, `quantity` and `borrowed`.
        """
        if side not in (None, "BOTH", "LONG", "SHORT"):
            raise ValueError(f'side is {side!r}: pass "LONG" or "SHORT"')
        if stock := self._stock(symbol):
            return self._stock_position(stock, side)
        symbol, positions = self._contract(symbol), self._admin("GET", f"accounts/{escaped(self.name)}/positions")
        found = [it for it in positions if it["symbol"] == symbol and side in (None, it["positionSide"])]
        if len(found) > 1:
            raise ValueError(f'the account is both long and short in {symbol}: pass side="LONG" or side="SHORT"')
        return _with_decimals(found[0]) if found else None

    def _stock_position(self, stock: Stock, side: str | None) -> dict[str, Any] | None:
        # One response has the balance and the debt of the same moment.
        balances = self._admin("GET", f"accounts/{escaped(self.name)}")["balances"]
        shares: Mapping[str, str] = next((balance for balance in balances if balance["asset"] == stock.shares), {})
        borrowed = Decimal(shares.get("borrowed", 0))
        quantity = Decimal(shares.get("free", 0)) + Decimal(shares.get("locked", 0)) - borrowed
        if quantity == 0 or side == ("SHORT" if quantity > 0 else "LONG"):
            return None
        return {"symbol": stock.symbol, "quantity": quantity, "borrowed": borrowed}

    def set_position(
        self,
        symbol: str,
        quantity: Number,
        entry_price: Number | None = None,
        *,
        leverage: int | None = None,
        margin_type: str | None = None,
        side: str | None = None,
    ) -> dict[str, Any]:
        """Gives the account a position without a trade, and returns it. A negative quantity is short, and 0 removes it.

        The entry price is the mark by default. `margin_type` is "CROSSED" or "ISOLATED".
        """
        fields = {"quantity": text(quantity), "entryPrice": None if entry_price is None else text(entry_price)}
        body = {**fields, "leverage": leverage, "marginType": margin_type, "positionSide": side}
        path = f"accounts/{escaped(self.name)}/positions/{escaped(self._contract(symbol))}"
        return _with_decimals(self._admin("PUT", path, body))

    def orders(self, symbol: str) -> list[dict[str, Any]]:
        """The account's open and closed orders, as returned by `allOrders`."""
        return self._pages("allOrders", symbol, "orderId", "orderId")

    def open_orders(self, symbol: str | None = None) -> list[dict[str, Any]]:
        """The account's open orders, as returned by `openOrders`. Without a symbol, those of spot and of futures."""
        orders: list[dict[str, Any]] = self._direct("GET", "openOrders", **({"symbol": symbol} if symbol else {}))
        if symbol:
            return orders
        orders += [it for contract in self.server._contracts() for it in self.open_orders(contract)]
        return sorted(orders, key=lambda it: it["orderId"])

    def fills(self, symbol: str) -> list[dict[str, Any]]:
        """The account's trades, as returned by `myTrades`."""
        return self._pages("myTrades", symbol, "fromId", "id")

    def _pages(self, path: str, symbol: str, parameter: str, field: str) -> list[dict[str, Any]]:
        rows: list[dict[str, Any]] = []
        while True:
            # Both sides of a self-trade have one id, so each page begins with the last id of the previous one.
            first = rows[-1][field] if rows else 1
            page = self._direct("GET", path, symbol=symbol, limit=PAGE_LENGTH, **{parameter: first})
            rows = [*(row for row in rows if row[field] < first), *page]
            if len(page) < PAGE_LENGTH:
                return rows

    def performance(self, quote: str | None = None) -> dict[str, Any]:
        """Profit and loss, with the fields of the admin API. Amounts and ratios are `Decimal`."""
        query = f"?quote={escaped(quote)}" if quote else ""
        return _with_decimals(self._admin("GET", f"accounts/{escaped(self.name)}/performance{query}"))

    def _recorded_symbols(self) -> list[str]:
        """Empty unless the exchange plays a recording."""
        try:
            self._admin("GET", "clock")
        except Refused as refused:
            if refused.status != 404:
                raise
            return []
        return [it["symbol"] for it in self.server._connection.call("GET", "/feed/v1/mirror", {})]

    def refusals(self) -> list[dict[str, Any]]:
        """The account's most recent rejected requests, with error code and reason."""
        refusals: list[dict[str, Any]] = self._admin("GET", f"refusals?account={escaped(self.name)}")
        return refusals

    def deposit(self, asset: str, amount: Number) -> None:
        self._transfer("deposits", asset, amount)

    def withdraw(self, asset: str, amount: Number) -> None:
        self._transfer("withdrawals", asset, amount)

    def _transfer(self, path: str, asset: str, amount: Number) -> None:
        self._admin("POST", path, {"account": self.name, "asset": asset, "amount": text(amount)})

    def cancel(self) -> int:
        """Cancels the account's open orders through the admin API, and returns their number."""
        canceled: int = self._admin("DELETE", f"orders?account={escaped(self.name)}")["canceled"]
        return canceled


def _with_decimals(fields: Mapping[str, Any]) -> dict[str, Any]:
    def converted(name: str, value: Any) -> Any:
        if isinstance(value, list):
            return [converted(name, it) for it in value]
        if isinstance(value, dict):
            return _with_decimals(value)
        is_number = isinstance(value, str) and name not in _NAME_FIELDS and re.fullmatch(r"-?\d+(\.\d+)?", value)
        return Decimal(value) if is_number else value

    return {name: converted(name, value) for name, value in fields.items()}
