"""A futures swing trader, driven by its position.

When flat it buys at the market. Any position that it finds gets a stop on the exchange, and is closed at the market
after a fixed holding time.

Mistakes:
  believes-not-found  takes the first "not found" after a timeout as proof that the order will never execute
  drops-reduce-only   resends a rejected closing order without reduceOnly
"""

import time
from decimal import Decimal

from exchange import QUERY_LAG, SYMBOL, ApiError, Exchange, State, chosen_mistake, is_done, new_order

MISTAKE = chosen_mistake("believes-not-found", "drops-reduce-only")
SIZE = Decimal("0.01")
STOP_DISTANCE = Decimal("0.015")
HOLDING_TIME = 18
WOULD_TRIGGER, NOTHING_TO_REDUCE, NO_POSITION = -2021, -2022, -4509

api = Exchange(futures=True)
state = State(order=None, settled_at=0, exit_side=None, close_at=0, stop_sent=0)


def trade(side, amount, **options):
    order = state["order"] = new_order()
    state.save()
    api.place(order, side=side, type="MARKET", quantity=api.quantity(amount), **options)


def watch(order):
    if MISTAKE == "believes-not-found":
        api.refresh(order, patience=0)
    else:
        api.refresh(order)
    if is_done(order):
        state["order"] = None
        if Decimal(order["filled"]):
            state["settled_at"] = time.time() + QUERY_LAG  # Until then the position may lack this fill.


def keep_one_stop(side, entry_price):
    """Leaves one stop on `side`, or none if there is no position."""
    stops = api.call("GET", "openAlgoOrders", symbol=SYMBOL)
    kept = next((stop for stop in stops if stop["side"] == side), None)
    for stop in stops:
        if stop is not kept:
            api.cancel("algoOrder", algoId=stop["algoId"])
    if kept or not side or time.time() - state["stop_sent"] < QUERY_LAG:
        return
    state["stop_sent"] = time.time()
    state.save()
    try:
        api.call(
            "POST",
            "algoOrder",
            symbol=SYMBOL,
            algoType="CONDITIONAL",
            type="STOP_MARKET",
            side=side,
            triggerPrice=api.price(entry_price * (1 - STOP_DISTANCE if side == "SELL" else 1 + STOP_DISTANCE)),
            workingType="MARK_PRICE",
            closePosition="true",
        )
    except ApiError as error:
        if error.code == WOULD_TRIGGER:
            state["close_at"] = 0
        elif error.code != NO_POSITION:
            raise


def close(side, amount):
    try:
        trade(side, amount, reduceOnly="true")
    except ApiError as error:
        if error.code != NOTHING_TO_REDUCE or MISTAKE != "drops-reduce-only":
            raise
        trade(side, amount)


def step():
    if state["order"]:
        watch(state["order"])
    settled = not state["order"] and time.time() > state["settled_at"]
    positions = api.call("GET", "/fapi/v3/positionRisk", symbol=SYMBOL)
    amount = Decimal(positions[0]["positionAmt"]) if positions else 0
    if amount:
        side = "SELL" if amount > 0 else "BUY"
        if side != state["exit_side"]:
            state.update(exit_side=side, close_at=time.time() + HOLDING_TIME)
        keep_one_stop(side, Decimal(positions[0]["entryPrice"]))
        if settled and time.time() > state["close_at"]:
            close(side, abs(amount))
    elif settled:
        state.update(exit_side=None, stop_sent=0)
        keep_one_stop(None, None)
        trade("BUY", SIZE)


api.run(step)
