"""Plain REST and admin clients, to set up a test and to check it independently of the client under test."""

import hmac
import json
import time
import urllib.error
import urllib.request
from collections.abc import Mapping
from dataclasses import dataclass
from email.message import Message
from typing import Any
from urllib.parse import urlencode

from support.loopback import require_loopback
from support.wait import TIMEOUT_SECONDS

# The largest value allowed, so that a request does not expire on a loaded machine.
RECV_WINDOW_MS = 60_000

_without_proxy = urllib.request.build_opener(urllib.request.ProxyHandler({}))


class ApiError(Exception):
    """An error response. `status` is None if a client library does not report the HTTP status."""

    def __init__(self, status: int | None, code: int | None, message: str) -> None:
        super().__init__(f"HTTP {status}, code {code}: {message}")
        self.status, self.code, self.message = status, code, message


@dataclass(frozen=True)
class Response:
    status: int
    headers: Message
    body: bytes

    def result(self) -> Any:
        """The parsed body. Raises `ApiError` for an error status."""
        if self.status < 300:
            return json.loads(self.body) if self.body else None
        error = json.loads(self.body) if self.body.startswith(b"{") else {}
        raise ApiError(self.status, error.get("code"), error.get("msg", self.body.decode(errors="replace")))


@dataclass(frozen=True)
class Rest:
    """Binance's REST API. Paths are complete, such as `/api/v3/order`. With a key, every request is signed."""

    base_url: str
    key: str = ""
    secret: str = ""
    timeout: float = TIMEOUT_SECONDS

    @classmethod
    def of_demo(cls, env: Mapping[str, str], account: str) -> "Rest":
        """The client of the demo account "A" or "B"."""
        return cls(env["BASE_HTTP"], env[f"KEY_{account}"], env[f"SECRET_{account}"])

    def call(self, method: str, path: str, **parameters: Any) -> Any:
        """The parsed response. Raises `ApiError` for an error status."""
        return self.request(method, path, **parameters).result()

    def request(self, method: str, path: str, headers: Mapping[str, str] | None = None, **parameters: Any) -> Response:
        """The response as it was received, whatever its status."""
        query, all_headers = urlencode(parameters), dict(headers or {})
        if method == "GET":
            # As a tool, a test that polls does not use up the request weight of the client under test.
            all_headers.setdefault("User-Agent", "outcry/tests")
        if self.key:
            query = urlencode({"recvWindow": RECV_WINDOW_MS, "timestamp": now_ms()} | parameters)
            query += f"&signature={sign(self.secret, query)}"
            all_headers["X-MBX-APIKEY"] = self.key
        return send(method, f"{self.base_url}{path}?{query}", all_headers, timeout=self.timeout)


@dataclass(frozen=True)
class Admin:
    """The admin API. Paths are relative to `/admin/v1/`."""

    base_url: str
    token: str

    @classmethod
    def of_demo(cls, env: Mapping[str, str]) -> "Admin":
        return cls(env["BASE_HTTP"], env["ADMIN_TOKEN"])

    def call(self, method: str, path: str, body: Any = None) -> Any:
        """The parsed response. Raises `ApiError` for an error status."""
        headers = {"Authorization": f"Bearer {self.token}"}
        content = None if body is None else json.dumps(body).encode()
        return send(method, f"{self.base_url}/admin/v1/{path}", headers, content).result()


def send(
    method: str, url: str, headers: Mapping[str, str], body: bytes | None = None, timeout: float = TIMEOUT_SECONDS
) -> Response:
    request = urllib.request.Request(require_loopback(url), body, dict(headers), method=method)
    try:
        response = _without_proxy.open(request, timeout=timeout)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return Response(response.status, response.headers, response.read())


def sign(secret: str, text: str) -> str:
    return hmac.digest(secret.encode(), text.encode(), "sha256").hex()


def now_ms() -> int:
    return time.time_ns() // 1_000_000
