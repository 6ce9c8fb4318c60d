"""Invalid requests get Binance's error codes."""

import pytest
from checks import assert_fields, rejected

UNKNOWN_ID = 999999999999

CASES = {
    "unknown_symbol": (-1121, lambda trader: trader.call("depth", symbol="NOSUCHUSDT")),
    "price_too_precise": (-1111, lambda trader: trader.limit("BUY", "1", "99.005")),
    "notional_below_5": (-4164, lambda trader: trader.limit("BUY", "0.01", "99")),
    "bid_above_105": (-4016, lambda trader: trader.limit("BUY", "1", "105.01")),
    "ask_below_95": (-4024, lambda trader: trader.limit("SELL", "1", "94.99")),
    "margin_of_1005": (-2019, lambda trader: trader.limit("BUY", "201", "100")),
    "margin_of_624_and_open_loss_of_480": (-2019, lambda trader: trader.limit("BUY", "120", "104")),
    "reduce_only_without_position": (-2022, lambda trader: trader.limit("SELL", "1", "102", reduceOnly="true")),
    "post_only_would_take": (-5022, lambda trader: trader.limit("BUY", "1", "101", timeInForce="GTX")),
    "fill_or_kill_would_not_fill": (-5021, lambda trader: trader.limit("BUY", "2", "101", timeInForce="FOK")),
    "position_side_in_one_way_mode": (-4061, lambda trader: trader.limit("BUY", "1", "99", positionSide="LONG")),
    "stop_on_the_order_route": (
        -4120,
        lambda trader: trader.account.order(side="SELL", type="STOP_MARKET", quantity="1", stopPrice="90"),
    ),
    "cancel_of_unknown_order": (-2011, lambda trader: trader.call("cancel", orderId=UNKNOWN_ID)),
    "query_of_unknown_order": (-2013, lambda trader: trader.call("query", orderId=UNKNOWN_ID)),
    "leverage_above_75": (-4028, lambda trader: trader.call("set_leverage", leverage=76)),
    "unchanged_margin_type": (-4046, lambda trader: trader.call("set_margin_type", marginType="CROSSED")),
    "unchanged_position_mode": (-4059, lambda trader: trader.call("set_position_mode", dualSidePosition="false")),
}

MESSAGES = {
    -1121: "Invalid symbol.",
    -2011: "Unknown order sent.",
    -2013: "Order does not exist.",
    -2019: "Margin is insufficient.",
    -2022: "ReduceOnly Order is rejected.",
    -4046: "No need to change margin type.",
}


@pytest.mark.parametrize(("code", "send"), CASES.values(), ids=CASES.keys())
def test_an_invalid_request_is_rejected_without_effect(trader, counterparty, code, send):
    counterparty.limit("SELL", "1", "101")
    with rejected(code, MESSAGES.get(code)):
        send(trader)

    assert trader.call("all_orders") == []
    # This order needs exactly the whole wallet.
    trader.limit("BUY", "200", "100")
    assert_fields(trader.call("account"), availableBalance="0")


def test_an_order_above_the_limit_of_the_leverage_is_rejected(trader):
    assert_fields(trader.call("set_leverage", leverage=75), maxNotionalValue="10000")
    with rejected(-2027):
        trader.limit("BUY", "101", "100")
