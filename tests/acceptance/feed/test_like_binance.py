"""While a recording of Binance plays, our streams have its units, its order of levels and its grid of candles."""

import json
from collections import defaultdict
from decimal import Decimal
from itertools import pairwise

import pytest
from model import messages
from support.external import recording
from support.wait import TIMEOUT_SECONDS
from websockets.sync.client import connect

SPOT, USDM = "binance-hftbacktest/spot_btcusdt_20240808.gz", "binance-hftbacktest/usdm_btcusdt_20240808.gz"
WITH_CANDLES = "binance-cryptofeed/binance_spot_20210417.ws.gz"


def properties(data):
    """Yields the name and the value of each property of a message that no market movement changes."""
    for field in data.keys() & {"E", "T"}:
        yield f"digits of {field}", len(str(data[field]))
    match data.get("e", "bookTicker"):
        case "depthUpdate":
            for side in "ba":
                for first, second in pairwise(data[side]):
                    yield f"order of {side}", Decimal(first[0]).compare(Decimal(second[0]))
        case "bookTicker":
            yield "b is below a", Decimal(data["b"]) < Decimal(data["a"])
        case "kline":
            candle = data["k"]
            yield "grid", (candle["t"] % 60_000, candle["T"] - candle["t"])
            for base, quote in ("vq", "VQ"):
                low, high = (Decimal(candle[base]) * Decimal(candle[price]) for price in "lh")
                yield f"{quote} is the value of {base}", low * 99 <= Decimal(candle[quote]) * 100 <= high * 101


def amounts(data):
    """Yields the prices and quantities of a message, each with its side."""
    match data.get("e"):
        case "trade":
            yield "trade", data["m"], Decimal(data["p"]), Decimal(data["q"])
        case "depthUpdate":
            for side in "ba":
                yield from (("level", side, Decimal(price), Decimal(quantity)) for price, quantity in data[side])


def kind_of(message):
    return message["stream"].split("@")[1]


def properties_by_stream(stream_messages):
    found = defaultdict(set)
    for message in stream_messages:
        found[kind_of(message)].update(properties(message["data"]))
    return found


def recorded(name):
    return [message for _, message in messages(recording(name)) if "stream" in message]


@pytest.mark.parametrize(
    ("name", "options", "paths"),
    [(SPOT, [], ["", ""]), (USDM, ["--futures", "--funding-rate=0"], ["/public", "/market"])],
)
def test_streams_have_the_properties_of_the_recording(start, name, options, paths):
    theirs = recorded(name)
    candles = [message for message in recorded(WITH_CANDLES) if kind_of(message) == "kline_1m"]
    exchange = start("--market", recording(name), "--speed=5", "--loop", *options)
    books, charts = (exchange.env["BASE_HTTP"].replace("http", "ws") + path for path in paths)
    streams = [(books, "depth@100ms", 50), (books, "trade", 50), (books, "bookTicker", 10), (charts, "kline_1m", 2)]
    ours = []
    for base, stream, count in streams:
        with connect(f"{base}/stream?streams=btcusdt@{stream}", proxy=None, max_queue=None) as socket:
            ours += [json.loads(socket.recv(TIMEOUT_SECONDS)) for _ in range(count)]
    assert properties_by_stream(ours) == properties_by_stream(theirs + candles)

    known = {amount for message in theirs for amount in amounts(message["data"])}
    sent = [amount for message in ours for amount in amounts(message["data"]) if amount[-1]]
    assert {amount for amount in sent if amount[0] == "trade"} <= known
    # A level may also come from the snapshot, or show what a trade has left of it.
    levels = [amount in known for amount in sent if amount[0] == "level"]
    assert sum(levels) > len(levels) / 2
