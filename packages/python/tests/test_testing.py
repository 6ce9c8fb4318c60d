"""Tests of `outcry.testing` against a real exchange."""

from decimal import Decimal

import pytest

from outcry.testing import Refused, Server


def test_a_bot_buys_what_somebody_sells(exchange):
    exchange.ask("BTCUSDT", price="60000", quantity="1")
    exchange.order("BTCUSDT", "BUY", price="60000.5", quantity="1")
    (fill,) = exchange.fills("BTCUSDT")
    assert Decimal(fill["price"]) == 60000
    assert exchange.balance("BTC") == 11 - Decimal(fill["commission"])
    assert exchange.balance("USDT") == 940_000


def test_the_next_test_finds_an_empty_book_and_a_fresh_account(exchange):
    assert exchange.balance("BTC") == 10
    assert exchange.orders("BTCUSDT") == []
    order = exchange.order("BTCUSDT", "BUY", price="60000.5", quantity="1")
    assert order["status"] == "NEW"


def test_a_halted_symbol_rejects_orders_and_trades_again_afterwards(exchange):
    exchange.halt("LTCUSDT")
    exchange.halt("LTCUSDT")
    with pytest.raises(Refused) as refused:
        exchange.order("LTCUSDT", "BUY", price=90, quantity=1)
    assert refused.value.code == -1013
    exchange.resume("LTCUSDT")
    exchange.order("LTCUSDT", "BUY", price=90, quantity=1)
    assert exchange.cancel() == 1


def test_a_rejection_is_kept_with_its_reason(exchange):
    with pytest.raises(Refused):
        exchange.order("LTCUSDT", "BUY", price=90, quantity=10_000_000)
    (refusal,) = exchange.refusals()
    assert (refusal["asked"]["symbol"], refusal["code"] < 0) == ("LTCUSDT", True)


def test_floats_are_rejected(exchange):
    with pytest.raises(TypeError, match="not exact"):
        exchange.order("LTCUSDT", "BUY", price=90.1, quantity=1)


def test_an_amount_may_have_an_exponent():
    symbols = {"TINY/USDT": {"price": "1e-3", "tick_size": "1E-6", "min_notional": ".5"}}
    with Server(symbols=symbols, fees={"taker": "2e-3"}) as server, server.exchange({"USDT": "1.5e+3"}) as exchange:
        assert (exchange.price("TINYUSDT"), exchange.balance("USDT")) == (Decimal("0.001"), 1500)
        order = exchange.order("TINYUSDT", "BUY", price="9.99e-4", quantity="1e4")
        assert (order["price"], order["origQty"]) == ("0.00099900", "10000.00000000")


def test_the_report_keeps_the_requests_after_close(exchange):
    exchange.order("LTCUSDT", "BUY", price=90, quantity=1)
    exchange.close()
    assert "requests: 1 order.place" in exchange.report()


def test_deposits_and_withdrawals_change_the_balance(exchange):
    exchange.deposit("BTC", "0.5")
    exchange.withdraw("USDT", 1_000_000)
    assert (exchange.balance("BTC"), exchange.balance("USDT")) == (Decimal("10.5"), 0)


def test_a_checkpoint_restores_balances_and_orders(exchange):
    exchange.order("LTCUSDT", "BUY", price=90, quantity=2)
    exchange.checkpoint()
    exchange.others.order("LTCUSDT", "SELL", price=90, quantity=1)
    exchange.withdraw("BTC", 3)
    exchange.revert()
    assert (exchange.balance("BTC"), exchange.balance("LTC")) == (10, 1000)
    *_, order = exchange.orders("LTCUSDT")
    assert (order["status"], Decimal(order["origQty"])) == ("NEW", 2)


def test_one_server_keeps_running_through_many_tests(exchange_server):
    for _ in range(30):
        with exchange_server.exchange({"USDT": 100}) as exchange:
            exchange.order("LTCUSDT", "BUY", price=90, quantity=1)
    assert exchange_server.admin("GET", "state")["isRunning"]


def test_a_server_that_cannot_start_says_why():
    with pytest.raises(RuntimeError, match="server.sockets_max"):
        Server(settings=["server.sockets_max=many"])


def test_nothing_is_left_behind():
    server = Server()
    folder = server.data.parent
    server.stop()
    server.stop()
    assert not folder.exists()


def test_bid_and_ask_trade_with_each_other():
    with Server() as server, server.exchange() as exchange:
        exchange.bid("BTCUSDT", price="54000", quantity="5")
        assert exchange.ask("BTCUSDT", price="54000", quantity="2")["status"] == "FILLED"
