"""ccxt.pro: market streams, the user data stream and the WebSocket API."""

import asyncio
import copy
import random
from contextlib import asynccontextmanager
from unittest import mock

import ccxt
import pytest
from amounts import amounts, assert_commission, exact, levels
from clients import CCXT_SYMBOL, ccxt_pro
from rejections import MORE_THAN_THE_BALANCE, UNKNOWN_ORDER_ID
from streams import receiving
from support.spot import BASE, QUANTITY, QUOTE, SYMBOL, TICK_SIZE
from support.wait import until_async

pytestmark = pytest.mark.anyio


@pytest.fixture(scope="module")
async def seller(env):
    async with ccxt_pro(env, env["KEY_A"], env["SECRET_A"]) as client:
        await client.load_markets()
        yield client


@pytest.fixture(scope="module")
async def buyer(env):
    async with ccxt_pro(env, env["KEY_B"], env["SECRET_B"]) as client:
        await client.load_markets()
        yield client


@pytest.fixture(scope="module")
async def market_streams(seller):
    async def book_update_id():
        return (await seller.watch_order_book(CCXT_SYMBOL))["nonce"]

    async def book_ticker():
        return (await seller.watch_bids_asks([CCXT_SYMBOL]))[CCXT_SYMBOL]

    sources = {
        "book_update_ids": book_update_id,
        "book_ticker": book_ticker,
        "trades": lambda: seller.watch_trades(CCXT_SYMBOL),
        "ticker": lambda: seller.watch_ticker(CCXT_SYMBOL),
        "klines": lambda: seller.watch_ohlcv(CCXT_SYMBOL, "1m"),
    }
    async with subscribed(seller, sources) as streams:
        await streams["book_update_ids"].first(lambda update_id: update_id is not None)
        yield streams


@pytest.fixture(scope="module")
async def user_streams(seller, buyer):
    # ccxt updates orders and balances in place, so these keep copies.
    async def orders(client):
        return [dict(order) for order in await client.watch_orders(CCXT_SYMBOL)]

    async def balance():
        return copy.deepcopy(await buyer.watch_balance())

    # This sends userDataStream.subscribe.signature, and raises an error unless it is accepted.
    await asyncio.gather(seller.authenticate(), buyer.authenticate())
    sources = {
        "seller_orders": lambda: orders(seller),
        "buyer_orders": lambda: orders(buyer),
        "seller_trades": lambda: seller.watch_my_trades(CCXT_SYMBOL),
        "buyer_trades": lambda: buyer.watch_my_trades(CCXT_SYMBOL),
        "buyer_balance": balance,
    }
    async with receiving(sources) as streams:
        yield streams


@pytest.fixture
async def sell(seller, price):
    """A resting order."""
    return await place(seller, "sell", 5 * QUANTITY, price)


@pytest.fixture
async def buy(buyer, sell, price):
    """An order that has filled a part of `sell`."""
    return await place(buyer, "buy", 2 * QUANTITY, price)


@asynccontextmanager
async def subscribed(client, sources):
    """Like `receiving`, but waits for the response to each SUBSCRIBE, which ccxt does not pass on to its caller."""
    with mock.patch.object(client, "handle_subscription_status", wraps=client.handle_subscription_status) as responses:
        async with receiving(sources) as streams:
            await until_async(lambda: responses.call_count >= len(sources), "the responses to SUBSCRIBE")
            yield streams


async def place(client, side, quantity, price):
    return await client.create_order(CCXT_SYMBOL, "limit", side, float(quantity), float(price))


async def sell_over_websocket(client, quantity, price):
    return await client.create_order_ws(CCXT_SYMBOL, "limit", "sell", float(quantity), float(price))


async def wait_for_asks(client, expected):
    await until_async(lambda: levels(client.orderbooks[CCXT_SYMBOL]["asks"]) == expected, f"the asks {expected}")


async def test_a_new_order_is_reported(user_streams, sell):
    order = await user_streams["seller_orders"].first(lambda it: it["id"] == sell["id"])
    assert (order["status"], order["clientOrderId"]) == ("open", sell["clientOrderId"])
    assert exact(order["amount"]) == 5 * QUANTITY
    report = order["info"]
    assert (report["e"], report["x"], report["X"]) == ("executionReport", "NEW", "NEW")
    assert (report["s"], report["S"], report["o"], report["f"]) == (SYMBOL, "SELL", "LIMIT", "GTC")
    assert (report["w"], report["t"], report["N"]) == (True, -1, None)
    assert set("e E s c S o f q p P F g C x X r i l z L n N T t I w m M O Z Y Q V".split()) <= report.keys()
    assert isinstance(report["q"], str)
    assert isinstance(report["i"], int)


async def test_watch_order_book_shows_a_resting_order(market_streams, seller, sell, price):
    await wait_for_asks(seller, [(price, 5 * QUANTITY)])


