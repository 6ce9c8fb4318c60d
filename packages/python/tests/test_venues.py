"""A test steers the generated venues, and the feed's adapters bring that to the exchange."""

import json
from decimal import Decimal
from urllib.request import urlopen

import pytest
from outcry.testing import Refused, Server, connect

# On a busy machine no book may become stale by itself. Only a silence needs the short limit of the fixture.
PATIENT = {"feed": "generated", "settings": ["feed.delay_max_ms=600000"]}
VENUES = ["generated-a", "generated-b"]
patient = pytest.mark.outcry(**PATIENT)


def book(exchange, venue, symbol="BTCUSDT"):
    with urlopen(f"{exchange.http}/feed/v1/obi?symbol={symbol}&venue={venue}&depth=1,5,50") as response:
        return json.load(response)[0]


def imbalances(exchange, venue, symbol="BTCUSDT"):
    return {Decimal(depth["obi"]) for depth in book(exchange, venue, symbol)["obi"]}


def best_prices(exchange, venue, symbol="BTCUSDT"):
    read = book(exchange, venue, symbol)
    return Decimal(read["bid"][0]), Decimal(read["ask"][0])


def around(price, tick="0.01"):
    return Decimal(price) - Decimal(tick), Decimal(price) + Decimal(tick)


@patient
def test_the_venues_stand_still_at_the_price_of_the_exchange(exchange):
    for venue in VENUES:
        first = book(exchange, venue)
        later = first["lastUpdateId"] + 5
        exchange.wait_for(lambda venue=venue, later=later: book(exchange, venue)["lastUpdateId"] > later)
        assert (book(exchange, venue)["bid"], imbalances(exchange, venue)) == (first["bid"], {0})
        assert best_prices(exchange, venue) == around(exchange.price("BTCUSDT"))


@patient
def test_an_imbalance_is_exact_at_every_depth_when_the_call_returns(exchange):
    for imbalance in ["0.8", "-0.3333", "1", "-1", "0.0001"]:
        exchange.set_imbalance("BTC/USDT", imbalance)
        assert [imbalances(exchange, venue) for venue in VENUES] == [{Decimal(imbalance)}] * 2
    exchange.set_imbalance("BTCUSDT", -0.5, venue="generated-b")
    exchange.set_price("BTCUSDT", 30_000)
    assert [imbalances(exchange, venue) for venue in VENUES] == [{Decimal("0.0001")}, {Decimal("-0.5")}]
    assert [best_prices(exchange, venue) for venue in VENUES] == [around(30_000)] * 2


@patient
def test_a_subscriber_gets_the_effect_of_each_call(exchange):
    wanted = [Decimal(step) / 100 for step in range(1, 31)]
    with urlopen(f"{exchange.http}/stream/sse?streams=btcusdt@obi", timeout=60) as stream:
        for imbalance in wanted:
            exchange.set_imbalance("BTCUSDT", imbalance)
        seen = set()
        while wanted[-1] not in seen:
            line = stream.readline()
            message = json.loads(line[6:])["data"] if line.startswith(b'data: {"stream"') else {}
            if message.get("v") == "generated-a" and message["i"]:
                seen.add(Decimal(message["i"][0]["r"]))
    assert seen >= set(wanted)


@patient
@pytest.mark.parametrize("venue", VENUES)
def test_levels_replace_a_book_and_follow_the_price(exchange, venue):
    exchange.set_price("BTCUSDT", 60_000)
    exchange.set_book("BTCUSDT", bids=[(59_000, 5), ("59990.005", 3)], asks=[(60_010, 2)], venue=venue)
    assert imbalances(exchange, venue) == {Decimal("0.2"), Decimal("0.6")}
    exchange.set_price("BTCUSDT", 61_000)
    assert best_prices(exchange, venue) == (Decimal("60990.005"), 61_010)


@pytest.mark.outcry(**{**PATIENT, "feed": "generated:OWNUSDT"}, symbols={"OWN/USDT": {"price": "0.002"}})
def test_an_own_symbol_has_its_price_and_tick_at_the_venues(exchange):
    exchange.set_imbalance("OWNUSDT", 0.25)
    assert best_prices(exchange, "generated-b", "OWNUSDT") == around("0.002", "0.0000001")
    assert imbalances(exchange, "generated-a", "OWNUSDT") == {Decimal("0.25")}


