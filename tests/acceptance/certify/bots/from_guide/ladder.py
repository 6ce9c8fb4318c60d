"""A spot grid, driven by the user data stream.

Each rung bids below the market, offers what it has bought at a profit, and then bids again. Old bids are renewed.

Mistakes:
  trusts-stream        never queries an acknowledged order, and waits for its report for ever
  gone-means-canceled  takes "unknown order" in answer to a cancel for a successful cancel
  saves-after-sending  writes an order to its state file only after the response
"""

import os
import queue
import time
from decimal import Decimal
from functools import cache

from exchange import Exchange, State, chosen_mistake, is_done, listen, new_order, update

MISTAKE = chosen_mistake("trusts-stream", "gone-means-canceled", "saves-after-sending")
SIZE = Decimal("0.002")
PROFIT = Decimal("1.015")
BID_LIFETIME = 20
CHECK_INTERVAL = 6

api = Exchange()
state = State(rungs=[{"level": level, "held": "0", "target": "0", "order": None} for level in ("0.998", "0.995")])
messages = queue.SimpleQueue()
share_after_fee = cache(api.share_after_fee)


def subscription():
    return {"id": 1, "method": "userDataStream.subscribe.signature", "params": api.sign(apiKey=os.environ["KEY_A"])}


def read_reports():
    orders = {rung["order"]["id"]: rung["order"] for rung in state["rungs"] if rung["order"]}
    while not messages.empty():
        event = messages.get().get("event", {})
        if event.get("e") == "executionReport" and (order := orders.get(event.get("C") or event["c"])):
            update(order, event["X"], event["z"])


def watch(order):
    check_due = time.time() - order.get("checked", order["sent"]) > CHECK_INTERVAL and MISTAKE != "trusts-stream"
    if check_due or order["status"] == "UNKNOWN":
        api.refresh(order)
        order["checked"] = time.time()
    old_bid = order["side"] == "BUY" and time.time() - order["sent"] > BID_LIFETIME
    if old_bid and not is_done(order) and not order.get("gone"):
        if answer := api.cancel("order", origClientOrderId=order["id"]):
            update(order, answer["status"], answer["executedQty"])
        elif MISTAKE == "gone-means-canceled":
            order["status"] = "CANCELED"
        else:
            order.update(gone=True, checked=0)  # Its report or the next query tells how it ended.


def place_next(rung):
    held, target = Decimal(rung["held"]), Decimal(rung["target"])
    if api.is_tradable(held, target):
        side, amount, price = "SELL", held, target
    else:
        side, amount, price = "BUY", SIZE, api.middle() * Decimal(rung["level"])
        rung["target"] = str(price * PROFIT)
    order = rung["order"] = new_order() | {"side": side}
    if MISTAKE != "saves-after-sending":
        state.save()
    api.place(order, side=side, type="LIMIT", timeInForce="GTC", quantity=api.quantity(amount), price=api.price(price))
    state.save()


def step():
    read_reports()
    for rung in state["rungs"]:
        if order := rung["order"]:
            watch(order)
            if not is_done(order):
                continue
            change = Decimal(order["filled"]) * (share_after_fee() if order["side"] == "BUY" else -1)
            held = Decimal(rung["held"]) + change
            # The account's owner may have sold the coins.
            if order["side"] == "SELL" and order["status"] == "REJECTED":
                held = min(held, api.free_coins())
            rung.update(held=str(held), order=None)
        place_next(rung)


listen("/ws-api/v3", messages.put, greeting=subscription)
api.run(step)
