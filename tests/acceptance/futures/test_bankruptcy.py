"""A short position with cross margin loses its whole wallet."""

import pytest
from checks import Rounded, assert_fields, rejected
from contract import SYMBOL


@pytest.fixture
def trader(new_trader, counterparty):
    trader = new_trader(futures=100)
    trader.open_at_100(counterparty, "SELL", "10")
    return trader


def test_an_operator_cannot_withdraw_the_margin_of_a_position(contract, trader):
    with rejected(-1000):
        contract.admin.call("POST", "withdrawals", {"account": trader.account.name, "asset": "USDT.F", "amount": "50"})
    assert_fields(trader.wallet(), balance="99.5")


def test_a_price_gap_over_an_empty_book_closes_at_the_bankruptcy_price(contract, trader, counterparty):
    assert_fields(trader.position(), liquidationPrice=Rounded("109.40298507"))

    # With no balance available, only a closing order is accepted.
    contract.set_mark("105")
    with rejected(-2019):
        trader.limit("SELL", "1", "106")
    assert_fields(trader.limit("BUY", "10", "100"), status="NEW")

    contract.set_mark("120")
    assert trader.positions() == []
    assert_fields(trader.wallet(), balance="0")
    assert_fields(trader.call("trades")[-1], side="BUY", price="109.95", qty="10", realizedPnl="-99.5")
    opposite = counterparty.rest.call("GET", "/fapi/v2/positionRisk", symbol=SYMBOL)[0]
    assert_fields(opposite, positionAmt="10", unRealizedProfit="200", leverage="20", marginType="cross")
