"""What Binance rejects and sends, and the incidents that can be rehearsed."""

import json
from decimal import Decimal

import ccxt
import pytest
from ccxt_client import connect
from contract import ADMIN_SYMBOL, SYMBOL, Contract
from support.exchange import demo
from support.rest import now_ms
from user import User

BOTH_SIDES = pytest.mark.parametrize(("sign", "closing"), [(1, "SELL"), (-1, "BUY")])


@BOTH_SIDES
@pytest.mark.parametrize("is_hedged", [False, True])
def test_orders_that_are_tied_to_a_position(book, user, sign, closing, is_hedged):
    user.call("POST", "positionSide/dual", dualSidePosition=str(is_hedged))
    side = {"positionSide": "LONG" if sign > 0 else "SHORT"} if is_hedged else {}
    tied = {"triggerPrice": 100 - 3 * sign, "quantity": 5, "timeInForce": "GTE_GTC", **side}
    assert user.algo(closing, "STOP_MARKET", **tied) == -4509
    user.give(5 * sign)
    assert user.algo(closing, "STOP_MARKET", **tied)["timeInForce"] == "GTE_GTC"
    for kind, trigger in [("STOP_MARKET", 100 - 4 * sign), ("TAKE_PROFIT_MARKET", 100 + 4 * sign)]:
        assert user.algo(closing, kind, triggerPrice=trigger, closePosition="true", **side)["algoStatus"] == "NEW"
        assert user.algo(closing, kind, triggerPrice=trigger + 1, closePosition="true", **side) == -4130
    user.order(closing, 5, **side)
    assert [it["algoStatus"] for it in user.call("GET", "allAlgoOrders")] == ["EXPIRED"] * 3


@BOTH_SIDES
@pytest.mark.parametrize("margin", ["CROSSED", "ISOLATED"])
def test_a_reversal_needs_the_margin_of_the_new_position(contract, book, sign, closing, margin):
    user = User(contract, 101)
    user.give(10 * sign, leverage=10, marginType=margin)
    book.quote(100 - 8 * sign)
    batch = [{"symbol": SYMBOL, "side": closing, "type": "MARKET", "quantity": it} for it in ["20", "13", "11"]]
    results = user.call("POST", "batchOrders", batchOrders=json.dumps(batch))
    assert ([it.get("code") for it in results], user.size()) == ([-2019, -2019, None], -sign)


@BOTH_SIDES
def test_price_protection_and_the_band_stop_orders_after_a_jump_of_the_mark(contract, book, user, sign, closing):
    user.give(5 * sign)
    user.order(closing, 1)
    user.algo(closing, "TAKE_PROFIT_MARKET", triggerPrice=100 + 2 * sign, closePosition="true", priceProtect="true")
    contract.set_mark(str(100 + 10 * sign))
    assert (user.order(closing, 1), len(user.call("GET", "openAlgoOrders"))) == (-4131, 1)
    contract.set_mark(str(100 + 3 * sign))
    assert user.size() == 0


def test_prices_from_the_book_and_modifications(book, user):
    until = now_ms() // 1000 * 1000 + 3_600_000
    order = user.order("BUY", 1, priceMatch="QUEUE_5", timeInForce="GTD", goodTillDate=until + 999)
    assert (Decimal(order["price"]), order["timeInForce"], order["goodTillDate"]) == (Decimal("99.95"), "GTD", until)
    assert user.order("BUY", 1, priceMatch="QUEUE_10") == -5041
    assert user.order("BUY", 1, price=99, timeInForce="GTD", goodTillDate=now_ms() + 599_000) == -5040
    change = {"side": "BUY", "quantity": 1, "orderId": order["orderId"], "origClientOrderId": "another"}
    assert user.call("PUT", "order", **change, price=99, reduceOnly="true") == -5047
    with user.events() as events:
        changed = user.call("PUT", "order", **change, priceMatch="OPPONENT", modifyId=7)
    assert (changed["modifyId"], Decimal(changed["price"]), events[0]["o"]["M"]) == (7, Decimal("100.01"), "7")
    assert (changed["status"], {"avgPrice", "cumQuote"} & {*order, *changed}) == ("FILLED", set())
    assert [it["e"] for it in events[1:]] == ["TRADE_LITE", "ACCOUNT_UPDATE", "ORDER_TRADE_UPDATE"]


def test_a_trailing_stop_reports_each_state(contract, book, user):
    user.give(1)
    with user.events() as events:
        user.algo("SELL", "TRAILING_STOP_MARKET", quantity=1, activatePrice=102, callbackRate=1)
        for mark in ["102", "100"]:
            contract.set_mark(mark)
    states = [(it["o"]["X"], it["o"]["ia"]) for it in events if it["e"] == "ALGO_UPDATE"]
    assert states == [("NEW", False), *((it, True) for it in ["NEW", "TRIGGERING", "TRIGGERED", "FINISHED"])]


