"""Tests of `exchange.ccxt()`."""

import asyncio
import json
import re

import ccxt
import ccxt.pro
import pytest


@pytest.mark.parametrize("pro", [False, True])
def test_every_url_is_the_tests_own(exchange, pro):
    client = exchange.ccxt(pro=pro)
    client.set_sandbox_mode(True)
    assert set(re.findall(r'\w+://[^/"]+', json.dumps(client.urls))) <= {exchange.http, exchange.ws}
    assert ccxt.binance().urls["api"]["public"].startswith("https://"), "other clients are unchanged"


def test_every_error_code_raises_the_class_that_it_raises_at_binance(exchange):
    def raised(client, api, code):
        error = {"code": code, "msg": "text"}
        with pytest.raises(ccxt.BaseError) as caught:
            client.handle_errors(400, "", client.urls["api"][api] + "/x", "GET", {}, json.dumps(error), error, {}, None)
        return caught.type

    # The original sends nothing: it only classifies responses.
    ours, original = exchange.ccxt(), ccxt.binance()
    codes = [it for it in original.exceptions["spot"]["exact"] | original.exceptions["exact"] if it.startswith("-")]
    assert len(codes) > 100
    for api in ["private", "sapi", "fapiPrivate"]:
        assert [raised(ours, api, it) for it in codes] == [raised(original, api, it) for it in codes]


def test_an_own_client_is_redirected(exchange):
    client = exchange.redirect(ccxt.binance({"enableRateLimit": False}))
    assert client.fetch_balance()["BTC"]["free"] == 10
    with pytest.raises(ccxt.InsufficientFunds):
        client.create_order("BTC/USDT", "limit", "sell", 11, 60_000)


def test_a_pro_client_with_only_its_hosts_replaced_gets_spot_although_futures_have_the_symbol(exchange):
    async def watch():
        client = ccxt.pro.binance({"enableRateLimit": False})
        local, urls = {"ws": exchange.ws, "http": exchange.http}, json.dumps(client.urls["api"])
        client.urls["api"] = json.loads(re.sub(r'(http|ws)s?://[^/"]+', lambda it: local[it[1]], urls))
        try:
            assert "BTC/USDT:USDT" in await client.load_markets()
            trades = asyncio.ensure_future(client.watch_trades("BTC/USDT"))
            while not trades.done():
                exchange.set_price("BTCUSDT", 60_000)
                await asyncio.sleep(0.05)
            assert (await trades)[0]["symbol"] == "BTC/USDT"
        finally:
            await client.close()

    # A rule on the stream still applies.
    with exchange.fault("stream:btcusdt@trade", drop=True, times=1):
        asyncio.run(asyncio.wait_for(watch(), 30))


def test_the_pro_client_sees_spot_markets_and_its_fills(exchange):
    async def watch():
        client = exchange.ccxt(pro=True, enableRateLimit=False)
        try:
            exchange.set_price("BTCUSDT", 60_000)
            book = await client.watch_order_book("BTC/USDT")
            assert (book["symbol"], book["bids"][0][0]) == ("BTC/USDT", 59_999.99)
            trades = asyncio.ensure_future(client.watch_my_trades("BTC/USDT"))
            while not any(it["status"] for it in exchange.requests("userDataStream.subscribe.signature")):
                await asyncio.sleep(0.01)
            exchange.fill(await client.create_order_ws("BTC/USDT", "limit", "buy", 0.1, 59_000))
            assert (await trades)[0]["amount"] == 0.1
        finally:
            await client.close()

    asyncio.run(asyncio.wait_for(watch(), 30))
