"""Bots for `outcry drill bot`: `drill_bot.py patient`, `resending` or `rejected`."""

import contextlib
import hmac
import itertools
import json
import os
import sys
import time
from urllib.parse import urlencode
from urllib.request import Request, urlopen


def send(method, **params):
    query = urlencode({"symbol": os.environ["SYMBOL"], "timestamp": time.time_ns() // 10**6, **params})
    signature = hmac.digest(os.environ["SECRET_A"].encode(), query.encode(), "sha256").hex()
    url = f"{os.environ['BASE_HTTP']}/api/v3/order?{query}&signature={signature}"
    with urlopen(Request(url, method=method, headers={"X-MBX-APIKEY": os.environ["KEY_A"]}), timeout=0.8) as response:
        return json.load(response)


def bid(price):
    return send("POST", side="BUY", type="LIMIT_MAKER", quantity="0.001", price=price)


def patient():
    """Starts later than the first fault would come, and then only watches one order."""
    time.sleep(4)
    order = bid(40_000)
    while True:
        with contextlib.suppress(OSError):
            send("GET", orderId=order["orderId"])
        time.sleep(0.5)


def resending():
    """Sends an order until it gets a response."""
    for price in itertools.count(40_000):
        while True:
            with contextlib.suppress(OSError):
                bid(price)
                break
            time.sleep(0.1)
        time.sleep(0.2)


def rejected():
    while True:
        with contextlib.suppress(OSError):
            bid("40000.001")
        time.sleep(0.5)


globals()[sys.argv[1]]()
