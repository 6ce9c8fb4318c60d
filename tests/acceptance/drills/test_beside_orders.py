"""Nothing beside the orders stops an exchange, or keeps its clients away."""

import http.client
import itertools
import os
import select
import signal
import socket
from contextlib import ExitStack, closing, suppress
from urllib.parse import urlsplit

import pytest
from support.cluster import leader_of, three_nodes
from support.commands import background, run
from support.exchange import demo, reserved_port, serve
from support.nginx import balancer_of_the_manual, nginx
from support.rest import Admin, Rest
from support.wait import TIMEOUT_SECONDS, until

CONFIGURATION = """
admin.generate_token = true
server.stop_notice_ms = 0
[[instrument]]
symbols = ["ACME"]
quote = "USD"
[[account]]
name = "buyer"
balances = { USD = "1000000" }
key = [{ key = "BUY", kind = "hmac", secret = "secret", permissions = ["TRADE", "USER_DATA", "UNLIMITED"] }]
"""
QUIET = ["--no-bots", "--set=demo.extras=none"]


def bid(url, time_in_force="IOC", timeout=TIMEOUT_SECONDS):
    order = {"symbol": "ACME", "side": "BUY", "type": "LIMIT", "timeInForce": time_in_force, "quantity": 1, "price": 90}
    return Rest(url, "BUY", "secret", timeout).request("POST", "/api/v3/order", **order)


def connection_to(url):
    return closing(http.client.HTTPConnection(urlsplit(url).netloc, timeout=TIMEOUT_SECONDS))


@pytest.fixture
def file(tmp_path):
    path = tmp_path / "outcry.toml"
    path.write_text(CONFIGURATION)
    return path


@pytest.mark.parametrize("path", ["/api/v3/klines", "/fapi/v1/markPriceKlines"])
def test_depth_overtakes_long_queries_for_candles(binary, tmp_path, path):
    # No two queries in a row are equal, so that the cache of responses does not shorten them.
    limits = itertools.cycle(range(1_000, 600, -1))

    def overtakes(url):
        with ExitStack() as stack:
            waiting = {stack.enter_context(connection_to(url)): next(limits) for _ in range(20)}
            for connection, limit in waiting.items():
                connection.request("GET", f"{path}?symbol=BTCUSDT&interval=1d&limit={limit}")
            sockets = [connection.sock for connection in waiting]
            # The exchange is at work on the candles before it gets the other request.
            select.select(sockets, [], [], TIMEOUT_SECONDS)
            Rest(url).call("GET", "/api/v3/depth", symbol="BTCUSDT")
            answered, _, _ = select.select(sockets, [], [], 0)
            for connection, limit in waiting.items():
                assert connection.getresponse().read().count(b"[") == 1 + limit
            return len(answered) < len(waiting) / 2

    with demo(binary, tmp_path, *QUIET, "--set=server.rate_limits=false") as exchange:
        # A busy machine may hold up this test until all candles have come. An exchange that responds in the order of
        # the requests fails every attempt.
        until(lambda: overtakes(exchange.env["BASE_HTTP"]), "depth to overtake the candles")


def test_lists_that_are_written_in_slices_are_complete(binary, tmp_path, file):
    names = [f"user-{number:03}" for number in range(450)]
    key = '{{ key = "{0}", kind = "hmac", secret = "secret" }}'
    file.write_text(CONFIGURATION + "".join(f'[[account]]\nname = "{it}"\nkey = [{key.format(it)}]\n' for it in names))
    with serve(binary, tmp_path / "data", "--config", file) as exchange:
        url, admin = exchange.env["BASE_HTTP"], Admin.of_demo(exchange.env)
        placed = [bid(url, "GTC").result()["orderId"] for _ in range(1_100)]
        assert [order["orderId"] for order in Rest(url, "BUY", "secret").call("GET", "/api/v3/openOrders")] == placed
        assert [it["name"] for it in admin.call("GET", "accounts") if it["name"].startswith("user-")] == names
        assert [it["key"] for it in admin.call("GET", "keys")] == ["BUY", *names]


