"""python-binance's asynchronous client, its sockets, its depth cache and the WebSocket API."""

import asyncio
from itertools import pairwise

import pytest
from amounts import amounts, exact, levels
from binance import AsyncClient, BinanceSocketManager, DepthCacheManager
from clients import python_binance_class
from streams import receiving
from support.spot import BASE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE, limit_order
from support.wait import until_async

pytestmark = [pytest.mark.anyio, pytest.mark.parametrize("env", ["with_history", "recorded"], indirect=True)]

TRADES, AGGREGATE_TRADES = f"{SYMBOL.lower()}@trade", f"{SYMBOL.lower()}@aggTrade"


@pytest.fixture(scope="module")
async def seller(env):
    client = await python_binance_class(env, AsyncClient).create(env["KEY_A"], env["SECRET_A"])
    yield client
    await close(client.ws_api)
    await client.close_connection()


@pytest.fixture(scope="module")
async def buyer(env):
    client = await python_binance_class(env, AsyncClient).create(env["KEY_B"], env["SECRET_B"])
    yield client
    await close(client.ws_api)
    await client.close_connection()


@pytest.fixture(scope="module")
async def streams(env, seller):
    manager = socket_manager(env, seller)
    sockets = {
        "trade": manager.trade_socket(SYMBOL),
        "depth": manager.depth_socket(SYMBOL, interval=100),
        "depth5": manager.depth_socket(SYMBOL, depth="5", interval=100),
        "kline": manager.kline_socket(SYMBOL, "1m"),
        "ticker": manager.symbol_ticker_socket(SYMBOL),
        "mini_ticker": manager.symbol_miniticker_socket(SYMBOL),
        "all_mini_tickers": manager.miniticker_socket(),
        "book_ticker": manager.symbol_book_ticker_socket(SYMBOL),
        "combined": manager.multiplex_socket([TRADES, AGGREGATE_TRADES]),
    }
    for socket in sockets.values():
        await connect(socket)
    async with receiving({name: socket.recv for name, socket in sockets.items()}) as streams:
        yield streams
    await asyncio.gather(*map(close, sockets.values()))


@pytest.fixture
async def sell(seller, price):
    """A resting order."""
    return await seller.order_limit_sell(symbol=SYMBOL, quantity=str(3 * QUANTITY), price=str(price))


@pytest.fixture
async def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return await buyer.order_limit_buy(symbol=SYMBOL, quantity=str(QUANTITY), price=str(price))


def socket_manager(env, client):
    return python_binance_class(env, BinanceSocketManager)(client)


async def connect(socket):
    """The response to a ping shows that the server has set up the connection."""
    await socket.connect()
    pong = await socket.ws.ping()
    await pong


async def close(socket):
    """Also closes the connection below the socket. Otherwise python-binance waits ten seconds for a last message."""
    if socket.ws:
        await asyncio.gather(socket.close(), socket.ws.close())


async def test_the_asynchronous_client_trades(buy):
    assert buy["status"] == "FILLED"


async def test_the_trade_stream_shows_a_trade(streams, buy, price):
    event = await streams["trade"].first(lambda it: it["t"] == buy["fills"][0]["tradeId"])
    assert (event["e"], event["s"], event["m"]) == ("trade", SYMBOL, False)
    assert amounts(event, "p", "q") == (price, QUANTITY)


async def test_a_combined_stream_delivers_both_of_its_streams(streams, buy, price):
    combined = streams["combined"]
    aggregate = await combined.first(lambda it: it["stream"] == AGGREGATE_TRADES and exact(it["data"]["p"]) == price)
    assert (aggregate["data"]["e"], exact(aggregate["data"]["q"])) == ("aggTrade", QUANTITY)
    assert await combined.first(lambda it: it["stream"] == TRADES and it["data"]["t"] == buy["fills"][0]["tradeId"])


async def test_depth_updates_have_no_gaps(streams, seller, sell, buy, price):
    event = await streams["depth"].first(lambda it: price in dict(levels(it["a"])))
    assert (event["e"], event["s"]) == ("depthUpdate", SYMBOL)
    assert event["U"] <= event["u"]
    await seller.cancel_order(symbol=SYMBOL, orderId=sell["orderId"])
    await streams["depth"].first(lambda it: (price, 0) in levels(it["a"]))
    for previous, following in pairwise(streams["depth"].messages):
        assert following["U"] == previous["u"] + 1


