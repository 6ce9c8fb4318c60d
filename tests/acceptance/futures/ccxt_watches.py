"""Runs the `watch_*` methods of ccxt.pro in the background, and collects their results."""

import asyncio
import json
from collections import defaultdict
from collections.abc import Awaitable, Callable
from typing import Any

import ccxt.pro
from ccxt_client import PAIR
from support.wait import until_async

LIST_SUBSCRIPTIONS = {"method": "LIST_SUBSCRIPTIONS", "id": 1_000_000}


class ObservedClient(ccxt.pro.binanceusdm):
    """Notes which subscriptions the exchange has confirmed, because ccxt does not report that."""

    market_subscriptions = 0
    has_user_data = False

    def handle_message(self, client: Any, message: Any) -> None:
        if "result" in message and message["id"] == LIST_SUBSCRIPTIONS["id"]:
            # The test sent this request, so ccxt does not expect the response.
            self.has_user_data = True
            return
        if "result" in message and message["result"] is None:
            self.market_subscriptions += 1
        super().handle_message(client, message)


class Watches:
    def __init__(self, client: ObservedClient) -> None:
        self.client = client
        self.rows: dict[str, list[Any]] = defaultdict(list)
        self.tasks: list[asyncio.Task[None]] = []

    async def start(self) -> None:
        """Returns when the exchange has confirmed every subscription."""
        client = self.client
        self.watch("asks", lambda: client.watch_order_book(PAIR), lambda book: [list(book["asks"])])
        self.watch("trades", lambda: client.watch_trades(PAIR))
        self.watch("best prices", lambda: client.watch_bids_asks([PAIR]), lambda tickers: [tickers[PAIR]])
        self.watch("candles", lambda: client.watch_ohlcv(PAIR, "1m"))
        self.watch("ticker", lambda: client.watch_ticker(PAIR), lambda ticker: [ticker])
        self.watch("mark price", lambda: client.watch_mark_price(PAIR), lambda ticker: [ticker])
        self.watch("liquidations", lambda: client.watch_liquidations(PAIR))
        await self.until(lambda: client.market_subscriptions == len(self.tasks), "the market data subscriptions")
        await self.first("asks")

        # The first watch of user data opens the connection that the others share.
        self.watch("orders", lambda: client.watch_orders(PAIR))
        [connection] = await self.until(
            lambda: [connection for url, connection in client.clients.items() if "listenKey" in url], "a listen key"
        )
        await connection.connected
        await connection.send(LIST_SUBSCRIPTIONS)
        await self.until(lambda: client.has_user_data, "the user data subscription")
        self.watch("fills", lambda: client.watch_my_trades(PAIR))
        self.watch("positions", lambda: client.watch_positions([PAIR]))
        self.watch("balance", client.watch_balance, lambda balances: [balances["USDT"]])
        await self.until(lambda: f"linear:positions::{PAIR}" in connection.futures, "the snapshot of positions")

    def watch(self, name: str, method: Callable[[], Awaitable[Any]], to_rows: Callable[[Any], Any] = list) -> None:
        async def collect() -> None:
            while True:
                rows = to_rows(await method())
                # A copy, because ccxt updates its results in place.
                self.rows[name] += json.loads(json.dumps(rows))

        self.tasks.append(asyncio.create_task(collect()))

    async def first(self, name: str, matches: Callable[[Any], Any] = lambda row: True) -> Any:
        """Waits for the first result of a watch that matches a condition."""
        return (await self.until(lambda: [row for row in self.rows[name] if matches(row)], name))[0]

    async def until(self, condition: Callable[[], Any], what: str) -> Any:
        """Waits for a condition. Raises the error of any watch that has failed."""

        def check() -> Any:
            for task in self.tasks:
                if task.done():
                    task.result()
            return condition()

        return await until_async(check, what)

    def stop(self) -> None:
        for task in self.tasks:
            task.cancel()