@patient
@pytest.mark.parametrize("venue", VENUES)
def test_a_gap_and_a_disconnect_last_until_they_are_ended(exchange, venue):
    other = next(name for name in VENUES if name != venue)
    for kind, state, imbalance in [("gap", "resyncing", "0.1"), ("disconnect", "connecting", "0.2")]:
        exchange.start_outage(venue, kind)
        assert book(exchange, venue)["state"] == state
        exchange.set_imbalance("BTCUSDT", imbalance)
        assert book(exchange, venue)["state"] != "synced" and imbalances(exchange, other) == {Decimal(imbalance)}
        exchange.end_outage(venue)
        assert imbalances(exchange, venue) == {Decimal(imbalance)}


@patient
def test_repeated_outages_do_not_make_the_feed_back_off(exchange):
    # With the waits of a live feed, one of these calls would reach its timeout.
    for kind in ["gap"] * 6 + ["disconnect"] * 8:
        exchange.start_outage("generated", kind)
        exchange.end_outage("generated")
    assert [imbalances(exchange, venue) for venue in VENUES] == [{0}] * 2


@pytest.mark.outcry(feed="generated")
@pytest.mark.parametrize("venue", VENUES)
def test_a_silent_venue_is_not_synced_until_it_sends_again(exchange, venue):
    exchange.start_outage(venue, "silence")
    exchange.set_imbalance("BTCUSDT", 0.5)
    assert book(exchange, venue)["state"] != "synced"
    with pytest.raises(Refused, match="end that first"):
        exchange.start_outage(venue, "gap")
    exchange.end_outage(venue)
    depths = exchange.wait_for(lambda: book(exchange, venue)["obi"], timeout=60)
    assert Decimal(depths[0]["obi"]) == Decimal("0.5")


@pytest.mark.parametrize("shared", [False, True])
def test_the_next_test_has_no_trace_of_the_steering(shared):
    with Server(**PATIENT, shared=shared) as server:
        with server.exchange() as exchange:
            exchange.set_imbalance("BTCUSDT", 0.5)
            exchange.start_outage("generated-a", "disconnect")
        with server.exchange() as exchange:
            assert [imbalances(exchange, venue) for venue in VENUES] == [{0}] * 2


@patient
def test_after_a_restart_the_venues_have_the_last_price_and_the_report_the_earlier_requests(exchange):
    exchange.set_price("BTCUSDT", 50_000)
    exchange.order("BTCUSDT", "BUY", 49_000, 1)
    exchange.restart()
    assert exchange.report().splitlines()[:3] == [
        "requests: 1 order.place",
        "the exchange was restarted",
        f"no request has reached {exchange.http} since the restart",
    ]
    assert best_prices(exchange, "generated-a") == around(50_000)


@pytest.mark.outcry(settings=["feed.sources=['generated-a:BTCUSDT']", "feed.delay_max_ms=600000"])
def test_a_venue_of_the_setting_follows_the_price_too(exchange):
    exchange.set_price("BTCUSDT", 100)
    assert best_prices(exchange, "generated-a") == around(100)


def test_a_bot_connects_without_the_admin_token(exchange):
    bot = connect(exchange.environment)
    assert "ADMIN_TOKEN" not in exchange.environment
    assert bot.call("GET", "/api/v3/account")["canTrade"]
    with pytest.raises(RuntimeError, match="needs ADMIN_TOKEN"):
        bot.balance("BTC")


@patient
def test_mistakes_are_explained(exchange):
    mistakes = {
        "from -1 to 1": lambda: exchange.set_imbalance("BTCUSDT", 1.1),
        "four decimals": lambda: exchange.set_imbalance("BTCUSDT", 1 / 3),
        "the feed has generated-a:BTCUSDT": lambda: exchange.set_imbalance("ETHUSDT", 0),
        "no such generated book": lambda: exchange.start_outage("binance", "gap"),
        "one of silence": lambda: exchange.start_outage("generated-a", "late"),
        "below the best ask": lambda: exchange.set_book("BTCUSDT", bids=[(2, 1)], asks=[(2, 1)]),
        "different prices": lambda: exchange.set_book("BTCUSDT", bids=[(2, 1), (2, 2)], asks=[]),
    }
    for words, call in mistakes.items():
        with pytest.raises(Refused, match=words):
            call()


def test_without_a_feed_the_option_is_named(exchange):
    with pytest.raises(Refused, match="the option `feed`"):
        exchange.set_imbalance("BTCUSDT", 0)
