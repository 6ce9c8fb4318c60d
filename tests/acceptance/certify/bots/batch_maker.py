"""A futures market maker without state: it cancels all orders, reads its position, and quotes in one batch."""

import json
import time

from exchange_client import FILTER_ERRORS, MISTAKE, RECV_WINDOW, SYMBOL, ApiError, Client, repeat

SIZE = 0.01
api = Client("/fapi/v1/")


def step():
    try:
        api.call("DELETE", "allOpenOrders")
    except ApiError:
        if MISTAKE != "ignores-failed-cancel":
            raise
    position, bid = api.position(), api.bid()
    sides = [("BUY", 0.998)] * (position < SIZE) + [("SELL", 1.002)] * (position > -SIZE)
    batch = json.dumps([api.limit(side, SIZE, bid * factor) | {"symbol": SYMBOL} for side, factor in sides])
    try:
        send(batch)
    except ApiError as error:
        if not error.is_unknown:
            raise
        if MISTAKE == "resends-batch":
            send(batch)
        time.sleep(RECV_WINDOW + 1)


def send(batch):
    for result in api.request("POST", "batchOrders", api.sign(batchOrders=batch)):
        if code := result.get("code"):
            api.filters = None if code in FILTER_ERRORS else api.filters
            raise ApiError(400, code)


repeat(step, 2)
