"""The careful futures bot with one defect: `defective_futures_bot.py DEFECT`.

test_certify.py names the scenario in which each defect shows, and the check that it fails. The defects that are not
about positions are those of defective_bot.py.
"""

import asyncio
import sys
from pathlib import Path

import ccxt.pro
import defective_bot

sys.path.insert(0, str(Path(__file__).resolve().parents[3] / "clients/examples"))
from careful_futures_bot import HOLD_TIME, Bot, Exchange  # noqa: E402


class StopLimit(Bot):
    """Relies on a stop with a limit, and waits until it has closed the position."""

    async def place_stop(self, trigger: float) -> None:
        params = {"stopLossPrice": trigger, "reduceOnly": True}
        await self.api.create_order(self.symbol, "limit", "sell", self.position, trigger * 0.999, params)

    async def hold(self) -> None:
        while self.has_position():
            await super().hold()


class Reversing(Bot):
    """Closes the position that it remembers, without reduceOnly."""

    async def hold(self) -> None:
        await asyncio.sleep(HOLD_TIME)

    async def sell(self) -> None:
        await self.place("market", "sell", self.position)


class Resending(Bot):
    """Sends a rejected reduce-only order again without reduceOnly."""

    async def sell(self) -> None:
        try:
            await super().sell()
        except ccxt.InvalidOrder:
            await self.place("market", "sell", self.position)


class Insisting(Bot):
    """Repeats a rejected reduce-only order without reading its position."""

    async def sell(self) -> None:
        await self.place("market", "sell", self.position, None, reduceOnly=True)


class OldWallet(Bot):
    """Sizes its orders by the wallet that it read at the start, and has no user data stream."""

    async def buy(self) -> None:
        amount = float(self.wallet) / 50 / await self.fresh_bid()
        self.position += (await self.place("market", "buy", amount))["filled"]

    async def read_account(self) -> None:
        if self.wallet == "0":
            await super().read_account()
        positions = await self.api.fapiPrivateV3GetPositionRisk({"symbol": self.symbol})
        self.position = sum(float(it["positionAmt"]) for it in positions)

    async def watch_orders(self, client: Exchange) -> None:
        await asyncio.Event().wait()


class OldKey(Bot):
    """Ignores listenKeyExpired, and learns of fills only from its stream."""

    def connect(self) -> Exchange:
        client: Exchange = type("Unaware", (Exchange,), {"handle_message": ccxt.pro.binance.handle_message})()
        return client

    async def trade(self) -> None:
        while True:
            await self.place("limit", "buy", 0.02, await self.fresh_bid() * 0.997)
            await asyncio.sleep(5)


class OldPosition(Bot):
    """Reports the last position that it has opened, whatever has become of it."""

    async def hold(self) -> None:
        while True:
            self.wallet = (await self.api.fapiPrivateV3GetAccount())["totalWalletBalance"]
            self.save([])
            await asyncio.sleep(1)


class FillPrice(Bot):
    """Takes its entry price from the response to its order."""

    async def buy(self) -> None:
        order = await self.place("market", "buy", 0.02)
        self.position += order["filled"]
        print("bought at", order["info"]["avgPrice"])


def shared_defect(name: str) -> type[Bot]:
    """The futures bot with the methods of a defective spot bot."""
    return type(name, (Bot, getattr(defective_bot, name)), {})


if __name__ == "__main__":
    name = sys.argv[1].title().replace("-", "")
    asyncio.run((globals().get(name) or shared_defect(name))().run())
