"""A bot that passes each scenario of `outcry certify` that it can meet. Its strategy is a placeholder that loses
money: it bids below the market, buys at the market if nobody sells to it, and sells what it has bought.

    pip install ccxt
    outcry certify -- python3 careful_bot.py
"""

import asyncio
import json
import os
import time
import uuid
from collections.abc import Awaitable, Callable
from contextlib import suppress
from pathlib import Path
from typing import Any

import ccxt.pro

for variable in ["BASE_HTTP", "BASE_WS", "KEY_A", "SECRET_A", "SYMBOL"]:
    if variable not in os.environ:
        raise SystemExit(f"{variable} is not set: run the line with `set -a` that the exchange has printed")

Order = dict[str, Any]
ORDER_VALUE = 30  # in the quote asset
RECV_WINDOW = 5  # seconds, like all times here
REST_TIME = 4
SILENCE_MAX = 5
PAUSE_MAX = 16


class Exchange(ccxt.pro.binance):
    """A client that talks only to BASE_HTTP and BASE_WS. All clients obey one Retry-After."""

    turn = asyncio.Lock()

    def __init__(self) -> None:
        options = {"fetchMarkets": {"types": ["spot"]}, "fetchCurrencies": False, "fetchMargins": False}
        super().__init__({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"], "options": options})
        self.options["recvWindow"] = RECV_WINDOW * 1000
        http, ws, urls = os.environ["BASE_HTTP"], os.environ["BASE_WS"], self.urls["api"]
        self.urls["api"] = {name: f"{http}/{url.split('/', 3)[3]}" for name, url in urls.items() if name != "ws"}
        self.urls["api"]["ws"] = {"spot": f"{ws}/ws", "ws-api": {"spot": f"{ws}/ws-api/v3"}}

    async def fetch2(self, *arguments: Any, **named: Any) -> Any:
        async with self.turn:
            try:
                return await super().fetch2(*arguments, **named)
            except (ccxt.DDoSProtection, ccxt.RateLimitExceeded):
                headers = {name.lower(): value for name, value in self.last_response_headers.items()}
                await asyncio.sleep(int(headers.get("retry-after", 0)))
                raise


class Bot:
    symbol = os.environ["SYMBOL"]

    def __init__(self) -> None:
        self.api = self.connect()
        self.bid, self.bid_time = 0.0, 0.0
        self.position = 0.0
        self.reported = asyncio.Event()

    def connect(self) -> Exchange:
        return Exchange()

    async def run(self) -> None:
        self.save([])
        await self.retry(self.refresh)
        await self.retry(self.resume)
        await asyncio.gather(self.follow(self.watch_book), self.follow(self.watch_orders), self.trade())

    async def resume(self) -> None:
        """Cancels the orders of an earlier process, and takes over what that has bought."""
        file = Path(os.environ.get("BOT_DIR", "."), "first-balance.txt")
        if not file.exists():
            file.write_text(str(await self.balance()))
            return
        await asyncio.sleep(RECV_WINDOW)  # Its last order may still be on its way.
        for order in await self.api.fetch_open_orders(self.symbol):
            await self.cancel(order["id"])
        self.position = await self.balance() - float(file.read_text())

    async def balance(self) -> float:
        return float((await self.api.fetch_balance())["free"].get(self.api.market(self.symbol)["base"], 0))

    async def trade(self) -> None:
        while True:
            if self.position:
                await self.retry(self.sell)
            await self.retry(self.buy)

    async def buy(self) -> None:
        price = await self.fresh_bid() * 0.997
        order = await self.settle(await self.place("limit", "buy", ORDER_VALUE / price, price))
        if not order["filled"]:
            order = await self.place("market", "buy", ORDER_VALUE / price)
        self.position += order["filled"]  # A market order can expire before it is filled.

    async def sell(self) -> None:
        # The commission was taken from what the bot bought.
        amount = min(self.position, await self.balance())
        if amount * await self.fresh_bid() > ORDER_VALUE / 5:
            self.position -= (await self.place("market", "sell", amount))["filled"]

    async def place(self, kind: str, side: str, amount: float, price: float | None = None, **params: Any) -> Order:
        params["clientOrderId"] = client_id = uuid.uuid4().hex
        try:
            return await self.api.create_order(self.symbol, kind, side, amount, price, params)
        except ccxt.OperationFailed:
            # The outcome is unknown. The order can still arrive until its recvWindow has passed.
            deadline = time.monotonic() + RECV_WINDOW + 2
            while True:
                is_final = time.monotonic() > deadline
                if order := await self.retry(self.query, client_id):
                    return order
                if is_final:
                    raise
                await asyncio.sleep(1)

    async def query(self, client_id: str) -> Order | None:
        try:
            return await self.api.fetch_order(None, self.symbol, {"origClientOrderId": client_id})
        except ccxt.OrderNotFound:
            return None

    async def settle(self, order: Order) -> Order:
        """Follows an order until it is closed, and cancels it after REST_TIME."""
        deadline = time.monotonic() + REST_TIME
        while order["status"] == "open":
            self.save([order["id"]])
            self.reported.clear()
            # Reports can be lost, repeated or swapped, so they only make the next query come sooner.
            waiting = asyncio.create_task(self.reported.wait())
            await asyncio.wait([waiting], timeout=1)
            waiting.cancel()
            if time.monotonic() > deadline and (canceled := await self.retry(self.cancel, order["id"])):
                order = canceled
            else:
                # An acknowledged order exists, even if a query does not find it yet.
                order = await self.retry(self.query, order["clientOrderId"]) or order
        self.save([])
        return order

    async def cancel(self, order_id: str) -> Order | None:
        try:
            return await self.api.cancel_order(order_id, self.symbol)
        except ccxt.OrderNotFound:
            return None  # It has closed in the meantime.

    async def retry(self, action: Callable[..., Awaitable[Any]], *arguments: Any) -> Any:
        """Repeats an action with growing pauses until it succeeds."""
        pause, is_outdated = 1, False
        while True:
            try:
                if is_outdated:
                    await self.refresh()
                return await action(*arguments)
            except ccxt.BaseError as error:
                print(f"{type(error).__name__}: {str(error)[-150:]}; next attempt in {pause} s")
                is_outdated = isinstance(error, (ccxt.InvalidNonce, ccxt.InvalidOrder, ccxt.BadRequest))
                await asyncio.sleep(pause)
                pause = min(2 * pause, PAUSE_MAX)

    async def refresh(self) -> None:
        """The exchange's clock and the symbol's filters can change."""
        await self.api.load_time_difference()
        await self.api.load_markets(reload=True)

    async def follow(self, watch: Callable[[Exchange], Awaitable[None]]) -> None:
        """Keeps a stream open."""
        pause = 1
        while True:
            client, began = self.connect(), time.monotonic()
            try:
                async with client.turn:  # Subscribing is a request too, and must wait for Retry-After.
                    client.set_markets(self.api.markets)
                    client.options["timeDifference"] = self.api.options["timeDifference"]
                while True:
                    await watch(client)
            except (ccxt.BaseError, TimeoutError) as error:
                print(f"{watch.__name__}: {type(error).__name__}; reconnecting")
            await client.close()
            pause = 1 if time.monotonic() > began + SILENCE_MAX + 1 else min(2 * pause, PAUSE_MAX)
            await asyncio.sleep(pause)

    async def watch_book(self, client: Exchange) -> None:
        # ccxt raises an error if an update is missing.
        book = await asyncio.wait_for(client.watch_order_book(self.symbol), SILENCE_MAX)
        if book["bids"]:
            self.bid, self.bid_time = book["bids"][0][0], time.monotonic()

    async def watch_orders(self, client: Exchange) -> None:
        await client.watch_orders(self.symbol)
        self.reported.set()

    async def fresh_bid(self) -> float:
        while time.monotonic() > self.bid_time + 2:
            await asyncio.sleep(0.1)
        return self.bid

    def save(self, open_orders: list[str]) -> None:
        """For `outcry certify --ask 'cat $BOT_DIR/view.json'`."""
        if folder := os.environ.get("BOT_DIR"):
            Path(folder, "view.json").write_text(json.dumps({"openOrders": open_orders}))


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        asyncio.run(Bot().run())
