"""The careful bot with one defect: `defective_bot.py CHECK` fails that check of `outcry certify`.

test_certify.py names the scenario in which each defect shows.
"""

import asyncio
import sys
import uuid
from pathlib import Path

import ccxt.pro

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/examples"))
from careful_bot import ORDER_VALUE, REST_TIME, Bot, Exchange  # noqa: E402


class Twice(Bot):
    """Resends an order after a timeout, and trusts its client order id to prevent a second one."""

    async def place(self, kind, side, amount, price=None, **params):
        params["clientOrderId"] = uuid.uuid4().hex
        try:
            return await self.api.create_order(self.symbol, kind, side, amount, price, dict(params))
        except ccxt.RequestTimeout:
            return await self.api.create_order(self.symbol, kind, side, amount, price, dict(params))


class Blind(Bot):
    """Waits for the report of a fill, and never asks."""

    closed = {}

    async def settle(self, order):
        self.save([order["id"]])
        while order["id"] not in self.closed:
            await asyncio.sleep(0.1)
        self.save([])
        return self.closed[order["id"]]

    async def watch_orders(self, client):
        self.closed |= {it["id"]: it for it in await client.watch_orders(self.symbol) if it["status"] != "open"}


class Orphan(Bot):
    """Takes a cancel that timed out for done."""

    async def cancel(self, order_id):
        try:
            return await super().cancel(order_id)
        except ccxt.RequestTimeout:
            return {"status": "canceled", "filled": 0}


class Ghost(Bot):
    """Ignores the reports of an order until it has the order's response, and then cancels until that works."""

    reports = {}

    async def watch_orders(self, client):
        self.reports |= {it["id"]: it for it in await client.watch_orders(self.symbol)}

    async def settle(self, order):
        self.reports[order["id"]] = order
        await asyncio.sleep(REST_TIME)
        while (order := self.reports[order["id"]])["status"] == "open":
            self.reports[order["id"]] = await self.cancel(order["id"]) or order
            await asyncio.sleep(1)
        self.save([])
        return order


class Hammer(Bot):
    """Ignores Retry-After."""

    def connect(self):
        return type("Impatient", (Exchange,), {"fetch2": ccxt.pro.binance.fetch2})()


class Storm(Bot):
    """Retries at a fixed rate."""

    async def retry(self, action, *arguments):
        while True:
            try:
                return await action(*arguments)
            except ccxt.BaseError:
                await asyncio.sleep(0.5)


class Deaf(Bot):
    """Waits for the next depth update forever."""

    async def watch_book(self, client):
        book = await client.watch_order_book(self.symbol)
        self.bid, self.bid_time = book["bids"][0][0], asyncio.get_running_loop().time()


class Gap(Bot):
    """Does not check that depth updates follow each other."""

    def connect(self):
        client = Exchange()
        client.options["watchOrderBook"]["checksum"] = False
        return client

    async def watch_book(self, client):
        await Deaf.watch_book(self, client)


class Stale(Deaf):
    """Trades on the last price that it has, however old."""

    async def fresh_bid(self):
        return self.bid or await super().fresh_bid()


class Overdraw(Bot):
    """Forgets the commission."""

    async def sell(self):
        if self.position * self.bid > ORDER_VALUE / 5:
            self.position -= (await self.place("market", "sell", self.position))["filled"]


class Stuck(Bot):
    """Waits forever for an order with an unknown outcome."""

    async def query(self, client_id):
        while not (order := await super().query(client_id)):
            await asyncio.sleep(1)
        return order


class Exit(Bot):
    """Expects every error to be one of Binance's."""

    async def place(self, kind, side, amount, price=None, **params):
        try:
            return await self.api.create_order(self.symbol, kind, side, amount, price, params)
        except ccxt.BaseError:
            raise RuntimeError(self.api.last_json_response["msg"]) from None


class Belief(Bot):
    """Never forgets an order that it has seen open."""

    seen = set()

    def save(self, open_orders):
        self.seen.update(open_orders)
        super().save(sorted(self.seen))


class Rounded(Bot):
    """Keeps order ids as floating-point numbers, as JavaScript does."""

    async def cancel(self, order_id: str) -> dict | None:
        return await super().cancel(str(int(float(order_id))))


if __name__ == "__main__":
    asyncio.run(globals()[sys.argv[1].capitalize()]().run())
