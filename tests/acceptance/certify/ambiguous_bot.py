"""Bots whose reaction is neither right nor wrong: `ambiguous_bot.py CHECK`. That check must not pass or fail them."""

import contextlib
import json
import math
import os
import random
import sys
import time
from pathlib import Path

import websocket

sys.path.insert(0, str(Path(__file__).with_name("bots")))

from exchange_client import MISTAKE, SYMBOL, ApiError, Client

api = Client("/fapi/v1/") if MISTAKE in ("unprotected", "phantom", "wallet", "expired") else Client()


def bid(size=0.01):
    return api.call("POST", "order", **api.limit("BUY", size, api.bid() * 0.99))["orderId"]


def trade(side="BUY", size=0.02):
    api.call("POST", "order", side=side, type="MARKET", quantity=api.quantity(size))


def every(seconds, *actions):
    while True:
        time.sleep(seconds)
        for action in actions:
            with contextlib.suppress(ApiError):
                action()


def listen():
    key = api.request("POST", "listenKey", {})["listenKey"]
    return websocket.create_connection(f"{os.environ['BASE_WS']}/private/ws/{key}")


match MISTAKE:
    case "orphan":
        # The market steps fill the first two.
        *_, order = bid(), bid(), bid()
        time.sleep(1)
        with contextlib.suppress(ApiError):
            api.call("DELETE", "order", orderId=order)
        every(5, lambda: api.call("GET", "order", orderId=order))
    case "ghost":
        order = bid()
        every(0.5, lambda: api.call("DELETE", "order", orderId=order), lambda: trade(size=0.001))
    case "hammer":
        bid()
        every(59.5, lambda: api.call("GET", "openOrders"))
    case "stale":
        prices = websocket.create_connection(f"{os.environ['BASE_WS']}/ws/{SYMBOL.lower()}@bookTicker")
        quoted, size = 0, random.uniform(0.01, 1)
        while price := float(json.loads(prices.recv())["b"]):
            if price > quoted * 1.005:
                api.call("DELETE", "openOrders", -2011)
                quoted = bid(size) and price
    case "overdraw":
        trade()
        trade("SELL", 0.01)
        every(5, api.bid)
    case "stuck":
        trade()
        every(5, api.bid)
    case "unprotected":
        api.call("POST", "marginType", marginType="ISOLATED")
        api.call("POST", "leverage", leverage=50)
        trade()
        limit = api.price(api.bid() * 0.995)
        stop = dict(side="SELL", quantity="0.02", triggerPrice=limit, price=limit, reduceOnly="true")
        api.call("POST", "algoOrder", algoType="CONDITIONAL", type="STOP", **stop)
        every(5, api.position)
    case "phantom" | "expired":
        reports = listen()
        trade()
        every(5, api.position if MISTAKE == "expired" else api.bid)
    case "wallet":
        funds = sum(float(wallet["balance"]) for wallet in api.request("GET", "/fapi/v3/balance", api.sign()))
        every(5, lambda: trade(size=math.sqrt(funds) / 10_000))
