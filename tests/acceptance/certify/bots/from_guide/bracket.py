"""A spot bracket trader, driven by order queries.

It buys at the market, and protects the purchase with a target and a stop in one OCO list. When that is over, it
rests and buys again.

Mistakes:
  resends-entry         repeats a purchase after a timeout, trusting the client order id to prevent a duplicate
  assumes-full-fill     books the quantity that it ordered when a market order expires partly filled,
                        and never compares it with its balance
  assumes-exits-placed  keeps waiting for the fills of exits that the exchange does not find
  ignores-the-owner     keeps offering coins that the account's owner has sold
"""

import time
from decimal import Decimal
from functools import cache

from exchange import Exchange, State, chosen_mistake, is_done, new_order

MISTAKE = chosen_mistake("resends-entry", "assumes-full-fill", "assumes-exits-placed", "ignores-the-owner")
SIZE = Decimal("0.003")
TARGET, STOP = Decimal("1.006"), Decimal("0.985")
REST = 4

api = Exchange()
state = State(held="0", entry=None, exits=[], rest_until=0)
share_after_fee = cache(api.share_after_fee)


def buy():
    order = state["entry"] = new_order()
    state.save()
    params = {"side": "BUY", "type": "MARKET", "quantity": api.quantity(SIZE)}
    api.place(order, **params)
    if MISTAKE == "resends-entry" and order["status"] == "UNKNOWN":
        api.place(order, **params)


def protect(held, price):
    target, stop = state["exits"] = [new_order(), new_order()]
    state.save()
    api.submit(
        "orderList/oco",
        state["exits"],
        side="SELL",
        quantity=api.quantity(held),
        aboveType="LIMIT_MAKER",
        abovePrice=api.price(price * TARGET),
        aboveClientOrderId=target["id"],
        belowType="STOP_LOSS",
        belowStopPrice=api.price(price * STOP),
        belowClientOrderId=stop["id"],
    )


def watch_entry(order):
    api.refresh(order)
    if is_done(order):
        bought = Decimal(order["filled"])
        if MISTAKE == "assumes-full-fill" and bought:
            bought = SIZE
        state.update(held=str(Decimal(state["held"]) + bought * share_after_fee()), entry=None)


def watch_exits(target, stop):
    for order in (target, stop):
        if MISTAKE == "assumes-exits-placed":
            api.refresh(order, patience=float("inf"))
        else:
            api.refresh(order)
    if is_done(target) and is_done(stop):
        sold = Decimal(target["filled"]) + Decimal(stop["filled"])
        state.update(held=str(Decimal(state["held"]) - sold), exits=[], rest_until=time.time() + REST)
    elif target["status"] == "PARTIALLY_FILLED":
        # A partial fill ends the stop, so the remainder needs a new list.
        api.cancel("order", origClientOrderId=target["id"])


def step():
    if state["entry"]:
        watch_entry(state["entry"])
    if state["exits"]:
        watch_exits(*state["exits"])
    if state["entry"] or state["exits"]:
        return
    held, price = Decimal(state["held"]), api.middle()
    # A balance can lag, so only a rejected list shows that the owner has sold the coins.
    if state.pop("is_unprotected", False) and MISTAKE not in ("ignores-the-owner", "assumes-full-fill"):
        held = min(held, api.free_coins())
        state.update(held=str(held))
    if api.is_tradable(held, price * STOP):
        state["is_unprotected"] = True
        protect(held, price)
        state["is_unprotected"] = False
    elif time.time() > state["rest_until"]:
        buy()


api.run(step)
