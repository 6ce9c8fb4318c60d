"""A mirror of a venue that is late, silent, or changes its rules."""

from decimal import Decimal

import pytest
from clients import buy, get, source
from support.rest import Rest
from support.wait import until

MIRRORS = {"binance": "BTCUSDT", "binance-usdm": "BTCUSDT_USDM", "bitget": "BTCUSDT_BITGET"}
QUICK = "--set=feed.delay_max_ms=500"


@pytest.mark.parametrize("name", MIRRORS)
def test_a_late_book_has_no_imbalance_and_fills_nothing(start, venue, name):
    venue.clock_offset_ms = -40_000
    with venue.trading():
        exchange = start(f"--mirror={name}:BTCUSDT", QUICK)
        account = Rest.of_demo(exchange.env, "A")
        until(lambda: buy(account, MIRRORS[name]), "a fill, although the clocks differ")
        venue.delay_of_new = 1.5
        for subscriber in venue.subscribers:
            subscriber.delay = 1.5
        until(lambda: source(exchange)["reason"] == "messages arrive late", "the state")
        until(lambda: get(exchange, "/feed/v1/mirror")[0]["state"] == "withdrawn", "the suspension")
        assert source(exchange)["obi"] == []
        venue.move(5)
        venue.delay_of_new = 0
        assert until(lambda: buy(account, MIRRORS[name]), "a new connection") == Decimal("105.01")


def test_a_stream_that_is_late_from_its_start_is_stale(start, venue):
    venue.delay_of_new = 3
    with venue.trading():
        exchange = start("--set=feed.sources=binance:BTCUSDT")
        book = lambda: source(exchange)["channels"].get("book", {})  # noqa: E731
        until(lambda: book().get("state") == "stale" and Decimal(book()["delayMs"] or 0) > 2000, "the delay")


def test_a_step_of_the_clock_leaves_no_book_stale(start, venue):
    with venue.trading():
        exchange = start("--set=feed.sources=binance:BTCUSDT")
        until(lambda: source(exchange)["state"] == "synced", "the book")
        venue.clock_offset_ms = -60_000
        until(lambda: Decimal((it := source(exchange))["lagMs"]) > 50_000 and it["state"] == "synced", "the new lag")


def test_a_silent_connection_for_marks_is_reported_and_replaced(start, venue):
    def has_metric(channel, value):
        metrics = Rest(exchange.env["BASE_HTTP"]).request("GET", "/metrics").body.decode()
        return f'feed_fresh{{venue="binance",market="usdm",symbol="BTCUSDT",channel="{channel}"}} {value}' in metrics

    with venue.trading():
        exchange = start("--futures", "--mirror=binance-usdm:BTCUSDT", QUICK)
        until(lambda: has_metric("mark", 1), "a mark")
        for subscriber in venue.subscribers:
            subscriber.is_silent = subscriber.path.startswith("/market")
        until(lambda: has_metric("mark", 0) and has_metric("trades", 0), "stale channels")
        until(lambda: has_metric("mark", 1), "a new connection")


def test_mirrors_follow_the_rules_and_the_status_of_their_venues(start, venue):
    def rules():
        spot = [it for it in get(exchange, "/api/v3/exchangeInfo")["symbols"] if it["baseAsset"] == "BTC"]
        symbols = spot + get(exchange, "/fapi/v1/exchangeInfo")["symbols"]
        return [(it["status"] == "TRADING", Decimal(it["filters"][0]["tickSize"])) for it in symbols]

    with venue.trading():
        exchange = start("--futures", *(f"--mirror={it}:BTCUSDT" for it in MIRRORS))
        account = Rest.of_demo(exchange.env, "A")
        until(lambda: rules() == [(True, Decimal("0.01"))] * 3, "three mirrors")
        venue.tick, venue.status = "0.001", "BREAK"
        until(lambda: rules() == [(False, Decimal("0.001"))] * 3, "the new rules")
        assert get(exchange, "/api/v3/exchangeInfo", symbol="BTCUSDT")["symbols"][0]["status"] == "BREAK"
        exchange.restart()
        until(lambda: source(exchange)["state"] == "synced", "the book after a restart")
        assert buy(account) is None
        venue.status = "TRADING"
        until(lambda: rules() == [(True, Decimal("0.001"))] * 3 and buy(account), "trading")


