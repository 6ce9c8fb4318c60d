"""One test's handle on the exchange, and the client that opens such handles.

Users reach each of the two from the other, as `server.exchange()` and `exchange.server`, so they share a module.
"""

from __future__ import annotations

import contextlib
import inspect
import itertools
import os
import shlex
import subprocess
import sys
from collections.abc import Awaitable, Callable, Iterator, Mapping, Sequence
from decimal import Decimal
from pathlib import Path
from types import TracebackType
from typing import Any, Literal, TypeVar
from urllib.parse import urlsplit

from outcry import binary
from outcry.testing import waiting
from outcry.testing.account import FUNDS, Account
from outcry.testing.admin_client import AdminClient
from outcry.testing.amounts import Number, positive, text
from outcry.testing.bot_files import BotFiles, test_folders
from outcry.testing.bots import Bot
from outcry.testing.cluster import Cluster
from outcry.testing.connection import Connection, Refused, escaped
from outcry.testing.faults import Fault, Hit, report_lines, rule_of
from outcry.testing.isolation import WAY_OUT, AnyPath, Isolation, access_flags
from outcry.testing.lane import Lane, NodeUrls
from outcry.testing.market import Market
from outcry.testing.names import FILTER_FIELDS, VOLATILITY_AUCTION_SECONDS, api_symbol, check_names
from outcry.testing.report import Reporter
from outcry.testing.trader import Trader

T = TypeVar("T")
Levels = Sequence[tuple[Number, Number]]

NO_CLUSTER = "the test has no cluster of its own: pass cluster=True to `Server` or to the marker `outcry`"
COUNTERPARTY_BALANCE = 10_000_000_000
STOCK_CASH = 1_000_000
STOCK_SHARES = {"STK001": 1000, "STK002": 1000, "STK003": 1000}
RECORDING_FUNDS = 10_000
"""In a recorded market, an account has this much of each quote asset by default, and nothing else."""


def _level_texts(levels: Levels) -> list[list[str]]:
    return [[text(price), text(quantity)] for price, quantity in levels]


