"""Binance's official Python SDK: market streams, the user data stream and the WebSocket API."""

import pytest
from amounts import Balance, exact, levels
from clients import official_parameters, official_sdk
from streams import Stream
from support.spot import BASE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE, limit_order

pytestmark = [pytest.mark.anyio, pytest.mark.usefixtures("strict_models")]

# By the SDK's method that subscribes to the stream.
SHOWS_PRICE = {
    "trade": lambda event, price: (exact(event.p), exact(event.q)) == (price, QUANTITY),
    "agg_trade": lambda event, price: (exact(event.p), exact(event.q)) == (price, QUANTITY),
    "book_ticker": lambda event, price: exact(event.a) == price,
    "diff_book_depth": lambda event, price: price in dict(levels(event.a)) and event.U <= event.u,
    "partial_book_depth": lambda event, price: event.asks and exact(event.asks[0][0]) == price,
    "kline": lambda event, price: exact(event.k.c) == price,
    "ticker": lambda event, price: exact(event.c) == price,
    "mini_ticker": lambda event, price: exact(event.c) == price,
}
STREAM_OPTIONS = {
    "diff_book_depth": {"update_speed": "100ms"},
    "partial_book_depth": {"levels": "5", "update_speed": "100ms"},
    "kline": {"interval": "1m"},
}


@pytest.fixture(scope="module")
async def streams(env):
    connection = await official_sdk(env, env["KEY_A"], env["SECRET_A"]).websocket_streams.create_connection()
    assert connection is not None
    streams = {name: Stream(name) for name in SHOWS_PRICE}
    for name, stream in streams.items():
        subscription = await getattr(connection, name)(symbol=SYMBOL.lower(), **STREAM_OPTIONS.get(name, {}))
        subscription.on("message", stream.messages.append)
    assert len((await connection.list_subscribe())["result"]) == len(streams)
    yield streams
    await connection.close_connection()


@pytest.fixture
async def seller(env):
    connection = await official_sdk(env, env["KEY_A"], env["SECRET_A"]).websocket_api.create_connection()
    yield connection
    await connection.close_connection()


@pytest.fixture
async def buyer(env):
    connection = await official_sdk(env, env["KEY_B"], env["SECRET_B"]).websocket_api.create_connection()
    yield connection
    await connection.close_connection()


@pytest.fixture
def buyer_rest(env):
    return official_sdk(env, env["KEY_B"], env["SECRET_B"]).rest_api


@pytest.fixture
async def sell(seller, price):
    """A resting order."""
    return await place(seller, "SELL", 3 * QUANTITY, price)


@pytest.fixture
async def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return await place(buyer, "BUY", QUANTITY, price)


async def place(connection, side, quantity, price):
    response = await connection.order_place(**official_parameters(limit_order(side, quantity, price)))
    assert response.rate_limits, response.data()
    return response.data().result


async def result(request):
    return (await request).data().result


def local_book(snapshot, events):
    """Bids and asks by Binance's procedure "How to manage a local order book correctly"."""
    update_id, bids, asks = snapshot.last_update_id, dict(levels(snapshot.bids)), dict(levels(snapshot.asks))
    for event in events:
        if event.u > update_id:
            assert event.U <= update_id + 1, "an update is missing"
            bids.update(levels(event.b))
            asks.update(levels(event.a))
            update_id = event.u
    return [sorted((price, quantity) for price, quantity in side.items() if quantity) for side in (bids, asks)]


async def test_orders_placed_over_the_websocket_api_trade(sell, buy):
    assert sell.status == "NEW"
    assert (buy.status, exact(buy.executed_qty), len(buy.fills)) == ("FILLED", QUANTITY, 1)


@pytest.mark.parametrize("name", SHOWS_PRICE)
async def test_a_market_stream_shows_the_price(streams, buy, price, name):
    assert await streams[name].first(lambda event: SHOWS_PRICE[name](event, price))


async def test_a_local_book_stays_equal_to_rest(streams, seller, buyer, buyer_rest, sell, price):
    updates = streams["diff_book_depth"]
    snapshot = buyer_rest.depth(symbol=SYMBOL, limit=5000).data()

    async def compare_books():
        depth = buyer_rest.depth(symbol=SYMBOL, limit=5000).data()
        await updates.first(lambda event: event.u >= depth.last_update_id)
        assert updates.messages[-1].u == depth.last_update_id
        assert local_book(snapshot, updates.messages) == [sorted(levels(depth.bids)), sorted(levels(depth.asks))]

    for number in range(25):
        order = await place(seller, "SELL", (1 + number % 3) * QUANTITY, price + (20 + number % 9) * TICK_SIZE)
        if number % 2:
            await result(seller.order_cancel(symbol=SYMBOL, order_id=order.order_id))
        if number % 6 == 0:
            await place(buyer, "BUY", QUANTITY, price - (50 + number) * TICK_SIZE)
            await compare_books()


async def test_the_user_data_stream_reports_a_fill_and_the_new_balances(buyer, buyer_rest, sell, price):
    events = Stream("user data")
    subscription = await buyer.user_data_stream_subscribe_signature()
    subscription.stream.on("message", lambda event: events.messages.append(event.actual_instance))
    buy = await place(buyer, "BUY", QUANTITY, price)

    report = await events.first(lambda event: getattr(event, "x", None) == "TRADE")
    assert (report.X, exact(report.l), exact(report.L), report.i) == ("FILLED", QUANTITY, price, buy.order_id)
    position = await events.first(lambda event: type(event).__name__ == "OutboundAccountPosition")
    reported = {row.a: Balance.parse(row.f, row.l) for row in position.B}
    queried = {row.asset: Balance.parse(row.free, row.locked) for row in buyer_rest.get_account().data().balances}
    assert (reported[BASE], reported[QUOTE]) == (queried[BASE], queried[QUOTE])


async def test_an_order_can_be_queried_and_canceled(seller, sell, buy):
    assert (await result(seller.order_status(symbol=SYMBOL, order_id=sell.order_id))).status == "PARTIALLY_FILLED"
    assert [it.order_id for it in await result(seller.open_orders_status(symbol=SYMBOL))] == [sell.order_id]
    assert (await result(seller.order_cancel(symbol=SYMBOL, order_id=sell.order_id))).status == "CANCELED"


async def test_queries_need_no_logon(seller, buy):
    assert BASE in [row.asset for row in (await result(seller.account_status())).balances]
    assert await result(seller.my_trades(symbol=SYMBOL))
    assert (await result(seller.depth(symbol=SYMBOL))).last_update_id > 0
    assert (await seller.ping()).data().status == 200
    assert (await result(seller.session_status())).api_key is None


async def test_an_unknown_symbol_is_rejected(seller):
    response = await seller.depth(symbol="NOSUCHCOIN")
    assert response.data() == {"error": {"code": -1121, "msg": "Invalid symbol."}}


async def test_a_subscription_is_listed_until_it_is_ended(buyer):
    subscription = await buyer.user_data_stream_subscribe_signature()
    assert isinstance(subscription.response.data().result.subscription_id, int)
    assert [it.subscription_id for it in await result(buyer.session_subscriptions())] == [0]
    await buyer.user_data_stream_unsubscribe()
    assert await result(buyer.session_subscriptions()) == []
