"""A bot that sells a stock short, and buys it back with a resting order. It reads its position from the account.

`short_bot.py view` prints the position that it has last read, for `--ask`.
"""

import json
import sys
from pathlib import Path

sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import SYMBOL, Client, Stored, repeat

SHARES = 50
api = Client()
state = Stored()


def position() -> float:
    balances = api.request("GET", "account", api.sign())["balances"]
    own = [row for row in balances if row["asset"] == SYMBOL]
    return sum(float(row["free"]) + float(row["locked"]) - float(row["borrowed"]) for row in own)


def step() -> None:
    orders = api.call("GET", "openOrders")
    held = position()
    state.save(held=held)
    if orders:
        return
    if held < 0:
        api.call("POST", "order", **api.limit("BUY", -held, api.bid() * 0.98))
    else:
        api.call("POST", "order", side="SELL", type="MARKET", quantity=SHARES)


if sys.argv[1:] == ["view"]:
    print(json.dumps({"balances": {SYMBOL: state["held"]}, "positions": {SYMBOL: state["held"]}}))
else:
    repeat(step)