@pytest.mark.parametrize("margin", ["CROSSED", "ISOLATED"])
def test_a_margin_call_comes_once_for_each_approach(contract, margin):
    user = User(contract, 50)
    user.give(10, marginType=margin)
    with user.events() as events:
        for mark in ["95.6", "95.59", "95.5", "99", "95.55"]:
            contract.set_mark(mark)
    assert [(float(it["p"][0]["mp"]), "cw" in it) for it in events] == [
        (it, margin == "CROSSED") for it in [95.59, 95.55]
    ]


def test_auto_deleveraging(contract, user):
    user.give(5, entryPrice="50")
    assert user.call("GET", "adlQuantile")[0]["adlQuantile"]["BOTH"] == 4
    path = f"accounts/{user.name}/positions/{ADMIN_SYMBOL}/deleverage"
    for body in [{"quantity": "2", "price": "90"}, {}]:
        contract.admin.call("POST", path, body)
    assert [it["clientOrderId"] for it in user.call("GET", "forceOrders", autoCloseType="ADL")] == ["adl_autoclose"] * 2
    assert [Decimal(it["realizedPnl"]) for it in user.call("GET", "userTrades")] == [80, 150]


def test_a_restriction_spares_reduce_only_orders(contract, book, user):
    user.give(5)
    contract.admin.call(
        "PUT", "faults/only", {"on": "opening", "do": "fail", "code": -4400, "executed": False, "account": user.name}
    )
    order = {"symbol": SYMBOL, "side": "SELL", "type": "MARKET", "quantity": "1"}
    assert user.order("SELL", 1) == user.call("POST", "batchOrders", batchOrders=json.dumps([order])) == -4400
    user.order("SELL", 1, reduceOnly="true")
    user.call("POST", "batchOrders", batchOrders=json.dumps([order | {"reduceOnly": "true"}]))
    assert user.size() == 3


def test_the_unified_methods_of_ccxt_get_real_values(env, contract, book, user):
    client, symbol = connect(ccxt.binanceusdm, env, user), "LTC/USDT:USDT"
    user.give(1, marginType="ISOLATED", entryPrice="40")
    client.add_margin(symbol, 3)
    contract.admin.call("PUT", f"instruments/{ADMIN_SYMBOL}/prices", {"mark": "99", "index": "100"})
    candles = [client.fetch_mark_ohlcv, client.fetch_index_ohlcv, client.fetch_premium_index_ohlcv]
    assert [fetch(symbol)[-1][4] for fetch in candles] == [99, 100, -0.01]
    assert [(it["type"], it["amount"]) for it in client.fetch_margin_adjustment_history(symbol)] == [("add", 3)]
    assert client.fetch_order_book(symbol, params={"rpi": True})["bids"][0] == [99.99, 30]
    assert client.fetch_position_adl_rank(symbol)["rank"] == 4
    with pytest.raises(ccxt.BaseError, match="no ADL risk rating"):
        client.fetch_adl_rank(symbol)


def test_options_large_ids_and_history_survive_a_restart(binary, tmp_path):
    (config := tmp_path / "outcry.toml").write_text("""
        server = { removed_fields = true }
        [[contract]]
        symbol = "SOLUSDT.P"
        base = "SOL"
        quote = "USDT"
        reference_price = "100"
        price_precision = 2
        price_filter = { min_price = "0.1", max_price = "1000", tick_size = "0.1" }
    """)
    with demo(binary, tmp_path / "data", "--no-bots", "--config", config) as exchange:
        user, until = User(Contract(exchange.env)), {"timeInForce": "GTD", "goodTillDate": now_ms() + 3_600_000}
        user.contract.reset()
        user.contract.admin.call("PUT", "order-ids", {"next": str(2**62 + 1)})
        assert [user.order("BUY", 1, symbol="SOLUSDT", price=it) for it in ["99.01", "99.001"]] == [-4014, -1111]
        user.give(1, marginType="ISOLATED")
        user.call("POST", "positionMargin", amount=3, type=1)
        user.algo("SELL", "STOP", quantity=1, triggerPrice=99, priceMatch="OPPONENT", **until)
        order = user.order("BUY", 1, price=99, **until)
        assert (order["orderId"], {"avgPrice", "cumQuote"} - set(order)) == (2**62 + 1, set())
        routes = "openOrders openAlgoOrders positionMargin/history fundingRate klines markPriceKlines indexPriceKlines"
        query = {"pair": SYMBOL, "interval": "1h", "limit": 200, "endTime": now_ms() + 1}
        before = [user.call("GET", it, **query) for it in routes.split()]
        assert list(map(len, before)) == [1, 1, 1, 200, 200, 200, 200]
        exchange.restart()
        assert [user.call("GET", it, **query) for it in routes.split()] == before
