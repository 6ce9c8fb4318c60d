"""An account with what a bot needs beside it: URLs, a ccxt client, and the clock of a recorded market."""

from __future__ import annotations

from collections.abc import Mapping
from functools import cached_property
from typing import Any, TypeVar

from outcry.testing import ccxt_client
from outcry.testing.account import Account
from outcry.testing.clock import Clock

T = TypeVar("T")


class Trader(Account):
    """The part of `Exchange` that a bot can use too."""

    http: str
    ws: str

    @cached_property
    def clock(self) -> Clock:
        """The clock of the recorded market."""
        return Clock(self)

    def ccxt(
        self, config: Mapping[str, Any] | None = None, *, pro: bool = False, futures: bool = False, **more: Any
    ) -> Any:
        """A `ccxt.binance` for this account, or with `pro` a `ccxt.pro.binance`, which the caller must close.

        With `futures` it is a `binanceusdm`. `config` and `more` are ccxt's own options: `ccxt(timeout=2000)`.
        """
        # ccxt would wait in real time between requests, while a recorded market has a time of its own.
        defaults = {"enableRateLimit": False} if self._recorded_symbols() else {}
        return self.redirect(ccxt_client.create(pro, futures, {**defaults, **(config or {}), **more}))

    def redirect(self, client: T) -> T:
        """Gives an existing ccxt client for Binance this exchange's URLs and this account's key, and returns it."""
        ccxt_client.redirect(client, self.http, self.ws)
        vars(client).update(apiKey=self.key, secret=self.secret)
        if self._recorded_symbols():
            ccxt_client.follow(client, self.clock._estimate)
        return client
