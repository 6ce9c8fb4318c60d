"""python-binance's synchronous client."""

import pytest
from amounts import Balance, amounts, assert_commission, exact, levels
from binance.exceptions import BinanceAPIException
from clients import python_binance_class
from rejections import INVALID_KEY, INVALID_SIGNATURE, REJECTIONS, UNKNOWN_KEY
from support.spot import BASE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE, limit_order

pytestmark = pytest.mark.parametrize("env", ["with_history", "recorded"], indirect=True)


@pytest.fixture(scope="module")
def seller(env):
    return python_binance_class(env)(env["KEY_A"], env["SECRET_A"])


@pytest.fixture(scope="module")
def buyer(env):
    return python_binance_class(env)(env["KEY_B"], env["SECRET_B"])


@pytest.fixture
def sell(seller, price):
    """A resting order."""
    return place_sell(seller, 5 * QUANTITY, price)


@pytest.fixture
def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return place_buy(buyer, 2 * QUANTITY, price + 5 * TICK_SIZE)


def place_sell(client, quantity, price):
    return client.order_limit_sell(symbol=SYMBOL, quantity=str(quantity), price=str(price))


def place_buy(client, quantity, price):
    return client.order_limit_buy(symbol=SYMBOL, quantity=str(quantity), price=str(price))


def balances(client):
    rows = [client.get_asset_balance(asset=asset) for asset in (BASE, QUOTE)]
    return {row["asset"]: Balance.parse(row["free"], row["locked"]) for row in rows}


def order_ids(orders):
    return sorted(order["orderId"] for order in orders)


def only_trade(client, order):
    [trade] = [trade for trade in client.get_my_trades(symbol=SYMBOL) if trade["orderId"] == order["orderId"]]
    return trade


def error_of(http_status, request, **parameters):
    with pytest.raises(BinanceAPIException) as error:
        request(**parameters)
    assert error.value.status_code == http_status
    return error.value.code, error.value.message


def test_the_exchange_reports_its_time_limits_and_symbols(seller):
    assert seller.get_server_time().keys() == {"serverTime"}
    assert [limit["rateLimitType"] for limit in seller.get_exchange_info()["rateLimits"]]
    symbol = seller.get_symbol_info(SYMBOL)
    assert (symbol["symbol"], symbol["status"], symbol["isSpotTradingAllowed"]) == (SYMBOL, "TRADING", True)
    assert any("SPOT" in permissions for permissions in symbol["permissionSets"])


def test_the_account_has_the_documented_fields(seller):
    fields = seller.get_account().keys()
    assert {"makerCommission", "takerCommission", "canTrade", "accountType"} <= fields
    assert {"balances", "permissions", "updateTime", "uid"} <= fields


def test_a_limit_order_rests_and_locks_its_quantity(seller, buyer, price):
    before = balances(seller)
    order = place_sell(seller, 5 * QUANTITY, price)
    assert (order["status"], order["type"], order["side"], order["timeInForce"]) == ("NEW", "LIMIT", "SELL", "GTC")
    assert (exact(order["origQty"]), order["fills"]) == (5 * QUANTITY, [])
    assert balances(seller)[BASE] == before[BASE].plus(-5 * QUANTITY, locked=5 * QUANTITY)
    assert levels(buyer.get_order_book(symbol=SYMBOL)["asks"]) == [(price, 5 * QUANTITY)]
    assert amounts(buyer.get_orderbook_ticker(symbol=SYMBOL), "askPrice", "askQty") == (price, 5 * QUANTITY)


def test_a_taker_pays_the_makers_price(buyer, buy, price):
    assert (buy["status"], exact(buy["cummulativeQuoteQty"])) == ("FILLED", 2 * QUANTITY * price)
    [fill] = buy["fills"]
    assert amounts(fill, "price", "qty") == (price, 2 * QUANTITY)
    assert fill["commissionAsset"] == BASE
    assert_commission(fill["commission"], 2 * QUANTITY, buyer.get_account()["commissionRates"]["taker"])


def test_both_accounts_see_their_trade(seller, buyer, sell, buy, price):
    bought, sold = only_trade(buyer, buy), only_trade(seller, sell)
    assert (bought["id"], bought["isBuyer"], bought["isMaker"]) == (buy["fills"][0]["tradeId"], True, False)
    assert amounts(bought, "price", "qty", "quoteQty") == (price, 2 * QUANTITY, 2 * QUANTITY * price)
    assert (sold["id"], sold["isBuyer"], sold["isMaker"], sold["commissionAsset"]) == (bought["id"], False, True, QUOTE)
    assert_commission(sold["commission"], 2 * QUANTITY * price, seller.get_account()["commissionRates"]["maker"])


def test_a_trade_settles_exactly(seller, buyer, price):
    seller_before, buyer_before = balances(seller), balances(buyer)
    sell = place_sell(seller, 5 * QUANTITY, price)
    buy = place_buy(buyer, 2 * QUANTITY, price + 5 * TICK_SIZE)
    assert balances(buyer) == {
        BASE: buyer_before[BASE].plus(2 * QUANTITY - exact(buy["fills"][0]["commission"])),
        QUOTE: buyer_before[QUOTE].plus(-2 * QUANTITY * price),
    }
    assert balances(seller) == {
        BASE: seller_before[BASE].plus(-5 * QUANTITY, locked=3 * QUANTITY),
        QUOTE: seller_before[QUOTE].plus(2 * QUANTITY * price - exact(only_trade(seller, sell)["commission"])),
    }