async def test_partial_depth_shows_the_remaining_quantity(streams, buy, price):
    event = await streams["depth5"].first(lambda it: levels(it["asks"]) == [(price, 2 * QUANTITY)])
    assert "lastUpdateId" in event


async def test_the_book_ticker_shows_the_remaining_quantity(streams, buy, price):
    event = await streams["book_ticker"].first(lambda it: amounts(it, "a", "A") == (price, 2 * QUANTITY))
    assert "u" in event


async def test_the_tickers_show_the_last_price(streams, buy, price):
    event_types = {"ticker": "24hrTicker", "mini_ticker": "24hrMiniTicker", "all_mini_tickers": "24hrMiniTicker"}
    for name, event_type in event_types.items():
        event = await streams[name].first(lambda it: (it["s"], exact(it["c"])) == (SYMBOL, price))
        assert event["e"] == event_type


async def test_the_kline_stream_shows_the_last_price(streams, buy, price):
    event = await streams["kline"].first(lambda it: exact(it["k"]["c"]) == price)
    kline = event["k"]
    assert (event["e"], kline["i"], kline["s"], kline["T"] - kline["t"]) == ("kline", "1m", SYMBOL, 59_999)


async def test_the_user_socket_reports_a_fill_and_the_new_balances(env, buyer, sell, price):
    async with socket_manager(env, buyer).user_socket() as socket, receiving({"user": socket.recv}) as streams:
        buy = await buyer.create_order(**limit_order("BUY", QUANTITY, price))
        report = await streams["user"].first(lambda it: it["e"] == "executionReport" and it["x"] == "TRADE")
        position = await streams["user"].first(lambda it: it["e"] == "outboundAccountPosition", after=report)

    assert (report["i"], report["t"]) == (buy["orderId"], buy["fills"][0]["tradeId"])
    assert (report["X"], report["N"], report["m"]) == ("FILLED", BASE, False)
    assert amounts(report, "l", "L", "z") == (QUANTITY, price, QUANTITY)
    reported = {row["a"]: amounts(row, "f", "l") for row in position["B"]}
    queried = {row["asset"]: amounts(row, "free", "locked") for row in (await buyer.get_account())["balances"]}
    assert {BASE, QUOTE} <= reported.keys()
    assert reported.items() <= queried.items()
    assert {"u", "E"} <= position.keys()


async def test_closing_the_user_socket_unsubscribes(env, buyer):
    async def subscriptions():
        return await buyer._ws_api_request("session.subscriptions", signed=False, params={})

    async with socket_manager(env, buyer).user_socket():
        assert len(await subscriptions()) == 1
    assert await subscriptions() == []


@pytest.fixture
async def depth_cache(env, seller, price):
    manager = socket_manager(env, seller)
    cache = DepthCacheManager(seller, SYMBOL, bm=manager, ws_interval=100, limit=1000, conv_type=str)
    await cache.__aenter__()
    async with receiving({"depth cache": cache.recv}):
        yield cache
    await close(cache._socket)


async def test_the_depth_cache_stays_equal_to_rest(depth_cache, seller, buyer, buy, price):
    async def compare_books():
        depth = await buyer.get_order_book(symbol=SYMBOL, limit=1000)
        await until_async(lambda: depth_cache._last_update_id == depth["lastUpdateId"], "the last update")
        assert sorted(levels(depth_cache.get_depth_cache().get_asks())) == levels(depth["asks"])

    await compare_books()
    for number in range(15):
        order = await seller.create_order(**limit_order("SELL", QUANTITY, price + (30 + number % 7) * TICK_SIZE))
        if number % 3 == 0:
            await seller.cancel_order(symbol=SYMBOL, orderId=order["orderId"])
    await compare_books()


async def test_the_websocket_api_places_queries_and_cancels(seller, sell, price):
    assert [it["orderId"] for it in await seller.ws_cancel_all_open_orders(symbol=SYMBOL)] == [sell["orderId"]]
    order = await seller.ws_create_order(**limit_order("SELL", QUANTITY, price))
    assert order["status"] == "NEW"
    assert (await seller.ws_get_order(symbol=SYMBOL, orderId=order["orderId"]))["orderId"] == order["orderId"]
    assert (await seller.ws_cancel_order(symbol=SYMBOL, orderId=order["orderId"]))["status"] == "CANCELED"
    assert "lastUpdateId" in await seller.ws_get_order_book(symbol=SYMBOL)
    assert "balances" in await seller.ws_get_account()
