"""A position with isolated margin, and its liquidation."""

import pytest
from checks import Rounded, assert_fields, rejected


@pytest.fixture
def trader(trader):
    assert_fields(trader.call("set_margin_type", marginType="ISOLATED"), code=200, msg="success")
    return trader


@pytest.fixture
def long_10(trader, counterparty):
    trader.open_at_100(counterparty, "BUY", "10")


def test_the_initial_margin_moves_to_the_position_and_pays_the_fee(trader, long_10):
    position = trader.position()
    assert_fields(position, isolatedWallet="49.5", isolatedMargin="49.5", liquidationPrice=Rounded("95.52763819"))
    assert_fields(trader.wallet(), balance="999.5", crossWalletBalance="950", availableBalance="950")


def test_the_margin_of_a_position_cannot_be_released(trader, long_10):
    with rejected(-4048):
        trader.call("set_margin_type", marginType="CROSSED")
    with rejected(-5013):
        trader.transfer("UMFUTURE_MAIN", "950.01")
    assert_fields(trader.wallet(), balance="999.5", crossWalletBalance="950")


def test_added_margin_lowers_the_price_at_which_a_position_is_liquidated(contract, trader, counterparty, long_10):
    trader.call("change_margin", amount="10.5", type=1)
    assert_fields(trader.position(), isolatedWallet="60", liquidationPrice=Rounded("94.47236181"))

    trader.limit("SELL", "1", "110")
    contract.set_mark("94.48")
    counterparty.limit("BUY", "10", "94.3")
    contract.wait_for_periodic_updates()
    assert_fields(trader.position(), positionAmt="10", isolatedMargin="4.8", maintMargin="4.724")

    contract.set_mark("94.47")
    assert trader.positions() == []
    assert trader.call("open_orders") == []
    [order] = trader.call("force_orders")
    assert_fields(order, side="SELL", timeInForce="IOC", status="FILLED", price="94", avgPrice="94.3", executedQty="10")
    assert order["clientOrderId"].startswith("autoclose-")
    assert_fields(trader.call("trades")[-1], realizedPnl="-57", commission="0")

    # The insurance fund gets the rest of the margin, and the cross wallet is untouched.
    assert trader.income("INSURANCE_CLEAR") == -3
    assert_fields(trader.wallet(), balance="939.5")


def test_a_fill_above_the_mark_price_also_moves_its_open_loss(trader, counterparty):
    counterparty.limit("SELL", "10", "101")
    trader.market("BUY", "10")
    # Margin of 50.5, plus open loss of 10, minus a fee of 0.505.
    assert_fields(trader.position(), isolatedWallet="59.995", isolatedMargin="49.995")
