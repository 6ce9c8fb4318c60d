"""The requests that several tests send."""

import contextlib
import json
from decimal import Decimal
from http.client import HTTPConnection
from urllib.parse import urlsplit

from support.rest import ApiError, Rest
from support.wait import TIMEOUT_SECONDS


def get(exchange, path, **parameters):
    return Rest(exchange.env["BASE_HTTP"]).call("GET", path, **parameters)


def source(exchange):
    return next(iter(get(exchange, "/feed/v1/status")["sources"]), {"state": "", "channels": {}})


def buy(account, symbol="BTCUSDT"):
    """The price of a small market order, or None if it is not filled."""
    with contextlib.suppress(ApiError):
        order = account.call("POST", "/api/v3/order", symbol=symbol, side="BUY", type="MARKET", quantity="0.001")
        return Decimal(order["fills"][0]["price"]) if order["fills"] else None


def events(url, last_id=None):
    """Yields the id and the message of each Server-Sent Event. A reset fails."""
    parts = urlsplit(url)
    with contextlib.closing(HTTPConnection(parts.netloc, timeout=TIMEOUT_SECONDS)) as connection:
        connection.request("GET", f"{parts.path}?{parts.query}", headers={"Last-Event-ID": last_id} if last_id else {})
        response = connection.getresponse()
        assert response.status == 200, response.read()
        for line in response:
            name, _, value = line.decode().strip().partition(": ")
            assert name != "event", value
            if name == "id":
                last_id = value
            elif name == "data":
                yield last_id, json.loads(value)["data"]