async def test_watch_bids_asks_shows_a_resting_order(market_streams, sell, price):
    ticker = await market_streams["book_ticker"].first(lambda it: it["ask"] == float(price))
    assert exact(ticker["askVolume"]) == 5 * QUANTITY


async def test_a_taker_order_is_reported_as_new_and_then_as_filled(user_streams, buyer, buy, price):
    assert buy["status"] == "closed"
    orders = user_streams["buyer_orders"]
    new = await orders.first(lambda it: it["id"] == buy["id"])
    assert (new["info"]["x"], new["info"]["X"]) == ("NEW", "NEW")
    report = (await orders.first(lambda it: it["id"] == buy["id"], after=new))["info"]
    assert (report["x"], report["X"]) == ("TRADE", "FILLED")
    assert amounts(report, "l", "L", "z") == (2 * QUANTITY, price, 2 * QUANTITY)
    assert amounts(report, "Z", "Y") == (2 * QUANTITY * price, 2 * QUANTITY * price)
    assert (report["N"], report["m"], report["w"]) == (BASE, False, False)
    assert_commission(report["n"], 2 * QUANTITY, (await buyer.privateGetAccount())["commissionRates"]["taker"])
    [fill] = buy["info"]["fills"]
    assert (report["t"], exact(report["n"])) == (fill["tradeId"], exact(fill["commission"]))


async def test_both_accounts_receive_their_trade(user_streams, sell, buy, price):
    [fill] = buy["info"]["fills"]
    bought = await user_streams["buyer_trades"].first(lambda it: it["order"] == buy["id"])
    assert (bought["id"], bought["side"], bought["takerOrMaker"]) == (str(fill["tradeId"]), "buy", "taker")
    assert amounts(bought, "price", "amount") == (price, 2 * QUANTITY)
    assert exact(bought["fee"]["cost"]) == exact(fill["commission"])
    sold = await user_streams["seller_trades"].first(lambda it: it["order"] == sell["id"])
    assert (sold["id"], sold["side"], sold["takerOrMaker"]) == (bought["id"], "sell", "maker")
    order = await user_streams["seller_orders"].first(lambda it: it["id"] == sell["id"] and it["filled"])
    assert (order["info"]["x"], order["info"]["X"]) == ("TRADE", "PARTIALLY_FILLED")
    assert exact(order["filled"]) == 2 * QUANTITY
    assert user_streams["seller_orders"].messages[-1] is order
    assert {it["side"] for it in user_streams["seller_trades"].messages} == {"sell"}
    assert {it["side"] for it in user_streams["buyer_trades"].messages} == {"buy"}


async def test_watch_balance_agrees_with_rest(user_streams, buyer, sell, price):
    def free_and_used(balance):
        return [amounts(balance[asset], "free", "used") for asset in (BASE, QUOTE) if asset in balance]

    before = await buyer.fetch_balance()
    buy = await place(buyer, "buy", 2 * QUANTITY, price)
    after = await buyer.fetch_balance()
    fee = exact(buy["info"]["fills"][0]["commission"])
    assert exact(after[BASE]["total"]) == exact(before[BASE]["total"]) + 2 * QUANTITY - fee
    assert exact(after[QUOTE]["total"]) == exact(before[QUOTE]["total"]) - 2 * QUANTITY * price
    await user_streams["buyer_balance"].first(lambda it: free_and_used(it) == free_and_used(after))
    assert free_and_used(user_streams["buyer_balance"].messages[-1]) == free_and_used(after)


async def test_watch_trades_shows_a_trade(market_streams, buyer, buy, price):
    trade_id = buy["info"]["fills"][0]["tradeId"]
    trade = await market_streams["trades"].first(lambda it: it["id"] == str(trade_id))
    assert trade["side"] == "buy"
    assert market_streams["trades"].messages[-1] is trade
    assert amounts(trade, "price", "amount") == (price, 2 * QUANTITY)
    assert (await buyer.publicGetTrades({"symbol": SYMBOL, "limit": 1}))[-1]["id"] == trade_id


async def test_watch_ticker_shows_a_trade(market_streams, buy, price):
    assert await market_streams["ticker"].first(lambda it: it["last"] == float(price))


async def test_watch_ohlcv_shows_a_trade(market_streams, buy, price):
    open_time, *_, volume = await market_streams["klines"].first(lambda it: exact(it[4]) == price)
    assert open_time % 60_000 == 0
    assert exact(volume) >= 2 * QUANTITY


