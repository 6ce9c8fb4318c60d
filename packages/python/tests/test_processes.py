"""Tests of `start_bot` and `wait_for` that run on any system. test_isolated_bots.py has the others."""

import sys

import pytest

ASKS_FOR_THE_TIME = """
import os, time, urllib.request
urllib.request.build_opener(urllib.request.ProxyHandler({})).open(os.environ["BASE_HTTP"] + "/api/v3/time")
time.sleep(600)
"""


def test_a_bot_is_awaited_and_ends_with_its_test(exchange_server):
    with exchange_server.exchange() as exchange:
        process = exchange.start_bot([sys.executable, "-c", ASKS_FOR_THE_TIME], isolate=False)
        assert exchange.wait_for(exchange.requests)[0]["method"] == "time"
    assert process.poll() is not None


def test_a_timeout_names_the_condition_and_what_the_bot_did(exchange):
    with pytest.raises(AssertionError, match=r"(?s)0.05 s passed .*open_orders.*returned \[\]\nno request has reached"):
        exchange.wait_for(lambda: exchange.open_orders(), timeout=0.05)


def test_a_bot_that_finds_an_empty_book_gets_a_hint(exchange):
    exchange.ccxt(enableRateLimit=False).fetch_order_book("BTC/USDT")
    assert "set_price()" in exchange.report()
    exchange.set_price("BTCUSDT", 60_000)
    assert "set_price()" not in exchange.report()


def test_a_failed_assertion_means_not_yet(exchange):
    results = iter([False, True])

    def condition():
        assert next(results)
        return "done"

    assert exchange.wait_for(condition) == "done"


def test_a_bot_that_fails_ends_the_wait_and_its_output_stays_text(exchange):
    exchange.start_bot([sys.executable, "-c", r"raise SystemExit('no \x1b[2J key')"], isolate=False)
    with pytest.raises(AssertionError, match=r"(?s)exited with an error.*status 1, and printed:\n  no \\x1b\[2J key"):
        exchange.wait_for(exchange.open_orders, timeout=600)
