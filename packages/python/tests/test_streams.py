"""A failed test names the streams that stayed silent. Each advice is followed here, to see that it works."""

import asyncio
import json
import socket
from urllib.parse import urlsplit

import pytest

HANDSHAKE = (
    "Upgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Key: AAAAAAAAAAAAAAAAAAAAAA==\r\n"
    "Sec-WebSocket-Version: 13\r\n"
)
MOVE = 'set_price("BTCUSDT", PRICE)'


@pytest.fixture
def subscribe(exchange):
    """Opens a WebSocket or an HTTP stream, and sends a message on it. Nothing reads its events."""
    sockets = []

    def subscribe(path, message=None):
        url = urlsplit(exchange.http)
        link = socket.create_connection((url.hostname, url.port), timeout=30)
        sockets.append(link)
        link.sendall(f"GET {path} HTTP/1.1\r\nHost: {url.netloc}\r\n{'' if '/sse' in path else HANDSHAKE}\r\n".encode())
        assert link.recv(12)[-3:] in (b"101", b"200")
        if message:
            payload = json.dumps({"id": 1, **message}).encode().ljust(126)
            link.sendall(b"\x81\xfe" + len(payload).to_bytes(2, "big") + bytes(4) + payload)
            exchange.wait_for(lambda: exchange.requests()[-1]["method"] == message["method"])
            exchange.wait_for(lambda: exchange.requests()[-1]["status"])

    yield subscribe
    for link in sockets:
        link.close()


def silent(exchange):
    """The advice for each stream, as `wait_for` reports it."""
    with pytest.raises(AssertionError) as failure:
        exchange.wait_for(lambda: False, timeout=0)
    lines = str(failure.value).partition("streams that have sent nothing:\n")[2].splitlines()
    indented = lines[: next((index for index, line in enumerate(lines) if not line.startswith("  ")), None)]
    return dict(line.strip().split(": ", 1) for line in indented)


def check_advice(exchange, names, words, follow):
    exchange.wait_for(lambda: set(names) <= set(silent(exchange)))
    for name in names:
        assert words in silent(exchange)[name], name
    follow()
    exchange.wait_for(lambda: not set(names) & set(silent(exchange)))


def test_a_move_makes_the_streams_of_spot_send(exchange, subscribe):
    topics = "trade aggTrade bookTicker depth depth@100ms kline_1m kline_1h@+08:00 orders".split()
    names = [*(f"btcusdt@{topic}" for topic in topics), "!bookTicker", "!miniTicker@arr", "!ticker_4h@arr"]
    subscribe("/ws/" + "/".join(names[:4]))
    subscribe("/stream?streams=" + "/".join(names[4:7]))
    subscribe("/stream/sse?streams=" + names[7])
    subscribe("/ws", {"method": "SUBSCRIBE", "params": names[8:]})
    check_advice(exchange, names, MOVE, lambda: exchange.set_price("BTCUSDT", 60_100))


def test_a_move_makes_the_streams_of_futures_send(exchange, subscribe):
    subscribe("/public/ws/ltcusdt@depth/ltcusdt@trade")
    subscribe("/market/ws/ltcusdt@aggTrade/ltcusdt_perpetual@continuousKline_1h")
    names = ["ltcusdt@depth on /public", "ltcusdt@trade on /public", "ltcusdt@aggTrade on /market"]
    names.append("ltcusdt_perpetual@continuousKline_1h on /market")
    check_advice(exchange, names, 'set_price("LTCUSDT.P", PRICE)', lambda: exchange.set_price("LTCUSDT.P", 101))


