"""Chromium's EventSource gets every trade, or a reset, while nodes and sites fail."""

from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from itertools import pairwise

from support.cluster import copy_key, leader_of, three_nodes, together
from support.commands import run
from support.exchange import Exchange, reserved_port, serve
from support.nginx import balancer_of_the_manual, nginx
from support.rest import Rest
from support.wait import until

CONFIGURATION = """
admin.generate_token = true
server.stop_notice_ms = 0
[[instrument]]
symbols = ["ACME"]
quote = "USD"
[[account]]
name = "buyer"
balances = { USD = "1000000" }
key = [{ key = "BUY", kind = "hmac", secret = "secret" }]
[[account]]
name = "seller"
balances = { ACME = "1000000" }
key = [{ key = "SELL", kind = "hmac", secret = "secret" }]
"""


class Browser:
    def __init__(self, file):
        self.file = file
        self.trades = 0

    def lines(self):
        lines = self.file.read_text().split()
        assert "ended" not in lines, lines
        return lines

    def trade(self, node):
        """The quantities count the trades."""
        self.trades += 1
        order = {"symbol": "ACME", "type": "LIMIT", "timeInForce": "GTC", "price": 1, "quantity": self.trades}
        for side in "BUY", "SELL":
            Rest(node.env["BASE_HTTP"], side, "secret").call("POST", "/api/v3/order", side=side, **order)

    def gets_trades_of(self, node):
        before = self.trades

        def has_new_trade():
            self.trade(node)
            return any(line.isdigit() and int(line) > before for line in self.lines())

        until(has_new_trade, "a trade in the browser")

    def retries(self):
        before = self.lines().count("retry")
        until(lambda: self.lines().count("retry") >= before + 2, "two attempts of the browser")


@contextmanager
def browsing(run_in_browser, url, file):
    file.touch()
    browser = Browser(file)
    with ThreadPoolExecutor() as pool:
        script = pool.submit(run_in_browser, "event-source.js", f"{url}/stream/sse?streams=acme@trade", file)
        try:
            until(browser.lines, "the browser")
            yield browser
            received = [line for line in browser.lines() if line not in ("open", "retry")]
        finally:
            file.unlink()
            script.result()
    assert all("reset" in pair or int(pair[1]) == int(pair[0]) + 1 for pair in pairwise(received)), received


def test_it_outlives_each_node_behind_the_nginx_of_the_manual(run_in_browser, binary, tmp_path):
    with (
        three_nodes(binary, tmp_path, "cluster.election_timeout_ms = 2000" + CONFIGURATION) as nodes,
        nginx(tmp_path, balancer_of_the_manual([node.env["BASE_HTTP"] for node in nodes])) as url,
        browsing(run_in_browser, url, tmp_path / "received") as browser,
    ):
        browser.gets_trades_of(leader_of(nodes))
        for node in nodes:
            for ready in nodes:
                until(
                    lambda ready=ready: Rest(ready.env["BASE_HTTP"]).request("GET", "/readyz").status == 200, "a vote"
                )
            node.kill()
            browser.gets_trades_of(leader_of(nodes))
            node.start()
        together(Exchange.kill, nodes)
        browser.retries()
        assert Rest(url).request("GET", "/stream/sse", streams="acme@trade").status == 503
        together(Exchange.start, nodes)
        browser.gets_trades_of(leader_of(nodes))


def test_it_outlives_the_promotion_of_its_standby(run_in_browser, binary, tmp_path):
    file = tmp_path / "outcry.toml"
    file.write_text(CONFIGURATION)
    with (
        reserved_port() as port,
        serve(binary, tmp_path / "a", "--config", file, f"--set=standby.listen={port}") as primary,
    ):
        copy_key(primary.data, tmp_path / "b")
        with (
            serve(binary, tmp_path / "b", "--config", file, f"--set=standby.of=127.0.0.1:{port}") as standby,
            browsing(run_in_browser, standby.ready["http"], tmp_path / "received") as browser,
        ):
            browser.gets_trades_of(primary)
            until(lambda: str(browser.trades) in browser.lines(), "the last trade")
            primary.kill()
            browser.retries()
            rest = Rest(standby.ready["http"])
            assert rest.request("GET", "/stream/sse", streams="acme@trade").status == 503
            assert rest.request("GET", "/stream/sse", {"Accept": "text/event-stream"}, streams="wrong").status == 400
            run(binary, "standby", "promote", "--force", "--data", standby.data)
            until(lambda: rest.request("GET", "/readyz").status == 200, "the new primary")
            browser.gets_trades_of(standby)
        primary.start()
