"""A position with cross margin, from opening to closing. Each fixture continues from the one before it."""

from decimal import Decimal

import pytest
from checks import Rounded, assert_fields, rejected, usdt


@pytest.fixture
def trader(new_trader):
    trader = new_trader(futures=0, spot=1500)
    trader.transfer("MAIN_UMFUTURE", "1000")
    trader.call("set_leverage", leverage=10)
    return trader


@pytest.fixture
def opening_order(trader, counterparty):
    counterparty.limit("SELL", "10", "100")
    counterparty.limit("SELL", "5", "103")
    return trader.market("BUY", "15")


def test_a_market_order_fills_at_two_prices(trader, opening_order):
    order = trader.call("query", orderId=opening_order["orderId"])
    assert_fields(order, status="FILLED", executedQty="15", cumQuote="1515", avgPrice="101")
    assert_fields(order, positionSide="BOTH", reduceOnly=False)
    first, second = trader.call("trades")
    assert_fields(first, price="100", qty="10", commission="0.5", commissionAsset="USDT")
    assert_fields(first, realizedPnl="0", maker=False, buyer=True)
    assert_fields(second, price="103", qty="5", commission="0.2575", orderId=opening_order["orderId"])


def test_a_position_shows_its_prices_and_margins(trader, opening_order):
    position = trader.position()
    assert_fields(position, positionAmt="15", entryPrice="101", breakEvenPrice="101.0505", markPrice="100")
    assert_fields(position, unRealizedProfit="-15", notional="1500", initialMargin="150", maintMargin="7.5")
    assert_fields(position, liquidationPrice=Rounded("34.55661642"))
    account = trader.call("account")
    assert_fields(account, totalWalletBalance="999.2425", totalUnrealizedProfit="-15", totalMarginBalance="984.2425")
    assert_fields(account, totalMaintMargin="7.5", availableBalance="834.2425")


@pytest.fixture
def mark_at_102(contract, opening_order):
    contract.set_mark("102")


def test_profit_and_margins_follow_the_mark_price(trader, mark_at_102):
    assert_fields(trader.call("mark_price"), markPrice="102", indexPrice="102")
    position = trader.position()
    assert_fields(position, unRealizedProfit="15", notional="1530", initialMargin="153", maintMargin="7.65")
    assert_fields(position, liquidationPrice=Rounded("34.55661642"))


def test_only_an_order_that_increases_the_position_needs_margin(trader, mark_at_102):
    bid = trader.limit("BUY", "5", "98")
    assert_fields(bid, status="NEW")
    trader.limit("SELL", "5", "110")
    account = trader.call("account")
    assert_fields(account, totalPositionInitialMargin="153", totalOpenOrderInitialMargin="49")
    assert_fields(account, availableBalance="812.2425")

    assert_fields(trader.call("cancel", orderId=bid["orderId"]), status="CANCELED")
    assert len(trader.call("open_orders")) == 1
    assert_fields(trader.call("cancel_all"), code=200)
    assert_fields(trader.call("account"), totalOpenOrderInitialMargin="0", availableBalance="861.2425")


@pytest.fixture
def reducing_order(trader, counterparty, mark_at_102):
    order = trader.limit("SELL", "6", "104", timeInForce="GTX", reduceOnly="true")
    counterparty.limit("BUY", "6", "104")
    return order


def test_a_post_only_reduce_only_order_realizes_profit_as_maker(trader, reducing_order):
    assert_fields(reducing_order, timeInForce="GTX", type="LIMIT", reduceOnly=True)
    assert_fields(trader.call("trades")[-1], realizedPnl="18", commission="0.1248", maker=True)
    assert_fields(trader.position(), positionAmt="9", entryPrice="101")
    assert_fields(trader.wallet(), balance="1017.1177")


@pytest.fixture
def funding_paid(contract, reducing_order):
    contract.pay_funding("0.0001")


def test_a_long_position_pays_a_positive_funding_rate(trader, funding_paid):
    assert_fields(trader.wallet(), balance="1017.0259")
    assert trader.income("FUNDING_FEE") == Decimal("-0.0918")
    assert_fields(trader.call("funding_rate")[-1], fundingRate="0.0001", markPrice="102")


@pytest.fixture
def position_reversed(trader, counterparty, funding_paid):
    counterparty.limit("BUY", "12", "100")
    trader.market("SELL", "12")


def test_one_order_turns_a_long_position_into_a_short_one(trader, position_reversed):
    assert_fields(trader.call("trades")[-1], qty="12", realizedPnl="-9", commission="0.6")
    assert_fields(trader.position(), positionAmt="-3", entryPrice="100", notional="-306", unRealizedProfit="-6")
    assert_fields(trader.wallet(), balance="1007.4259")


@pytest.fixture
def closing_order(trader, counterparty, position_reversed):
    counterparty.limit("SELL", "5", "99")
    return trader.market("BUY", "5", reduceOnly="true")


def test_a_reduce_only_order_larger_than_the_position_only_closes_it(trader, closing_order):
    assert_fields(closing_order, status="FILLED", executedQty="3")
    assert trader.positions() == []
    assert_fields(trader.wallet(), balance="1010.2774")


def test_income_adds_up_to_the_wallet_and_the_counterparty_pays_the_profit(trader, counterparty, closing_order):
    assert trader.income("TRANSFER") == 1000
    assert trader.income("REALIZED_PNL") == 12
    assert trader.income("COMMISSION") == Decimal("-1.6308")
    assert trader.income("FUNDING_FEE") == Decimal("-0.0918")
    assert_fields(usdt(counterparty.rest.call("GET", "/fapi/v3/balance")), balance="999987.1774")


def test_the_whole_wallet_and_no_more_can_move_back_to_spot(trader, closing_order):
    with rejected(-5013):
        trader.transfer("UMFUTURE_MAIN", "1010.2775")
    trader.transfer("UMFUTURE_MAIN", "1010.2774")
    assert_fields(trader.wallet(), balance="0")