@pytest.mark.outcry(funds={"USDT.F": 100})
def test_other_streams_have_advice_of_their_own(exchange, subscribe):
    def hold_auction():
        exchange.server.admin("PUT", "instruments/BTCUSDT/status", {"status": "OPENING_AUCTION"})
        exchange.resume("BTCUSDT")

    exchange.set_position("LTCUSDT", 10, leverage=20)
    subscribe("/ws/btcusdt@auction")
    check_advice(exchange, ["btcusdt@auction"], "instruments/BTCUSDT/status", hold_auction)
    subscribe("/market/ws/ltcusdt@forceOrder")
    check_advice(exchange, ["ltcusdt@forceOrder on /market"], 'mark("LTCUSDT.P"', lambda: exchange.mark("LTCUSDT", 50))
    subscribe("/market/ws/!contractInfo")
    check_advice(exchange, ["!contractInfo on /market"], 'halt("BTCUSDT.P")', lambda: exchange.halt("BTCUSDT.P"))
    subscribe("/private/ws/" + exchange.call("POST", "/fapi/v1/listenKey")["listenKey"])
    check_advice(exchange, ["user data on /private"], "deposit()", lambda: exchange.deposit("USDT.F", 1))


@pytest.mark.outcry(market="generated")
def test_the_clock_makes_the_streams_of_a_recording_send(exchange, subscribe):
    subscribe("/ws/btcusdt@depth/btcusdt@kline_1m")
    check_advice(exchange, ["btcusdt@depth", "btcusdt@kline_1m"], "clock.run()", lambda: exchange.clock.run("2m"))


def test_a_stream_that_no_move_helps_gets_its_own_cause(exchange, subscribe):
    causes = {
        "BTCUSDT@trade": "lower case",
        "nosuch@trade": "no spot symbol NOSUCH",
        "btcusdt@depth7": "no stream of this name",
        "btcusdt@markPrice": "only on /market/ws",
        "btcusdt@mirror": "the option `market`",
        "btcusdt@aggTrade": "has withheld its events",
        "btcusdt@depth on /market": "only on /ws or /public/ws",
        "user data on /market": "only on /private",
    }
    subscribe("/stream?streams=" + "/".join(list(causes)[:6]))
    subscribe("/market/ws/btcusdt@depth/" + exchange.call("POST", "/fapi/v1/listenKey")["listenKey"])
    exchange.fault("stream:*@aggTrade", drop=True)
    exchange.set_price("BTCUSDT", 60_100)
    exchange.set_price("BTCUSDT.P", 60_100)
    exchange.deposit("USDT.F", 1)
    exchange.wait_for(lambda: causes["btcusdt@aggTrade"] in silent(exchange)["btcusdt@aggTrade"])
    found = silent(exchange)
    assert {name: words in found[name] for name, words in causes.items()} == dict.fromkeys(causes, True)


def test_streams_whose_events_look_alike_are_not_called_silent(exchange, subscribe):
    subscribe("/ws/btcusdt@depth5/ethusdt@depth20/btcusdt@depth/btcusdt@depth@100ms/btcusdt@obi5/ethusdt@trade")
    subscribe("/ws", {"method": "SUBSCRIBE", "params": ["not a name"]})
    exchange.set_price("BTCUSDT", 60_100)
    exchange.wait_for(lambda: list(silent(exchange)) == ["ethusdt@trade"])


def test_a_stream_is_silent_again_after_a_reconnect(exchange, subscribe):
    for price in [60_100, 60_200]:
        subscribe("/ws/btcusdt@trade")
        check_advice(exchange, ["btcusdt@trade"], MOVE, lambda price=price: exchange.set_price("BTCUSDT", price))


def test_the_streams_of_ccxt_are_named_until_they_send(exchange):
    async def watch():
        client = exchange.ccxt(pro=True)
        try:
            events = asyncio.gather(client.watch_trades("BTC/USDT"), client.watch_orders("BTC/USDT"))
            await exchange.wait_for_async(lambda: set(silent(exchange)) == {"btcusdt@trade", "user data"}, timeout=30)
            exchange.fill(exchange.order("BTCUSDT", "BUY", 60_000, 1))
            await asyncio.wait_for(events, 30)
            assert silent(exchange) == {}
        finally:
            await client.close()

    asyncio.run(watch())
