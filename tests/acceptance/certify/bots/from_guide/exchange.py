"""The small Binance client that these bots share. Each bot expects an account of its own."""

import hmac
import http.client
import json
import os
import sys
import threading
import time
import uuid
from contextlib import closing
from decimal import Decimal
from pathlib import Path
from urllib.parse import urlencode, urlsplit

SYMBOL = os.environ["SYMBOL"]
RECEIVE_WINDOW = 4  # Seconds in which a request can still be executed.
QUERY_LAG = 5  # Seconds by which the answer to a query may be out of date.
UNKNOWN_ORDER, NOT_FOUND = -2011, -2013


def chosen_mistake(*known):
    mistake = sys.argv[1] if len(sys.argv) > 1 else None
    if mistake not in (None, *known):
        sys.exit(f"usage: {sys.argv[0]} [{' | '.join(known)}]")
    return mistake


def log(*words):
    print(time.strftime("%H:%M:%S"), *words, flush=True)


def new_order():
    """Returns our record of an order that is about to be sent."""
    return {"id": uuid.uuid4().hex, "sent": time.time(), "status": "UNKNOWN", "filled": "0"}


def is_done(order):
    return order["status"] in ("FILLED", "CANCELED", "EXPIRED", "EXPIRED_IN_MATCH", "REJECTED", "ABSENT")


def update(order, status, filled):
    """News can be old or repeated, so an order only moves forward."""
    if not is_done(order) and Decimal(filled) >= Decimal(order["filled"]):
        order.update(status=status, filled=filled)


class ApiError(Exception):
    def __init__(self, message, status=0, code=None, retry_after=0):
        super().__init__(message)
        self.status, self.code, self.retry_after = status, code, retry_after
        self.outcome_unknown = not 400 <= status < 500 or status == 408 or code in (-1006, -1007)


class State(dict):
    """A dictionary that survives a kill."""

    def __init__(self, **defaults):
        self.path = Path(os.environ["BOT_DIR"]) / "state.json"
        super().__init__(json.loads(self.path.read_text()) if self.path.exists() else defaults)

    def save(self):
        draft = self.path.with_suffix(".new")
        draft.write_text(json.dumps(self))
        draft.replace(self.path)


