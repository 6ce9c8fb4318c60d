"""ccxt over REST."""

import json

import ccxt
import pytest
from amounts import Balance, amounts, assert_commission, exact, levels
from clients import CCXT_SYMBOL, ccxt_rest
from rejections import INVALID_KEY, INVALID_SIGNATURE, REJECTIONS, UNKNOWN_KEY
from support.rest import now_ms
from support.spot import BASE, INITIAL_BASE_BALANCE, PRICE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE, limit_order
from support.wait import until

pytestmark = pytest.mark.parametrize("env", ["new", "with_history", "recorded"], indirect=True)


@pytest.fixture(scope="module")
def seller(env):
    return ccxt_rest(env, env["KEY_A"], env["SECRET_A"])


@pytest.fixture(scope="module")
def buyer(env):
    return ccxt_rest(env, env["KEY_B"], env["SECRET_B"])


@pytest.fixture
def sell(seller, price):
    """A resting order."""
    return place(seller, "sell", 5 * QUANTITY, price)


@pytest.fixture
def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return place(buyer, "buy", 2 * QUANTITY, price + 10 * TICK_SIZE)


def place(client, side, quantity, price, **parameters):
    return client.create_order(CCXT_SYMBOL, "limit", side, float(quantity), float(price), parameters)


def ids(items):
    return [item["id"] for item in items]


def asks(client):
    return levels(client.fetch_order_book(CCXT_SYMBOL)["asks"])


def trade_id(order):
    return str(order["info"]["fills"][0]["tradeId"])


def only_trade(client, order):
    [trade] = [trade for trade in client.fetch_my_trades(CCXT_SYMBOL) if trade["order"] == order["id"]]
    return trade


def balances(client):
    """The balances in the raw response, which must equal those that ccxt parses."""
    rows = client.privateGetAccount()["balances"]
    assert all(isinstance(row["free"], str) for row in rows)
    raw = {row["asset"]: Balance.parse(row["free"], row["locked"]) for row in rows}
    parsed = client.fetch_balance()
    for asset in (BASE, QUOTE):
        assert amounts(parsed[asset], "free", "used") == raw[asset]
    return raw


def last_error(client):
    body = json.loads(client.last_http_response)
    return body["code"], body["msg"]


def test_the_market_is_loaded_with_its_filters(seller):
    seller.load_markets()
    market = seller.markets_by_id[SYMBOL][0]
    assert (market["type"], market["active"], market["spot"]) == ("spot", True, True)
    filters = {it["filterType"]: it for it in market["info"]["filters"]}
    assert exact(market["precision"]["price"]) == exact(filters["PRICE_FILTER"]["tickSize"])
    assert exact(market["precision"]["amount"]) == exact(filters["LOT_SIZE"]["stepSize"])
    assert {"LIMIT", "MARKET", "LIMIT_MAKER", "STOP_LOSS_LIMIT"} <= set(market["info"]["orderTypes"])


def test_the_server_time_is_now(seller):
    before = now_ms()
    server_time = seller.fetch_time()
    assert isinstance(server_time, int)
    assert before - 2000 < server_time < now_ms() + 2000


def test_both_accounts_have_funds(seller, buyer):
    assert balances(seller)[BASE].free >= 20 * QUANTITY
    assert balances(buyer)[QUOTE].free >= 20 * QUANTITY * PRICE


def test_a_limit_order_rests(seller, price):
    order = place(seller, "sell", 5 * QUANTITY, price, clientOrderId="my-order")
    assert (order["status"], order["clientOrderId"]) == ("open", "my-order")
    assert amounts(order, "filled", "remaining", "price") == (0, 5 * QUANTITY, price)
    raw = order["info"]
    assert (raw["status"], raw["fills"]) == ("NEW", [])
    for field in ("price", "origQty", "executedQty", "cummulativeQuoteQty", "origQuoteOrderQty"):
        assert isinstance(raw[field], str), field
    assert {"orderId", "orderListId", "transactTime", "workingTime"} <= raw.keys()
    assert {"timeInForce", "type", "side", "selfTradePreventionMode"} <= raw.keys()


