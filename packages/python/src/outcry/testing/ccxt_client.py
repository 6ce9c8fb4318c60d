"""Points a ccxt client at the test's exchange, without changing how it reads responses."""

from __future__ import annotations

import importlib
import re
import time
from collections.abc import Callable, Mapping
from typing import Any

_ORIGIN = re.compile(r"^(http|ws)s?://[^/]+")
_SPOT_STREAMS = re.compile(r"^wss://(demo-)?stream\.[^/]+/ws$")


def create(pro: bool, futures: bool, config: Mapping[str, Any]) -> Any:
    try:
        module = importlib.import_module("ccxt.pro" if pro else "ccxt")
    except ModuleNotFoundError as error:
        raise ModuleNotFoundError(f"exchange.ccxt() needs ccxt: run `pip install ccxt` ({error})") from None
    return (module.binanceusdm if futures else module.binance)(dict(config))


def follow(client: Any, recorded_ms: Callable[[], int]) -> None:
    """Makes the client's `milliseconds()` and `seconds()` the recorded time.

    Requests are still signed with system time, which stays valid however far the recorded time moves.
    """
    client.milliseconds = recorded_ms
    client.seconds = lambda: recorded_ms() // 1000
    client.nonce = lambda: time.time_ns() // 1_000_000


def redirect(client: Any, http: str, ws: str) -> None:
    """Replaces the host of every URL, including those for the testnet and for demo trading."""
    originals: dict[str, str] = {}

    def local(value: Any) -> Any:
        if isinstance(value, dict):
            return {name: local(it) for name, it in value.items()}
        if isinstance(value, list):
            return [local(it) for it in value]
        if not isinstance(value, str) or not _ORIGIN.match(value):
            return value
        url = _ORIGIN.sub(lambda origin: ws if origin[1] == "ws" else http, value)
        # ccxt takes a socket for spot's only if its URL has this word, which Binance has in the host.
        url += "/stream" if _SPOT_STREAMS.match(value) else ""
        originals.setdefault(url, value)
        return url

    def original(url: str | None) -> str | None:
        prefix = max((it for it in originals if url and url.startswith(it)), key=len, default=None)
        return url if url is None or prefix is None else originals[prefix] + url[len(prefix):]

    # Several URLs become the same one. The first wins, which is Spot's production URL.
    client.urls = local({"api": client.urls["api"], **client.urls})

    # ccxt chooses its exception classes, which differ between spot and futures, by the host in the URL.
    if exceptions := getattr(client, "get_exceptions_by_url", None):
        client.get_exceptions_by_url = lambda url, table: exceptions(original(url), table)
