"""Tests that no state passes from one test to the next, and that a failed test leaves its evidence."""

import os
import re
import subprocess
import sys
from pathlib import Path

import pytest

from outcry.testing import Server


def state(exchange):
    return {
        "symbols": exchange._public("exchangeInfo")["symbols"],
        "rules": exchange.server.admin("GET", "instruments/LTCUSDT/rules"),
        "faults": exchange.server.admin("GET", "faults"),
        "bids": exchange._public("depth", symbol="LTCUSDT")["bids"],
    }


def history(exchange):
    candles = exchange._public("klines", symbol="LTCUSDT", interval="1d")
    crashes = [it for it in candles if float(it[3]) < 1]
    return exchange.price("LTCUSDT"), exchange._public("trades", symbol="LTCUSDT"), crashes


def change_everything(exchange):
    exchange.set_price("LTCUSDT", "0.5")
    exchange.set_filters("LTCUSDT", tick_size="0.1")
    exchange.halt("ETHUSDT")
    exchange.delist("BNBUSDT")
    exchange.fault("*", fail="busy", executed=False, required=False)


def test_the_next_exchange_has_a_new_market_at_the_same_address():
    with Server() as server:
        address = server.http
        with server.exchange() as first:
            before = state(first), history(first)
            change_everything(first)
            server.account().order("LTCUSDT", "BUY", "0.4", 100)
        assert first.balance("BTC") == 10, "results can be read after the block"
        with server.exchange() as second:
            assert (state(second), history(second), server.http) == (*before, address)
        with pytest.raises(RuntimeError, match="shared=True"):
            first.balance("BTC")


def test_a_market_that_was_set_up_beforehand_is_kept_and_its_symbols_are_restored():
    with Server() as server:
        maker = server.account()
        with server.exchange() as first:
            before = state(first)
            change_everything(first)
        with server.exchange() as second:
            assert state(second) == before
            maker.order("LTCUSDT", "SELL", 1, 10)
            assert second.order("LTCUSDT", "BUY", 1, 10)["status"] == "FILLED"


def run_pytest(folder, source):
    (folder / "tmp").mkdir()
    (folder / "test_inner.py").write_text(source)
    env = {**os.environ, "TMPDIR": str(folder / "tmp")}
    done = subprocess.run([sys.executable, "-m", "pytest", "-q"], cwd=folder, env=env, capture_output=True, text=True)
    return done.stdout, list((folder / "tmp").glob("outcry-*"))


FIXTURES = """
import pytest

@pytest.fixture(scope="class")
def maker(exchange_server):
    return exchange_server.account()

@pytest.fixture
def seller(exchange_server):
    return exchange_server.account()

def test_without_an_exchange(exchange_server):
    exchange_server.admin("PUT", "instruments/LTCUSDT/status", {"status": "HALT"})

@pytest.mark.parametrize("price", [90, 91])
def test_with_an_earlier_fixture(seller, exchange, price):
    assert exchange.price("LTCUSDT") == 100
    seller.order("LTCUSDT", "SELL", price, 1)
    assert exchange.order("LTCUSDT", "BUY", price, 1)["status"] == "FILLED"

class TestWithOneMaker:
    @pytest.mark.parametrize("last, price", [(100, 80), (80, 81)])
    def test_the_market_lives_as_long_as_the_maker(self, exchange, maker, last, price):
        assert exchange.price("LTCUSDT") == last
        maker.order("LTCUSDT", "SELL", price, 1)
        exchange.bid("LTCUSDT", price, 1)

def test_afterwards(exchange):
    assert exchange.price("LTCUSDT") == 100

@pytest.mark.xfail(strict=True)
def test_an_expected_failure(exchange):
    exchange.fault("query", fail="busy")
    assert False
"""


def test_fixtures_of_the_server_keep_working_and_passed_tests_leave_nothing(tmp_path):
    output, left = run_pytest(tmp_path, FIXTURES)
    assert "6 passed, 1 xfailed in" in output, output
    assert left == []


FAILURES = """
import contextlib

def test_fails(exchange):
    exchange.order("LTCUSDT", "BUY", 90, 1)
    with contextlib.suppress(Exception):
        exchange.order("LTCUSDT", "BUY", "90.001", 1)
    exchange.fault("order.cancel", fail="busy", executed=False)
    assert exchange.fills("LTCUSDT")

def test_has_a_rule_that_never_hits(exchange):
    exchange.fault("order.status", fail="busy")

def test_passes(exchange):
    assert exchange.orders("LTCUSDT") == []
"""


def test_a_failed_test_prints_rejections_and_orders_and_keeps_its_data(tmp_path):
    output, left = run_pytest(tmp_path, FAILURES)
    assert "2 failed, 1 passed in" in output, output
    for expected in ["price=90.001", "Filter failure: PRICE_FILTER", "why it was not filled", "never hit"]:
        assert expected in output
    kept = [Path(it) for it in re.findall(r"the data folder is kept: (\S+)", output)]
    assert sorted(it.parent for it in kept) == sorted(left) and len(left) == 2
    explain = [sys.executable, "-m", "outcry", "explain", kept[0], "1"]
    assert "LTCUSDT" in subprocess.run(explain, capture_output=True, text=True, check=True).stdout