def test_100_books_start_within_half_of_the_request_weight(start, venue):
    exchange = start("--set=feed.sources=" + ",".join(f"binance:C{it}USDT" for it in range(100)))
    until(lambda: [it["state"] for it in get(exchange, "/feed/v1/status")["sources"]] == ["synced"] * 100, "all books")
    assert venue.weight <= 3000
    for subscriber in list(venue.subscribers):
        subscriber.socket.close()
    reasons = lambda: [it["reason"] for it in get(exchange, "/feed/v1/status")["sources"]]  # noqa: E731
    until(lambda: any("request weight" in it for it in reasons()), "the reason of those that wait")


def test_100_small_books_leave_the_request_weight_for_a_reconnect(start, venue):
    sources = ",".join(f"binance:C{number}USDT" for number in range(100))
    exchange = start(f"--set=feed.sources={sources}", "--set=feed.levels_max=20", "--set=feed.delay_max_ms=60000")

    def are_synced_at(update_id):
        books = get(exchange, "/feed/v1/status")["sources"]
        return [(book["state"], book.get("lastUpdateId")) for book in books] == [("synced", update_id)] * 100

    until(lambda: are_synced_at(1), "all books")
    venue.update_id = 2
    for subscriber in list(venue.subscribers):
        subscriber.socket.close()
    until(lambda: are_synced_at(2), "all books again")
    assert venue.weight <= 3000


def test_deep_levels_are_unknown_until_a_snapshot_is_merged(start, venue):
    def totals(depth):
        return [it["bids"] for it in get(exchange, "/feed/v1/obi", symbol="BTCUSDT", depth=depth)[1]["obi"]]

    venue.bids = {Decimal(10_000 - it) / 100: "1" for it in range(1000)}
    exchange = start("--set=feed.sources=binance:BTCUSDT", "--set=feed.levels_max=100")
    until(lambda: source(exchange)["state"] == "synced", "the book")
    assert totals("100,200bps") == ["100.00000000", None]
    # The snapshot had 500 levels, and the next one cannot be read.
    venue.snapshot = "no book"
    venue.update(dict.fromkeys(sorted(venue.bids)[-430:], "0"))
    until(lambda: totals("70,71") == ["70.00000000", None], "fewer known levels")
    venue.snapshot = None
    until(lambda: totals("100") == ["100.00000000"], "the snapshot")
    assert source(exchange)["resyncs"] == 0


def test_the_consolidated_book_counts_a_mirrored_venue_once(start):
    exchange = start("--mirror=binance:BTCUSDT")
    account = Rest.of_demo(exchange.env, "A")
    until(lambda: buy(account), "the mirror")
    limit = {"type": "LIMIT", "timeInForce": "GTC", "price": 100, "quantity": 2}
    account.call("POST", "/api/v3/order", symbol="BTCUSDT", side="BUY", **limit)
    book = get(exchange, "/feed/v1/book", symbol="BTCUSDT", limit=2)
    assert [Decimal(it[1]) for it in book["bids"] + book["asks"]] == [12, 10, 10, 10]


def test_a_trade_outside_the_book_is_dropped(start, venue):
    with venue.trading():
        exchange = start("--mirror=binance-usdm:BTCUSDT")
        until(lambda: buy(Rest.of_demo(exchange.env, "A"), "BTCUSDT_USDM") and venue.subscribers[1:], "the mirror")
        for number, (kind, price) in enumerate({"INSURANCE_FUND": 90, "ADL": 91, "NA": 92, "MARKET": 100}.items(), 1):
            venue.publish("aggTrade", e="aggTrade", a=number, p=str(price), q="1", m=True, T=venue.now(), X=kind)
        prices = lambda: [Decimal(it["price"]) for it in get(exchange, "/api/v3/trades", symbol="BTCUSDT_USDM")]  # noqa: E731
        until(lambda: 100 in prices(), "the ordinary trade")
        assert min(prices()) == 100


def test_an_overlapping_update_is_applied_and_falling_ids_start_anew(start, venue):
    venue.update_id = 1000
    exchange = start("--set=feed.sources=binance:BTCUSDT", "--set=feed.delay_max_ms=60000")
    until(lambda: source(exchange)["state"] == "synced", "the book")
    venue.update({100: "1"})
    venue.publish("depth", e="depthUpdate", U=1001, u=1002, b=[["100", "2"]], a=[])
    venue.update_id = 1002
    until(lambda: source(exchange)["lastUpdateId"] == 1002, "the overlapping update")
    assert (source(exchange)["bid"][1], source(exchange)["gaps"]) == ("2.00000000", 0)
    venue.update_id = 1
    with venue.trading():
        until(lambda: (it := source(exchange))["state"] == "synced" and it["lastUpdateId"] < 1000, "the new ids")