class Exchange(Trader):
    """One test's handle on the exchange: its own account, and a counterparty account, `others`."""

    server: Running

    def __init__(
        self, server: Running, name: str, funds: Mapping[str, Number], others: Account, *, short_sales: bool = False
    ) -> None:
        super().__init__(server, name, funds, short_sales=short_sales)
        self.others = others
        self._faults: list[Fault] = []
        self._bots: list[Bot] = []
        self._bot_files: BotFiles | None = None
        self._undo: dict[str, dict[str, Any]] = {}
        self._moved_contracts: set[str] = set()
        self._cleanup = contextlib.ExitStack()
        self._is_closed = False
        self._lane = self._open_lane()
        self._reporter = Reporter(self, others, self._lane, self._bots)
        self.http = (self._lane or server).http
        self.ws = (self._lane or server).ws

    def _open_lane(self) -> Lane | None:
        try:
            return Lane(self.server, self.name) if self.server._has_lanes else None
        except Refused:
            # Fault injection is off, or all lanes are in use. The main port serves everything else.
            return None

    def _bot_connection(self) -> Connection:
        return self._lane.connection if self._lane and self._lane.is_open else self.server._connection

    # Connecting a bot

    @property
    def https(self) -> str:
        """`http` with TLS. It needs the option `tls`; the client must trust `server.ca_file`."""
        return self.server._extras.secure(self.http)

    @property
    def wss(self) -> str:
        """`ws` with TLS."""
        return self.server._extras.secure(self.ws)

    @property
    def environment(self) -> dict[str, str]:
        """Environment variables for a bot that runs as a separate process, named as in `demo.env`."""
        variables = {"BASE_HTTP": self.http, "BASE_WS": self.ws, "KEY_A": self.key, "SECRET_A": self.secret}
        variables.update(self.server._extras.environment(self.http, self.ws))
        for number, node in self._lane.nodes.items() if self._lane else []:
            variables.update({f"BASE_HTTP_{number}": node.http, f"BASE_WS_{number}": node.ws})
        fix_order_entry = (self._lane or self.server._extras).fix_order_entry
        if fix_order_entry and self._fix_sender:
            variables.update(FIX_OE=fix_order_entry, FIX_SENDER_A=self._fix_sender)
        # The bot needs the token to move the clock.
        return {**variables, "ADMIN_TOKEN": self.server._token} if self._recorded_symbols() else variables

    def ccxt(
        self, config: Mapping[str, Any] | None = None, *, pro: bool = False, futures: bool = False, **more: Any
    ) -> Any:
        """As `Trader.ccxt`. A client without `pro` is closed with the test."""
        client = super().ccxt(config, pro=pro, futures=futures, **more)
        if not pro:
            self._cleanup.callback(client.session.close)
        return client

    def start_bot(
        self,
        command: Sequence[str | os.PathLike[str]],
        *,
        env: Mapping[str, str] | None = None,
        cwd: str | os.PathLike[str] | None = None,
        forward: int | Sequence[int] = (),
        share: AnyPath | Sequence[AnyPath] = (),
        without: int | AnyPath | Sequence[int | AnyPath] = (),
        isolate: bool | Sequence[str] | None = None,
    ) -> subprocess.Popen[bytes]:
        """Starts a process with `environment`. It is stopped with the test, and a failed test shows its output.

        It is isolated: Binance's URLs lead to the exchange, and nothing else is reachable but the local TCP ports in
        `forward`. It changes no real file but `tmp_path`, `BOT_DIR` and the paths in `share`, which may be sockets.
        The test fails if it tries another server of this machine, unless `without` names that port or socket.
        `isolate` is `False` to leave it this machine's network and files, or a list of flags of `outcry exec`.
        """
        if isinstance(command, str):
            raise TypeError(f"pass the command as a list: {shlex.split(command)}")
        if not command:
            raise ValueError('the command is empty: pass a list such as [sys.executable, "bot.py"]')
        words = [os.fspath(word) for word in command]
        ports = [forward] if isinstance(forward, int) else list(forward)
        variables = {**self.environment, **(env or {})}
        isolation = None
        if isolate is not False:
            flags = [*self._network_flags(isolate, ports), *access_flags(share, without)]
            files = self._open_bot_files()
            bot_dir = Path(cwd or "", variables.setdefault("BOT_DIR", files.bot_dir)).absolute()
            bot_dir.mkdir(parents=True, exist_ok=True)
            flags += [*files.flags, *access_flags([bot_dir, *filter(Path.exists, test_folders)], ())]
            isolation = Isolation(self.server._program(), self.environment, flags)
        self._bots.append(Bot(words, variables, cwd, isolation))
        return self._bots[-1].process

    def _open_bot_files(self) -> BotFiles:
        if self._bot_files is None:
            try:
                self._bot_files = BotFiles(self.server._program())
            except RuntimeError as error:
                raise RuntimeError(f"{error}; or {WAY_OUT}") from None
            self._cleanup.callback(self._bot_files.close)
        return self._bot_files

    def _network_flags(self, isolate: bool | Sequence[str] | None, ports: Sequence[int]) -> list[str]:
        if not all(isinstance(port, int) and 0 < port < 2**16 for port in ports):
            raise ValueError("`forward` takes TCP ports of localhost, as in forward=[5432]")
        if isolate is None and self.server._extras.itch:
            raise RuntimeError(
                f"the ITCH feed does not reach an isolated bot: pass isolate=True if it needs no feed, or {WAY_OUT}"
            )
        # A test may give its bot the server's own address in place of its lane.
        own_ports = [urlsplit(self.server.http).port] if self._lane else []
        flags = [f"--forward={port}" for port in [*own_ports, *ports]]
        flags += isolate if isinstance(isolate, Sequence) else []
        return flags

    def wait_for(self, condition: Callable[[], T], timeout: float = 10) -> T:
        """Calls `condition` until its result is true, and returns that. A failed assertion in it counts as false.

        Fails after `timeout` seconds, or as soon as the last bot of `start_bot` has exited with an error.
        """
        __tracebackhide__ = True
        return waiting.wait(self._reporter, condition, timeout)

    async def wait_for_async(self, condition: Callable[[], T | Awaitable[T]], timeout: float = 10) -> T:
        """As `wait_for`, but the event loop runs meanwhile, and `condition` may be an `async` function."""
        __tracebackhide__ = True
        return await waiting.wait_async(self._reporter, condition, timeout)

    def requests(self, method: str | None = None) -> list[dict[str, Any]]:
        """What the bot has sent, with the responses. `method` is a name of the WebSocket API, also for REST."""
        if self._lane is None:
            raise RuntimeError("requests are recorded only on a lane: use a `Server` with fault injection on")
        return self._lane.requests() if method is None else self._lane.requests_of(method)

    # The market

    def _market(self, symbol: str) -> Market:
        return Market(self.others, self._stored_name(symbol), self.server._second_counterparty)

    def bid(self, symbol: str, price: Number, quantity: Number) -> dict[str, Any]:
        """Places a limit buy order from the counterparty account."""
        return self._market(symbol).place("BUY", price, quantity)

    def ask(self, symbol: str, price: Number, quantity: Number) -> dict[str, Any]:
        """Places a limit sell order from the counterparty account."""
        return self._market(symbol).place("SELL", price, quantity)

    def price(self, symbol: str) -> Decimal:
        """The last price, or the configured one before the first trade."""
        return self._market(symbol).price()

    def set_price(self, symbol: str, price: Number, *, steps: int = 1, liquidity: Number | None = None) -> None:
        """Moves the last price, in one jump or in equal `steps`.

        Resting orders on the way are filled at their own prices. Stops are triggered, and trade at the price that
        the step ends at. A bid and an ask remain one tick from the price, each for the quantity `liquidity`: by
        default the largest that the symbol allows, and none for 0. On a contract, the mark moves too.
        """
        market = self._movable(symbol)
        with self._undoing_auction(market):
            market.move(price, liquidity, steps=steps)

    @contextlib.contextmanager
    def _undoing_auction(self, market: Market) -> Iterator[None]:
        """Lets `close` end the auction that has stopped the counterparty's orders."""
        try:
            yield
        except RuntimeError:
            if market.is_interrupted():
                self._undo[f"{market.path}/status"] = {"status": "TRADING"}
            raise

    def mark(self, symbol: str, price: Number | None = None, *, liquidity: Number | None = None) -> Decimal:
        """Returns the mark price of a contract, after setting it and the index if `price` is given.

        A bid and an ask move with it, as in `set_price`, but the last price stays. The stops and liquidations that the
        mark causes are done when this returns.
        """
        symbol = self._contract(symbol)
        if price is not None:
            self._movable(symbol).move(price, liquidity, mark_only=True)
        return self._market(symbol).mark()

    def funding(self, symbol: str, rate: Number) -> None:
        """Pays funding on a contract now, at the mark. With a positive rate longs pay shorts; "0.0001" is 0.01 %."""
        self._admin("POST", f"instruments/{escaped(self._contract(symbol))}/funding", {"rate": text(rate)})

    def _movable(self, symbol: str) -> Market:
        """Lets `close` restore the reference price, or the prices of a contract after the test's orders are gone."""
        market = self._market(symbol)
        self._check_not_recorded(market.symbol)
        path = f"{market.path}/{'prices' if market.contract else 'rules'}"
        before = self._admin("GET", path)
        if not market.contract:
            self._undo.setdefault(path, {}).setdefault("referencePrice", before["referencePrice"])
        elif market.symbol not in self._moved_contracts:
            self._moved_contracts.add(market.symbol)
            if not before["pinned"]:
                self._cleanup.callback(self._put, path, {"follow": True})
            self._cleanup.callback(self._put, path, {"mark": before["mark"], "index": before["index"]})
        return market

    def fill(self, order: Mapping[str, Any], quantity: Number | None = None) -> dict[str, Any]:
        """Fills a resting order of this account, completely or by `quantity`, and returns its new state.

        `order` is an order of the API or of ccxt, or a hit of a fault rule. Orders ahead of it are filled first.
        """
        fields = order.get("info", order)
        if "orderId" not in fields or "symbol" not in fields:
            raise ValueError("fill() needs an order, or the hit of a request that was executed: use executed=True")
        is_futures = "positionSide" in fields or fields.get("api") == "futures"
        symbol = self._contract(fields["symbol"]) if is_futures else fields["symbol"]
        self._check_not_recorded(symbol)
        # This fails for an order of another account.
        state: dict[str, Any] = self._direct("GET", "order", symbol=symbol, orderId=fields["orderId"])
        market = self._market(symbol)
        with self._undoing_auction(market):
            market.fill(state["orderId"], quantity)
        return dict(self._direct("GET", "order", symbol=symbol, orderId=state["orderId"]))

    def _check_not_recorded(self, symbol: str) -> None:
        if symbol in self._recorded_symbols():
            raise RuntimeError(f"the recording sets the prices and fills of {symbol}: move `exchange.clock` instead")

    # The generated venues of the option `feed`. Each call returns when a subscriber can see its effect.

    def set_imbalance(self, symbol: str, imbalance: Number | float, *, venue: str = "generated") -> None:
        """Gives a book this imbalance at every depth, from -1 to 1. `venue` is by default both."""
        self._set_venue_book(venue, symbol, {"imbalance": str(imbalance)})

    def set_book(self, symbol: str, *, bids: Levels, asks: Levels, venue: str = "generated") -> None:
        """Replaces a venue's book with these prices and quantities. `venue` is by default both."""
        self._set_venue_book(venue, symbol, {"bids": _level_texts(bids), "asks": _level_texts(asks)})

    def _set_venue_book(self, venue: str, symbol: str, book: Mapping[str, Any]) -> None:
        path = f"venues/{escaped(venue)}/books/{escaped(api_symbol(symbol))}"
        self._admin("PUT", path, book)
        self._undo[path] = {}

    def start_outage(self, venue: str, kind: Literal["silence", "gap", "disconnect"]) -> None:
        """Makes a venue fall silent, skip an update or disconnect. Its books are not synced until `end_outage`."""
        path = f"venues/{escaped(venue)}/outage"
        self._admin("PUT", path, {"outage": kind})
        self._undo[path] = {"outage": "none"}

    def end_outage(self, venue: str) -> None:
        self._admin("PUT", f"venues/{escaped(venue)}/outage", {"outage": "none"})

    # The venue

    def _instrument(self, symbol: str) -> str:
        return f"instruments/{escaped(self._stored_name(symbol))}"

    def halt(self, symbol: str) -> None:
        """Halts the symbol: new orders are rejected, but cancels are accepted."""
        self._change(f"{self._instrument(symbol)}/status", {"status": "HALT"}, {"status": "TRADING"})

    def resume(self, symbol: str) -> None:
        self._put(f"{self._instrument(symbol)}/status", {"status": "TRADING"})

    def delist(self, symbol: str) -> None:
        """Cancels all orders of the symbol, and sets its status to BREAK."""
        self._admin("POST", f"{self._instrument(symbol)}/delist", {})
        self._undo[f"{self._instrument(symbol)}/status"] = {"status": "TRADING"}

    def set_filters(self, symbol: str, **filters: Number) -> None:
        """Changes filters of a symbol: `set_filters("BTCUSDT", tick_size="0.1")`."""
        check_names("set_filters()", filters, FILTER_FIELDS)
        symbol, path = self._stored_name(symbol), self._instrument(symbol)
        before = self._admin("GET", path) if symbol in self.server._contracts() else self._spot_filters(symbol)
        self._change(path, {FILTER_FIELDS[name][1]: text(value) for name, value in filters.items()}, before)

    def _spot_filters(self, symbol: str) -> dict[str, str]:
        market = Market(self.others, symbol, self.server._second_counterparty)
        return {field: text(market.filter(kind, field)) for kind, field in FILTER_FIELDS.values()}

    def set_volatility_band(self, symbol: str, band: Number) -> None:
        """Changes how far from its average a price may trade before an auction begins. "0.1" is 10 %, and 0 is any."""
        path = f"{self._instrument(symbol)}/rules"
        before = self._admin("GET", path)
        seconds = before["volatilityAuctionSeconds"] or VOLATILITY_AUCTION_SECONDS
        self._change(path, {"volatilityBand": text(band), "volatilityAuctionSeconds": seconds}, before)

    def end_day(self) -> None:
        """Ends the trading day of all stocks, and opens the next one. A halted or delisted stock stays so."""
        if self._recorded_symbols():
            raise RuntimeError("the recording ends its trading days itself: move `exchange.clock` instead")
        stocks = [known["symbol"] for known in self.server._instruments() if known.get("tradingDay")]
        if not stocks:
            raise RuntimeError("no symbol has trading days: pass stocks=True to `Server` or to the marker `outcry`")
        self._admin("POST", "end-of-day", {})
        for stock in stocks:
            self._put(f"instruments/{escaped(stock)}/phase", {"phase": "TRADING"})

    def set_lending(self, symbol: str, *, borrow_fee: Number | None = None, borrowable: Number | None = None) -> None:
        """Changes a stock's yearly fee for short positions, or the shares that all accounts together can borrow.

        A `borrow_fee` of "0.05" is 5 %. `borrowable` may be "unlimited". Existing loans stay.
        """
        terms = {"borrowFee": borrow_fee, "borrowable": borrowable}
        given = {name: text(value) for name, value in terms.items() if value is not None}
        if not given:
            raise TypeError("set_lending() changes nothing: pass borrow_fee or borrowable")
        path = f"{self._instrument(symbol)}/lending"
        self._change(path, given, self._admin("GET", path))

    def recall(self, symbol: str, quantity: Number | None = None) -> None:
        """Recalls shares that this account has borrowed, by default all.

        Its sell orders of the stock expire, and a market order buys the shares in as soon as the book has asks.
        """
        part = {} if quantity is None else {"quantity": text(positive("the quantity", quantity))}
        self._admin("POST", f"{self._instrument(symbol)}/recall", {"account": self.name, **part})

    def set_fees(self, maker: Number, taker: Number) -> None:
        """Changes this account's commission rates. "0.001" is 0.1 %."""
        self._put("fees", {"account": self.name, "maker": text(maker), "taker": text(taker)})

    def _change(self, path: str, fields: Mapping[str, Any], before: Mapping[str, Any]) -> None:
        """Makes a change that `close` undoes, for markets that outlive the test."""
        self._put(path, fields)
        self._undo[path] = {**{name: before[name] for name in fields}, **self._undo.get(path, {})}

    def _put(self, path: str, fields: Mapping[str, Any]) -> None:
        try:
            self._admin("PUT", path, fields)
        except Refused as refused:
            # 409 means that nothing would change.
            if refused.status != 409:
                raise

    def checkpoint(self, name: str = "tests") -> None:
        """Saves the balances, positions and open orders of all accounts, for `revert`."""
        self._admin("POST", "checkpoints", {"name": name})

    def revert(self, name: str = "tests") -> None:
        """Restores a checkpoint. Connections stay open; ids and time are not reset."""
        refused = self._admin("POST", f"checkpoints/{escaped(name)}/revert")["refused"]
        if refused:
            raise Refused(200, -1000, f"the checkpoint was only partly restored: {'; '.join(refused)}")

    # Faults

    def fault(
        self,
        on: str | Sequence[str],
        *,
        name: str | None = None,
        required: bool = True,
        on_hit: Callable[[Hit], object] | None = None,
        **options: Any,
    ) -> Fault:
        """Adds a fault rule for this test's bot: `fault("order.place", fail="timeout", executed=True, times=1)`.

        The options have one action: `fail`, `cut`, `delay`, `drop`, `repeat`, `swap`, `silence`, `lag`, `clock` or
        `novelty`. The rule ends with its `with` block, or else with the test, which fails if a `required` rule never
        hit. `on_hit` is called with each hit on another thread, so it can act while the bot waits for a response.
        """
        rule = rule_of(on, options)
        if "symbol" in rule:
            rule["symbol"] = self._stored_name(rule["symbol"])
        if inspect.iscoroutinefunction(on_hit):
            raise TypeError("on_hit runs on another thread, so it cannot be async: await wait_for_async(fault.hits)")
        targets = [on] if isinstance(on, str) else on
        if self._lane:
            rule["lane"] = self.name
        elif not any(it == "connect" or it.startswith("stream:") for it in targets):
            rule.setdefault("account", self.name)
        name = name or f"{self.name}.{rule['do']}-{len(self._faults) + 1}"
        if any(it.name == name and not it._is_ending for it in self._faults):
            raise ValueError(f"the rule {name} is already in force: remove it first, or choose another name")
        self._faults.append(Fault(self, self._reporter, name, rule, required, on_hit))
        return self._faults[-1]

    def restart(self, *, crash: bool = False, downtime: float = 0) -> None:
        """Restarts the exchange: see `Server.restart`."""
        self.server.restart(crash=crash, downtime=downtime)

    @property
    def cluster(self) -> Cluster:
        """Kills, freezes and restarts nodes. It needs the option `cluster`."""
        return self.server.cluster

    @property
    def nodes(self) -> dict[int, NodeUrls]:
        """This test's URLs at each node of the cluster, by the node's number."""
        if self._lane is None or not self._lane.nodes:
            raise RuntimeError(NO_CLUSTER)
        return dict(self._lane.nodes)

    def _before_failover(self, event: str) -> None:
        for fault in self._faults:
            fault._end_with_node()
        self._reporter.keep_before_restart(event)

    def _replace_connection(self) -> None:
        if self._lane:
            self._lane.connection.close()
            self._lane.connection = Connection(self.http)

    def _before_restart(self) -> None:
        for fault in self._faults:
            fault._end()
        if self._lane:
            self._lane.requests()
        self._reporter.keep_before_restart("the exchange was restarted")

    def _after_restart(self) -> None:
        if self._lane:
            self._lane.reopen()

    # The end of a test

    def explain(self, order: Mapping[str, Any] | int) -> str:
        """An order's history, and why it was not filled."""
        fields = {"orderId": order} if isinstance(order, int) else order.get("info", order)
        return self.server.explain(fields.get("algoId") or fields["orderId"])

    def report(self) -> str:
        """The bot's requests and output, the rejections, the hits of fault rules, and `explain` of the orders."""
        return self._reporter.report(report_lines(self._faults))

    def _fail(self) -> str:
        """Keeps the data folder of a failed test, and returns its report."""
        self._dismiss_faults()
        folder = self.server.keep_data()
        lines = [self.report(), self._bot_files.keep() if self._bot_files else ""]
        if folder:
            lines.append(f"the data folder is kept: {folder}")
        # The report has named them.
        self._take_lacks()
        return "\n".join(filter(None, lines))

    def _take_lacks(self) -> list[str]:
        return [lack for bot in self._bots if (lack := bot.take_lack())]

    def _reject_lacks(self) -> None:
        __tracebackhide__ = True
        if lacks := self._take_lacks():
            raise AssertionError("\n".join(lacks))

    def _dismiss_faults(self) -> None:
        for fault in self._faults:
            fault._dismiss()

    def _remove_faults(self) -> None:
        __tracebackhide__ = True
        with contextlib.ExitStack() as removals:
            for fault in self._faults:
                removals.callback(fault.remove)

    def _stop_bots(self) -> None:
        # A warning of one bot may be raised as an error.
        with contextlib.ExitStack() as stops:
            for bot in reversed(self._bots):
                stops.callback(bot.stop)

    def _repay_debts(self) -> None:
        """In a market that is kept, a loan would use up borrowable shares, and its buy-in would trade later."""
        if not self.debts():
            return
        # Open orders hold borrowed shares, and return them when they end.
        self.cancel()
        for asset, amount in self.debts().items():
            self.deposit(asset, amount)

    def close(self) -> None:
        """Stops bots, ends fault rules and loans, undoes changes of symbols, and cancels both accounts' orders."""
        __tracebackhide__ = True
        if self._is_closed:
            return
        self._is_closed = True
        # All steps run, in reverse order, even if one fails.
        with self._cleanup as steps:
            steps.callback(self.others.cancel)
            steps.callback(self.cancel)
            for path, fields in self._undo.items():
                steps.callback(self._put, path, fields)
            steps.callback(self._repay_debts)
            if self._lane:
                steps.callback(self._lane.close)
                steps.callback(self._reporter.keep_before_close)
            steps.callback(self._remove_faults)
            steps.callback(self.server._restore_nodes)
            steps.callback(self._reject_lacks)
            steps.callback(self._stop_bots)

    def __enter__(self) -> Exchange:
        return self

    def __exit__(
        self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None
    ) -> None:
        __tracebackhide__ = True
        if isinstance(error, Exception):
            print(self._fail(), file=sys.stderr)
        elif error is not None:
            self._dismiss_faults()
        self.close()


