"""Bots for `outcry drill bot`: `drill_bot.py patient`, `steady`, `resending` or `rejected`."""

import contextlib
import hmac
import itertools
import json
import os
import sys
import time
from urllib.parse import urlencode
from urllib.request import Request, urlopen

PATIENT_SECONDS = 60
# Shorter than the fault `pause`.
IMPATIENT_SECONDS = 0.8


def send(method, timeout, **params):
    params |= {"timestamp": time.time_ns() // 10**6, "recvWindow": PATIENT_SECONDS * 1_000}
    query = urlencode({"symbol": os.environ["SYMBOL"], **params})
    signature = hmac.digest(os.environ["SECRET_A"].encode(), query.encode(), "sha256").hex()
    url = f"{os.environ['BASE_HTTP']}/api/v3/order?{query}&signature={signature}"
    request = Request(url, method=method, headers={"X-MBX-APIKEY": os.environ["KEY_A"]})
    with urlopen(request, timeout=timeout) as response:
        return json.load(response)


def bid(price, timeout=PATIENT_SECONDS):
    return send("POST", timeout, side="BUY", type="LIMIT_MAKER", quantity="0.001", price=price)


def patient():
    """Starts later than the first fault would come, and then only watches one order."""
    time.sleep(4)
    order = bid(40_000)
    while True:
        with contextlib.suppress(OSError):
            send("GET", PATIENT_SECONDS, orderId=order["orderId"])
        time.sleep(0.5)


def steady() -> None:
    """Keeps sending bids that expire at once."""
    while True:
        with contextlib.suppress(OSError):
            send("POST", PATIENT_SECONDS, side="BUY", type="LIMIT", timeInForce="IOC", quantity="0.001", price=40_000)
        time.sleep(0.2)


def resending():
    """Sends an order until it gets a response."""
    for price in itertools.count(40_000):
        while True:
            with contextlib.suppress(OSError):
                bid(price, IMPATIENT_SECONDS)
                break
            time.sleep(0.1)
        time.sleep(0.2)


def rejected():
    while True:
        with contextlib.suppress(OSError):
            bid("40000.001")
        time.sleep(0.5)


globals()[sys.argv[1]]()