def test_the_public_trades_show_a_trade(buyer, buy, price):
    trade = buyer.get_recent_trades(symbol=SYMBOL)[-1]
    assert (trade["id"], trade["isBuyerMaker"]) == (buy["fills"][0]["tradeId"], False)
    assert amounts(trade, "price", "qty") == (price, 2 * QUANTITY)
    aggregate = buyer.get_aggregate_trades(symbol=SYMBOL)[-1]
    assert amounts(aggregate, "p", "q") == (price, 2 * QUANTITY)
    assert aggregate["m"] is False
    assert buyer.get_historical_trades(symbol=SYMBOL, limit=1)[-1]["id"] == trade["id"]


def test_tickers_and_klines_show_a_trade(buyer, buy, price):
    assert exact(buyer.get_symbol_ticker(symbol=SYMBOL)["price"]) == price
    assert SYMBOL in [ticker["symbol"] for ticker in buyer.get_all_tickers()]
    assert exact(buyer.get_klines(symbol=SYMBOL, interval="1m")[-1][4]) == price
    assert buyer.get_historical_klines(SYMBOL, "1m", "10 minutes ago UTC")
    ticker = buyer.get_ticker(symbol=SYMBOL)
    assert exact(ticker["lastPrice"]) == price
    assert isinstance(ticker["count"], int)
    assert ticker["count"] >= 1


def test_queries_find_a_partially_filled_order(seller, sell, buy):
    order = seller.get_order(symbol=SYMBOL, orderId=sell["orderId"])
    assert (order["status"], exact(order["executedQty"])) == ("PARTIALLY_FILLED", 2 * QUANTITY)
    assert order_ids(seller.get_open_orders(symbol=SYMBOL)) == [order["orderId"]]
    assert order_ids(seller.get_open_orders()) == [order["orderId"]]
    assert order["orderId"] in order_ids(seller.get_all_orders(symbol=SYMBOL))


def test_a_test_order_has_an_empty_response_and_no_effect(seller, price):
    assert seller.create_test_order(**limit_order("SELL", QUANTITY, price)) == {}
    assert seller.get_open_orders(symbol=SYMBOL) == []


def test_a_cancel_unlocks_what_limit_and_market_orders_have_left(seller, buyer, price):
    before = balances(seller)
    sell = place_sell(seller, 5 * QUANTITY, price)
    place_buy(buyer, 2 * QUANTITY, price)
    buy = buyer.order_market_buy(symbol=SYMBOL, quantity=str(QUANTITY))
    assert (buy["status"], exact(buy["executedQty"])) == ("FILLED", QUANTITY)
    # This client sends the parameters of a DELETE in the body.
    canceled = seller.cancel_order(symbol=SYMBOL, orderId=sell["orderId"])
    assert (canceled["status"], canceled["origClientOrderId"]) == ("CANCELED", sell["clientOrderId"])
    assert exact(canceled["executedQty"]) == 3 * QUANTITY
    assert balances(seller)[BASE] == before[BASE].plus(-3 * QUANTITY)


def test_cancel_all_returns_each_order(seller, price):
    placed = [place_sell(seller, QUANTITY, price + ticks * TICK_SIZE)["orderId"] for ticks in range(2)]
    assert order_ids(seller.cancel_all_open_orders(symbol=SYMBOL)) == placed


def test_cancel_replace_replaces_the_order(seller, sell, price):
    new = limit_order("SELL", 6 * QUANTITY, price + TICK_SIZE)
    result = seller.cancel_replace_order(cancelReplaceMode="STOP_ON_FAILURE", cancelOrderId=sell["orderId"], **new)
    assert (result["cancelResult"], result["newOrderResult"]) == ("SUCCESS", "SUCCESS")
    assert result["cancelResponse"]["orderId"] == sell["orderId"]
    assert seller.cancel_order(symbol=SYMBOL, orderId=result["newOrderResponse"]["orderId"])["status"] == "CANCELED"


def test_canceling_one_order_of_an_oco_cancels_both(seller, buyer, price):
    place_sell(seller, QUANTITY, price)
    place_buy(buyer, QUANTITY, price)
    oco = seller.create_oco_order(
        symbol=SYMBOL,
        side="SELL",
        quantity=str(QUANTITY),
        aboveType="LIMIT_MAKER",
        abovePrice=str(price + 60 * TICK_SIZE),
        belowType="STOP_LOSS_LIMIT",
        belowStopPrice=str(price - 60 * TICK_SIZE),
        belowPrice=str(price - 70 * TICK_SIZE),
        belowTimeInForce="GTC",
    )
    assert (oco["contingencyType"], len(oco["orders"])) == ("OCO", 2)
    assert (oco["listStatusType"], oco["listOrderStatus"]) == ("EXEC_STARTED", "EXECUTING")
    assert order_ids(seller.get_open_orders(symbol=SYMBOL)) == order_ids(oco["orders"])
    seller.cancel_order(symbol=SYMBOL, orderId=oco["orders"][0]["orderId"])
    assert seller.get_open_orders(symbol=SYMBOL) == []


@pytest.mark.parametrize("name", REJECTIONS)
def test_an_invalid_request_is_rejected(seller, name):
    rejection = REJECTIONS[name]
    operations = {
        "order": seller.create_order,
        "cancel": seller.cancel_order,
        "query": seller.get_order,
        "depth": seller.get_order_book,
        "klines": seller.get_klines,
    }
    rejection.check(*error_of(400, operations[rejection.operation], **rejection.parameters))


def test_a_wrong_signature_is_rejected(env):
    client = python_binance_class(env)(env["KEY_A"], "wrong")
    assert error_of(400, client.get_account) == INVALID_SIGNATURE


def test_an_unknown_key_is_rejected(env):
    client = python_binance_class(env)(UNKNOWN_KEY, env["SECRET_A"])
    assert error_of(401, client.get_account) == INVALID_KEY
