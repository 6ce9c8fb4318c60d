"""Trades with a client library at its default URLs. Usage: clients.py FUNCTION"""

import asyncio
import json
import os
import sys

import binance
import ccxt.pro
import websocket
from binance_sdk_spot.spot import ConfigurationRestAPI, ConfigurationWebSocketAPI, Spot

KEY, SECRET = os.environ["KEY_A"], os.environ["SECRET_A"]


async def ccxt_rest():
    for network in ["", "set_sandbox_mode", "enable_demo_trading"]:
        client = ccxt.binance({"apiKey": KEY, "secret": SECRET, "enableRateLimit": False})
        if network:
            getattr(client, network)(True)
        order = client.create_order("LTC/USDT", "limit", "buy", 1, 90)
        assert client.cancel_order(order["id"], "LTC/USDT")["status"] == "canceled"
    return "canceled"


async def ccxt_websocket():
    async with ccxt.pro.binance({"apiKey": KEY, "secret": SECRET, "enableRateLimit": False}) as client:
        for market in ["USDT", "USDT:USDT"]:
            assert (await client.watch_order_book(f"BTC/{market}"))["symbol"] == f"BTC/{market}"
            order = await client.create_order_ws(f"LTC/{market}", "limit", "buy", 1, 99)
            order = await client.cancel_order(order["id"], f"LTC/{market}")
        return order["status"]


async def python_binance():
    client = await binance.AsyncClient.create(KEY, SECRET)
    sockets = binance.BinanceSocketManager(client)
    async with sockets.symbol_mark_price_socket("BTCUSDT") as marks:
        assert (await marks.recv())["data"]["e"] == "markPriceUpdate"
    async with sockets.user_socket() as events:
        order = await client.order_limit_buy(symbol="LTCUSDT", quantity="1", price="90")
        assert (await events.recv())["i"] == order["orderId"]
    await client.close_connection()
    return binance.Client(KEY, SECRET, testnet=True).cancel_order(symbol="LTCUSDT", orderId=order["orderId"])["status"]


async def binance_sdk():
    keys = {"api_key": KEY, "api_secret": SECRET}
    spot = Spot(config_rest_api=ConfigurationRestAPI(**keys), config_ws_api=ConfigurationWebSocketAPI(**keys))
    connection = await spot.websocket_api.create_connection()
    terms = {"side": "BUY", "type": "LIMIT", "time_in_force": "GTC", "quantity": "1", "price": "90"}
    order = (await connection.order_place(symbol="LTCUSDT", **terms)).data().result
    await connection.close_connection(close_session=True)
    return spot.rest_api.delete_order(symbol="LTCUSDT", order_id=order.order_id).data().status


async def hosts():
    """This library sends the host as its Origin."""
    api = websocket.create_connection("wss://ws-api.binance.com:443/ws-api/v3")
    api.send('{"id": 1, "method": "ping"}')
    assert json.loads(api.recv())["status"] == 200
    messages = [websocket.create_connection(f"wss://{host}/ws/btcusdt@depth").recv() for host in sys.argv[2:]]
    return " ".join("futures" if '"pu"' in it else "spot" for it in messages)


print(asyncio.run(globals()[sys.argv[1]]()))
