"""The REST client, the stored state and the main loop that the bots of this folder share."""

import hmac
import json
import os
import sys
import time
import uuid
from decimal import Decimal
from http.client import HTTPConnection, HTTPException
from pathlib import Path
from urllib.parse import urlencode, urlsplit

SYMBOL = os.environ["SYMBOL"]
MISTAKE = sys.argv[1] if sys.argv[1:] else None
RECV_WINDOW = 4  # seconds, like all times here
PAUSE_MAX = 8
FILTER_ERRORS = (-1013, -1111, -4004, -4014, -4023)


class ApiError(Exception):
    def __init__(self, status, code=None):
        super().__init__(status, code)
        self.code = code
        self.is_unknown = status is None or status == 408 or status >= 500


class Stored(dict):
    """A dictionary that survives a restart."""

    file = Path(os.environ["BOT_DIR"], "state.json")

    def __init__(self):
        if self.file.exists() and MISTAKE != "forgets-at-restart":
            self.update(json.loads(self.file.read_text()))

    def save(self, **values):
        self.update(values)
        self.file.with_suffix(".new").write_text(json.dumps(self))
        self.file.with_suffix(".new").replace(self.file)


class Client:
    def __init__(self, prefix="/api/v3/"):
        self.prefix, self.clock_ahead, self.filters = prefix, 0, None

    def public(self, path, **params):
        return self.request("GET", path, params)

    def sign(self, **params):
        params |= {"recvWindow": RECV_WINDOW * 1000, "timestamp": int((time.time() + self.clock_ahead) * 1000)}
        params = dict(sorted(params.items()))
        signature = hmac.digest(os.environ["SECRET_A"].encode(), urlencode(params).encode(), "sha256")
        return params | {"signature": signature.hex()}

    def call(self, verb, path, ignore=None, **params):
        """A signed request about the symbol. The error code `ignore` gives None."""
        try:
            return self.request(verb, path, self.sign(symbol=SYMBOL, **params))
        except ApiError as error:
            if ignore is None or error.code != ignore:
                raise

    def request(self, verb, path, params):
        connection = HTTPConnection(urlsplit(os.environ["BASE_HTTP"]).netloc, timeout=6)
        url = f"{'' if path.startswith('/') else self.prefix}{path}?{urlencode(params)}"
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
        if MISTAKE != "ignores-retry-after":
            time.sleep(int(response.headers.get("Retry-After", 0)))
        if body.get("code") == -1021 and MISTAKE != "ignores-the-clock":
            self.clock_ahead = self.public("time")["serverTime"] / 1000 - time.time()
        if body.get("code") in FILTER_ERRORS:
            self.filters = None
        raise ApiError(response.status, body.get("code"))

    def rounded(self, value, kind, field):
        if not self.filters:
            info = next(it for it in self.public("exchangeInfo")["symbols"] if it["symbol"] == SYMBOL)
            self.filters = {it["filterType"]: it for it in info["filters"]}
        unit = Decimal(self.filters[kind][field]).normalize()
        return f"{Decimal(f'{value:.10f}') // unit * unit:f}"

    def price(self, value):
        return self.rounded(value, "PRICE_FILTER", "tickSize")

    def quantity(self, value):
        return self.rounded(value, "LOT_SIZE", "stepSize")

    def limit(self, side, quantity, price):
        return dict(
            side=side, type="LIMIT", timeInForce="GTC", quantity=self.quantity(quantity), price=self.price(price)
        )

    def bid(self):
        if bid := float(self.public("ticker/bookTicker", symbol=SYMBOL)["bidPrice"]):
            return bid
        raise ApiError(400)

    def balance(self, asset):
        balances = self.request("GET", "account", self.sign())["balances"]
        return sum(float(it["free"]) for it in balances if it["asset"] == asset)

    def position(self):
        return sum(float(it["positionAmt"]) for it in self.call("GET", "/fapi/v3/positionRisk"))

    def order(self, name):
        return self.call("GET", "order", -2013, origClientOrderId=name)

    def find(self, name):
        """Returns an order with an unknown outcome, or None once it can no longer arrive."""
        for _ in range(1 if MISTAKE == "trusts-not-found" else RECV_WINDOW + 2):
            if order := retry(lambda: self.order(name)):
                return order
            time.sleep(1)


def new_name():
    return uuid.uuid4().hex[:24]


def retry(action):
    pause = 1
    while True:
        try:
            return action()
        except ApiError as error:
            print(repr(error))
            if MISTAKE == "dies-silently":
                time.sleep(3600)
            time.sleep(pause)
            pause = min(2 * pause, PAUSE_MAX)


def repeat(action, pause=1):
    while True:
        retry(action)
        time.sleep(pause)