def test_a_log_that_nobody_reads_stops_nothing_and_keeps_its_last_lines(binary, tmp_path, file):
    read_end, write_end = os.pipe()
    with reserved_port() as port, reserved_port() as fix_port, open(read_end, "rb") as log:
        url, ready = f"http://127.0.0.1:{port}", tmp_path / "ready"
        command = [binary, "serve", "--config", file, "--data", tmp_path / "data", f"--listen={port}"]
        command += [
            f"--set=data.runtime_directory={tmp_path}",
            f"--set=fix.order_entry={fix_port}",
            "--ready-file",
            ready,
        ]
        # Another description of the pipe, so that the exchange's writes still block.
        filler = os.open(f"/proc/self/fd/{write_end}", os.O_WRONLY | os.O_NONBLOCK)
        with suppress(BlockingIOError):
            while True:
                os.write(filler, b"\n")
        os.close(filler)
        with background(command, stderr=write_end) as process:
            os.close(write_end)
            until(ready.exists, "the exchange")
            with socket.create_connection(("127.0.0.1", fix_port)) as session:
                session.sendall(b"this is no Logon\x01")
            assert bid(url).status == 200
            process.terminate()
            assert b"stop" in log.read()
            assert process.wait() == 0


def test_a_forgotten_database_frees_the_log_of_a_running_exchange(binary, tmp_path, file):
    def first_segment_is_gone():
        for _ in range(100):
            assert bid(exchange.env["BASE_HTTP"]).status == 200
        Admin.of_demo(exchange.env).call("POST", "snapshot")
        return not all(segment.exists() for segment in first_segments)

    with reserved_port() as port:
        database = f"postgres://outcry@127.0.0.1:{port}/history"
        settings = ["log.segment_bytes=65536", "limits.retention_bytes_max=262144", "limits.snapshots_kept=1"]
        settings += ["report.enabled=true", f"report.url={database}"]
        with serve(binary, tmp_path / "data", "--config", file, *(f"--set={it}" for it in settings)) as exchange:
            first_segments = [min((exchange.data / "log").glob("events*"))]
            assert not any(first_segment_is_gone() for _ in range(15))
            run(binary, "run", "report", "--data", exchange.data, "--database", database, "--forget")
            until(first_segment_is_gone, "retention")


def test_a_browsers_stream_survives_a_rate_limit(binary, tmp_path, file):
    def response_to(headers):
        with connection_to(exchange.env["BASE_HTTP"]) as connection:
            connection.request("GET", "/stream/sse?streams=acme@trade", headers=headers)
            response = connection.getresponse()
            return response.status, response.read1()

    with serve(binary, tmp_path / "data", "--config", file, "--set=server.connects_per_five_minutes=1") as exchange:
        until(lambda: response_to({})[0] == 429, "the limit")
        responses = [response_to({"Accept": "text/event-stream"}) for _ in range(3)]
        assert {status for status, _ in responses} == {200}
        assert any(b"rate limit" in body and b"retry: " in body for _, body in responses)


def test_behind_the_nginx_of_the_manual_no_hanging_node_locks_a_client_out(binary, tmp_path):
    def is_served(url):
        """The client gives up before nginx's default timeout, so a request to the hanging node never succeeds."""
        with suppress(TimeoutError):
            return bid(url, timeout=10).status == 200

    with (
        three_nodes(binary, tmp_path, "cluster.election_timeout_ms = 2000" + CONFIGURATION) as nodes,
        nginx(tmp_path, balancer_of_the_manual([node.env["BASE_HTTP"] for node in nodes])) as url,
    ):
        # One of them is this client's own.
        for node in nodes:
            until(lambda: all(bid(it.env["BASE_HTTP"]).status == 200 for it in nodes), "all nodes")
            node.process.send_signal(signal.SIGSTOP)
            try:
                leader_of([other for other in nodes if other is not node])
                until(lambda: is_served(url), "an order")
            finally:
                node.process.send_signal(signal.SIGCONT)
