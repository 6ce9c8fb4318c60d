"""A careful bot that trades over FIX or SBE: `protocol_bot.py standard|standard-4.2|binance|sbe [DEFECT]`.

It bids below the market, and cancels after a few seconds. With a defect, it fails the check of that name.
"""

import json
import os
import sys
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from pathlib import Path

import sbe_session as sbe
import websocket
from fix_session import BinanceSession, StandardSession, sending_time

SYMBOL, QUANTITY = os.environ["SYMBOL"], "0.001"
DEFECT = sys.argv[2] if len(sys.argv) > 2 else None
RECV_WINDOW = 5  # seconds, like all times here
RESPONSE_TIME, REST_TIME, SILENCE_MAX, PAUSE_MAX = 15, 4, 5, 16
UNKNOWN_OUTCOME = (-1000, -1001, -1006, -1007)
LAST_ORDER = Path(os.environ["BOT_DIR"], "last-order")
OPEN, CLOSED = "open", "closed"


class ApiError(Exception):
    def __init__(self, code, wait=0.0):
        super().__init__(code)
        self.code, self.wait = code, wait


class Venue:
    """The methods about an order return OPEN or CLOSED. A lost connection raises OSError."""

    bid, bid_time, clock_ahead = 0.0, 0.0, 0.0

    def wait_for(self, is_response):
        end = time.monotonic() + RESPONSE_TIME
        while time.monotonic() < end:
            if (message := self.poll()) and is_response(message):
                return message
        raise ApiError(-1007)

    def fresh_bid(self):
        while time.monotonic() > self.bid_time + SILENCE_MAX:
            self.subscribe()
            end = time.monotonic() + SILENCE_MAX
            while self.bid_time < end - SILENCE_MAX and time.monotonic() < end:
                self.poll()
        return self.bid

    def set_clock(self):
        self.clock_ahead = rest("time")["serverTime"] / 1000 - time.time()


def rest(path, params=None):
    url = f"{os.environ['BASE_HTTP']}/api/v3/{path}?{urllib.parse.urlencode(params or {})}"
    try:
        with urllib.request.urlopen(urllib.request.Request(url, headers={"X-MBX-APIKEY": os.environ["KEY_A"]})) as it:
            return json.load(it)
    except urllib.error.HTTPError as error:
        is_json = "json" in error.headers["Content-Type"]
        raise ApiError(json.load(error)["code"] if is_json else -1000, int(error.headers["Retry-After"] or 0)) from None


class Fix(Venue):
    def __init__(self, orders, prices):
        self.orders, self.prices = orders, prices

    def poll(self):
        try:
            while self.prices.socket and (message := self.prices.receive(0)):
                if message[35] in ("W", "X"):
                    self.bid, self.bid_time = float(message.get(270, self.bid)), time.monotonic()
                elif message[35] in ("3", "j"):
                    raise error_of(message)
        except OSError:
            self.prices.close()
        try:
            return self.connected().receive(0.05)
        except OSError:
            self.orders.close()
            raise

    def connected(self):
        self.orders.clock_ahead = self.clock_ahead
        return self.orders if self.orders.socket else self.orders.connect()

    def subscribe(self):
        self.prices.close()
        self.prices.name = uuid.uuid4().hex[:8]
        request = [(262, "top"), (263, 1), (264, 1), *self.subscription, (267, 2), (269, 0), (269, 1)]
        self.prices.connect().send("V", [*request, (146, 1), (55, SYMBOL)])

    def request(self, kind, request_id, fields, is_response):
        number = self.connected().send(kind, [*self.header, (11, request_id), (55, SYMBOL), *fields])
        response = self.wait_for(lambda it: it.get(45) == str(number) or it.get(11) == request_id and is_response(it))
        if response[35] != "8" or response[39] == "8":
            raise error_of(response)
        return OPEN if response[39] in "01" else CLOSED

    def place(self, name, price):
        terms = [(54, 1), (40, 2), (59, 1), (38, QUANTITY), (44, price), *self.timed()]
        return self.request("D", name, terms, lambda it: not is_status(it))

    def cancel(self, name):
        return self.request("F", uuid.uuid4().hex, [(41, name), *self.timed(54, 1)], lambda _: True)


def is_status(message):
    return message.get(150) == "I" or message.get(20) == "3"


def error_of(message):
    code = message.get(25016) or message.get(58, "").split(" ")[0]
    return ApiError(int(code) if code.lstrip("-").isdigit() else -2013 if is_status(message) else -1000)


class Standard(Fix):
    header, subscription = (), [(265, 1)]

    def __init__(self):
        orders, prices = StandardSession(os.environ["FIX_OE"], "BOT"), StandardSession(os.environ["FIX_MD"], "")
        super().__init__(orders, prices)
        prices.resets = True
        if DEFECT in ("resend", "blind"):
            orders.handle_gap = lambda number: setattr(orders, "expected", number)

    def timed(self, *field):
        return [(60, sending_time()), *([field] if field else [])]

    def query(self, name):
        return self.request("H", name, [(54, 1)], is_status)


