"""Further tests of the example market maker. test_market_maker.py runs them with the fixtures of the Python package."""

import json
import sys
from decimal import Decimal

import pytest

SECONDS = 60


def start(exchange, folder, symbol, price):
    exchange.set_price(symbol, price)
    variables = {"BOT_DIR": str(folder), "SYMBOL": symbol}
    bot = exchange.start_bot([sys.executable, "clients/examples/market_maker.py"], env=variables)
    exchange.wait_for(lambda: len(exchange.open_orders(symbol)) == 2, timeout=SECONDS)
    return bot


def quotes(exchange, symbol):
    return {order["side"]: Decimal(order["price"]) for order in exchange.open_orders(symbol)}


def ledger(folder):
    return {asset: Decimal(change) for asset, change in json.loads((folder / "ledger.json").read_text()).items()}


def changes(exchange, before):
    return {asset: now - before[asset] for asset, now in exchange.balances().items() if now != before[asset]}


def test_a_repeated_report_counts_once_and_a_stop_leaves_no_order(exchange, tmp_path):
    before = exchange.balances()
    bot = start(exchange, tmp_path, "BTCUSDT", 60_000)
    assert quotes(exchange, "BTCUSDT") == {"BUY": 59_940, "SELL": 60_060}
    with exchange.fault("user:TRADE", repeat=True):
        exchange.fill(exchange.open_orders("BTCUSDT")[0], "0.002")
        exchange.wait_for(lambda: ledger(tmp_path) == changes(exchange, before), timeout=SECONDS)
    # Not SIGINT, which a process ignores if a shell has started its parent in the background.
    bot.terminate()
    assert bot.wait(SECONDS) == 0
    assert exchange.open_orders("BTCUSDT") == []
    assert ledger(tmp_path) == changes(exchange, before)


def test_a_lost_depth_update_leads_to_a_new_snapshot(exchange, tmp_path):
    start(exchange, tmp_path, "BTCUSDT", 60_000)
    with exchange.fault("stream:*@depth*", drop=True, times=1) as loss:
        exchange.bid("BTCUSDT", 59_000, 1)
        loss.wait(timeout=SECONDS)
    exchange.bid("BTCUSDT", 58_000, 1)
    exchange.wait_for(lambda: len(exchange.requests("depth")) > 1, timeout=SECONDS)


@pytest.mark.outcry(stocks=True)
def test_the_quotes_of_a_stock_follow_its_price(exchange, tmp_path):
    before = exchange.balances()
    start(exchange, tmp_path, "STK001", 20)
    exchange.set_price("STK001", "20.2")
    wanted = {"BUY": Decimal("20.17"), "SELL": Decimal("20.23")}
    exchange.wait_for(lambda: quotes(exchange, "STK001") == wanted, timeout=SECONDS)
    assert ledger(tmp_path) == changes(exchange, before) != {}