def test_a_resting_order_locks_its_quantity(seller, price):
    before = balances(seller)
    place(seller, "sell", 5 * QUANTITY, price)
    after = balances(seller)
    assert after[BASE] == before[BASE].plus(-5 * QUANTITY, locked=5 * QUANTITY)
    assert after[QUOTE] == before[QUOTE]


def test_the_book_shows_a_resting_order(buyer, sell, price):
    book = buyer.fetch_order_book(CCXT_SYMBOL)
    assert levels(book["asks"]) == [(price, 5 * QUANTITY)]
    assert isinstance(book["nonce"], int)
    assert [type(number) for number in buyer.publicGetDepth({"symbol": SYMBOL})["asks"][0]] == [str, str]


def test_the_tickers_show_a_resting_order(buyer, sell, price):
    assert amounts(buyer.fetch_bids_asks([CCXT_SYMBOL])[CCXT_SYMBOL], "ask", "askVolume") == (price, 5 * QUANTITY)
    assert exact(buyer.fetch_ticker(CCXT_SYMBOL)["ask"]) == price


def test_only_its_owner_finds_an_open_order(seller, buyer, sell):
    assert ids(seller.fetch_open_orders(CCXT_SYMBOL)) == [sell["id"]]
    order = seller.fetch_order(sell["id"], CCXT_SYMBOL)
    assert (order["status"], order["info"]["isWorking"]) == ("open", True)
    assert int(order["info"]["time"]) > 0
    assert int(order["info"]["updateTime"]) > 0
    assert seller.fetch_order(None, CCXT_SYMBOL, {"clientOrderId": sell["clientOrderId"]})["id"] == sell["id"]
    assert buyer.fetch_open_orders(CCXT_SYMBOL) == []


def test_a_taker_pays_the_makers_price(buyer, buy, price):
    assert (buy["status"], buy["info"]["status"]) == ("closed", "FILLED")
    assert amounts(buy, "filled", "average", "cost") == (2 * QUANTITY, price, 2 * QUANTITY * price)
    [fill] = buy["info"]["fills"]
    assert amounts(fill, "price", "qty") == (price, 2 * QUANTITY)
    assert fill["commissionAsset"] == BASE
    assert_commission(fill["commission"], 2 * QUANTITY, buyer.privateGetAccount()["commissionRates"]["taker"])
    assert "tradeId" in fill


def test_the_taker_sees_its_trade(buyer, buy, price):
    trade = only_trade(buyer, buy)
    assert (trade["id"], trade["side"], trade["takerOrMaker"]) == (trade_id(buy), "buy", "taker")
    assert amounts(trade, "price", "amount", "cost") == (price, 2 * QUANTITY, 2 * QUANTITY * price)
    assert exact(trade["fee"]["cost"]) == exact(buy["info"]["fills"][0]["commission"])
    assert trade["fee"]["currency"] == BASE
    assert ids(buyer.fetch_order_trades(buy["id"], CCXT_SYMBOL)) == [trade_id(buy)]


def test_the_maker_sees_the_same_trade(seller, sell, buy, price):
    trade = only_trade(seller, sell)
    assert (trade["id"], trade["side"], trade["takerOrMaker"]) == (trade_id(buy), "sell", "maker")
    rate = seller.privateGetAccount()["commissionRates"]["maker"]
    assert_commission(trade["fee"]["cost"], 2 * QUANTITY * price, rate)
    assert trade["fee"]["currency"] == QUOTE


