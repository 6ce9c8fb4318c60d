"""The generated venues, and how the demo's own prices are kept apart from those of other venues."""

import json
import subprocess
from decimal import Decimal
from itertools import islice

from clients import buy, events, get, source
from support.exchange import demo
from support.mock_venue import mock_venue
from support.rest import Admin, Rest
from support.wait import TIMEOUT_SECONDS, until


def is_following(exchange):
    return get(exchange, "/feed/v1/mirror")[0]["state"] == "following"


def test_the_demos_book_is_left_out_beside_another_venue(start, venue):
    exchange = start("--feed=binance:BTCUSDT", has_bots=True)
    url = exchange.env["BASE_HTTP"]
    with venue.trading():
        until(lambda: source(exchange)["state"] == "synced", "the book")
        until(lambda: get(exchange, "/api/v3/depth", symbol="BTCUSDT")["bids"], "the demo's own book")
        book = get(exchange, "/feed/v1/book", symbol="BTCUSDT")
        assert [(row["venue"], row["isIncluded"]) for row in book["venues"]] == [("outcry", False), ("binance", True)]
        assert not book["isCrossed"]
        assert [row["venue"] for row in get(exchange, "/feed/v1/obi", symbol="BTCUSDT")] == ["binance"]
        assert {message["v"] for _, message in islice(events(f"{url}/stream/sse?streams=btcusdt@obi"), 5)} == {
            "binance"
        }
        _, streamed = next(events(f"{url}/stream/sse?streams=btcusdt@consolidated"))
        assert Decimal(streamed["b"][0][0]) == 100
    assert get(exchange, "/feed/v1/obi", symbol="BTCUSDT", venue="outcry")[0]["state"] == "synced"
    assert get(exchange, "/feed/v1/book", symbol="ETHUSDT")["venues"][0]["isIncluded"]


def test_both_generated_venues_have_a_recent_past(binary, tmp_path):
    def histories():
        venues = get(exchange, "/feed/v1/history", symbol="BTCUSDT")
        synced = {row["venue"]: [sample for sample in row["samples"] if sample["mid"]] for row in venues}
        return all(len(samples) > 1 for samples in synced.values()) and synced

    with demo(binary, tmp_path, "--no-bots", "--feed=generated") as exchange:
        until(lambda: source(exchange)["state"] == "synced", "the book")
        samples = until(histories, "two samples of each venue")
        assert sorted(samples) == ["generated-a", "generated-b"]
        for first, second, *_ in samples.values():
            assert first["time"] // 1000 < second["time"] // 1000
            assert -1 < float(second["obi5"]) < 1
        assert {row["gaps"] for row in get(exchange, "/feed/v1/status")["sources"]} == {0}


def test_a_demo_takes_another_source_only_until_a_user_has_traded(binary, venue, tmp_path):
    mirror = ["--mirror=binance:BTCUSDT", *venue.settings()]
    untouched, traded = tmp_path / "untouched", tmp_path / "traded"
    with demo(binary, untouched):
        pass
    with demo(binary, untouched, *mirror) as exchange, venue.trading():
        until(lambda: is_following(exchange), "the mirror")
        assert until(lambda: buy(Rest.of_demo(exchange.env, "A")), "a purchase") < 101
        performance = Admin.of_demo(exchange.env).call("GET", "accounts/demo-a/performance")
        assert abs(float(performance["tradingProfit"])) < 0.01, json.dumps(performance)

    with demo(binary, traded) as exchange:
        assert until(lambda: buy(Rest.of_demo(exchange.env, "A")), "a purchase") > 10_000
    command = [binary, "serve", "--demo", "--listen=127.0.0.1:0", f"--data={traded}", *mirror]
    refused = subprocess.run(command, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
    assert refused.returncode != 0
    assert "leave --mirror binance:BTCUSDT out, or name a new folder with --data" in refused.stderr


def test_a_mirror_starts_while_its_venue_is_unreachable(binary, tmp_path):
    with mock_venue() as venue:
        options = ["--mirror=binance:BTCUSDT", *venue.settings()]
        with demo(binary, tmp_path, *options) as exchange:
            until(lambda: is_following(exchange), "the mirror")
    with demo(binary, tmp_path, *options) as exchange:
        assert not is_following(exchange)
        assert buy(Rest.of_demo(exchange.env, "A")) is None
        until(lambda: get(exchange, "/api/v3/depth", symbol="ETHUSDT")["asks"], "the other markets")