async def test_the_watched_book_equals_rest_during_random_orders_and_cancels(market_streams, seller, buyer, price):
    update_ids = market_streams["book_update_ids"]
    choices, resting = random.Random(7), []

    async def sell_or_cancel():
        if resting and choices.random() < 0.4:
            await seller.cancel_order(resting.pop(choices.randrange(len(resting)))["id"], CCXT_SYMBOL)
        else:
            ask = price + choices.randint(20, 40) * TICK_SIZE
            resting.append(await place(seller, "sell", choices.randint(1, 3) * QUANTITY, ask))

    async def compare_books():
        depth = await buyer.publicGetDepth({"symbol": SYMBOL, "limit": 1000})
        book = seller.orderbooks[CCXT_SYMBOL]
        await until_async(lambda: update_ids.error or book["nonce"] == depth["lastUpdateId"], "the last update")
        assert update_ids.error is None
        assert levels(book["bids"]) == levels(depth["bids"])
        assert levels(book["asks"]) == levels(depth["asks"])

    for _ in range(8):
        for _ in range(5):
            await sell_or_cancel()
        await place(buyer, "buy", QUANTITY, price - choices.randint(50, 60) * TICK_SIZE)
        await compare_books()
    assert update_ids.messages == sorted(update_ids.messages)


async def test_a_cancel_is_reported_and_removes_the_level(market_streams, user_streams, seller, sell, buy, price):
    await wait_for_asks(seller, [(price, 3 * QUANTITY)])
    await seller.cancel_order(sell["id"], CCXT_SYMBOL)
    order = await user_streams["seller_orders"].first(lambda it: (it["id"], it["status"]) == (sell["id"], "canceled"))
    report = order["info"]
    assert (report["x"], report["X"], report["C"]) == ("CANCELED", "CANCELED", sell["clientOrderId"])
    assert exact(report["z"]) == 2 * QUANTITY
    await wait_for_asks(seller, [])


async def test_the_websocket_api_places_queries_replaces_and_cancels(seller, price):
    order = await sell_over_websocket(seller, QUANTITY, price)
    assert order["status"] == "open"
    queried = await seller.fetch_order_ws(order["id"], CCXT_SYMBOL)
    assert (queried["id"], queried["status"]) == (order["id"], "open")
    assert [it["id"] for it in await seller.fetch_open_orders_ws(CCXT_SYMBOL)] == [order["id"]]
    assert (await seller.fetch_order(order["id"], CCXT_SYMBOL))["status"] == "open"
    new = await seller.edit_order_ws(order["id"], CCXT_SYMBOL, "limit", "sell", float(2 * QUANTITY), float(price + 1))
    assert new["id"] != order["id"]
    assert (await seller.cancel_order_ws(new["id"], CCXT_SYMBOL))["status"] == "canceled"


async def test_the_websocket_api_cancels_all_orders(seller, price):
    orders = [await sell_over_websocket(seller, QUANTITY, price + ticks * TICK_SIZE) for ticks in range(2)]
    canceled = await seller.cancel_all_orders_ws(CCXT_SYMBOL)
    assert sorted(it["id"] for it in canceled) == sorted(it["id"] for it in orders)


async def test_the_websocket_api_returns_balances_trades_and_klines(buyer, buy):
    # ccxt does not parse the spot balances of this response.
    free = {row["asset"]: row["free"] for row in (await buyer.fetch_balance_ws())["info"]["balances"]}
    assert exact(free[BASE]) == exact((await buyer.fetch_balance())[BASE]["free"])
    assert await buyer.fetch_my_trades_ws(CCXT_SYMBOL)
    assert await buyer.fetch_trades_ws(CCXT_SYMBOL)
    assert await buyer.fetch_ohlcv_ws(CCXT_SYMBOL, "1m")


async def test_the_websocket_api_rejects_an_order_above_the_balance(seller, price):
    with pytest.raises(ccxt.InsufficientFunds):
        await sell_over_websocket(seller, MORE_THAN_THE_BALANCE, price)


@pytest.mark.parametrize("method", ["fetch_order_ws", "cancel_order_ws"])
async def test_the_websocket_api_reports_an_unknown_order(seller, method):
    with pytest.raises(ccxt.OrderNotFound):
        await getattr(seller, method)(str(UNKNOWN_ORDER_ID), CCXT_SYMBOL)


async def test_a_wrong_signature_is_rejected_in_a_request_and_in_a_subscription(env):
    async with ccxt_pro(env, env["KEY_B"], "wrong") as client:
        with pytest.raises(ccxt.BaseError) as error:
            await client.fetch_balance_ws()
        assert error.type is ccxt.AuthenticationError
        # ccxt can raise KeyError while it removes the rejected subscription.
        with pytest.raises((ccxt.AuthenticationError, KeyError)):
            await client.watch_balance()


async def test_combined_streams_work_too(env, buyer, sell, price):
    async with (
        ccxt_pro(env, env["KEY_A"], env["SECRET_A"], stream_path="/stream") as client,
        subscribed(client, {"trades": lambda: client.watch_trades(CCXT_SYMBOL)}) as streams,
    ):
        await place(buyer, "buy", QUANTITY, price)
        assert await streams["trades"].first(lambda it: exact(it["price"]) == price)


async def test_a_book_can_be_unsubscribed(env):
    async with ccxt_pro(env, env["KEY_A"], env["SECRET_A"]) as client:
        await client.watch_order_book(CCXT_SYMBOL)
        await client.un_watch_order_book(CCXT_SYMBOL)
        assert CCXT_SYMBOL not in client.orderbooks
