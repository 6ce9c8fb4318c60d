"""Modified orders, batches and the countdown that cancels all orders."""

from checks import assert_fields, rejected
from contract import SYMBOL
from support.wait import until

BID = {"symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "97"}


def test_a_modified_order_keeps_its_id_and_changes_its_margin(trader):
    order_id = trader.limit("BUY", "2", "98")["orderId"]
    modified = trader.call("modify", orderId=order_id, side="BUY", quantity="4", price="99")
    assert_fields(modified, orderId=order_id, price="99", origQty="4")
    assert_fields(trader.call("account"), totalOpenOrderInitialMargin="19.8")
    with rejected(-5027):
        trader.call("modify", orderId=order_id, side="BUY", quantity="4", price="99")
    assert len(trader.call("open_orders")) == 1


def test_a_batch_has_one_result_for_each_order(trader):
    accepted, too_small = trader.call("batch", batchOrders=[BID.copy(), BID | {"quantity": "0.01"}])
    assert_fields(accepted, status="NEW", price="97")
    assert_fields(too_small, code=-4164)
    assert len(trader.call("open_orders")) == 1


def test_the_countdown_cancels_all_orders_when_it_ends(trader):
    order_id = trader.limit("BUY", "2", "98")["orderId"]
    trader.call("modify", orderId=order_id, side="BUY", quantity="4", price="99")
    [newest] = trader.call("batch", batchOrders=[BID.copy()])
    trader.call("countdown", countdownTime=3_600_000)
    assert len(trader.call("open_orders")) == 2

    trader.call("countdown", countdownTime=1000)
    until(lambda: not trader.call("open_orders"), "the countdown to cancel the orders")
    assert trader.call("query", orderId=order_id)["updateTime"] >= newest["updateTime"] + 1000
