"""Stops, take-profits and trailing stops on a long position of 10 at 100."""

import pytest
from checks import assert_fields, rejected


@pytest.fixture
def trader(trader, counterparty):
    trader.open_at_100(counterparty, "BUY", "10")
    return trader


@pytest.fixture
def stop(trader):
    return trader.conditional("SELL", "STOP_MARKET", quantity="10", triggerPrice="97", reduceOnly="true")


@pytest.fixture
def take_profit(trader):
    return trader.conditional("SELL", "TAKE_PROFIT_MARKET", triggerPrice="110", closePosition="true")


@pytest.fixture
def closing_ask(trader, stop, take_profit):
    return trader.limit("SELL", "10", "108", reduceOnly="true")


def test_a_stop_that_would_trigger_at_once_is_rejected(trader):
    with rejected(-2021):
        trader.conditional("SELL", "STOP_MARKET", quantity="10", triggerPrice="101")
    assert trader.call("open_algos") == []


def test_conditional_orders_are_listed_separately_and_need_no_margin(trader, stop, take_profit):
    assert_fields(stop, algoStatus="NEW", orderType="STOP_MARKET", triggerPrice="97", workingType="MARK_PRICE")
    third = trader.conditional("BUY", "STOP", quantity="1", triggerPrice="120", price="121")
    assert_fields(trader.call("cancel_algo", algoId=third["algoId"]), algoId=third["algoId"], msg="success")
    assert len(trader.call("open_algos")) == 2
    assert trader.call("open_orders") == []
    assert_fields(trader.call("account"), totalOpenOrderInitialMargin="0")


def test_only_a_trailing_stop_has_an_activation_price_and_a_callback_rate(trader, stop, take_profit):
    trailing = trader.conditional("SELL", "TRAILING_STOP_MARKET", quantity="1", activatePrice="105", callbackRate="1")
    assert_fields(trailing, activatePrice="105", callbackRate="1")
    for response in [stop, take_profit, trader.call("query_algo", algoId=stop["algoId"])]:
        assert not {"activatePrice", "callbackRate"} & response.keys()


def test_a_reduce_only_order_behind_one_that_covers_the_position_is_rejected(trader, closing_ask):
    with rejected(-4118):
        trader.limit("SELL", "1", "109", reduceOnly="true")


def test_the_mark_price_triggers_a_stop_and_the_other_closing_orders_expire(
    contract, trader, counterparty, stop, take_profit, closing_ask
):
    # A trade below the trigger price does not count.
    contract.set_mark("97.01")
    counterparty.limit("BUY", "11", "96.5")
    contract.new_account().limit("SELL", "1", "96.5")
    assert_fields(trader.call("query_algo", algoId=stop["algoId"]), algoStatus="NEW")

    contract.set_mark("97")
    triggered = trader.call("query_algo", algoId=stop["algoId"])
    assert_fields(triggered, algoStatus="FINISHED")
    order = trader.call("query", orderId=int(triggered["actualOrderId"]))
    assert_fields(order, status="FILLED", avgPrice="96.5", executedQty="10", reduceOnly=True)
    assert trader.positions() == []
    assert_fields(trader.wallet(), balance="964.0175")

    assert_fields(trader.call("query_algo", algoId=take_profit["algoId"]), algoStatus="EXPIRED")
    assert_fields(trader.call("query", orderId=closing_ask["orderId"]), status="EXPIRED")


def test_a_trailing_stop_triggers_one_percent_below_the_highest_price(contract, trader, counterparty):
    trader.conditional("SELL", "TRAILING_STOP_MARKET", quantity="10", callbackRate="1", reduceOnly="true")
    contract.set_mark("104")
    counterparty.limit("BUY", "10", "102.5")
    contract.set_mark("102.97")
    assert_fields(trader.position(), positionAmt="10")

    contract.set_mark("102.96")
    assert trader.positions() == []
    assert trader.income("REALIZED_PNL") == 25
