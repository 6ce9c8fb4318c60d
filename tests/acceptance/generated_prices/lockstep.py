"""A backtest of futures in which the test is the bot."""

import hmac
import json
import subprocess
import tempfile
from contextlib import closing, contextmanager
from http.client import HTTPConnection
from pathlib import Path
from urllib.parse import urlencode, urlsplit

from support.wait import until

# The bot's process only hands over its variables, and waits until the test has finished.
HAND_OVER = 'echo "$BASE_HTTP $KEY_A $SECRET_A $ADMIN_TOKEN" > new; mv new keys; until [ -e done ]; do sleep 0.1; done'


class Backtest:
    def __init__(self, folder, process):
        self.folder, self.process = folder, process
        until(lambda: (folder / "keys").exists() or process.poll() is not None, "the start of the bot")
        url, self.key, self.secret, self.token = (folder / "keys").read_text().split()
        self.connection = HTTPConnection(urlsplit(url).netloc, timeout=600)
        self.now = self.get("time")["serverTime"]

    def request(self, method, path, headers, body=None):
        self.connection.request(method, path, body, headers)
        response = self.connection.getresponse()
        content = json.load(response)
        assert response.status == 200, (path, content)
        return content

    def get(self, route, **query):
        return self.request("GET", f"/fapi/v1/{route}?{urlencode(query)}", {})

    def signed(self, method, route, **query):
        text = urlencode({**query, "timestamp": self.now})
        signature = hmac.new(self.secret.encode(), text.encode(), "sha256").hexdigest()
        return self.request(method, f"/fapi/{route}?{text}&signature={signature}", {"X-MBX-APIKEY": self.key})

    def run(self, time, action="run"):
        body = json.dumps({"action": action, "until": time}).encode()
        state = self.request("POST", "/admin/v1/clock", {"Authorization": f"Bearer {self.token}"}, body)
        self.now = state["time"]
        return state

    def price(self, symbol):
        return float(self.get("ticker/price", symbol=symbol)["price"])

    def order(self, symbol, quantity, route="order", **more):
        """A negative quantity sells."""
        query = {"side": "BUY" if quantity > 0 else "SELL", "quantity": f"{abs(quantity):.5f}", "type": "MARKET"}
        return self.signed("POST", f"v1/{route}", symbol=symbol, **(query | more))

    def finish(self):
        """Plays the rest, and returns the report."""
        self.run("end")
        (self.folder / "done").touch()
        assert self.process.wait(600) == 0
        return json.loads((self.folder / "report.json").read_text())


@contextmanager
def backtest(binary, *arguments):
    options = ["--futures", "--funding-rate", "0", "--lockstep", "--json", "report.json"]
    command = [binary, "backtest", *arguments, *options, "--", "sh", "-c", HAND_OVER]
    with tempfile.TemporaryDirectory() as folder, subprocess.Popen(command, cwd=folder) as process:
        try:
            test = Backtest(Path(folder), process)
            with closing(test.connection):
                yield test
        finally:
            process.terminate()
