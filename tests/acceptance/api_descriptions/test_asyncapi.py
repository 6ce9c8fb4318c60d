"""Listens to every stream that /asyncapi.yaml names, and checks that its messages are as described."""

import contextlib
import hashlib
import hmac
import json
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import jsonschema_rs
import pytest
import yaml
from schemas import close
from support.wait import TIMEOUT_SECONDS
from websockets.sync.client import ClientConnection, connect

# No bot trades this contract.
CONTRACT = "LTCUSDT"
# There is no auction, and no reference price, unless an operator wants it.
SILENT = {"btcusdt@auction", "btcusdt@referencePrice"}


@pytest.fixture(scope="module")
def description(env):
    with urllib.request.urlopen(f"{env['BASE_HTTP']}/asyncapi.yaml") as response:
        description = yaml.safe_load(response)
    close(description["components"]["schemas"])
    return description


def test_spot_streams_send_what_is_described(env, description):
    checks = validators(description, "streams", "btcusdt")
    assert_described("spot", checks, messages(env, list(checks)))


def test_futures_streams_send_what_is_described(env, description):
    trader = Trader(env, "described-trader", "100")
    with contextlib.ExitStack() as stack:
        channels = []
        for path in ["public", "market", "private"]:
            checks = validators(description, f"futures{path.title()}", CONTRACT.lower())
            names = list(checks) if path != "private" else [trader.call("POST", "listenKey")["listenKey"]]
            form = "stream" if path != "private" else "ws"
            socket = stack.enter_context(connect(f"{env['BASE_WS']}/{path}/{form}", proxy=None, max_queue=None))
            socket.send(json.dumps({"id": 1, "method": "SUBSCRIBE", "params": names}))
            socket.recv(TIMEOUT_SECONDS)
            channels.append((f"/{path}", checks, socket_messages(socket)))
        liquidate(env, trader)
        for channel in channels:
            assert_described(*channel)


def messages(env: dict[str, str], names: list[str]) -> Iterator[tuple[str, Any]]:
    """Name and data of each message, until the time is over."""
    end = time.monotonic() + TIMEOUT_SECONDS
    url = f"{env['BASE_HTTP']}/stream/sse?streams={urllib.parse.quote('/'.join(names))}"
    with urllib.request.urlopen(url, timeout=TIMEOUT_SECONDS) as events:
        for line in events:
            if line.startswith(b'data: {"stream"'):
                message = json.loads(line[6:])
                yield message["stream"], message["data"]
            if time.monotonic() > end:
                return


def validators(description: Any, channel: str, symbol: str) -> dict[str, Any]:
    """The validator of each stream of a channel, or of each type of user data."""
    checks = {}
    for kind, message in description["channels"][channel]["messages"].items():
        schema = message["payload"] | {"components": description["components"]}
        for name in message.get("x-streams", [kind] if channel == "futuresPrivate" else []):
            checks[name.replace("<s>", symbol).replace("<i>", "1s")] = jsonschema_rs.validator_for(schema)
    return checks


def assert_described(title: str, checks: dict[str, Any], received: Iterator[tuple[str, Any]]) -> None:
    """Every stream must send something, and only what is described."""
    missing = checks.keys() - SILENT
    assert missing, f"{title}: no stream is described"
    for name, data in received:
        errors = [error.message for error in checks[name].iter_errors(data)]
        assert not errors, f"{title}: {name}: {json.dumps(data)[:500]}"
        missing.discard(name)
        if not missing:
            break
    assert not missing, f"{title}: these streams sent nothing"


def request(env: dict[str, str], verb: str, path: str, headers: dict[str, str], body: Any = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(env["BASE_HTTP"] + path, data, headers, method=verb)) as answer:
        return json.load(answer)


def admin(env: dict[str, str], verb: str, path: str, **body: str) -> Any:
    return request(env, verb, f"/admin/v1/{path}", {"Authorization": f"Bearer {env['ADMIN_TOKEN']}"}, body)


class Trader:
    """A new account with a futures wallet."""

    def __init__(self, env: dict[str, str], name: str, funds: str) -> None:
        self.env = env
        admin(env, "POST", "accounts", name=name)
        admin(env, "POST", "deposits", account=name, asset="USDT.F", amount=funds)
        self.key = admin(env, "POST", f"accounts/{name}/keys")

    def call(self, verb: str, route: str, **params: str) -> Any:
        query = urllib.parse.urlencode({"symbol": CONTRACT, **params, "timestamp": time.time_ns() // 1_000_000})
        signature = hmac.new(self.key["secret"].encode(), query.encode(), hashlib.sha256).hexdigest()
        return request(
            self.env, verb, f"/fapi/v1/{route}?{query}&signature={signature}", {"X-MBX-APIKEY": self.key["key"]}
        )


def liquidate(env: dict[str, str], trader: Trader) -> None:
    """Causes every kind of futures event: the trader opens a position with a stop, and is liquidated."""
    prices = f"instruments/{CONTRACT}.P/prices"
    admin(env, "PUT", prices, mark="100")
    trader.call("POST", "leverage", leverage="25")
    maker = Trader(env, "described-maker", "10000")
    maker.call("POST", "order", side="SELL", type="LIMIT", timeInForce="GTC", quantity="12", price="100")
    trader.call("POST", "order", side="BUY", type="MARKET", quantity="10")
    stop = {"algoType": "CONDITIONAL", "type": "STOP_MARKET", "triggerPrice": "80", "quantity": "10"}
    trader.call("POST", "algoOrder", side="SELL", **stop)
    admin(env, "PUT", prices, mark="90.55")
    admin(env, "PUT", prices, mark="90")
    admin(env, "POST", f"instruments/{CONTRACT}.P/delist", at=4 * 10**12)
    admin(env, "PUT", prices, mark="100")
    trader.call("DELETE", "listenKey")


def socket_messages(socket: ClientConnection) -> Iterator[tuple[str, Any]]:
    """Name and data of each message, until the time is over. User data is named by its type."""
    end = time.monotonic() + TIMEOUT_SECONDS
    with contextlib.suppress(TimeoutError):
        while (left := end - time.monotonic()) > 0:
            message = json.loads(socket.recv(left))
            yield (message["stream"], message["data"]) if "stream" in message else (message["e"], message)
