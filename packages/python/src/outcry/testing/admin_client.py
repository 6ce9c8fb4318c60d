"""The addresses of an exchange, its admin API and its instruments. It knows no account and no test."""

from __future__ import annotations

import contextlib
import json
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Any, NamedTuple

from outcry.testing.connection import Connection, escaped
from outcry.testing.extras import Extras


class Stock(NamedTuple):
    """A recorded stock may be named like a pair, so its symbol can differ from the name of its shares."""

    symbol: str
    shares: str
    currency: str


class AdminClient:
    """The part of `Running` that its accounts share."""

    _extras = Extras()

    def __init__(self, http: str, token: str) -> None:
        self._market_number = 0
        self._known_instruments: list[dict[str, Any]] | None = None
        self._known_stocks: dict[str, Stock] | None = None
        self._connect(http, token)

    def _connect(self, http: str, token: str) -> None:
        self.http = http
        self.ws = http.replace("http", "ws", 1)
        self._token = token
        self._connection = Connection(http)
        self._clock_connection = Connection(http, has_timeout=False)

    @property
    def https(self) -> str:
        """`http` with TLS. It needs a `Server` with `tls=True`."""
        return self._extras.secure(self.http)

    @property
    def wss(self) -> str:
        """`ws` with TLS."""
        return self._extras.secure(self.ws)

    @property
    def ca_file(self) -> Path:
        """The certificate that a TLS client must trust. It stays the same until the server stops."""
        if self._extras.ca_file is None:
            raise RuntimeError("there is no local CA: pass tls=True to `Server` or to the marker `outcry`")
        return self._extras.ca_file

    @property
    def itch(self) -> dict[str, str]:
        """The addresses of the current market's ITCH feed, named as in `demo.env`: `ITCH_GROUP` and so on."""
        if not self._extras.itch:
            raise RuntimeError("the ITCH feed is off: pass itch=True to `Server` or to the marker `outcry`")
        return dict(self._extras.itch)

    def _contracts(self) -> Mapping[str, Mapping[str, Any]]:
        """The futures contracts, by their stored names."""
        return {known["symbol"]: known["contract"] for known in self._instruments() if "contract" in known}

    def _instruments(self) -> Sequence[Mapping[str, Any]]:
        """The instruments as they were at the first call, so their statuses and prices may be old."""
        if self._known_instruments is None:
            self._known_instruments = self._admin("GET", "instruments")
        return self._known_instruments

    def _lendable_symbols(self) -> set[str]:
        return {known["symbol"] for known in self._instruments() if known.get("isStock")}

    def _stocks(self) -> Mapping[str, Stock]:
        """The stocks, by their symbols."""
        symbols = self._lendable_symbols()
        # Without short sales, a recorded stock is a pair with trading days. A contract may have a pair's symbol.
        with_days = {known["symbol"] for known in self._instruments() if "tradingDay" in known}
        symbols |= with_days - {contract["apiSymbol"] for contract in self._contracts().values()}
        if not symbols:
            return {}
        if self._known_stocks is None:
            # Request weight is counted per connection, and no test should have to share it.
            with contextlib.closing(Connection(self.http)) as connection:
                listed = connection.call("GET", "/api/v3/exchangeInfo", {})["symbols"]
            stocks = [Stock(known["symbol"], known["baseAsset"], known["quoteAsset"]) for known in listed]
            self._known_stocks = {stock.symbol: stock for stock in stocks if stock.symbol in symbols}
        return self._known_stocks

    def admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        """Sends an admin API request: `admin("GET", "state")`."""
        if method != "GET":
            self._note_change()
        return self._admin(method, path, body)

    def _admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        headers = {"authorization": f"Bearer {self._token}"}
        # The response to a move of the clock comes when the move has ended, which can take any time.
        connection = self._clock_connection if (method, path) == ("POST", "clock") else self._connection
        return connection.call(method, f"/admin/v1/{path}", headers, None if body is None else json.dumps(body))

    def _lane_admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        """A request about a lane. In a test's cluster, no single node can respond to it."""
        return self._admin(method, path, body)

    def _disconnect(self) -> None:
        self._connection.close()
        self._clock_connection.close()

    def explain(self, order_id: int) -> str:
        """An order's history, and why it was not filled."""
        lines = []
        for order in self._admin("GET", f"orders/{escaped(str(order_id))}/life")["orders"]:
            lines += [f"order #{order['orderId']}, {order['symbol']}: {order['words']}"]
            lines += [f"  {step['text']}" for step in order["steps"]]
            lines += [f"  - {reason}" for reason in order["whyNotFilled"]]
        return "\n".join(lines)

    def _note_change(self) -> None:
        """Called before a user changes the exchange."""