def test_a_trade_settles_exactly(seller, buyer, price):
    seller_before, buyer_before = balances(seller), balances(buyer)
    sell = place(seller, "sell", 5 * QUANTITY, price)
    buy = place(buyer, "buy", 2 * QUANTITY, price + 10 * TICK_SIZE)
    seller_fee = exact(only_trade(seller, sell)["info"]["commission"])
    buyer_fee = exact(buy["info"]["fills"][0]["commission"])
    seller_after, buyer_after = balances(seller), balances(buyer)
    assert buyer_after[BASE] == buyer_before[BASE].plus(2 * QUANTITY - buyer_fee)
    assert buyer_after[QUOTE] == buyer_before[QUOTE].plus(-2 * QUANTITY * price)
    assert seller_after[BASE] == seller_before[BASE].plus(-5 * QUANTITY, locked=3 * QUANTITY)
    assert seller_after[QUOTE] == seller_before[QUOTE].plus(2 * QUANTITY * price - seller_fee)


def test_a_partially_filled_order_stays_in_the_book(seller, buyer, sell, buy, price):
    order = seller.fetch_order(sell["id"], CCXT_SYMBOL)
    assert order["info"]["status"] == "PARTIALLY_FILLED"
    assert amounts(order, "filled", "remaining") == (2 * QUANTITY, 3 * QUANTITY)
    assert exact(order["info"]["cummulativeQuoteQty"]) == 2 * QUANTITY * price
    assert asks(buyer) == [(price, 3 * QUANTITY)]


def test_market_data_shows_a_trade(buyer, buy, price):
    # ccxt sorts trades of one millisecond by their ids as text, which puts 10 before 9.
    aggregate = max(buyer.fetch_trades(CCXT_SYMBOL), key=lambda trade: int(trade["id"]))
    assert amounts(aggregate, "price", "amount") == (price, 2 * QUANTITY)
    assert aggregate["side"] == "buy"
    [trade] = buyer.publicGetTrades({"symbol": SYMBOL, "limit": 1})
    assert (str(trade["id"]), trade["isBuyerMaker"]) == (trade_id(buy), False)
    assert exact(trade["quoteQty"]) == 2 * QUANTITY * price
    assert exact(buyer.fetch_ticker(CCXT_SYMBOL)["last"]) == price
    assert exact(buyer.fetch_last_prices([CCXT_SYMBOL])[CCXT_SYMBOL]["price"]) == price
    assert exact(buyer.publicGetAvgPrice({"symbol": SYMBOL})["mins"]) == 5


