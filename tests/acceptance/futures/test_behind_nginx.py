"""Unmodified clients get their order reports through the manual's nginx, in front of three nodes."""

import asyncio
import re
import shlex
import subprocess

import ccxt.pro
import pytest
from ccxt_client import PAIR, connect
from support.commands import background
from support.nginx import balancer_of_the_manual, nginx
from support.wait import until


@pytest.fixture(scope="module")
def env(binary, tmp_path_factory):
    folder = tmp_path_factory.mktemp("cluster")
    log = folder / "log"
    command = [binary, "cluster", "--demo", "--listen=0", "--data", folder / "data"]
    command += [f"--set=data.runtime_directory={folder}", "--set=cluster.election_timeout_ms=5000"]
    with log.open("w") as out, background(command, stdout=out, stderr=subprocess.STDOUT) as process:
        try:
            until(lambda: "Ctrl-C" in log.read_text(), "the cluster")
            env = dict(word.split("=", 1) for word in shlex.split((folder / "data/demo.env").read_text()))
            urls = re.findall(r"node \d +(\S+) +process", log.read_text())
            with nginx(folder, balancer_of_the_manual(urls)) as url:
                node, proxy = (address.removeprefix("http") for address in (env["BASE_HTTP"], url))
                yield {name: value.replace(node, proxy) for name, value in env.items()}
        finally:
            process.terminate()
            process.wait()


@pytest.mark.parametrize(("library", "pair"), [(ccxt.pro.binanceusdm, PAIR), (ccxt.pro.binance, "LTC/USDT")])
def test_a_user_stream_reports_orders(run, env, contract, library, pair):
    async def first_report(client):
        try:
            await client.load_markets()
            watch = asyncio.create_task(client.watch_orders(pair))
            # ccxt does not say when its subscription is ready.
            while not watch.done():
                await client.create_order(pair, "limit", "buy", 1, 90, {"timeInForce": "IOC"})
                await asyncio.wait([watch], timeout=0.5)
            return watch.result()[0]
        finally:
            await client.close()

    account = contract.new_account(futures=1000, spot=1000)
    assert run(first_report(connect(library, env, account)))["price"] == 90
