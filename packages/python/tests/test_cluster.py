"""Tests of the option `cluster`. Those with `start_bot` need Linux."""

import fcntl
import http.client
import os
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from typing import Any, TextIO

import pytest

from outcry.testing import Exchange, Refused, Running, Server

ASKS_EACH_ADDRESS = """
import os, time, urllib.request
names = ["BASE_HTTP", "BASE_HTTP_1", "BASE_HTTP_2", "BASE_HTTP_3"]
while True:
    for number, name in enumerate(names):
        try:
            url = f"{os.environ[name]}/api/v3/depth?symbol=BTCUSDT&limit={number + 1}"
            urllib.request.build_opener(urllib.request.ProxyHandler({})).open(url, timeout=60).close()
        except OSError:
            pass
    time.sleep(0.1)
"""
FREEZES_AND_WAITS = """
import sys
from outcry.testing import Server
server = Server(cluster=True)
print(server._process._child.pid, server.data / f"node-{server.cluster.freeze()}/lock", sep="\\n", flush=True)
sys.stdin.read()
"""


@pytest.fixture(scope="module")
def exchange_server() -> Iterator[Server]:
    symbols = {"SOL/USDT": {"price": 150}}
    with Server(cluster=True, shared=True, symbols=symbols, fees={"maker": 0, "taker": 0}) as server:
        yield server


@pytest.mark.parametrize(("fail", "heal"), [("kill", "restart"), ("freeze", "thaw"), ("freeze", "restart")])
def test_the_fixture_works_on_after_a_failover(exchange: Exchange, fail: str, heal: str) -> None:
    exchange.set_price("SOLUSDT", 150)
    order = exchange.order("SOLUSDT", "BUY", 140, 1)
    old = getattr(exchange.cluster, fail)()
    assert exchange.cluster.wait_for_leader() != old
    exchange.set_price("SOLUSDT", 139)
    assert exchange.balance("SOL") == 1
    assert "filled" in exchange.explain(order)
    with exchange.fault("order.place", fail=-1021, executed=False), pytest.raises(Refused, match="-1021"):
        exchange.order("SOLUSDT", "BUY", 130, 1)
    getattr(exchange.cluster, heal)(old)
    assert Running(exchange.nodes[old].http, exchange.server._token).admin("GET", "cluster")["node"] == old
    assert [request["status"] for request in exchange.requests("order.place")] == [200, 400]


def test_a_leader_dies_with_the_response_to_an_order(exchange: Exchange) -> None:
    killed: list[int] = []
    with exchange.fault("order.place", delay="20s", on_hit=lambda _: killed.append(exchange.cluster.kill())) as fault:
        with pytest.raises((OSError, http.client.HTTPException)):
            exchange.order("BTCUSDT", "BUY", 50_000, "0.1")
    assert len(fault.hits()) == len(exchange.open_orders()) == 1
    assert f"node {killed[0]} was killed" in exchange.report()


def test_an_isolated_bot_reaches_each_node_also_after_its_restart(exchange: Exchange) -> None:
    def has_used_all_addresses(skipped: int) -> bool:
        return {request["params"]["limit"] for request in exchange.requests("depth")[skipped:]} == set("1234")

    exchange.start_bot([sys.executable, "-c", ASKS_EACH_ADDRESS])
    exchange.cluster.restart(exchange.cluster.wait_for_leader())
    before = len(exchange.requests("depth"))
    exchange.wait_for(lambda: has_used_all_addresses(before), timeout=120)


def test_without_a_majority_there_is_no_leader_until_a_node_returns(exchange: Exchange) -> None:
    first = exchange.cluster.kill()
    exchange.cluster.kill()
    with pytest.raises(RuntimeError, match=r"no leader: call restart\(\)"):
        exchange.cluster.wait_for_leader()
    exchange.cluster.restart(first)
    assert exchange.order("BTCUSDT", "BUY", 50_000, "0.1")["status"] == "NEW"


def test_a_wrong_call_names_the_next_step(exchange: Exchange) -> None:
    with pytest.raises(RuntimeError, match="there is no node 4: pass a number from 1 to 3"):
        exchange.cluster.kill(4)
    with pytest.raises(RuntimeError, match="node 1 is not frozen"):
        exchange.cluster.thaw(1)
    with pytest.raises(RuntimeError, match=r"call cluster.restart\(node\)"):
        exchange.restart()
    with Server() as single, pytest.raises(RuntimeError, match="pass cluster=True"):
        single.cluster.kill()


@pytest.mark.parametrize("option", [{"market": "generated"}, {"tls": True}, {"settings": ["cluster.node=2"]}])
def test_an_option_that_needs_a_single_node_is_rejected(option: dict[str, Any]) -> None:
    with pytest.raises(ValueError, match="leave"):
        Server(cluster=True, **option)


@pytest.mark.parametrize("victim", ["test", "cluster"])
def test_a_frozen_node_does_not_outlive_a_process_that_is_killed(victim: str, tmp_path: os.PathLike[str]) -> None:
    env = {**os.environ, "TMPDIR": os.fspath(tmp_path)}
    command = [sys.executable, "-c", FREEZES_AND_WAITS]
    with subprocess.Popen(command, env=env, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as test:
        cluster = int(test.stdout.readline())
        # A node holds this lock for as long as its process exists.
        with open(test.stdout.readline().strip()) as lock:
            assert is_held(lock)
            os.kill(test.pid if victim == "test" else cluster, signal.SIGKILL)
            end = time.monotonic() + 120
            while is_held(lock):
                assert time.monotonic() < end
                time.sleep(0.05)


def is_held(lock: TextIO) -> bool:
    try:
        fcntl.flock(lock, fcntl.LOCK_EX | fcntl.LOCK_NB)
    except BlockingIOError:
        return True
    return False
