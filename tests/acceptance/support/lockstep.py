"""A backtest in which the test is the bot."""

import hmac
import json
import subprocess
import tempfile
from collections.abc import Iterator, Mapping
from contextlib import AbstractContextManager, closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from typing import Any
from urllib.parse import urlencode, urlsplit

from support.wait import until

# The bot's process only hands over its variables, and waits until the test has finished.
HAND_OVER = 'echo "$BASE_HTTP $KEY_A $SECRET_A $ADMIN_TOKEN" > new; mv new keys; until [ -e done ]; do sleep 0.02; done'
FUTURES = ["--futures", "--funding-rate", "0"]


class Rejected(Exception):
    """The path and the body of a response whose status is not 200."""


class Backtest:
    def __init__(self, folder: Path, process: subprocess.Popen[bytes], is_futures: bool) -> None:
        self.folder = folder
        self.process = process
        self.api = "/fapi/v1" if is_futures else "/api/v3"
        until(lambda: (folder / "keys").exists() or process.poll() is not None, "the start of the bot")
        url, self.key, self.secret, self.token = (folder / "keys").read_text().split()
        self.connection = HTTPConnection(urlsplit(url).netloc, timeout=600)
        self.now: int = self.get("time")["serverTime"]

    def request(self, method: str, path: str, headers: Mapping[str, str], body: bytes | None = None) -> Any:
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        content = json.load(response)
        if response.status != 200:
            raise Rejected(path, content)
        return content

    def get(self, route: str, **query: Any) -> Any:
        return self.request("GET", f"{self.api}/{route}?{urlencode(query)}", {})

    def signed(self, method: str, route: str, **query: Any) -> Any:
        """A route without a leading slash is below /fapi."""
        path = route if route.startswith("/") else f"/fapi/{route}"
        text = urlencode({**query, "timestamp": self.now})
        signature = hmac.new(self.secret.encode(), text.encode(), "sha256").hexdigest()
        return self.request(method, f"{path}?{text}&signature={signature}", {"X-MBX-APIKEY": self.key})

    def run(self, time: int | str, action: str = "run") -> Any:
        return self.clock(action=action, until=time)

    def clock(self, **fields: Any) -> Any:
        body = json.dumps(fields).encode()
        state = self.request("POST", "/admin/v1/clock", {"Authorization": f"Bearer {self.token}"}, body)
        self.now = state["time"]
        return state

    def price(self, symbol: str) -> float:
        return float(self.get("ticker/price", symbol=symbol)["price"])

    def order(self, symbol: str, quantity: float, route: str = "order", api: str = "", **more: Any) -> Any:
        """A negative quantity sells."""
        query = {"side": "BUY" if quantity > 0 else "SELL", "quantity": f"{abs(quantity):.5f}", "type": "MARKET"}
        return self.signed("POST", f"{api or self.api}/{route}", symbol=symbol, **(query | more))

    def finish(self) -> Any:
        """Plays the rest, and returns the report."""
        self.run("end")
        (self.folder / "done").touch()
        assert self.process.wait(600) == 0
        return json.loads((self.folder / "report.json").read_text())


@contextmanager
def backtest(binary: Path, *arguments: str | Path) -> Iterator[Backtest]:
    flags = ["--lockstep", "--share=.", "--json=report.json"]
    command = [binary, "backtest", *arguments, *flags, "--", "sh", "-c", HAND_OVER]
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(command, cwd=folder) as process:
        try:
            test = Backtest(Path(folder), process, "--futures" in arguments)
            with closing(test.connection):
                yield test
        finally:
            process.terminate()


def futures_backtest(binary: Path, *arguments: str | Path) -> AbstractContextManager[Backtest]:
    return backtest(binary, *arguments, *FUTURES)