class Exchange:
    def __init__(self, futures=False):
        self.futures = futures
        self.prefix = "/fapi/v1/" if futures else "/api/v3/"
        self.clock_offset = 0
        self.rules = None

    def sign(self, **params):
        params.update(timestamp=int(time.time() * 1000 + self.clock_offset), recvWindow=RECEIVE_WINDOW * 1000)
        params = dict(sorted(params.items()))
        signature = hmac.new(os.environ["SECRET_A"].encode(), urlencode(params).encode(), "sha256").hexdigest()
        return {**params, "signature": signature}

    def call(self, method, path, signed=True, **params):
        """Sends one request, and never repeats it."""
        if method != "GET":
            log(method, path, urlencode(params))
        address = urlsplit(os.environ["BASE_HTTP"])
        connect = http.client.HTTPSConnection if address.scheme == "https" else http.client.HTTPConnection
        path = path if path.startswith("/") else self.prefix + path
        query = urlencode(self.sign(**params) if signed else params)
        try:
            with closing(connect(address.netloc, timeout=5)) as connection:
                connection.request(method, f"{path}?{query}", headers={"X-MBX-APIKEY": os.environ["KEY_A"]})
                response = connection.getresponse()
                body = response.read()
        except (OSError, http.client.HTTPException) as error:
            raise ApiError(f"{path}: {error!r}") from error
        try:
            answer = json.loads(body)
        except ValueError:
            answer = None
        if response.status == 200 and answer is not None:
            return answer
        code, retry_after = (answer or {}).get("code"), int(response.getheader("Retry-After", "0"))
        raise ApiError(f"{path}: {response.status} {answer}", response.status, code, retry_after)

    def load_clock_and_rules(self):
        self.clock_offset = self.call("GET", "time", signed=False)["serverTime"] - time.time() * 1000
        symbols = self.call("GET", "exchangeInfo", signed=False, symbol=SYMBOL)["symbols"]
        self.rules = next((item for item in symbols if item["symbol"] == SYMBOL and item["status"] == "TRADING"), None)

    def rule(self, kind, field):
        return next(Decimal(item[field]) for item in self.rules["filters"] if item["filterType"] == kind).normalize()

    def price(self, value):
        tick = self.rule("PRICE_FILTER", "tickSize")
        return f"{value // tick * tick:f}"

    def quantity(self, value):
        step = self.rule("LOT_SIZE", "stepSize")
        return f"{value // step * step:f}"

    def is_tradable(self, amount, price):
        """Tells whether a spot amount is more than dust."""
        return Decimal(self.quantity(amount)) * price >= self.rule("NOTIONAL", "minNotional")

    def share_after_fee(self):
        """Returns the share of a spot purchase that is certain to reach the account."""
        rates = self.call("GET", "account")["commissionRates"]
        return 1 - max(Decimal(rates["maker"]), Decimal(rates["taker"]))

    def free_coins(self):
        balances = self.call("GET", "account")["balances"]
        return sum(Decimal(balance["free"]) for balance in balances if balance["asset"] == "BTC")

    def middle(self):
        book = self.call("GET", "ticker/bookTicker", signed=False, symbol=SYMBOL)
        bid, ask = Decimal(book["bidPrice"]), Decimal(book["askPrice"])
        if not bid and not ask:
            raise ApiError("the book is empty")
        return (bid + ask) / 2 if bid and ask else bid or ask

    def submit(self, path, orders, **params):
        """Sends orders whose records the caller has saved. Without a clear answer they stay UNKNOWN."""
        try:
            answer = self.call("POST", path, symbol=SYMBOL, newOrderRespType="RESULT", **params)
        except ApiError as error:
            if error.outcome_unknown:
                log("outcome unknown:", error)
                return
            for order in orders:
                order["status"] = "REJECTED"
            raise
        by_id = {order["id"]: order for order in orders}
        for report in answer.get("orderReports", [answer]):
            update(by_id[report["clientOrderId"]], report["status"], report["executedQty"])

    def place(self, order, **params):
        self.submit("order", [order], newClientOrderId=order["id"], **params)

    def refresh(self, order, patience=RECEIVE_WINDOW + QUERY_LAG):
        """Queries an order. "Not found" counts only when the order can neither arrive nor be hidden by lag."""
        if is_done(order):
            return
        age = time.time() - order["sent"]
        try:
            answer = self.call("GET", "order", symbol=SYMBOL, origClientOrderId=order["id"])
            update(order, answer["status"], answer["executedQty"])
        except ApiError as error:
            if error.code != NOT_FOUND:
                raise
            if age > patience:
                order["status"] = "ABSENT"

    def cancel(self, path, **params):
        """Returns the exchange's answer, or None if there was nothing left to cancel."""
        try:
            return self.call("DELETE", path, symbol=SYMBOL, **params)
        except ApiError as error:
            if error.code != UNKNOWN_ORDER:
                raise
            return None

    def run(self, step, obey_rate_limit=True):
        """Calls `step` once a second while the symbol trades. Pauses grow until 15 s pass without an error."""
        pause, resumed = 1, 0
        while True:
            try:
                if not self.rules:
                    self.load_clock_and_rules()
                if self.rules:
                    step()
                time.sleep(1 if self.rules else 3)
            except ApiError as error:
                log(error)
                if error.status in (418, 429) and not obey_rate_limit:
                    time.sleep(1)
                    continue
                self.rules = None  # The clock, the filters or the symbol's status may be the cause.
                pause = 1 if time.time() - resumed > 15 else min(pause * 2, 60)
                time.sleep(max(pause, error.retry_after + 0.5))
                resumed = time.time()


def listen(path, on_message, greeting=None, silence_limit=float("inf")):
    """Reads a WebSocket in the background, and reconnects if it ends, fails or sends no data for too long."""
    import websocket

    def read(socket):
        if greeting:
            socket.send(json.dumps(greeting()))
        heard = time.time()
        while time.time() - heard < silence_limit:
            try:
                kind, data = socket.recv_data(control_frame=True)
            except websocket.WebSocketTimeoutException:
                continue
            if kind == websocket.ABNF.OPCODE_CLOSE:
                return
            if kind == websocket.ABNF.OPCODE_TEXT:
                heard, message = time.time(), json.loads(data)
                if "error" in message:
                    log("stream:", message["error"])
                    limit = message["error"].get("data") or {}
                    time.sleep(max(0, limit.get("retryAfter", 0) / 1000 - time.time()))
                    return
                on_message(message)

    def keep_reading():
        pause = 1
        while True:
            started, retry_after = time.time(), 0
            try:
                with closing(websocket.create_connection(os.environ["BASE_WS"] + path, timeout=5)) as socket:
                    read(socket)
            except (OSError, ValueError, websocket.WebSocketException) as error:
                log("stream:", error)
                retry_after = int((getattr(error, "resp_headers", None) or {}).get("retry-after", 0))
            pause = 1 if time.time() - started > 15 else min(pause * 2, 60)
            time.sleep(max(pause, retry_after))

    threading.Thread(target=keep_reading, daemon=True).start()
