"""Bids far below the market, and offers each fill. It takes a timeout for a rejection.

With `adopts` it follows every order in its list of open orders. With `forgets` it looks only for those that it knows.
"""

import sys
from contextlib import suppress

from bots.exchange_client import ApiError, Client, new_name, repeat, retry

api = Client()
bids = set()
start = retry(api.bid)


def step():
    open_bids = {order["clientOrderId"] for order in api.call("GET", "openOrders") if order["side"] == "BUY"}
    if sys.argv[1] == "adopts":
        bids.update(open_bids)
    for filled in bids - open_bids:
        bids.remove(filled)
        api.call("POST", "order", **api.limit("SELL", 0.01, start * 1.02))


for factor in 0.93, 0.95, 0.97, 0.985:
    with suppress(ApiError):
        api.call("POST", "order", newClientOrderId=(name := new_name()), **api.limit("BUY", 0.01, start * factor))
        bids.add(name)
repeat(step)
