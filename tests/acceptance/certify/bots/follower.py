"""Keeps a futures bid near the market by modifying it, and sells each fill at once. Streams drive it."""

import json
import os
import queue
import threading
import time

import websocket
from exchange_client import MISTAKE, RECV_WINDOW, SYMBOL, ApiError, Client, repeat

SIZE = 0.02
CHECK_INTERVAL = 8
api = Client("/fapi/v1/")


class Stream:
    def __init__(self, path, timeout):
        try:
            self.socket = websocket.create_connection(os.environ["BASE_WS"] + path, timeout=timeout)
        except (OSError, websocket.WebSocketException):
            raise ApiError(502) from None
        self.events = queue.SimpleQueue()
        self.reader = threading.Thread(target=self.read, daemon=True)
        self.reader.start()

    def read(self):
        while (event := json.loads(self.socket.recv())).get("e") != "listenKeyExpired":
            self.events.put(event)

    def take(self):
        return [self.events.get() for _ in range(self.events.qsize())]


class Follower:
    prices = reports = order = None
    bid = position = next_check = 0

    def step(self):
        try:
            self.read_streams()
            if time.time() >= self.next_check:
                self.order, self.position = next(iter(api.call("GET", "openOrders")), self.closed()), api.position()
                self.next_check = time.time() + (3600 if MISTAKE == "only-streams" else CHECK_INTERVAL)
            self.trade()
        except ApiError as error:
            time.sleep(RECV_WINDOW if error.is_unknown else 0)
            self.next_check = 0
            raise

    def closed(self):
        """Returns the order unless a query shows that it has closed."""
        found = self.order and api.order(self.order["clientOrderId"])
        return None if found and found["status"] not in ("NEW", "PARTIALLY_FILLED") else self.order

    def read_streams(self):
        if not self.prices or not self.prices.reader.is_alive():
            self.prices = Stream(f"/public/ws/{SYMBOL.lower()}@bookTicker", None if MISTAKE == "no-watchdog" else 5)
        if not self.reports or not self.reports.reader.is_alive():
            self.reports = Stream(f"/private/ws/{api.request('POST', 'listenKey', {})['listenKey']}", None)
            self.next_check = 0
        for event in self.prices.take():
            self.bid = float(event["b"])
        if any(it["e"] == "ORDER_TRADE_UPDATE" and it["o"]["x"] == "TRADE" for it in self.reports.take()):
            self.next_check = 0

    def trade(self):
        wanted = self.bid * 0.997
        if self.position > 0:
            api.call("POST", "order", side="SELL", type="MARKET", quantity=self.position, reduceOnly="true")
            self.position = 0
        elif wanted and not self.order:
            self.order = api.call("POST", "order", **api.limit("BUY", SIZE, wanted))
        elif wanted > float((self.order or {}).get("price", 0)) * 1.002:
            terms = dict(side="BUY", quantity=self.order["origQty"], price=api.price(wanted))
            self.order = api.call("PUT", "order", orderId=self.order["orderId"], **terms)


repeat(Follower().step, 0.25)
