"""Listens to every stream that /asyncapi.yaml names, and looks whether its messages are as described."""

import contextlib
import hashlib
import hmac
import json
import os
import sys
import time
import urllib.parse
import urllib.request
from collections.abc import Iterator
from typing import Any

import jsonschema_rs
import yaml
from websockets.sync.client import ClientConnection, connect

HTTP = os.environ["BASE_HTTP"]
WS = os.environ["BASE_WS"]
SECONDS = 30
# No bot trades this contract.
CONTRACT = "LTCUSDT"
# There is no auction, and no reference price, unless an operator wants it.
SILENT = {"btcusdt@auction", "btcusdt@referencePrice"}


def close(schema: Any) -> None:
    """Objects have no fields but those that are described."""
    if isinstance(schema, dict):
        if "properties" in schema:
            schema.setdefault("additionalProperties", False)
        for part in schema.values():
            close(part)
    elif isinstance(schema, list):
        for part in schema:
            close(part)


def messages(names: list[str]) -> Iterator[tuple[str, Any]]:
    """Name and data of each message, until the time is over."""
    end = time.monotonic() + SECONDS
    url = f"{HTTP}/stream/sse?streams={urllib.parse.quote('/'.join(names))}"
    with urllib.request.urlopen(url, timeout=SECONDS) as events:
        for line in events:
            if line.startswith(b"data: {\"stream\""):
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


def all_fit(title: str, checks: dict[str, Any], received: Iterator[tuple[str, Any]]) -> bool:
    """Whether every stream sends something, and only what is described."""
    heard: set[str] = set()
    for name, data in received:
        for error in checks[name].iter_errors(data):
            print(f"describe: {title}: {name}: {error.message} in {json.dumps(data)[:500]}")
            return False
        heard.add(name)
        if heard >= checks.keys() - SILENT:
            break
    missing = checks.keys() - SILENT - heard
    print(f"describe: {title}: {len(heard)} streams send what is described; silent: {sorted(missing) or 'none'}")
    return not missing


def request(verb: str, path: str, headers: dict[str, str], body: Any = None) -> Any:
    data = None if body is None else json.dumps(body).encode()
    with urllib.request.urlopen(urllib.request.Request(HTTP + path, data, headers, method=verb)) as answer:
        return json.load(answer)


def admin(verb: str, path: str, **body: str) -> Any:
    return request(verb, f"/admin/v1/{path}", {"Authorization": f"Bearer {os.environ['ADMIN_TOKEN']}"}, body)


class Trader:
    """A new account with a futures wallet."""

    def __init__(self, name: str, funds: str) -> None:
        admin("POST", "accounts", name=name)
        admin("POST", "deposits", account=name, asset="USDT.F", amount=funds)
        self.key = admin("POST", f"accounts/{name}/keys")

    def call(self, verb: str, route: str, **params: str) -> Any:
        query = urllib.parse.urlencode({"symbol": CONTRACT, **params, "timestamp": time.time_ns() // 1_000_000})
        signature = hmac.new(self.key["secret"].encode(), query.encode(), hashlib.sha256).hexdigest()
        return request(verb, f"/fapi/v1/{route}?{query}&signature={signature}", {"X-MBX-APIKEY": self.key["key"]})


def liquidate(trader: Trader) -> None:
    """Causes every kind of futures event: the trader opens a position with a stop, and is liquidated."""
    prices = f"instruments/{CONTRACT}.P/prices"
    admin("PUT", prices, mark="100")
    trader.call("POST", "leverage", leverage="25")
    maker = Trader("described-maker", "10000")
    maker.call("POST", "order", side="SELL", type="LIMIT", timeInForce="GTC", quantity="12", price="100")
    trader.call("POST", "order", side="BUY", type="MARKET", quantity="10")
    stop = {"algoType": "CONDITIONAL", "type": "STOP_MARKET", "triggerPrice": "80", "quantity": "10"}
    trader.call("POST", "algoOrder", side="SELL", **stop)
    admin("PUT", prices, mark="90")
    admin("PUT", prices, mark="100")
    trader.call("DELETE", "listenKey")


def socket_messages(socket: ClientConnection) -> Iterator[tuple[str, Any]]:
    """Name and data of each message, until the time is over. User data is named by its type."""
    end = time.monotonic() + SECONDS
    with contextlib.suppress(TimeoutError):
        while (left := end - time.monotonic()) > 0:
            message = json.loads(socket.recv(left))
            yield (message["stream"], message["data"]) if "stream" in message else (message["e"], message)


def futures_fit(description: Any) -> bool:
    trader = Trader("described-trader", "100")
    with contextlib.ExitStack() as stack:
        channels = []
        for path in ["public", "market", "private"]:
            checks = validators(description, f"futures{path.title()}", CONTRACT.lower())
            names = list(checks) if path != "private" else [trader.call("POST", "listenKey")["listenKey"]]
            form = "stream" if path != "private" else "ws"
            socket = stack.enter_context(connect(f"{WS}/{path}/{form}", proxy=None, max_queue=None))
            socket.send(json.dumps({"id": 1, "method": "SUBSCRIBE", "params": names}))
            socket.recv(SECONDS)
            channels.append((f"/{path}", checks, socket_messages(socket)))
        liquidate(trader)
        return all(all_fit(*channel) for channel in channels)


def main() -> int:
    with urllib.request.urlopen(f"{HTTP}/asyncapi.yaml") as answer:
        description = yaml.safe_load(answer)
    close(description["components"]["schemas"])
    spot = validators(description, "streams", "btcusdt")
    return 0 if all_fit("spot", spot, messages(list(spot))) and futures_fit(description) else 1


if __name__ == "__main__":
    sys.exit(main())