class Running(AdminClient):
    """A client for an exchange that is already running. It needs the admin API token.

    `lanes`: give each test a port of its own. That port is on the exchange's loopback interface, so leave this off
    for a container or another machine. `short_sales`: accounts may sell stocks short, and start with cash alone.
    """

    _cluster: Cluster | None = None

    def __init__(self, http: str, token: str, *, lanes: bool = False, short_sales: bool = False) -> None:
        super().__init__(http, token)
        self._has_lanes = lanes
        self._has_short_sales = short_sales
        self._exchanges: list[Exchange] = []
        self._partner: Account | None = None
        self._funds: Mapping[str, Number] | None = None
        self._open_market()

    def _open_market(self) -> None:
        self._market_number += 1
        self._known_instruments = self._known_stocks = self._partner = None
        self._numbers = itertools.count(1)
        self._taken = {it["name"] for it in self._admin("GET", "accounts")}
        name = self._name("others") if "others" in self._taken else "others"
        self._others = Account(self, name, {}, unlimited=True)
        symbols = self._others._public("exchangeInfo")["symbols"]
        for asset in sorted({it[side] for it in symbols for side in ("baseAsset", "quoteAsset")}):
            self._others.deposit(asset, COUNTERPARTY_BALANCE)

    def _second_counterparty(self) -> Account:
        self._partner = self._partner or Account(self, self._name("others"), {}, unlimited=True)
        return self._partner

    def account(self, funds: Mapping[str, Number] | None = None, *, short_sales: bool | None = None) -> Account:
        """Creates an account with an API key. `short_sales` replaces the option of that name."""
        may_sell_short = self._may_sell_short(short_sales)
        self._note_change()
        return Account(self, self._name("test"), self._opening_funds(funds, may_sell_short), short_sales=may_sell_short)

    def exchange(self, funds: Mapping[str, Number] | None = None, *, short_sales: bool | None = None) -> Exchange:
        """Creates an account, and returns the `Exchange` that a test uses it through."""
        release = self._acquire()
        try:
            may_sell_short = self._may_sell_short(short_sales)
            self._note_change()
            funds = self._opening_funds(funds, may_sell_short)
            exchange = Exchange(self, self._name("test"), funds, self._others, short_sales=may_sell_short)
        except BaseException:
            release()
            raise
        self._exchanges.append(exchange)
        exchange._cleanup.callback(release)
        exchange._cleanup.callback(self._exchanges.remove, exchange)
        return exchange

    def _may_sell_short(self, short_sales: bool | None) -> bool:
        may_sell_short = self._has_short_sales if short_sales is None else short_sales
        if not may_sell_short:
            return False
        # A recording's stocks are lent only if the exchange was started with short sales.
        lendable = self._lendable_symbols()
        if lendable.isdisjoint(self._others._recorded_symbols() or lendable):
            raise ValueError(
                "this market has no stock that can be sold short: start it with stocks=True and short_sales=True"
            )
        return True

    def _opening_funds(self, funds: Mapping[str, Number] | None, may_sell_short: bool) -> Mapping[str, Number]:
        chosen = self._funds if funds is None else funds
        if chosen is not None:
            return chosen
        if not may_sell_short and not self._is_stock_exchange():
            has_recorded_stock = not self._stocks().keys().isdisjoint(self._others._recorded_symbols())
            return self._recording_funds() if has_recorded_stock else FUNDS
        stocks = self._stocks()
        cash = {stock.currency: STOCK_CASH for stock in stocks.values()}
        shares = {stock: quantity for stock, quantity in STOCK_SHARES.items() if stock in stocks}
        return cash if may_sell_short else {**shares, **cash}

    def _recording_funds(self) -> Mapping[str, Number]:
        """Holdings of the base asset would add their own profit to the bot's."""
        recorded = self._others._recorded_symbols()
        symbols = self._others._public("exchangeInfo")["symbols"]
        assets = [known["quoteAsset"] for known in symbols if known["symbol"] in recorded]
        assets += [contract["wallet"] for symbol, contract in self._contracts().items() if symbol in recorded]
        return dict.fromkeys(assets, RECORDING_FUNDS)

    def _is_stock_exchange(self) -> bool:
        return 0 < len(self._lendable_symbols()) == len(self._instruments())

    def _program(self) -> str:
        return os.fspath(binary())

    def restart(self, *, crash: bool = False, downtime: float = 0) -> None:
        raise RuntimeError("this exchange was started elsewhere: only a `Server` can be restarted")

    @property
    def cluster(self) -> Cluster:
        """Kills, freezes and restarts nodes. It needs a `Server` with `cluster=True`."""
        if self._cluster is None:
            raise RuntimeError(NO_CLUSTER)
        return self._cluster

    def _restore_nodes(self) -> None:
        """The last test of a market leaves all nodes running, for its own cleanup and for the next test."""
        if self._cluster and len(self._exchanges) == 1:
            self._cluster._restore()

    def keep_data(self) -> Path | None:
        """Keeps the data folder after the test and returns it; None for an exchange that was started elsewhere."""
        return None

    def _name(self, prefix: str) -> str:
        return next(name for number in self._numbers if (name := f"{prefix}-{number}") not in self._taken)

    def _acquire(self) -> Callable[[], None]:
        """Registers a user of the current market, such as a test. The result unregisters it."""
        return lambda: None
