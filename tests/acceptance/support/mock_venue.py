"""A local server in place of Binance's spot and USD-M markets and of Bitget. All its symbols have the same book."""

import contextlib
import json
import queue
import threading
import time
from collections.abc import Callable, Iterator, Mapping
from decimal import Decimal
from typing import Any
from urllib.parse import parse_qsl, urlsplit

from websockets.exceptions import ConnectionClosed
from websockets.http11 import Request, Response
from websockets.sync.server import ServerConnection, serve

VENUES = ("binance", "binance-usdm", "bitget")
DEPTH_WEIGHTS = {100: 5, 500: 25, 1000: 50, 5000: 250, 7500: 500}


class Subscriber:
    """A WebSocket. Its messages are sent `delay` seconds late, or with `is_silent` not at all."""

    def __init__(self, socket: ServerConnection, delay: float, alter: Callable[[str], str | None]) -> None:
        assert socket.request is not None
        self.socket, self.path, self.delay, self.is_silent = socket, socket.request.path, delay, False
        self._alter = alter
        self.streams = dict(parse_qsl(urlsplit(self.path).query)).get("streams", "").split("/")
        self.channels: list[dict[str, str]] = []
        self.trade_channels: list[dict[str, str]] = []
        self._unsent: queue.SimpleQueue[tuple[float, str]] = queue.SimpleQueue()
        threading.Thread(target=self._write, daemon=True).start()

    def send(self, text: str) -> None:
        if not self.is_silent and (altered := self._alter(text)) is not None:
            self._unsent.put((time.monotonic() + self.delay, altered))

    def _write(self) -> None:
        with contextlib.suppress(ConnectionClosed):
            while True:
                due, text = self._unsent.get()
                if (early := due - time.monotonic()) > 0:
                    threading.Event().wait(early)
                self.socket.send(text)


