"""The exchange as seen by a bot that `outcry backtest` has started."""

from __future__ import annotations

import os
from collections.abc import Mapping
from typing import Any

from outcry.testing.exchange import Running
from outcry.testing.trader import Trader

_VARIABLES = ("BASE_HTTP", "KEY_A", "SECRET_A")


def connect(environment: Mapping[str, str] = os.environ) -> Trader:
    """The account that the variables of `outcry backtest`, `exchange.start_bot()` or `demo.env` name.

    It changes nothing on the exchange, and all its signed requests use the bot's key.
    """
    if missing := [name for name in _VARIABLES if not environment.get(name)]:
        advice = "start this program with `outcry backtest RECORDING -- COMMAND`"
        raise RuntimeError(f"the environment lacks {', '.join(missing)}: {advice}")
    http, key, secret = (environment[name] for name in _VARIABLES)
    server = _Attached(http, environment.get("ADMIN_TOKEN", ""))
    return _Existing(server, key, secret, environment.get("BASE_WS", server.ws))


class _Attached(Running):
    def _open_market(self) -> None:
        """A bot needs no counterparty account."""

    def _admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        if not self._token:
            raise RuntimeError("this call needs ADMIN_TOKEN, which the environment lacks: use call() or ccxt()")
        return super()._admin(method, path, body)


class _Existing(Trader):
    def __init__(self, server: Running, key: str, secret: str, ws: str) -> None:
        self.server, self.http, self.ws = server, server.http, ws
        self.key, self.secret = self._unlimited_key = key, secret
        self._market_number = server._market_number
        self.name = ""
        if server._token:
            uid = self._direct("GET", "account")["uid"]
            self.name = next(it["name"] for it in self._admin("GET", "accounts") if it["uid"] == uid)

    def _recorded_symbols(self) -> list[str]:
        # In a recorded market a bot has the token, to move the clock.
        return super()._recorded_symbols() if self.server._token else []
