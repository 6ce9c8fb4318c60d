"""A mirror on three nodes whose leader fails."""

import os
import re
import shlex
import signal
import subprocess
from decimal import Decimal
from itertools import islice, pairwise

import pytest
from clients import buy, events
from outcry import feed
from support.commands import background
from support.rest import Admin, Rest
from support.wait import until


class Cluster:
    def __init__(self, folder, log):
        until(lambda: "Ctrl-C" in log.read_text(), "the cluster")
        self.env = dict(it.split("=", 1) for it in shlex.split((folder / "demo.env").read_text()))
        self.processes = {url: int(it) for url, it in re.findall(r"node \d +(\S+) +process (\d+)", log.read_text())}

    def urls(self):
        """The leader's comes first."""
        urls = list(self.processes)
        leader = until(lambda: Admin.of_demo(self.env).call("GET", "cluster")["leader"], "a leader")
        return [urls.pop(leader - 1), *urls]

    def account(self, url):
        return Rest.of_demo(self.env | {"BASE_HTTP": url}, "A")


@pytest.fixture
def cluster(binary, venue, tmp_path):
    log, folder = tmp_path / "log", tmp_path / "cluster"
    command = [binary, "cluster", "--demo", "--listen=0", "--data", folder, "--mirror=binance:BTCUSDT"]
    command += ["--set=feed.delay_max_ms=60000", f"--set=data.runtime_directory={tmp_path}", *venue.settings()]
    with log.open("w") as out, background(command, stdout=out, stderr=subprocess.STDOUT) as process:
        try:
            cluster = Cluster(folder, log)
            until(lambda: buy(cluster.account(cluster.urls()[1])), "the mirror")
            yield cluster
        finally:
            process.terminate()
            process.wait()
            print(*(it.read_text() for it in [log, *folder.glob("*.log")]), sep="\n")


def ask_in_feed(url):
    ask = Rest(url).call("GET", "/feed/v1/obi", symbol="BTCUSDT", venue="binance")[0]["ask"]
    return ask and Decimal(ask[0])


def test_nothing_fills_at_the_prices_of_a_former_leader(cluster, venue):
    for ask in map(Decimal, ["105.01", "110.01"]):
        leader, *others = cluster.urls()
        os.kill(cluster.processes[leader], signal.SIGSTOP)
        try:
            venue.move(5)
            until(lambda: all(ask_in_feed(it) == ask for it in others), "the new book")  # noqa: B023
            assert until(lambda: buy(cluster.account(others[0])), "a fill") == ask  # noqa: B023
        finally:
            os.kill(cluster.processes[leader], signal.SIGCONT)
        assert until(lambda: buy(cluster.account(leader)), "a fill through the former leader") == ask  # noqa: B023


def test_subscribers_resume_on_another_node_without_a_gap(cluster, venue):
    leader, other, _ = urls = cluster.urls()
    path = "/stream/sse?streams=btcusdt@depth@100ms/btcusdt@obi@0ms/btcusdt@ticker/ethusdt@trade"
    until(lambda: all(map(ask_in_feed, urls)), "the feeds")
    with venue.trading(), feed.updates("binance:BTCUSDT", url=urls) as updates:
        read = list(islice(updates, 5))
        before = list(islice(events(leader + path), 100))
        os.kill(cluster.processes[leader], signal.SIGKILL)
        until(lambda: buy(cluster.account(other)), "a fill after the failover")
        messages = [it for _, it in before + list(islice(events(other + path, before[-1][0]), 300))]
        read += islice(updates, venue.update_id - read[-1].update_id)
    of = lambda kind, venue=None: [it for it in messages if (it["e"], it.get("v")) == (kind, venue)]  # noqa: E731
    assert {b["t"] - a["t"] for a, b in pairwise(of("trade"))} == {1}
    assert {b["U"] - a["u"] for a, b in pairwise(of("depthUpdate"))} == {1}
    assert {b["u"] - a["u"] for a, b in pairwise(of("obi", "binance"))} == {1}
    assert {(b.update_id - a.update_id, b.after_gap) for a, b in pairwise(read)} == {(1, False)}
