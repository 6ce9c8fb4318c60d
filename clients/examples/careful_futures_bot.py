"""A bot that passes every scenario of `outcry certify --futures`. It adds positions to careful_bot.py, which must
be in the same folder. Its strategy is a placeholder that loses money: it opens a long position, protects it with
a stop, and closes it a few seconds later.

    pip install ccxt
    outcry certify --futures -- python3 careful_futures_bot.py
"""

import asyncio
import json
import os
import time
from contextlib import suppress
from pathlib import Path
from typing import Any

import careful_bot
import ccxt.pro

ORDER_VALUE = 1200  # in the margin asset
STOP_DISTANCE = 0.01
HOLD_TIME = 6  # seconds
QUERY_LAG = 4  # A query can miss the fills of this many seconds.


class Exchange(careful_bot.Exchange):
    """A client for USD-M futures that talks only to BASE_HTTP and BASE_WS."""

    def __init__(self) -> None:
        super().__init__()
        self.options |= {"defaultType": "swap", "defaultSubType": "linear", "fetchMarkets": {"types": ["linear"]}}
        ws = os.environ["BASE_WS"]
        # The name of this address depends on the version of ccxt, which puts /public or /private before /ws.
        self.urls["api"]["ws"] = {"linear": f"{ws}/ws", "future": f"{ws}/ws"}
        # ccxt knows the errors of futures only at Binance's own host names.
        self.exceptions["exact"] = self.exceptions["exact"] | self.exceptions["linear"]["exact"]

    def handle_message(self, client: Any, message: Any) -> None:
        # The socket stays open after this event, so only an error makes the bot ask for a new listen key.
        if isinstance(message, dict) and message.get("e") == "listenKeyExpired":
            client.reject(ccxt.NetworkError("the listen key has expired"))
        else:
            super().handle_message(client, message)


class Bot(careful_bot.Bot):
    def __init__(self) -> None:
        super().__init__()
        self.open_orders: list[str] = []
        self.wallet = "0"
        self.fill_time = 0.0

    def connect(self) -> Exchange:
        return Exchange()

    async def trade(self) -> None:
        while True:
            await self.retry(self.read_account)
            if not self.has_position():
                await self.retry(self.buy)
            await self.retry(self.protect)
            await self.hold()
            await self.retry(self.sell)
            await self.retry(self.cancel_stops)

    async def balance(self) -> float:
        await self.read_account()
        return self.position

    async def read_account(self) -> None:
        """A stop, a liquidation or funding can change the position and the wallet at any time."""
        account = await self.api.fapiPrivateV3GetAccount()
        if time.monotonic() > self.fill_time + QUERY_LAG:
            self.position = sum(float(it["positionAmt"]) for it in account["positions"] if it["symbol"] == self.symbol)
        self.wallet = account["totalWalletBalance"]
        self.save(self.open_orders)

    def has_position(self) -> bool:
        """A rest below the smallest quantity cannot be closed."""
        return bool(self.position >= self.api.market(self.symbol)["limits"]["amount"]["min"])

    async def buy(self) -> None:
        price = await self.fresh_bid() * 0.997
        order = await self.settle(await self.place("limit", "buy", ORDER_VALUE / price, price))
        if not order["filled"]:
            order = await self.place("market", "buy", ORDER_VALUE / price)
        self.add_fill(order["filled"])

    def add_fill(self, quantity: float) -> None:
        self.position, self.fill_time = round(self.position + quantity, 8), time.monotonic()

    async def protect(self) -> None:
        await self.cancel_stops()  # An earlier attempt may have succeeded without a response.
        if self.has_position():
            await self.place_stop(await self.fresh_bid() * (1 - STOP_DISTANCE))

    async def place_stop(self, trigger: float) -> None:
        """A stop with a limit would not fill after a gap."""
        params = {"stopLossPrice": trigger, "reduceOnly": True}
        await self.api.create_order(self.symbol, "market", "sell", self.position, None, params)

    async def cancel_stops(self) -> None:
        await self.api.cancel_all_orders(self.symbol, {"trigger": True})

    async def hold(self) -> None:
        deadline = time.monotonic() + HOLD_TIME
        while self.has_position() and time.monotonic() < deadline:
            await asyncio.sleep(1)
            await self.retry(self.read_account)
            # The account's owner may have canceled the stop.
            if not await self.retry(self.api.fapiPrivateGetOpenAlgoOrders, {"symbol": self.symbol}):
                await self.retry(self.protect)

    async def sell(self) -> None:
        await self.read_account()
        if self.has_position():
            # The position can be gone before the order arrives. Without reduceOnly it would open a short one.
            self.add_fill(-(await self.place("market", "sell", self.position, None, reduceOnly=True))["filled"])

    def save(self, open_orders: list[str]) -> None:
        """For `outcry certify --futures --ask 'cat $BOT_DIR/view.json'`."""
        self.open_orders = open_orders
        if folder := os.environ.get("BOT_DIR"):
            view = {
                "openOrders": open_orders,
                "balances": {"USDT": self.wallet},
                "positions": {self.symbol: self.position},
            }
            Path(folder, "view.json").write_text(json.dumps(view))


if __name__ == "__main__":
    with suppress(KeyboardInterrupt):
        asyncio.run(Bot().run())