def test_the_kline_of_its_minute_shows_a_trade(buyer, buy, price):
    klines = {kline[0]: kline[1:] for kline in buyer.fetch_ohlcv(CCXT_SYMBOL, "1m")}
    opening, high, low, close, volume = klines[buy["timestamp"] // 60_000 * 60_000]
    assert exact(close) == price
    assert exact(volume) >= 2 * QUANTITY
    assert low <= opening <= high
    assert low <= close <= high
    raw = buyer.publicGetKlines({"symbol": SYMBOL, "interval": "1d", "limit": 2})[-1]
    assert len(raw) == 12
    assert isinstance(raw[4], str)


def test_the_newest_kline_is_current(buyer, sell, price):
    before = now_ms()
    place(buyer, "buy", QUANTITY, price)
    kline = buyer.fetch_ohlcv(CCXT_SYMBOL, "1m")[-1]
    assert kline[0] > before - 125_000
    assert kline[0] % 60_000 == 0
    assert exact(kline[4]) == price


def test_a_market_order_fills(buyer, sell, price):
    order = buyer.create_order(CCXT_SYMBOL, "market", "buy", float(QUANTITY))
    assert (order["status"], order["info"]["type"]) == ("closed", "MARKET")
    assert amounts(order, "filled", "average") == (QUANTITY, price)
    assert exact(order["info"]["price"]) == 0


def test_a_market_order_spends_its_quote_quantity(buyer, sell, price):
    order = buyer.create_market_buy_order_with_cost(CCXT_SYMBOL, float(QUANTITY * price))
    assert order["status"] == "closed"
    assert amounts(order, "filled", "cost") == (QUANTITY, QUANTITY * price)
    assert exact(order["info"]["origQuoteOrderQty"]) == QUANTITY * price


def test_an_ioc_order_that_cannot_fill_expires(buyer, sell, price):
    order = place(buyer, "buy", QUANTITY, price - 10 * TICK_SIZE, timeInForce="IOC")
    assert (order["info"]["status"], order["filled"]) == ("EXPIRED", 0)
    assert buyer.fetch_open_orders(CCXT_SYMBOL) == []


def test_a_fok_order_larger_than_the_book_expires_unfilled(buyer, buy, price):
    order = place(buyer, "buy", 4 * QUANTITY, price, timeInForce="FOK")
    assert (order["info"]["status"], order["filled"]) == ("EXPIRED", 0)
    assert asks(buyer) == [(price, 3 * QUANTITY)]


def test_a_post_only_order_that_would_take_is_rejected(buyer, sell, price):
    with pytest.raises(ccxt.OrderImmediatelyFillable):
        place(buyer, "buy", QUANTITY, price, postOnly=True)
    assert last_error(buyer) == (-2010, "Order would immediately match and take.")


def test_a_cancel_unlocks_the_remaining_quantity(seller, buyer, price):
    before = balances(seller)
    sell = place(seller, "sell", 5 * QUANTITY, price)
    place(buyer, "buy", 2 * QUANTITY, price)
    buyer.create_order(CCXT_SYMBOL, "market", "buy", float(QUANTITY))
    buyer.create_market_buy_order_with_cost(CCXT_SYMBOL, float(QUANTITY * price))

    canceled = seller.cancel_order(sell["id"], CCXT_SYMBOL)
    raw = canceled["info"]
    assert (canceled["status"], raw["status"]) == ("canceled", "CANCELED")
    assert raw["origClientOrderId"] == sell["clientOrderId"]
    assert raw["clientOrderId"] != sell["clientOrderId"]
    assert exact(raw["executedQty"]) == 4 * QUANTITY
    assert balances(seller)[BASE] == before[BASE].plus(-4 * QUANTITY)
    assert seller.fetch_open_orders(CCXT_SYMBOL) == []
    assert seller.fetch_order(sell["id"], CCXT_SYMBOL)["status"] == "canceled"
    assert asks(buyer) == []


def test_edit_order_replaces_the_order(seller, sell, price):
    new = seller.edit_order(sell["id"], CCXT_SYMBOL, "limit", "sell", float(6 * QUANTITY), float(price + TICK_SIZE))
    assert new["id"] != sell["id"]
    assert amounts(new, "price", "amount") == (price + TICK_SIZE, 6 * QUANTITY)
    assert seller.fetch_order(sell["id"], CCXT_SYMBOL)["status"] == "canceled"
    assert seller.cancel_order(new["id"], CCXT_SYMBOL)["status"] == "canceled"


def test_an_untriggered_stop_order_is_not_in_the_book(seller, buy, price):
    stop_price, limit_price = price - 20 * TICK_SIZE, price - 30 * TICK_SIZE
    placed = place(seller, "sell", QUANTITY, limit_price, stopPrice=float(stop_price))
    assert placed["info"]["type"] == "STOP_LOSS_LIMIT"
    order = seller.fetch_order(placed["id"], CCXT_SYMBOL)
    assert (order["status"], exact(order["stopPrice"]), order["info"]["isWorking"]) == ("open", stop_price, False)
    assert limit_price not in dict(asks(seller))
    assert seller.cancel_order(placed["id"], CCXT_SYMBOL)["status"] == "canceled"


def test_a_trade_below_the_stop_price_triggers_a_stop_order(seller, buyer, buy, price):
    stop = place(seller, "sell", QUANTITY, price - 30 * TICK_SIZE, stopPrice=float(price - 5 * TICK_SIZE))
    bid = price - 8 * TICK_SIZE
    place(buyer, "buy", 3 * QUANTITY, bid)
    place(seller, "sell", QUANTITY, bid)
    until(lambda: seller.fetch_order(stop["id"], CCXT_SYMBOL)["status"] == "closed", "the stop order to fill")
    assert exact(seller.fetch_order(stop["id"], CCXT_SYMBOL)["average"]) == bid


def test_cancel_all_orders_returns_each_order(seller, price):
    orders = [place(seller, "sell", QUANTITY, price + ticks * TICK_SIZE) for ticks in range(3)]
    assert sorted(ids(seller.cancel_all_orders(CCXT_SYMBOL))) == sorted(ids(orders))
    assert seller.fetch_open_orders(CCXT_SYMBOL) == []


def test_the_order_history_is_sorted_and_private(seller, buyer, sell, buy):
    seller.cancel_order(sell["id"], CCXT_SYMBOL)
    history = ids(seller.fetch_orders(CCXT_SYMBOL))
    assert sell["id"] in history
    assert history == sorted(history, key=int)
    assert sell["id"] not in ids(buyer.fetch_orders(CCXT_SYMBOL))


def test_only_commissions_have_left_the_accounts_since_the_start(seller, buyer, buy):
    held = sum(balances(seller)[BASE]) + sum(balances(buyer)[BASE])
    trades = seller.fetch_my_trades(CCXT_SYMBOL, limit=1000) + buyer.fetch_my_trades(CCXT_SYMBOL, limit=1000)
    paid = sum(exact(trade["info"]["commission"]) for trade in trades if trade["fee"]["currency"] == BASE)
    assert held + paid == 2 * INITIAL_BASE_BALANCE


@pytest.fixture(scope="module")
def last_price(market, seller, buyer):
    """A new demo has no last price, which a stop price is compared with."""
    market.cancel_open_orders()
    place(seller, "sell", QUANTITY, PRICE)
    place(buyer, "buy", QUANTITY, PRICE)


@pytest.mark.parametrize("name", REJECTIONS)
def test_an_invalid_request_is_rejected(seller, last_price, name):
    rejection = REJECTIONS[name]
    operations = {
        "order": seller.privatePostOrder,
        "cancel": seller.privateDeleteOrder,
        "query": seller.privateGetOrder,
        "depth": seller.publicGetDepth,
        "klines": seller.publicGetKlines,
    }
    with pytest.raises(ccxt.BaseError):
        operations[rejection.operation](dict(rejection.parameters))
    rejection.check(*last_error(seller))


def test_a_duplicate_client_order_id_is_rejected(seller, price):
    order = limit_order("SELL", QUANTITY, price) | {"newClientOrderId": "duplicate"}
    seller.privatePostOrder(order)
    with pytest.raises(ccxt.BaseError):
        seller.privatePostOrder(order)
    assert last_error(seller) == (-2010, "Duplicate order sent.")


def authentication_error(client):
    with pytest.raises(ccxt.BaseError) as error:
        client.privateGetAccount()
    assert error.type is ccxt.AuthenticationError
    return last_error(client)


def test_a_wrong_signature_is_rejected(env):
    assert authentication_error(ccxt_rest(env, env["KEY_A"], "wrong")) == INVALID_SIGNATURE


def test_an_unknown_key_is_rejected(env):
    assert authentication_error(ccxt_rest(env, UNKNOWN_KEY, env["SECRET_A"])) == INVALID_KEY


@pytest.mark.parametrize(
    ("behind_ms", "message"),
    [
        pytest.param(60_000, "Timestamp for this request is outside of the recvWindow.", id="behind"),
        pytest.param(-60_000, "Timestamp for this request was 1000ms ahead of the server's time.", id="ahead"),
    ],
)
def test_a_wrong_clock_is_rejected_until_the_client_corrects_it(env, behind_ms, message):
    client = ccxt_rest(env, env["KEY_A"], env["SECRET_A"])
    client.options["timeDifference"] = behind_ms
    with pytest.raises(ccxt.BaseError):
        client.privateGetAccount({"recvWindow": 5000})
    assert last_error(client) == (-1021, message)
    client.load_time_difference()
    assert "balances" in client.privateGetAccount()


def test_responses_have_rate_limit_headers(seller, price):
    seller.fetch_time()
    assert "x-mbx-used-weight-1m" in [name.lower() for name in seller.last_response_headers]
    place(seller, "sell", QUANTITY, price)
    assert any(name.lower().startswith("x-mbx-order-count-") for name in seller.last_response_headers)
