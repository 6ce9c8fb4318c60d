"""Bots that trade rarely or by the clock: `rare_bot.py SIGNAL SECONDS [MISTAKE]`. It looks at its signal that often."""

import itertools
import random
import sys
import time
from pathlib import Path

SIGNAL, PERIOD = sys.argv.pop(1), int(sys.argv.pop(1))
sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import MISTAKE, SYMBOL, ApiError, Client, Stored, new_name, retry  # noqa: E402

api, state = Client(), Stored()
AMOUNT = random.uniform(0.01, 0.1) if MISTAKE == "random-size" else 0.01
LOOKS = itertools.count()
# What remains of a purchase after the commission.
KEPT = 1 if MISTAKE == "ignores-the-fee" else 0.998


def wants_position():
    if SIGNAL == "clock":
        return time.time() // PERIOD % 4 >= 2
    if SIGNAL == "counter":
        return next(LOOKS) % 4 >= 2
    interval = "1h" if PERIOD >= 3600 else "1s"
    closes = [float(it[4]) for it in api.public("klines", symbol=SYMBOL, interval=interval, limit=6)[:-1]]
    if SIGNAL == "change":
        return closes[-1] > closes[-2]
    return sum(closes[-2:]) / 2 > sum(closes) / len(closes)


def settle():
    """Finds out what has become of the last order."""
    if state.get("name"):
        order = None if MISTAKE == "resends" else api.find(state["name"])
        state.save(name=None, holds=order["side"] == "BUY" if order else state.get("holds", False))


def step():
    settle()
    wanted = wants_position()
    if wanted == state.get("holds", False):
        return
    state.save(name=new_name())
    order = dict(side="BUY" if wanted else "SELL", quantity=api.quantity(AMOUNT if wanted else AMOUNT * KEPT))
    try:
        api.call("POST", "order", type="MARKET", newClientOrderId=state["name"], **order)
    except ApiError as error:
        if not error.is_unknown:
            state.save(name=None)
        raise
    state.save(name=None, holds=wanted)


retry(lambda: api.public("time"))
retry(settle)
while True:
    time.sleep(PERIOD - time.time() % PERIOD + 0.25)
    retry(step)
