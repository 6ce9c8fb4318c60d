"""Buys for a fixed amount every 8 seconds. After an error, its balance tells it whether it has bought."""

import time

from exchange_client import MISTAKE, RECV_WINDOW, Client, Stored, repeat

api, state = Client(), Stored()


def step():
    if time.time() < state.get("due", 0):
        return
    before = None if MISTAKE == "resends" else state.get("balance")
    if before is not None:
        time.sleep(RECV_WINDOW + 1)
    balance = api.balance("USDT")
    if before is None or balance == before:
        state.save(balance=balance)
        api.call("POST", "order", side="BUY", type="MARKET", quoteOrderQty=200)
    state.save(balance=None, due=time.time() + 8)


repeat(step, 0.2)
