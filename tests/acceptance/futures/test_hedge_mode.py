"""A long and a short position in the same contract."""

import pytest
from checks import assert_fields, rejected


@pytest.fixture
def trader(trader, contract, counterparty):
    assert_fields(trader.call("set_position_mode", dualSidePosition="true"), code=200)
    trader.open_at_100(counterparty, "BUY", "2", positionSide="LONG")
    trader.open_at_100(counterparty, "SELL", "1", positionSide="SHORT")
    contract.set_mark("103")
    return trader


def test_each_side_has_its_own_position(trader):
    long, short = sorted(trader.positions(), key=lambda position: position["positionSide"])
    assert_fields(long, positionSide="LONG", positionAmt="2", unRealizedProfit="6")
    assert_fields(short, positionSide="SHORT", positionAmt="-1", unRealizedProfit="-3")


def test_an_order_must_name_its_position_side(trader):
    with rejected(-4061):
        trader.limit("BUY", "1", "99")


def test_the_mode_cannot_change_while_positions_are_open(trader):
    with rejected(-4068):
        trader.call("set_position_mode", dualSidePosition="false")
    assert_fields(trader.call("position_mode"), dualSidePosition=True)


def test_closing_the_long_position_leaves_the_short_one(trader, counterparty):
    counterparty.limit("BUY", "2", "103")
    trader.market("SELL", "2", positionSide="LONG")
    assert_fields(trader.position(), positionSide="SHORT", positionAmt="-1")
    assert trader.income("REALIZED_PNL") == 6
