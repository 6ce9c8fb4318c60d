"""Market data and user data streams. Subscribing takes seconds, so each test checks several events."""

from contextlib import AsyncExitStack
from decimal import Decimal

import pytest
from checks import assert_fields, levels
from contract import SYMBOL
from support.wait import until_async


@pytest.fixture
def trader(new_trader):
    return new_trader(futures=100)


@pytest.fixture
def events(run, contract, trader):
    # The streams must not carry the last changes of an earlier test.
    contract.wait_for_periodic_updates()
    subscription = AsyncExitStack()
    yield run(subscription.enter_async_context(trader.subscribe()))
    run(subscription.aclose())


@pytest.fixture
def wait_for(run, events):
    """Returns the first event of a type that matches a condition."""

    def wait(kind, matches=lambda event: True):
        found = until_async(lambda: [event for event in events if event["e"] == kind and matches(event)], kind)
        return run(found)[0]

    return wait


def test_changes_of_mark_price_and_leverage_are_published(contract, trader, wait_for):
    contract.set_mark("101")
    assert_fields(wait_for("markPriceUpdate", lambda event: Decimal(event["p"]) == 101), s=SYMBOL, i="101", r="0")
    trader.call("set_leverage", leverage=25)
    assert_fields(wait_for("ACCOUNT_CONFIG_UPDATE")["ac"], s=SYMBOL, l=25)


def test_a_fill_is_published_as_user_data_and_market_data(trader, counterparty, events, wait_for):
    counterparty.limit("SELL", "12", "100")
    wait_for("depthUpdate", lambda event: levels(event["a"]) == [(100, 12)])
    trader.market("BUY", "10")

    fill = wait_for("ORDER_TRADE_UPDATE", lambda event: event["o"]["x"] == "TRADE")["o"]
    assert_fields(fill, s=SYMBOL, X="FILLED", l="10", L="100", ap="100", n="0.5", N="USDT", rp="0", m=False, ps="BOTH")
    update = wait_for("ACCOUNT_UPDATE")["a"]
    assert_fields(update, m="ORDER")
    assert_fields(update["B"][0], a="USDT", wb="99.5", cw="99.5", bc="0")
    assert_fields(update["P"][0], s=SYMBOL, pa="10", ep="100", bep="100.05", mt="cross", ps="BOTH")
    user_data = [event for event in events if event["e"] in ("ORDER_TRADE_UPDATE", "ACCOUNT_UPDATE")]
    assert [event["o"]["x"] if "o" in event else event["e"] for event in user_data] == [
        "NEW",
        "ACCOUNT_UPDATE",
        "TRADE",
    ]

    assert_fields(wait_for("aggTrade"), s=SYMBOL, p="100", q="10", m=False)
    wait_for("depthUpdate", lambda event: levels(event["a"]) == [(100, 2)])
    depth = [event for event in events if event["e"] == "depthUpdate"]
    assert [event["pu"] for event in depth[1:]] == [event["u"] for event in depth[:-1]]


def test_funding_and_liquidation_are_published(contract, trader, counterparty, wait_for):
    trader.call("set_leverage", leverage=25)
    trader.open_at_100(counterparty, "BUY", "10")
    contract.pay_funding("-0.001")
    funding = wait_for("ACCOUNT_UPDATE", lambda event: event["a"]["m"] == "FUNDING_FEE")["a"]
    assert_fields(funding["B"][0], wb="100.5", bc="1")
    assert not funding.get("P"), "funding with cross margin names no position"

    counterparty.limit("BUY", "10", "92")
    contract.set_mark("90")
    fill = wait_for(
        "ORDER_TRADE_UPDATE", lambda event: event["o"]["c"].startswith("autoclose-") and event["o"]["X"] == "FILLED"
    )
    assert_fields(fill["o"], o="LIQUIDATION", f="IOC", x="TRADE", p="89.95", L="92", rp="-80", n="0")
    assert_fields(wait_for("forceOrder")["o"], s=SYMBOL, S="SELL", q="10", ap="92", X="FILLED")
    # The liquidation fee is 11.5.
    after_fee = wait_for("ACCOUNT_UPDATE", lambda event: event["a"]["m"] == "INSURANCE_CLEAR")["a"]
    assert_fields(after_fee["B"][0], wb="9")
    assert_fields(trader.limit("BUY", "1", "90"), status="NEW")


def test_a_triggered_stop_names_the_order_that_it_placed(contract, trader, wait_for):
    contract.set_mark("90")
    stop = trader.conditional("BUY", "STOP", quantity="1", triggerPrice="91", price="90")
    contract.set_mark("91")
    accepted = wait_for("ALGO_UPDATE", lambda event: event["o"]["X"] == "NEW")["o"]
    assert_fields(accepted, aid=stop["algoId"], o="STOP", tp="91")
    triggered = wait_for("ALGO_UPDATE", lambda event: event["o"]["X"] == "TRIGGERED")["o"]
    order = wait_for("ORDER_TRADE_UPDATE", lambda event: str(event["o"]["i"]) == triggered["ai"])["o"]
    assert_fields(order, X="NEW", p="90", q="1")
