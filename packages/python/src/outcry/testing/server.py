"""A private exchange process, with a new market for each test."""

from __future__ import annotations

import os
import time
from collections.abc import Callable, Mapping, Sequence
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from outcry import binary
from outcry.testing import launch
from outcry.testing.amounts import Number
from outcry.testing.clock import Duration, Speed, Time
from outcry.testing.cluster import Cluster
from outcry.testing.exchange import Running
from outcry.testing.extras import Extras
from outcry.testing.process import Process


class Server(Running):
    """A private exchange process on a free local port. Stopping it deletes its files.

    An `exchange()` that is opened after all earlier ones were closed gets a new market at the same address. The
    market is kept instead if `shared` is true, or once `account()` or `admin()` has changed it while no test was
    running, because later tests may rely on that setup.

    `bots`: run the demo's bots. `settings`: values for `outcry serve --set`. `config`: a configuration file.
    `symbols`: as in `{"SOL/USDT": {"price": 150}}`. `fees`: as in `{"maker": 0, "taker": "0.002"}`.
    `rate_limits`: true for Binance's, or as in `{"weight_per_minute": 100}`. `funds`: the default balances of accounts.
    `tls`: also serve `https` and `wss`. `itch`: send the ITCH feed. `stocks`: list stocks in place of crypto pairs.
    `symbols` then takes stocks too, as in `{"ACME": {"price": 150}}`. `short_sales`: accounts may sell stocks short,
    and start with cash alone. `feed`: as `outcry serve --feed`; generated venues stand still until the test moves them.
    `cluster`: run three nodes behind a load balancer.

    `market`: a recording to play, or `"generated"`. Its clock waits for `exchange.clock`, unless `speed` is given. The
    options after it are the flags of `outcry serve` with the same names.
    """

    def __init__(
        self,
        *,
        bots: bool = False,
        stocks: bool = False,
        short_sales: bool = False,
        settings: Sequence[str] = (),
        program: str | os.PathLike[str] | None = None,
        symbols: launch.Symbols | None = None,
        fees: Mapping[str, Number] | None = None,
        rate_limits: bool | Mapping[str, int] = False,
        config: str | os.PathLike[str] | None = None,
        shared: bool = False,
        tls: bool = False,
        itch: bool = False,
        cluster: bool = False,
        funds: Mapping[str, Number] | None = None,
        feed: str | Sequence[str] | None = None,
        market: launch.Paths | None = None,
        from_: Time | None = None,
        to: Time | None = None,
        symbol: str | Sequence[str] | None = None,
        speed: Speed | None = None,
        latency: Duration | None = None,
        spread: Number | None = None,
        slippage: Number | None = None,
        depth: Number | None = None,
        seed: int | None = None,
        futures: bool = False,
        mark: str | os.PathLike[str] | None = None,
        funding_rate: Number | None = None,
        volatility: Number | None = None,
        trend: Number | None = None,
        hours: str | None = None,
        timezone: str | None = None,
        dated_by: str | None = None,
        adjust: bool | None = None,
    ) -> None:
        playback = {"from": from_, "to": to, "speed": speed, "latency": latency, "seed": seed, "mark": mark}
        book = {"spread": spread, "slippage": slippage, "depth": depth}
        prices = {"funding-rate": funding_rate, "volatility": volatility, "trend": trend}
        of_stocks = {"hours": hours, "timezone": timezone, "dated-by": dated_by}
        own_limits = launch.texts(rate_limits) if isinstance(rate_limits, Mapping) else {}
        options = {
            "bots": bool(bots),
            "cluster": {"tls": bool(tls), "itch": bool(itch)} if cluster else None,
            "stocks": bool(stocks),
            "shortSales": bool(short_sales),
            "symbols": [(name, launch.texts(terms)) for name, terms in (symbols or {}).items()],
            "fees": launch.texts(fees or {}),
            "rateLimits": None if rate_limits is False else own_limits,
            "config": None if config is None else os.path.abspath(config),
            "settings": list(settings),
            "feed": launch.names(feed),
            "market": None if market is None else launch.recordings(market),
            "symbol": launch.names(symbol),
            "futures": bool(futures),
            "adjust": adjust,
            "playback": launch.flags({**playback, **book, **prices, **of_stocks}),
        }
        self._launch = launch.launch_of(os.fspath(program or binary()), options)
        self._is_recorded = market is not None
        self._has_stocks = stocks
        self._extras = Extras(tls=tls, itch=itch)
        self._is_shared, self._is_used, self._users = shared, False, 0
        self._process = Process(self._launch, self._extras)
        if cluster:
            self._cluster = Cluster(self._send_to_cluster, self._before_failover, self._replace_connections)
        try:
            super().__init__(*self._process.start(0), lanes=True, short_sales=short_sales)
            self._funds = self._recording_funds() if funds is None and self._is_recorded else funds
            self._wait_for_venues()
        except BaseException:
            self._process.remove()
            self._extras.remove()
            raise

    def _is_stock_exchange(self) -> bool:
        return self._has_stocks

    @property
    def data(self) -> Path:
        """The data folder of the current market."""
        return self._process.data

    def log(self) -> str:
        """The server's output so far."""
        return self._process.log()

    def _program(self) -> str:
        return self._launch.program

    def explain(self, order_id: int) -> str:
        return self._process.explain(str(order_id))

    def keep_data(self) -> Path:
        self._process.is_kept = True
        return self.data

    def restart(self, *, crash: bool = False, downtime: float = 0) -> None:
        """Stops the process, or kills it if `crash` is true, and starts it again after `downtime` seconds.

        Addresses, keys, orders and balances stay. Connections are closed, and fault rules and checkpoints end.
        """
        if self._is_recorded:
            raise RuntimeError('a recorded market cannot be restarted: inject fault("*", cut="reset") instead')
        if self._cluster:
            raise RuntimeError("a cluster restarts one node at a time: call cluster.restart(node)")
        for exchange in self._exchanges:
            exchange._before_restart()
        self._process.stop(kill=crash)
        time.sleep(downtime)
        self._start_again()
        for exchange in self._exchanges:
            exchange._after_restart()

    def _send_to_cluster(self, method: str, path: str, body: Mapping[str, Any] | None) -> Any:
        return self._process.send(method, path, body)

    def _lane_admin(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        return self._send_to_cluster(method, path, body) if self._cluster else self._admin(method, path, body)

    def _before_failover(self, event: str) -> None:
        for exchange in self._exchanges:
            exchange._before_failover(event)

    def _replace_connections(self) -> None:
        """Those of every thread may lead to a node that has failed."""
        self._disconnect()
        self._connect(self.http, self._token)
        for exchange in self._exchanges:
            exchange._replace_connection()

    def _start_again(self) -> None:
        self._disconnect()
        self._connect(*self._process.start(urlsplit(self.http).port or 0))
        self._wait_for_venues()

    def _wait_for_venues(self) -> None:
        """The response comes when all books are synced."""
        if self._launch.steers_venues:
            self._admin("PUT", "venues/generated/outage", {"outage": "none"})

    def _acquire(self) -> Callable[[], None]:
        if self._is_used and self._users == 0 and not self._is_shared:
            self._process.remove()
            self._process = Process(self._launch, self._extras)
            self._start_again()
            self._open_market()
            self._is_used = False
        self._users += 1
        return self._release

    def _release(self) -> None:
        self._users -= 1

    def _note_change(self) -> None:
        self._is_used = True
        self._is_shared = self._is_shared or self._users == 0

    def stop(self) -> None:
        """Stops the exchange and its tests' bots, and deletes its files. A second call does nothing."""
        for exchange in self._exchanges:
            exchange._stop_bots()
        self._disconnect()
        self._process.remove()
        self._extras.remove()

    def __enter__(self) -> Server:
        return self

    def __exit__(self, *_: object) -> None:
        self.stop()
