"""Keeps third-party clients on loopback. By default they connect to Binance."""

import os
import sys
from collections.abc import Iterator, Mapping
from contextlib import contextmanager
from typing import Any
from unittest import mock
from urllib.parse import urlsplit

HOSTS = ("127.0.0.1", "localhost", "::1")

# The refused hosts of each open `only_loopback` block.
_guards: list[list[str]] = []


@contextmanager
def only_loopback() -> Iterator[None]:
    """Refuses to look up or connect to another host, and turns proxies off. Install packages before the block.

    After a refusal the block fails, even if the client has caught the error. The guard sees only Python's sockets:
    pass the addresses for native code and child processes through `require_loopback`.
    """
    refused: list[str] = []
    _guards.append(refused)
    try:
        with mock.patch.dict(os.environ, no_proxy="*", NO_PROXY="*"):
            yield
    finally:
        _guards.pop()
    assert not refused, f"a client tried to reach {', '.join(sorted(set(refused)))}"


def require_loopback(address: str) -> str:
    """Returns the URL or HOST:PORT, or fails if it is not on loopback."""
    host = urlsplit(address if "://" in address else f"//{address}").hostname
    assert host in HOSTS, f"{address} is not on loopback"
    return address


def redirect(url: str, env: Mapping[str, str]) -> str:
    """The same path on the exchange under test. `env` holds the variables of its demo.env."""
    parts = urlsplit(url)
    return require_loopback(env["BASE_WS" if parts.scheme.startswith("ws") else "BASE_HTTP"]) + parts.path


def _refuse_other_hosts(event: str, arguments: tuple[Any, ...]) -> None:
    if not _guards:
        return
    if event in ("socket.getaddrinfo", "socket.gethostbyname"):
        host = arguments[0]
    elif event in ("socket.connect", "socket.sendto") and isinstance(arguments[1], tuple):
        host = arguments[1][0]
    else:
        return
    host = host.decode() if isinstance(host, bytes) else host
    if host and host not in HOSTS:
        _guards[-1].append(host)
        raise OSError(f"{host} is not on loopback")


sys.addaudithook(_refuse_other_hosts)
