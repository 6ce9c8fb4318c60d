"""A bot that holds one position at a time: `position_bot.py spot|futures limit|market [CODE]`, without that code.

Each position gets a take-profit, and on futures also a stop. It has no code for faults of the exchange.
"""

import sys
from pathlib import Path

IS_FUTURES, ENTRY = sys.argv.pop(1) == "futures", sys.argv.pop(1)
sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import MISTAKE, Client, Stored, repeat  # noqa: E402

api, state = Client("/fapi/v1/" if IS_FUTURES else "/api/v3/"), Stored()
SIZE, DUST = 0.02, 0.001
KEPT = 1 if IS_FUTURES else 0.998


def has(code):
    return code != MISTAKE


def follow_order():
    order = api.call("GET", "order", orderId=state["order"])
    if order["status"] in ("NEW", "PARTIALLY_FILLED") or order["status"] == "CANCELED" and not has("cancels"):
        return
    filled = float(order["executedQty"]) if order["status"] == "FILLED" or has("parts") else 0
    state.save(order=None, held=state["held"] + filled * (KEPT if order["side"] == "BUY" else -1))


def follow_position():
    owned = api.position() if IS_FUTURES else api.balance("BTC")
    # On spot an open exit locks the coins.
    if owned < DUST < state["held"] and (IS_FUTURES or not state["order"]):
        if state["order"] and has("cleanup"):
            api.call("DELETE", "order", -2011, orderId=state["order"])
        state.save(order=None, held=0)


def protect():
    has_stop = api.call("GET", "openAlgoOrders") if has("cancels") else state.get("has_stop")
    holds = state["held"] > DUST
    if holds and not has_stop:
        stop = dict(side="SELL", closePosition="true", triggerPrice=api.price(api.bid() * 0.98))
        api.call("POST", "algoOrder", algoType="CONDITIONAL", type="STOP_MARKET", **stop)
    elif has_stop and not holds:
        api.call("DELETE", "algoOpenOrders")
    state.save(has_stop=holds)


def next_order():
    if state["held"] > DUST:
        return api.limit("SELL", state["held"], api.bid() * 1.02)
    if ENTRY == "market":
        return dict(side="BUY", type="MARKET", quantity=api.quantity(SIZE))
    return api.limit("BUY", SIZE, api.bid() * 0.997)


def step():
    if state["order"]:
        follow_order()
    if has("position"):
        follow_position()
    if IS_FUTURES:
        protect()
    if not state["order"]:
        state.save(order=api.call("POST", "order", **next_order())["orderId"])


state.save(held=state.get("held", 0), order=state.get("order") if has("stored-order") else None)
repeat(step)