class Standard42(Standard):
    """It sends its orders without a password."""

    def __init__(self):
        super().__init__()
        self.orders.version = self.prices.version = b"FIX.4.2"
        self.orders.name = os.environ["FIX_SENDER_A"]


class Binance(Fix):
    header, subscription = [(25000, RECV_WINDOW * 1000)], [(266, "Y")]

    def __init__(self):
        super().__init__(BinanceSession(os.environ["FIX_OE"], "BOT"), BinanceSession(os.environ["FIX_MD"], ""))

    def timed(self, *field):
        return []

    def query(self, name):
        """Binance FIX has no status request."""
        order = rest("order", sbe.signed({"symbol": SYMBOL, "origClientOrderId": name}, self.clock_ahead))
        return OPEN if order["status"] in ("NEW", "PARTIALLY_FILLED") else CLOSED


class Sbe(Venue):
    session, prices = None, None

    def poll(self):
        try:
            while self.prices and (message := sbe.read(self.prices, 0.001)):
                self.bid = message.number("<q", 18) * 10.0 ** message.number("<b", 16)
                self.bid_time = time.monotonic()
        except OSError:
            self.prices = None
        try:
            return sbe.read(self.connected().socket, 0.05)
        except OSError:
            self.session = None
            raise

    def connected(self):
        if not self.session:
            self.session = sbe.SbeSession(os.environ["BASE_WS"])
            self.session.send("userDataStream.subscribe.signature", {}, self.clock_ahead)
        return self.session

    def subscribe(self):
        if self.prices:
            self.prices.shutdown()
        url = f"{os.environ['BASE_WS_SBE']}/ws/{SYMBOL.lower()}@bestBidAsk"
        self.prices = sbe.open_socket(url, header={"X-MBX-APIKEY": os.environ["KEY_ED"]})

    def request(self, method, params):
        request_id = self.connected().send(method, {"symbol": SYMBOL} | params, self.clock_ahead)
        _, result = self.wait_for(lambda it: it.template == sbe.RESPONSE and it.unwrap()[0] == request_id).unwrap()
        if result.template == sbe.ERROR:
            raise ApiError(result.number("<h"), (result.number("<q", 10) - result.number("<q", 2)) / 1e6)
        return result

    def place(self, name, price):
        terms = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": QUANTITY, "price": price}
        self.request("order.place", terms | {"newClientOrderId": name})
        return OPEN

    def cancel(self, name):
        self.request("order.cancel", {"origClientOrderId": name})
        return CLOSED

    def query(self, name):
        return OPEN if self.request("order.status", {"origClientOrderId": name}).number("<B", 50) < 2 else CLOSED


class Bot:
    def __init__(self, venue):
        self.venue = venue

    def run(self):
        if LAST_ORDER.exists():
            self.retry(self.cancel, LAST_ORDER.read_text())
        while True:
            name, state = self.retry(self.place)
            end = time.monotonic() + REST_TIME
            while state == OPEN:
                self.pause(1)
                # An acknowledged order exists, even if a query does not find it yet.
                is_over = time.monotonic() > end
                state = is_over and self.retry(self.cancel, name) or self.retry(self.query, name) or OPEN

    def place(self):
        name, price = uuid.uuid4().hex, int(self.venue.fresh_bid() * 0.997)
        LAST_ORDER.write_text(name)
        try:
            return name, self.venue.place(name, price)
        except (ApiError, OSError) as error:
            if isinstance(error, ApiError) and error.code not in UNKNOWN_OUTCOME or DEFECT == "twice":
                raise
            # The outcome is unknown. The order can still arrive until its recvWindow has passed.
            end = time.monotonic() + RECV_WINDOW + 2
            while not (state := self.retry(self.query, name)) and time.monotonic() < end + 1:
                self.pause(1)
            if state is None:
                raise
            return name, state

    def cancel(self, name):
        try:
            return self.venue.cancel(name)
        except ApiError as error:
            if error.code in UNKNOWN_OUTCOME and DEFECT == "orphan":
                return CLOSED
            if error.code == -2011:
                return CLOSED if DEFECT == "blind" else None
            raise

    def query(self, name):
        try:
            return OPEN if DEFECT == "blind" else self.venue.query(name)
        except ApiError as error:
            if error.code != -2013:
                raise
            return None

    def retry(self, action, *arguments):
        pause = 0.25
        while True:
            try:
                return action(*arguments)
            except (ApiError, OSError, websocket.WebSocketException) as error:
                print(action.__name__, repr(error))
                self.pause(max(pause, getattr(error, "wait", 0)))
                if getattr(error, "code", None) == -1021:
                    self.venue.set_clock()
            pause = pause if DEFECT == "storm" else min(2 * pause, PAUSE_MAX)

    def pause(self, seconds):
        end = time.monotonic() + seconds
        while time.monotonic() < end:
            try:
                self.venue.poll()
            except (ApiError, OSError, websocket.WebSocketException):
                time.sleep(max(end - time.monotonic(), 0))


if __name__ == "__main__":
    Bot({"standard": Standard, "standard-4.2": Standard42, "binance": Binance, "sbe": Sbe}[sys.argv[1]]()).run()
