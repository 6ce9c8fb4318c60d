"""Binance's official Python SDK over REST."""

import pytest
from amounts import Balance, assert_commission, exact, levels
from binance_common.errors import BadRequestError, UnauthorizedError
from clients import official_parameters, official_sdk
from rejections import INVALID_KEY, INVALID_SIGNATURE, REJECTIONS, UNKNOWN_KEY
from support.rest import now_ms
from support.spot import BASE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE, limit_order

pytestmark = pytest.mark.usefixtures("strict_models")

LAST_PRICES = {
    "trades": lambda client: client.get_trades(symbol=SYMBOL).data()[-1].price,
    "aggTrades": lambda client: client.agg_trades(symbol=SYMBOL).data()[-1].p,
    "historicalTrades": lambda client: client.historical_trades(symbol=SYMBOL).data()[-1].price,
    "klines": lambda client: client.klines(symbol=SYMBOL, interval="1m").data()[-1][4],
    "uiKlines": lambda client: client.ui_klines(symbol=SYMBOL, interval="1m").data()[-1][4],
    "ticker": lambda client: client.ticker(symbol=SYMBOL).data().actual_instance.last_price,
    "ticker/price": lambda client: client.ticker_price(symbol=SYMBOL).data().actual_instance.price,
    "ticker/24hr": lambda client: client.ticker24hr(symbol=SYMBOL).data().actual_instance.last_price,
    "ticker/tradingDay": lambda client: client.ticker_trading_day(symbol=SYMBOL).data().actual_instance.last_price,
}


@pytest.fixture(scope="module")
def seller(env):
    return official_sdk(env, env["KEY_A"], env["SECRET_A"]).rest_api


@pytest.fixture(scope="module")
def buyer(env):
    return official_sdk(env, env["KEY_B"], env["SECRET_B"]).rest_api


@pytest.fixture
def sell(seller, price):
    """A resting order."""
    return place(seller, "SELL", 5 * QUANTITY, price)


@pytest.fixture
def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return place(buyer, "BUY", 2 * QUANTITY, price + 5 * TICK_SIZE)


def place(client, side, quantity, price):
    return client.new_order(**official_parameters(limit_order(side, quantity, price))).data()


def balances(client):
    return {row.asset: Balance.parse(row.free, row.locked) for row in client.get_account().data().balances}


def error_of(error_class, request, **parameters):
    """The SDK chooses the class by the HTTP status, and calls Binance's error code `status_code`."""
    with pytest.raises(error_class) as error:
        request(**parameters)
    return error.value.status_code, error.value.error_message


def test_the_server_answers_a_ping_and_its_time_is_now(seller):
    assert seller.ping().status == 200
    before = now_ms()
    assert before - 2000 < seller.time().data().server_time < now_ms() + 2000


@pytest.mark.parametrize("selection", [{"symbol": SYMBOL}, {"symbols": [SYMBOL]}], ids=["symbol", "symbols"])
def test_exchange_info_lists_the_selected_symbol(seller, selection):
    assert [it.symbol for it in seller.exchange_info(**selection).data().symbols] == [SYMBOL]


def test_a_limit_order_rests_and_locks_its_quantity(seller, buyer, price):
    before = balances(seller)
    order = place(seller, "SELL", 5 * QUANTITY, price)
    assert (order.status, order.type, order.side, order.fills) == ("NEW", "LIMIT", "SELL", [])
    assert balances(seller)[BASE] == before[BASE].plus(-5 * QUANTITY, locked=5 * QUANTITY)
    assert levels(buyer.depth(symbol=SYMBOL).data().asks) == [(price, 5 * QUANTITY)]
    ticker = buyer.ticker_book_ticker(symbol=SYMBOL).data().actual_instance
    assert (exact(ticker.ask_price), exact(ticker.ask_qty)) == (price, 5 * QUANTITY)


def test_a_taker_pays_the_makers_price(buyer, buy, price):
    assert (buy.status, exact(buy.executed_qty)) == ("FILLED", 2 * QUANTITY)
    assert exact(buy.cummulative_quote_qty) == 2 * QUANTITY * price
    [fill] = buy.fills
    assert (exact(fill.price), exact(fill.qty), fill.commission_asset) == (price, 2 * QUANTITY, BASE)
    assert_commission(fill.commission, 2 * QUANTITY, buyer.get_account().data().commission_rates.taker)


def test_both_accounts_see_their_trade(seller, buyer, sell, buy, price):
    [bought] = [it for it in buyer.my_trades(symbol=SYMBOL).data() if it.order_id == buy.order_id]
    assert (bought.id, bought.is_buyer, bought.is_maker) == (buy.fills[0].trade_id, True, False)
    [sold] = seller.my_trades(symbol=SYMBOL, order_id=sell.order_id).data()
    assert (sold.id, sold.is_buyer, sold.is_maker) == (bought.id, False, True)
    assert_commission(sold.commission, 2 * QUANTITY * price, seller.get_account().data().commission_rates.maker)


