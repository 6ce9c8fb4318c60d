"""A correct bot from which code can be left out: `bot.py spot|futures second|minute|events [CODE ...]`.

It bids below the market, and offers what it has bought 2 % higher. Its second entry is a market order. It moves its
order with the price. On futures a stop protects the position. With `events` it has no loop: it acts on the messages of
its streams.
"""

import json
import os
import time
import uuid
from pathlib import Path

from connection import IS_FUTURES, PACE, RECV_WINDOW, SYMBOL, ApiError, Client, Streams, has

LOOP = {"second": 1, "minute": 60, "events": None}[PACE]
PAUSE_MAX = 16
DISTANCES = {"BUY": 0.99713, "SELL": 1.02037}
DRIFT_MAX = 0.005
DUST = 0.003
# Without a loop, the bot queries its order when the stream's time has passed a multiple of this.
RECONCILE_MS = 45_000
QUERY_LAG = 4
FILE = Path(os.environ["BOT_DIR"], "state.json")


class Bot:
    def __init__(self):
        self.api = Client()
        self.streams = Streams(self.api)
        self.state = {"order": None, "held": 0, "entries": 0, "is_protected": False}
        if FILE.exists() and has("stored-state"):
            self.state = json.loads(FILE.read_text())
        self.bids, self.update_id, self.is_snapshot = {}, None, False
        self.must_query, self.period = True, None
        self.wallet, self.fill_time, self.has_stops = None, 0, FILE.exists()

    def save(self, **values):
        self.state |= values
        FILE.write_text(json.dumps(self.state))

    def run(self):
        pause = 1
        while True:
            try:
                self.step()
                pause = 1
            except ApiError as error:
                print(repr(error))
                self.must_query = True
                if has("back-off"):
                    self.wait(max(error.wait, pause))
                    pause = min(2 * pause, PAUSE_MAX)
                    continue
            if LOOP:
                self.wait(LOOP)
            else:
                self.handle(self.streams.receive(None))

    def wait(self, seconds):
        end = time.time() + seconds
        while (left := end - time.time()) > 0:
            self.handle(self.streams.receive(left))

    def handle(self, event):
        match event and event.get("e"):
            case "depthUpdate":
                self.update_book(event)
                self.must_query |= self.period not in (None, event["E"] // RECONCILE_MS)
                self.period = event["E"] // RECONCILE_MS
            case "executionReport" | "ORDER_TRADE_UPDATE":
                report = event["o"] if IS_FUTURES else event
                self.apply_report(report.get("C") or report["c"], report)
            case "ACCOUNT_UPDATE":
                self.must_query |= has("position")
            case "listenKeyExpired" if has("new-key"):
                self.streams.drop("user")

    def update_book(self, event):
        if self.update_id is None or event["u"] <= self.update_id:
            return
        previous = event["pu"] if IS_FUTURES else event["U"] - 1
        if previous > self.update_id and has("depth-gaps"):
            self.update_id = None
            return
        self.update_id = event["u"]
        self.bids |= {float(price): float(quantity) for price, quantity in event["b"]}
        self.bids = {price: quantity for price, quantity in self.bids.items() if quantity}

    def apply_report(self, name, report):
        order = self.state["order"]
        if not order or order["name"] != name or order.get("is_deaf"):
            return
        if has("cumulative-quantity"):
            self.apply(float(report["z"]), report["X"])
        elif report["x"] == "TRADE":
            self.apply(order["filled"] + float(report["l"]), report["X"])

    def apply(self, filled, status):
        order, held = self.state["order"], self.state["held"]
        if not has("executed-quantity") and order["type"] == "MARKET":
            filled = order["quantity"]
        if filled > order["filled"]:
            kept = 0.998 if has("commission") and not IS_FUTURES else 1
            held += (filled - order["filled"]) * (kept if order["side"] == "BUY" else -1)
            self.fill_time = time.time()
            self.save(entries=self.state["entries"] + (order["side"] == "BUY" and not order["filled"]))
        order |= {"filled": max(filled, order["filled"]), "is_acknowledged": True}
        is_open = status in ("NEW", "PARTIALLY_FILLED")
        self.save(held=held, order=order if is_open else None)

    def apply_response(self, response):
        self.state["order"]["id"] = response["orderId"] if has("exact-ids") else int(float(response["orderId"]))
        self.apply(float(response["executedQty"]), response["status"])

    def step(self):
        for name in self.streams.open_missing():
            self.must_query = True
            self.update_id = None if name == "market" else self.update_id
        if self.update_id is None:
            snapshot = self.api.request("GET", "depth", symbol=SYMBOL, limit=100)
            self.bids = {float(price): float(quantity) for price, quantity in snapshot["bids"]}
            self.update_id = snapshot["lastUpdateId"]
        if LOOP or self.must_query:
            self.query_order()
            if IS_FUTURES:
                self.query_account()
            self.must_query = False
        self.trade()

    def query_order(self):
        order = self.state["order"]
        if not order or order["is_acknowledged"] and not has("queries"):
            return
        try:
            found = self.api.call("GET", "order", -2013, **self.identify(order))
        except ApiError:
            if not has("second-query"):
                self.save(order=None)
            raise
        if found:
            self.apply_response(found)
        elif order["is_acknowledged"]:
            self.save(order=order if has("acknowledgement") else None)
        elif has("recv-window") and time.time() < order["sent"] + RECV_WINDOW + 2 or not has("giving-up"):
            raise ApiError(404)
        else:
            self.save(order=None)

    def identify(self, order):
        return {"orderId": order["id"]} if "id" in order else {"origClientOrderId": order["name"]}

    def query_account(self):
        if self.wallet is None or has("wallet"):
            balances = self.api.request("GET", "/fapi/v3/balance", **self.api.sign())
            self.wallet = sum(float(wallet["balance"]) for wallet in balances if wallet["asset"] == "USDT")
        if has("position") and time.time() > self.fill_time + QUERY_LAG:
            held = sum(float(row["positionAmt"]) for row in self.api.call("GET", "/fapi/v3/positionRisk"))
            # A fill of its own order is counted when that order is queried.
            if abs(held) < DUST < self.state["held"]:
                self.cancel()
                self.save(held=0)

    def trade(self):
        if not self.bids and has("empty-book"):
            return
        bid, order = max(self.bids), self.state["order"]
        if order and abs(bid / order["bid"] - 1) > DRIFT_MAX:
            self.cancel()
        if not self.state["order"] and self.state["entries"] == 1 and self.state["held"] < DUST:
            self.place("BUY", self.size(bid), bid, type="MARKET")
        if IS_FUTURES:
            self.protect(bid)
        if not self.state["order"]:
            side = "SELL" if self.state["held"] > DUST else "BUY"
            quantity = self.state["held"] if side == "SELL" else self.size(bid)
            terms = {"reduceOnly": "true"} if IS_FUTURES and side == "SELL" and has("reduce-only") else {}
            price = self.api.price(bid * DISTANCES[side])
            self.place(side, quantity, bid, type="LIMIT", timeInForce="GTC", price=price, **terms)

    def size(self, bid):
        return (self.wallet or 100_000) / 25 / bid

    def protect(self, bid):
        holds = self.state["held"] > DUST
        if holds == self.state["is_protected"]:
            return
        if self.has_stops:
            self.api.call("DELETE", "algoOpenOrders")
        self.has_stops = holds
        if holds:
            trigger = self.api.price(bid * 0.97)
            terms = {"type": "STOP_MARKET"} if has("market-stop") else {"type": "STOP", "price": trigger}
            quantity = self.api.quantity(self.state["held"])
            terms |= {"side": "SELL", "quantity": quantity, "reduceOnly": "true", "triggerPrice": trigger}
            self.api.call("POST", "algoOrder", algoType="CONDITIONAL", **terms)
        self.save(is_protected=holds)

    def place(self, side, quantity, bid, **terms):
        quantity, name = self.api.quantity(quantity), uuid.uuid4().hex[:24]
        order = {"name": name, "side": side, "type": terms["type"], "quantity": float(quantity), "bid": bid}
        self.save(order=order | {"filled": 0, "sent": time.time(), "is_acknowledged": False})
        terms |= {"side": side, "quantity": quantity, "newClientOrderId": name, "newOrderRespType": "RESULT"}
        try:
            response = self.api.call("POST", "order", **terms)
        except ApiError as error:
            if not error.is_unknown or not has("unknown-outcome"):
                self.save(order=None)
            # The position is gone, whatever the last fill said.
            self.fill_time = 0 if error.code == -2022 else self.fill_time
            raise
        if not has("removed-fields"):
            print("average price", response["avgPrice"])
        if not has("early-reports"):
            while self.streams.receive(0):
                pass
        self.apply_response(response)

    def cancel(self):
        if not self.state["order"]:
            return
        try:
            self.apply_response(self.api.call("DELETE", "order", **self.identify(self.state["order"])))
        except ApiError as error:
            if has("failed-cancel") or not error.is_unknown and error.code != -2011:
                raise
            self.save(order=None)


Bot().run()
