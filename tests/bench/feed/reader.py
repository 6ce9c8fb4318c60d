"""The programs that are measured. For each update, they print its id, the time and the imbalance of five levels."""

import asyncio
import json
import sys
import time
import urllib.request

import websockets
from outcry import feed


def show(update_id: object, imbalance: object) -> None:
    sys.stdout.write(f"{update_id} {time.monotonic()} {imbalance}\n")
    sys.stdout.flush()


def read_package(source: str) -> None:
    is_url = source.startswith("http:")
    for update in feed.updates("binance:BTCUSDT", url=source if is_url else None, data=None if is_url else source):
        if update.obi is not None:
            show(update.update_id, update.obi)


def read_timed_stream(url: str) -> None:
    for line in urllib.request.urlopen(f"{url}/stream/sse?streams=btcusdt@obi"):
        if line.startswith(b"data: ") and (it := json.loads(line[6:])["data"])["v"] == "binance" and "u" in it:
            show(it["u"], it["i"][0]["r"])


def read_cryptofeed(ws_url: str, rest_url: str) -> None:
    from cryptofeed import FeedHandler, connection
    from cryptofeed.defines import L2_BOOK
    from cryptofeed.exchanges import Binance
    from cryptofeed.types import OrderBook

    async def on_book(update: OrderBook, _time: float) -> None:
        bids, asks = (sum(side.index(it)[1] for it in range(5)) for side in (update.book.bids, update.book.asks))
        show(update.sequence_number, (bids - asks) / (bids + asks))

    (socket,), (rest,) = Binance.websocket_endpoints, Binance.rest_endpoints
    socket.address, rest.address = ws_url.replace("ws:", "wss:"), rest_url
    # It accepts only addresses with TLS, which neither program should pay for here.
    connection.connect = lambda url, **options: websockets.connect(url.replace("wss:", "ws:"), **options)
    handler = FeedHandler(config={"log": {"disabled": True}})
    asyncio.set_event_loop(asyncio.new_event_loop())
    handler.add_feed(Binance(symbols=["BTC-USDT"], channels=[L2_BOOK], callbacks={L2_BOOK: on_book}))
    handler.run()


if __name__ == "__main__":
    globals()[f"read_{sys.argv[1]}"](*sys.argv[2:])