def test_a_trade_settles_exactly(seller, buyer, price):
    seller_before, buyer_before = balances(seller), balances(buyer)
    sell = place(seller, "SELL", 5 * QUANTITY, price)
    [bought] = place(buyer, "BUY", 2 * QUANTITY, price + 5 * TICK_SIZE).fills
    [sold] = seller.my_trades(symbol=SYMBOL, order_id=sell.order_id).data()
    assert balances(buyer)[BASE] == buyer_before[BASE].plus(2 * QUANTITY - exact(bought.commission))
    assert balances(buyer)[QUOTE] == buyer_before[QUOTE].plus(-2 * QUANTITY * price)
    assert balances(seller)[QUOTE] == seller_before[QUOTE].plus(2 * QUANTITY * price - exact(sold.commission))


def test_queries_find_a_partially_filled_order(seller, sell, buy):
    order = seller.get_order(symbol=SYMBOL, order_id=sell.order_id).data()
    assert (order.status, exact(order.executed_qty), order.is_working) == ("PARTIALLY_FILLED", 2 * QUANTITY, True)
    assert [it.order_id for it in seller.get_open_orders(symbol=SYMBOL).data()] == [order.order_id]
    assert order.order_id in [it.order_id for it in seller.all_orders(symbol=SYMBOL).data()]


def test_commissions_rate_limits_and_a_test_order_fit_the_models(seller, price):
    assert seller.account_commission(symbol=SYMBOL).data().symbol == SYMBOL
    assert seller.rate_limit_order().data()
    assert seller.order_test(**official_parameters(limit_order("SELL", QUANTITY, price))).data() is not None
    assert seller.get_open_orders(symbol=SYMBOL).data() == []


@pytest.mark.parametrize("endpoint", LAST_PRICES)
def test_market_data_shows_the_last_price(buyer, buy, price, endpoint):
    assert exact(LAST_PRICES[endpoint](buyer)) == price


def test_there_is_an_average_price_after_a_trade(buyer, buy):
    assert exact(buyer.avg_price(symbol=SYMBOL).data().price) > 0


@pytest.mark.parametrize("method", ["ticker24hr", "ticker_price", "ticker_book_ticker"])
def test_the_tickers_of_all_symbols_include_ours(buyer, method):
    assert SYMBOL in [it.symbol for it in getattr(buyer, method)().data().actual_instance]


def test_a_cancel_unlocks_what_limit_and_market_orders_have_left(seller, buyer, price):
    before = balances(seller)
    sell = place(seller, "SELL", 5 * QUANTITY, price)
    place(buyer, "BUY", 2 * QUANTITY, price)
    buy = buyer.new_order(symbol=SYMBOL, side="BUY", type="MARKET", quote_order_qty=str(QUANTITY * price)).data()
    assert (buy.status, exact(buy.executed_qty)) == ("FILLED", QUANTITY)
    canceled = seller.delete_order(symbol=SYMBOL, order_id=sell.order_id).data()
    assert (canceled.status, canceled.orig_client_order_id) == ("CANCELED", sell.client_order_id)
    assert exact(canceled.executed_qty) == 3 * QUANTITY
    assert balances(seller)[BASE] == before[BASE].plus(-3 * QUANTITY)


def test_cancel_all_returns_the_open_order(seller, sell):
    assert len(seller.delete_open_orders(symbol=SYMBOL).data()) == 1


def test_an_amendment_reduces_the_quantity(seller, sell):
    response = seller.order_amend_keep_priority(symbol=SYMBOL, order_id=sell.order_id, new_qty=str(QUANTITY)).data()
    assert (response.amended_order.order_id, exact(response.amended_order.qty)) == (sell.order_id, QUANTITY)
    assert exact(seller.get_order(symbol=SYMBOL, order_id=sell.order_id).data().orig_qty) == QUANTITY
    assert seller.delete_order(symbol=SYMBOL, order_id=sell.order_id).data().status == "CANCELED"


def test_cancel_replace_replaces_the_order(seller, sell, price):
    new = official_parameters(limit_order("SELL", 6 * QUANTITY, price + TICK_SIZE))
    response = seller.order_cancel_replace(cancel_replace_mode="STOP_ON_FAILURE", cancel_order_id=sell.order_id, **new)
    result = response.data()
    assert (result.cancel_result, result.new_order_result) == ("SUCCESS", "SUCCESS")
    assert seller.delete_order(symbol=SYMBOL, order_id=result.new_order_response.order_id).data().status == "CANCELED"


@pytest.mark.parametrize("name", REJECTIONS)
def test_an_invalid_request_is_rejected(seller, name):
    rejection = REJECTIONS[name]
    operations = {
        "order": seller.new_order,
        "cancel": seller.delete_order,
        "query": seller.get_order,
        "depth": seller.depth,
        "klines": seller.klines,
    }
    parameters = official_parameters(rejection.parameters)
    rejection.check(*error_of(BadRequestError, operations[rejection.operation], **parameters))


def test_a_wrong_signature_is_rejected(env):
    client = official_sdk(env, env["KEY_A"], "wrong").rest_api
    assert error_of(BadRequestError, client.get_account) == INVALID_SIGNATURE


def test_an_unknown_key_is_rejected(env):
    client = official_sdk(env, UNKNOWN_KEY, env["SECRET_A"]).rest_api
    assert error_of(UnauthorizedError, client.get_account) == INVALID_KEY


def test_a_quantity_in_scientific_notation_is_rejected(seller, price):
    # The SDK sends this float as 1e-05.
    order = official_parameters(limit_order("SELL", QUANTITY, price)) | {"quantity": 0.00001}
    REJECTIONS["illegal_characters"].check(*error_of(BadRequestError, seller.new_order, **order))
