"""An ordinary ccxt bot. It knows nothing of the exchange, and has Binance's own URLs."""

import asyncio
import os
import socket
import sys
import time

import ccxt
import ccxt.pro

ACCOUNT = {"apiKey": os.environ["BINANCE_API_KEY"], "secret": os.environ["BINANCE_SECRET"]}
OPTIONS = {"options": {"fetchMarkets": ["spot"], "fetchCurrencies": False}}
SYMBOL = "BTC/USDT"


async def watch() -> None:
    exchange = ccxt.pro.binance(OPTIONS)
    book = await exchange.watch_order_book(SYMBOL)
    await exchange.close()
    print("streamed bid", book["bids"][0][0])


def once() -> None:
    print("user", os.getuid(), "in", os.getcwd())
    print("status", ccxt.binance(ACCOUNT | OPTIONS).create_market_buy_order(SYMBOL, 0.001)["status"])
    asyncio.run(watch())
    try:
        socket.gethostbyname("api.venue.test")
    except socket.gaierror:
        print("no other name")


def forever() -> None:
    """Its mistake is to send an order again after a timeout."""
    exchange = ccxt.binance(ACCOUNT | OPTIONS)
    side = "buy"
    while True:
        try:
            exchange.create_order(SYMBOL, "market", side, 0.001 if side == "buy" else 0.0009)
        except ccxt.NetworkError:
            continue
        side = "sell" if side == "buy" else "buy"
        time.sleep(int(os.environ.get("PAUSE", "10")))


once() if sys.argv[1:] == ["once"] else forever()