class MockVenue:
    """The book begins with 10 at each cent, from 100.00 down and from 100.01 up."""

    urls: tuple[str, str]

    def __init__(self, levels: int) -> None:
        self.bids = {Decimal(10_000 - it) / 100: "10" for it in range(levels)}
        self.asks = {Decimal(10_001 + it) / 100: "10" for it in range(levels)}
        self.update_id, self.tick, self.status = 1, "0.01", "TRADING"
        self.clock_offset_ms, self.delay_of_new, self.weight = 0, 0.0, 0
        self.snapshot: Any = None
        self.paths: set[str] = set()
        self.failing_path: str | None = None
        self.failing_status = 404
        self.refuses_sockets = False
        # It can change each message of a stream, or drop it with None.
        self.alter: Callable[[str], str | None] = lambda text: text
        self.trade_ids: list[int] = []
        self.trade_id_step = 1
        self.subscribers: list[Subscriber] = []
        self.lock = threading.RLock()
        self._opening: dict[ServerConnection, threading.Event] = {}

    def settings(self) -> list[str]:
        """The arguments that send every venue's traffic here."""
        named = (",".join(f"{venue}={url}" for venue in VENUES) for url in self.urls)
        return [f"--set=feed.{kind}_urls={urls}" for kind, urls in zip(["ws", "rest"], named, strict=True)]

    def now(self) -> int:
        return time.time_ns() // 1_000_000 + self.clock_offset_ms

    def update(self, bids: Mapping[Any, str], asks: Mapping[Any, str] | None = None) -> int:
        """Sets levels, and returns the id of the update."""
        with self.lock:
            sides = [[[str(price), it] for price, it in side.items()] for side in (bids, asks or {})]
            for book, levels in zip((self.bids, self.asks), sides, strict=True):
                for price, quantity in levels:
                    book[Decimal(price)] = quantity
                    if quantity == "0":
                        del book[Decimal(price)]
            last = self.update_id = self.update_id + 1
            self.publish("depth", e="depthUpdate", U=last, u=last, pu=last - 1, b=sides[0], a=sides[1])
            for subscriber in self.subscribers:
                for channel in subscriber.channels:
                    self._send_book(subscriber, channel, "update", bids=sides[0], asks=sides[1], pseq=last - 1)
            return last

    def trade(self) -> None:
        """Sends a trade at the best bid. The book stays as it is."""
        with self.lock:
            self.trade_ids.append(number := (len(self.trade_ids) + 1) * self.trade_id_step)
            now, price = self.now(), str(max(self.bids))
            self.publish("aggTrade", e="aggTrade", a=number, p=price, q="1", m=True, T=now)
            data = [{"ts": str(now), "price": price, "size": "1", "side": "sell", "tradeId": str(number)}]
            for subscriber in self.subscribers:
                for channel in subscriber.trade_channels:
                    subscriber.send(json.dumps({"action": "update", "arg": channel, "data": data}))

    def move(self, by: int) -> None:
        with self.lock:
            sides = self.bids, self.asks
            self.update(*(dict.fromkeys(it, "0") | {price + by: it[price] for price in it} for it in sides))

    def publish(self, topic: str, **fields: Any) -> None:
        """Sends a message of Binance."""
        for subscriber in self.subscribers:
            for stream in (it for it in subscriber.streams if f"@{topic}" in it):
                data = {"E": self.now(), "s": stream.partition("@")[0].upper()} | fields
                subscriber.send(json.dumps({"stream": stream, "data": data}))

    @contextlib.contextmanager
    def trading(self, interval: float = 0.05, has_trades: bool = False) -> Iterator[None]:
        """Meanwhile the quantity at the best bid changes all the time, and marks are sent."""
        stopped = threading.Event()

        def run() -> None:
            while not stopped.wait(interval):
                with self.lock:
                    best = str(max(self.bids))
                    self.update({best: str(10 + self.update_id % 5)})
                    self.publish("markPrice", e="markPriceUpdate", p=best, i=best, r="0", T=0)
                    if has_trades:
                        self.trade()

        thread = threading.Thread(target=run, daemon=True)
        thread.start()
        try:
            yield
        finally:
            stopped.set()
            thread.join()

    def send_snapshot(self, subscriber: Subscriber, channel: dict[str, str]) -> None:
        self._send_book(subscriber, channel, "snapshot", **self._levels(200))

    def _levels(self, limit: int) -> dict[str, list[list[str]]]:
        sides = {"bids": sorted(self.bids.items(), reverse=True), "asks": sorted(self.asks.items())}
        return {name: [[str(price), it] for price, it in side[:limit]] for name, side in sides.items()}

    def _send_book(self, subscriber: Subscriber, channel: dict[str, str], action: str, **fields: Any) -> None:
        if "books5" in channel.values():
            action, fields = "snapshot", dict(self._levels(5))
        data = [fields | {"seq": self.update_id, "ts": str(self.now())}]
        subscriber.send(json.dumps({"action": action, "arg": channel, "data": data, "ts": self.now()}))

    def _description(self, symbol: str, is_contract: bool) -> dict[str, Any]:
        filters = [
            {"filterType": "PRICE_FILTER", "minPrice": self.tick, "maxPrice": "1000000", "tickSize": self.tick},
            {"filterType": "LOT_SIZE", "minQty": "0.00001", "maxQty": "9000", "stepSize": "0.00001"},
        ]
        names = {"symbol": symbol, "status": self.status, "baseAsset": symbol[:-4], "quoteAsset": "USDT"}
        precisions = dict.fromkeys(["baseAssetPrecision", "quotePrecision", "quoteAssetPrecision"], 8)
        kind = {"contractType": "PERPETUAL"} if is_contract else {}
        return {**names, **precisions, **kind, "orderTypes": ["LIMIT", "MARKET"], "filters": filters}

    def _rest(self, path: str, query: Mapping[str, str]) -> tuple[int, Any]:
        """The weight and the body of a response."""
        symbol = query.get("symbol", "BTCUSDT")
        match path.rpartition("/")[2]:
            case "depth":
                limit = int(query["limit"])
                return DEPTH_WEIGHTS[limit], self.snapshot or {"lastUpdateId": self.update_id, **self._levels(limit)}
            case "exchangeInfo":
                symbols = json.loads(query["symbols"]) if "symbols" in query else [symbol]
                described = [self._description(it, "fapi" in path) for it in symbols]
                return 20, {"rateLimits": [], "exchangeFilters": [], "symbols": described}
            case "price":
                return 2, {"symbol": symbol, "price": str(max(self.bids))}
            case "aggTrades":
                newest = self.trade_ids[-int(query["limit"]) :]
                return 4, [{"a": number, "p": str(max(self.bids)), "q": "1", "m": True} for number in newest]
            case "fills":
                newest = self.trade_ids[-int(query["limit"]) :][::-1]
                fields = {"price": str(max(self.bids)), "size": "1", "side": "Sell"}
                return 0, {"data": [{"tradeId": str(number), **fields} for number in newest]}
            case "premiumIndex":
                return 1, {"symbol": symbol, "markPrice": str(max(self.bids))}
            case "time":
                return 1, {"serverTime": self.now()}
            case "symbols":
                precisions = {"pricePrecision": len(self.tick) - 2, "quantityPrecision": 5}
                status = "online" if self.status == "TRADING" else "halt"
                names = {"symbol": symbol, "baseCoin": symbol[:-4], "quoteCoin": "USDT", "status": status}
                return 0, {"data": [{**names, **precisions}]}
            case "instruments":
                names = {"symbol": symbol, "baseCoin": symbol[:-4], "quoteCoin": "USDT", "category": query["category"]}
                of_futures = {"pricePrecision": "3", "priceMultiplier": "0.005"}
                steps = {"pricePrecision": "2"} if query["category"] == "SPOT" else of_futures
                return 0, {"data": [{**names, **steps, "quantityPrecision": "5", "status": "online"}]}
            case "tickers":
                field = "lastPrice" if "category" in query else "lastPr"
                return 0, {"data": [{"symbol": symbol, field: str(max(self.bids))}]}
        return (0, {"data": []}) if path.endswith("candles") else (2, [])

    def handle_request(self, socket: ServerConnection, request: Request) -> Response | None:
        if "Upgrade" in request.headers:
            if self.refuses_sockets:
                return socket.respond(503, "")
            self._opening[socket] = threading.Event()
            return None
        # A socket that its client knows to be open must get every update after a snapshot.
        for opening, is_subscribed in self._opening.copy().items():
            is_subscribed.wait(1)
            self._opening.pop(opening, None)
        url = urlsplit(request.path)
        self.paths.add(url.path)
        if self.failing_path and self.failing_path in url.path:
            return socket.respond(self.failing_status, "")
        with self.lock:
            weight, body = self._rest(url.path, dict(parse_qsl(url.query)))
            self.weight += weight
        return socket.respond(200, json.dumps(body))

    def handle_socket(self, socket: ServerConnection) -> None:
        subscriber = Subscriber(socket, self.delay_of_new, lambda text: self.alter(text))
        self.subscribers.append(subscriber)
        self._opening.pop(socket, threading.Event()).set()
        with contextlib.suppress(ConnectionClosed):
            for text in socket:
                request = {"args": []} if text == "ping" else json.loads(text)
                socket.send("pong")
                subscriber.trade_channels += [channel for channel in request["args"] if "trade" in channel.values()]
                for channel in (it for it in request["args"] if {"books", "books5", "books50"} & {*it.values()}):
                    with self.lock:
                        subscriber.channels = [it for it in subscriber.channels if it != channel]
                        if request["op"] == "subscribe":
                            subscriber.channels.append(channel)
                            self.send_snapshot(subscriber, channel)
        with self.lock:
            self.subscribers.remove(subscriber)


@contextlib.contextmanager
def mock_venue(levels: int = 30) -> Iterator[MockVenue]:
    venue = MockVenue(levels)
    options: dict[str, Any] = {"process_request": venue.handle_request, "compression": None, "ping_interval": None}
    with serve(venue.handle_socket, "127.0.0.1", 0, **options) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        port = server.socket.getsockname()[1]
        venue.urls = f"ws://127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        yield venue
