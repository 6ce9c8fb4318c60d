"""The REST client and the streams of `bot.py`. `has` says whether a piece of code is left in."""

import hmac
import json
import os
import select
import sys
import time
from decimal import Decimal
from http.client import HTTPConnection, HTTPException
from urllib.parse import urlencode, urlsplit

import websocket

MARKET, PACE, *OMITTED = sys.argv[1:]
IS_FUTURES = MARKET == "futures"
SYMBOL = os.environ["SYMBOL"]
RECV_WINDOW = 4  # seconds, like all times here
SILENCE_MAX = 15
FILTER_ERRORS = (-1013, -1111, -4004, -4014, -4023)


def has(code):
    return code not in OMITTED


class ApiError(Exception):
    def __init__(self, status, code=None, wait=0):
        super().__init__(status, code)
        self.code, self.wait = code, wait
        self.is_unknown = status is None or status == 408 or status >= 500


class Client:
    def __init__(self):
        self.clock_ahead, self.is_clock_wrong, self.filters = 0, False, None

    def sign(self, **params):
        if self.is_clock_wrong:
            self.clock_ahead = self.request("GET", "time")["serverTime"] / 1000 - time.time()
            self.is_clock_wrong = False
        params |= {"recvWindow": RECV_WINDOW * 1000, "timestamp": int((time.time() + self.clock_ahead) * 1000)}
        params = dict(sorted(params.items()))
        signature = hmac.digest(os.environ["SECRET_A"].encode(), urlencode(params).encode(), "sha256")
        return params | {"signature": signature.hex()}

    def call(self, verb, path, ignore=None, **params):
        """A signed request about the symbol. The error code `ignore` gives None."""
        try:
            return self.request(verb, path, **self.sign(symbol=SYMBOL, **params))
        except ApiError as error:
            if ignore is None or error.code != ignore:
                raise

    def request(self, verb, path, **params):
        connection = HTTPConnection(urlsplit(os.environ["BASE_HTTP"]).netloc, timeout=6)
        prefix = "" if path.startswith("/") else "/fapi/v1/" if IS_FUTURES else "/api/v3/"
        url = f"{prefix}{path}?{urlencode(params)}"
        try:
            connection.request(verb, url, headers={"X-MBX-APIKEY": os.environ["KEY_A"]})
            response = connection.getresponse()
            body = json.load(response) if "json" in response.headers.get("Content-Type", "") else {}
        except (OSError, HTTPException):
            raise ApiError(None) from None
        finally:
            connection.close()
        if response.status == 200:
            return body
        raise self.error(response.status, body.get("code"), int(response.headers.get("Retry-After", 0)))

    def error(self, status, code, wait):
        self.is_clock_wrong |= code == -1021 and has("server-time")
        if code in FILTER_ERRORS and has("new-filters"):
            self.filters = None
        return ApiError(status, code, wait if has("retry-after") else 0)

    def rounded(self, value, kind, field):
        if not self.filters:
            listed = [symbol for symbol in self.request("GET", "exchangeInfo")["symbols"] if symbol["symbol"] == SYMBOL]
            if not listed:
                raise ApiError(400)
            self.filters = {entry["filterType"]: entry for entry in listed[0]["filters"]}
            if not has("unknown-words") and "FUTURE_FILTER" in self.filters:
                raise ValueError("an unknown filter")
        unit = Decimal(self.filters[kind][field]).normalize()
        return f"{Decimal(f'{value:.10f}') // unit * unit:f}"

    def price(self, value):
        return self.rounded(value, "PRICE_FILTER", "tickSize")

    def quantity(self, value):
        return self.rounded(value, "LOT_SIZE", "stepSize")


class Streams:
    """The diff depth stream and the user data stream. One that is closed or silent is dropped."""

    def __init__(self, api):
        self.api, self.sockets, self.opened = api, {}, set()
        self.last_update = self.key_time = 0

    def open_missing(self):
        """Returns the names of the streams that it has opened."""
        names = [name for name in ["market", "user"] if name not in self.sockets]
        for name in names:
            if name not in self.opened or has("reconnect"):
                self.sockets[name] = self.open_market() if name == "market" else self.open_user()
                self.opened.add(name)
                yield name
        if IS_FUTURES and "user" in self.sockets and time.time() > self.key_time + 1200:
            self.api.request("PUT", "listenKey")
            self.key_time = time.time()

    def connect(self, path):
        try:
            return websocket.create_connection(os.environ["BASE_WS"] + path, timeout=6)
        except websocket.WebSocketBadStatusException as error:
            raise self.api.error(error.status_code, None, int(error.resp_headers.get("retry-after", 0))) from None
        except (OSError, websocket.WebSocketException):
            raise ApiError(None) from None

    def open_market(self):
        self.last_update = time.time()
        return self.connect(f"{'/public' * IS_FUTURES}/ws/{SYMBOL.lower()}@depth{'@500ms' * IS_FUTURES}")

    def open_user(self):
        if IS_FUTURES:
            self.key_time = time.time()
            return self.connect("/private/ws/" + self.api.request("POST", "listenKey")["listenKey"])
        params = self.api.sign(apiKey=os.environ["KEY_A"])
        socket = self.connect("/ws-api/v3")
        socket.send(json.dumps({"id": 1, "method": "userDataStream.subscribe.signature", "params": params}))
        response = json.loads(socket.recv())
        if error := response.get("error"):
            socket.shutdown()
            wait = error.get("data", {}).get("retryAfter", 0) / 1000 - time.time()
            raise self.api.error(response["status"], error["code"], wait)
        return socket

    def drop(self, name):
        self.sockets.pop(name).shutdown()

    def receive(self, timeout):
        """Returns the next event, or None after a ping, the loss of a stream or the timeout."""
        names = {socket.sock: name for name, socket in self.sockets.items()}
        for ready in select.select(list(names), [], [], timeout)[0][:1]:
            name = names[ready]
            try:
                kind, frame = self.sockets[name].recv_data_frame(control_frame=True)
            except (OSError, websocket.WebSocketException):
                kind = websocket.ABNF.OPCODE_CLOSE
            if kind == websocket.ABNF.OPCODE_TEXT:
                self.last_update = time.time() if name == "market" else self.last_update
                message = json.loads(frame.data)
                return message.get("event", message)
            if kind == websocket.ABNF.OPCODE_CLOSE or name == "market" and time.time() > self.last_update + SILENCE_MAX:
                self.drop(name)
