"""A paper trader is told which prices are real, and a mirror serves no candles that it does not have."""

import json
import re
from contextlib import suppress

import pytest
from clients import buy, get
from support.exchange import demo
from support.rest import Admin, ApiError, Rest
from support.wait import until
from websockets.sync.client import connect


def trade_both(exchange):
    """Returns the source of each symbol, and the advice for those that are not mirrored."""
    account = Rest.of_demo(exchange.env, "A")
    until(lambda: all(row["state"] == "following" for row in get(exchange, "/feed/v1/mirror")), "the mirrors")
    until(lambda: buy(account), "a purchase")
    account.call("POST", "/api/v3/order", symbol="ETHUSDT", side="BUY", type="MARKET", quantity="1")
    admin = Admin.of_demo(exchange.env)
    sources = {row["symbol"]: row["source"] for row in admin.call("GET", "accounts/demo-a/performance")["symbols"]}
    return sources, [row["advice"] for row in admin.call("GET", "problems") if row["kind"] == "source"]


def test_the_advice_for_a_generated_symbol_mirrors_it(binary, venue, tmp_path, capfd):
    with venue.trading():
        with demo(binary, tmp_path, *venue.settings(), "--mirror=bitget:BTCUSDT") as exchange:
            sources, advice = trade_both(exchange)
        assert sources == {"BTCUSDT": "generated", "ETHUSDT": "generated"}
        assert "live from bitget (BTCUSDT_BITGET)" in "".join(capfd.readouterr())
        flags = [f"--mirror={book}" for book in re.findall(r"--mirror (\S+)", " ".join(advice))]
        assert all(line.endswith("name a new folder with --data") for line in advice)
        with demo(binary, tmp_path / "new", *venue.settings(), *flags) as exchange:
            assert trade_both(exchange) == (dict.fromkeys(sources, "live from bitget"), [])


def test_the_first_response_has_no_generated_book(start):
    exchange = start("--feed=binance:BTCUSDT", has_bots=True)
    assert [row["venue"] for row in get(exchange, "/feed/v1/obi", symbol="BTCUSDT")] == ["binance"]


def test_every_generated_pair_has_an_imbalance_that_moves(binary, tmp_path):
    def have_moved():
        for symbol, values in seen.items():
            values.add(get(exchange, "/feed/v1/obi", symbol=symbol)[0]["obi"][0]["obi"])
        return all(len(values) > 2 for values in seen.values())

    with demo(binary, tmp_path, "--set=server.rate_limits=false") as exchange:
        symbols = {row["symbol"] for row in get(exchange, "/api/v3/exchangeInfo")["symbols"]}
        seen = {symbol: set() for symbol in symbols - {exchange.env["SYMBOL"]}}
        assert len(seen) >= 19
        until(have_moved, "three imbalances of each pair")


def test_the_stream_of_the_imbalance_alone_makes_a_pair_move(binary, tmp_path):
    def moves_often(stream):
        """A pair that nobody reads moves only once a minute, and so fails every attempt."""
        with suppress(TimeoutError):
            return len({json.loads(stream.recv(timeout=20))["i"][0]["r"] for _ in range(5)}) > 2

    with demo(binary, tmp_path) as exchange:
        with connect(exchange.env["BASE_HTTP"].replace("http", "ws") + "/ws/solusdt@obi", proxy=None) as stream:
            until(lambda: moves_often(stream), "three imbalances in a row")


def test_candles_are_rejected_until_a_retry_has_got_them(start, venue):
    venue.failing_path = "klines"
    exchange = start("--mirror=binance:BTCUSDT")
    with pytest.raises(ApiError, match="candles"):
        get(exchange, "/api/v3/klines", symbol="BTCUSDT", interval="1h")
    assert "has no candles" in str(get(exchange, "/readyz"))
    venue.failing_path = None
    until(lambda: "has no candles" not in str(get(exchange, "/readyz")), "the retry")
    get(exchange, "/api/v3/klines", symbol="BTCUSDT", interval="1h")


@pytest.mark.parametrize(("name", "tick"), [("bitget", 0.01), ("bitget-usdt-futures", 0.005)])
def test_bitgets_v3_needs_no_route_of_v2(binary, venue, tmp_path, name, tick):
    venue.failing_path = "/v2/"
    urls = [f"--set=feed.{kind}_urls={name}={url}" for kind, url in zip(["ws", "rest"], venue.urls, strict=True)]
    options = ["--no-bots", "--set=feed.bitget_version=v3", f"--mirror={name}:BTCUSDT=BTCUSDT"]
    with venue.trading(), demo(binary, tmp_path, *urls, *options) as exchange:
        until(lambda: get(exchange, "/feed/v1/mirror")[0]["state"] == "following", "the mirror")
        (listed,) = get(exchange, "/api/v3/exchangeInfo", symbol="BTCUSDT")["symbols"]
        assert float(listed["filters"][0]["tickSize"]) == tick
        until(lambda: len(venue.paths) >= 4, "a request of each kind")
    assert venue.paths == {f"/api/v3/market/{route}" for route in ("instruments", "tickers", "candles", "time")}
