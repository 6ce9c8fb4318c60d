"""A futures bot with a market entry: `stop_bot.py exchange|inside [MISTAKE]`.

Its stop and its take-profit are conditional orders on the exchange, or prices that it watches itself. Neither is
reduce-only.
"""

import sys
from pathlib import Path

IS_INSIDE = sys.argv.pop(1) == "inside"
sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import MISTAKE, Client, Stored, repeat  # noqa: E402

api, state = Client("/fapi/v1/"), Stored()
SIZE, STOP, TARGET = "0.02", 0.98, 1.005 if IS_INSIDE else 1.02


def enter(bid):
    api.call("POST", "order", side="BUY", type="MARKET", quantity=SIZE)
    state.save(entry=bid)
    if not IS_INSIDE:
        for kind, factor in [("STOP_MARKET", STOP), ("TAKE_PROFIT_MARKET", TARGET)]:
            terms = dict(type=kind, side="SELL", quantity=SIZE, triggerPrice=api.price(bid * factor))
            api.call("POST", "algoOrder", algoType="CONDITIONAL", **terms)


def step():
    bid = api.bid()
    if not state.get("entry"):
        enter(bid)
    elif MISTAKE != "trusts-its-memory" and not api.position():
        api.call("DELETE", "algoOpenOrders")
        state.save(entry=None)
    elif IS_INSIDE and not STOP < bid / state["entry"] < TARGET:
        api.call("POST", "order", side="SELL", type="MARKET", quantity=SIZE)
        state.save(entry=None)


repeat(step)
