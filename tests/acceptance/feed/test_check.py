"""`outcry feed check` against the mock venue."""

import gzip
import itertools
import json
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from support.commands import background, client_environment, run
from support.exchange import reserved_port
from support.mock_venue import VENUES, mock_venue
from support.wait import until


def check(binary, folder, urls, venues, meanwhile=lambda: None, options=(), seconds=3):
    """Returns the exit status, the line of each venue, and the rest of the output."""
    command = [binary, "feed", "check", f"--seconds={seconds}", "--out", folder, *options]
    for venue in venues:
        command += [f"--symbol={venue}:BTCUSDT", f"--ws-url={venue}={urls[0]}", f"--rest-url={venue}={urls[1]}"]
    with background(command, stdout=subprocess.PIPE, env=client_environment()) as process:
        meanwhile()
        lines = process.communicate()[0].decode().splitlines()
    assert [line.split()[0] for line in lines[: len(venues)]] == [f"{venue}:BTCUSDT" for venue in venues]
    return process.returncode, lines[: len(venues)], "\n".join(lines[len(venues) :])


def test_correct_books_agree_and_their_messages_are_kept(binary, venue, tmp_path):
    with venue.trading(has_trades=True):
        status, lines, rest = check(binary, tmp_path, venue.urls, VENUES)
    assert status == 0 and "bug" not in rest
    for line in lines:
        assert re.search(r" agrees +book right: 60 levels .*; trades right: ([1-9]\d*) of \1 came", line), line
    assert ["mark right: 100 in the feed, and 100 at" in line for line in lines] == [False, True, False], lines
    assert b"depthUpdate" in gzip.decompress((tmp_path / "followed.gz").read_bytes())
    assert b"lastUpdateId" in gzip.decompress((tmp_path / "fresh.gz").read_bytes())


def test_the_generated_venues_agree(binary, tmp_path):
    books = ["--symbol=generated-a:BTCUSDT", "--symbol=generated-b:BTCUSDT"]
    output = run(binary, "feed", "check", "--seconds=3", "--delay-max-ms=60000", "--out", tmp_path, *books)
    assert len(re.findall("agrees +book right: .*; trades right: ", output)) == 2, output


@pytest.mark.parametrize(
    ("price", "difference"),
    [
        ("100.20", "ask 20 is 10 at 100.2 in the feed, and 7 at 100.2 at the venue"),
        ("100.005", "ask 1 is 10 at 100.01 in the feed, and 7 at 100.005 at the venue"),
    ],
)
def test_a_wrong_level_fails(binary, venue, tmp_path, price, difference):
    def change_without_an_update():
        until(lambda: any(it.channels for it in venue.subscribers) and venue.weight >= 50, "both snapshots")
        with venue.lock:
            venue.asks[Decimal(price)] = "7"

    with venue.trading():
        status, lines, rest = check(binary, tmp_path, venue.urls, ["binance", "bitget"], change_without_an_update)
    assert status == 1 and "bug report" in rest
    assert all("DIFFERS" in line and f"{difference};" in line for line in lines), lines


def test_a_venue_that_is_unreachable_or_sends_no_update_never_passes(binary, venue, tmp_path):
    with reserved_port() as port:
        closed = f"ws://127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        with ThreadPoolExecutor() as pool:
            runs = [(tmp_path / "closed", closed), (tmp_path / "quiet", venue.urls)]
            for status, lines, _ in pool.map(lambda given: check(binary, *given, ["binance", "bitget"]), runs):
                assert status == 3
                assert all("NOT CHECKED" in line for line in lines), lines


def test_a_quiet_market_passes(binary, venue, tmp_path):
    """Its last trade was before the check, and its book changes only once."""

    def change_once():
        until(lambda: any(subscriber.channels for subscriber in venue.subscribers) and venue.weight >= 50, "the books")
        venue.update({100: "3"})

    venue.trade()
    status, lines, _ = check(binary, tmp_path, venue.urls, ["binance", "bitget"], change_once)
    assert status == 0 and all(line.endswith("the venue lists no new trade") for line in lines), lines


@pytest.mark.parametrize(
    ("name", "path", "http_status", "reason"),
    [
        ("binance", "aggTrades", 403, "trades not checked: .* HTTP 403"),
        ("bitget", "fills", 200, "trades not checked: .* no list of trades"),
        ("binance-usdm", "premiumIndex", 404, "mark not checked: .* HTTP 404"),
        ("binance-usdm", "premiumIndex", 200, "mark not checked: .* no mark price"),
    ],
)
def test_a_stream_does_not_pass_if_the_venue_cannot_be_asked(binary, venue, tmp_path, name, path, http_status, reason):
    venue.failing_path, venue.failing_status = path, http_status
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path, venue.urls, [name])
    assert status == 3 and "NOT CHECKED" in line and re.search(reason, line), line


def test_an_error_that_names_no_symbol_blames_no_book(binary, venue, tmp_path):
    def send_error():
        followed = until(lambda: [subscriber for subscriber in venue.subscribers if subscriber.channels], "a book")[0]
        followed.send(json.dumps({"event": "error", "code": 30006, "msg": "request too many"}))

    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], send_error)
    assert status == 0, lines


def test_a_channel_of_snapshots_is_checked(binary, venue, tmp_path):
    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], options=["--bitget-channel=books5"])
    assert status == 0 and "book right: 10 levels" in lines[0], lines


def altered(pattern, change, keeps=lambda count: False):
    """Changes the messages that match, except those whose number it keeps."""
    counter = itertools.count()
    return lambda text: change(text) if re.search(pattern, text) and not keeps(next(counter)) else text


def dropped(pattern, keeps=lambda count: False):
    return altered(pattern, lambda text: None, keeps)


def with_price(price):
    return lambda text: re.sub(r'"(p|price)": "[\d.]+"', rf'"\1": {price}', text)


def with_id(change):
    return lambda text: re.sub(r'("a": |"tradeId": ")(\d+)', lambda found: f"{found[1]}{change(int(found[2]))}", text)


def with_other_side(text):
    return text.replace('"m": true', '"m": false').replace('"side": "sell"', '"side": "buy"')


TRADE = 'aggTrade|"trade"'
REJECTION = '{"event":"error","code":30001,"msg":"no such channel:trade,instId:BTCUSDT"}'
BROKEN_FEEDS = [
    (["binance-usdm"], dropped("markPrice"), "mark wrong: no price has come"),
    (["binance-usdm"], dropped("markPrice", keeps=lambda count: count < 10), "mark wrong: no price has come"),
    (["binance-usdm"], altered("markPrice", with_price('"101"')), "mark wrong: 101 in the feed, and 100 at the venue"),
    (VENUES, dropped(TRADE), "trades wrong: 0 of"),
    (["binance", "bitget"], dropped('("a": |"tradeId": ")\\d*[02468]\\b'), "trades wrong: "),
    (["binance"], dropped(TRADE, keeps=lambda count: count < 10), "trades wrong: "),
    (VENUES, altered(TRADE, with_id(lambda number: 5)), "trades wrong: "),
    (VENUES, altered(TRADE, with_price('"101"')), "trades wrong: 0 of"),
    (VENUES, altered(TRADE, lambda text: re.sub(r'"(q|size)": "1"', r'"\1": "2"', text)), "trades wrong: 0 of"),
    (VENUES, altered(TRADE, with_other_side), "is a buy of 1 at 100 in the feed, and a sell of 1 at 100 at the venue"),
    (["bitget"], altered(TRADE, with_other_side, keeps=lambda count: count % 15 != 14), "is a buy of 1 at 100"),
    (VENUES, altered(TRADE, with_price("null")), "trades wrong: "),
    (["bitget"], altered(TRADE, lambda text: REJECTION), "trades down: 30001 no such channel"),
]


def test_a_feed_with_broken_trades_or_marks_is_unusable(binary, tmp_path):
    def check_one(number):
        venues, alter, expected = BROKEN_FEEDS[number]
        with mock_venue() as venue, venue.trading(has_trades=True):
            venue.alter = alter
            status, lines, _ = check(binary, tmp_path / str(number), venue.urls, venues)
        assert status == 1 and all("UNUSABLE" in line and expected in line for line in lines), (number, lines)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(check_one, range(len(BROKEN_FEEDS))))


def test_trades_that_begin_only_at_the_end_are_unusable(binary, venue, tmp_path):
    venue.alter = dropped(TRADE, keeps=lambda _: (tmp_path / "fresh.gz").exists())
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == 1 and "trades wrong" in line, line


def test_gaps_of_the_book_do_not_hide_lost_trades(binary, venue, tmp_path):
    with_gaps = dropped("depthUpdate", keeps=lambda count: count % 8 != 7)
    venue.alter = lambda text: None if re.search(TRADE, text) else with_gaps(text)
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == 1 and "trades wrong" in line, line


@pytest.mark.parametrize(
    ("is_listed", "expected_status", "expected"),
    [
        (lambda number: number % 2, 1, "that it does not list"),
        (lambda number: False, 3, "lists none of the streamed trades"),
    ],
)
def test_trades_that_the_venue_does_not_list_never_pass(binary, venue, tmp_path, is_listed, expected_status, expected):
    class Listed(list):
        def __getitem__(self, part):
            return [number for number in super().__getitem__(part) if is_listed(number)]

    venue.trade_ids = Listed()
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == expected_status and expected in line, line


def test_ids_that_need_not_be_consecutive_pass(binary, venue, tmp_path):
    venue.trade_id_step = 1000
    with venue.trading(has_trades=True):
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"])
    assert status == 0 and "trades right" in lines[0], lines


def test_the_trades_that_one_reconnect_misses_are_right(binary, venue, tmp_path):
    def disconnect():
        followed = until(lambda: list(venue.subscribers), "the stream")[0]
        until(lambda: "/api/v3/aggTrades" in venue.paths, "the first list of trades")
        with venue.lock:
            followed.is_silent = True
            venue.trade_ids += range(len(venue.trade_ids) + 1, len(venue.trade_ids) + 1001)
        followed.socket.close()

    with venue.trading(has_trades=True):
        status, lines, _ = check(binary, tmp_path, venue.urls, ["binance"], disconnect, seconds=8)
    assert status != 1 and "trades right" in lines[0], lines


def books_of(venue):
    """The connections that get updates of the book."""
    return [stream for stream in venue.subscribers if stream.channels or "@depth" in stream.path]


def wait_for_start(venue):
    """The first list of trades is requested when the followed feed is synced."""
    until(lambda: any(path.endswith(("aggTrades", "fills")) for path in venue.paths.copy()), "the start")


@pytest.mark.parametrize(("count", "expected_status", "expected"), [(20, 3, "not checked"), (2, 1, "wrong")])
def test_a_lost_last_trade_is_not_taken_for_a_stream_that_has_stopped(
    binary, venue, tmp_path, count, expected_status, expected
):
    class Trades(list):
        """The first list is empty, and the trades follow it at once."""

        def __getitem__(self, part):
            listed = super().__getitem__(part)
            for _ in range(count - len(self)):
                venue.trade()
            return listed

    venue.trade_ids = Trades()
    venue.alter = dropped(TRADE, keeps=lambda number: number != count - 1)
    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == expected_status and f"trades {expected}: {count - 1} of {count} came" in line, line


@pytest.mark.parametrize("name", ["binance", "bitget"])
def test_a_wrong_book_that_a_gap_repairs_never_passes(binary, venue, tmp_path, name):
    def spoil_and_skip():
        wait_for_start(venue)
        with venue.lock:
            venue.update({100: "3"})
            venue.asks[Decimal("100.20")] = "7"
            venue.update_id += 1

    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, [name], spoil_and_skip, seconds=8)
    assert status == 3 and "book not checked: it was resynchronized after update" in line, line


def disconnect_and_change(venue):
    """The followed feed misses an update, so the snapshot of its next connection differs from its book."""
    [followed] = books_of(venue)
    with venue.lock:
        followed.is_silent = True
        # A book of Bitget is known only down to the last level of its snapshot.
        venue.update({"99.90": "3"})
    followed.socket.close()
    until(lambda: any(stream is not followed for stream in books_of(venue)), "the reconnect")


@pytest.mark.parametrize("name", ["binance", "bitget"])
def test_a_book_that_a_reconnect_has_replaced_is_not_checked(binary, venue, tmp_path, name):
    def reconnect():
        wait_for_start(venue)
        disconnect_and_change(venue)

    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, [name], reconnect, seconds=8)
    assert status == 3 and "it was resynchronized after update" in line, line


@pytest.mark.parametrize(("skipped", "expected"), [(0, "DIFFERS"), (1, "it was resynchronized after update")])
def test_a_reconnect_does_not_excuse_a_later_error(binary, venue, tmp_path, skipped, expected):
    def reconnect_and_spoil():
        wait_for_start(venue)
        disconnect_and_change(venue)
        with venue.lock:
            venue.update({100: "3"})
            venue.asks[Decimal("100.20")] = "7"
            venue.update_id += skipped

    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], reconnect_and_spoil, seconds=8)
    assert status != 0 and expected in line, line


@pytest.mark.parametrize("name", ["binance", "bitget"])
@pytest.mark.parametrize(
    ("level", "expected_status", "expected"),
    [
        ({"99.90": "0.000000123"}, 0, "book right"),
        ({"99.900000001": "1"}, 0, "book right"),
        ({"100.05": "1"}, 1, "book wrong: crossed book: bid 100.05"),
    ],
)
def test_an_update_may_need_more_decimals_but_may_not_cross_the_book(
    binary, venue, tmp_path, name, level, expected_status, expected
):
    def update():
        wait_for_start(venue)
        venue.update(level)

    status, [line], _ = check(binary, tmp_path, venue.urls, [name], update)
    assert status == expected_status and expected in line, line


def test_a_snapshot_with_more_decimals_is_still_a_snapshot(binary, venue, tmp_path):
    def send_snapshot():
        wait_for_start(venue)
        [followed] = books_of(venue)
        with venue.lock:
            venue.asks[Decimal("100.20")] = "0.000000123"
            venue.update_id += 1
            venue.send_snapshot(followed, followed.channels[0])

    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], send_snapshot)
    assert status == 3 and "it was resynchronized after update" in line, line


def test_a_wrong_book_of_books50_that_a_snapshot_repairs_never_passes(binary, venue, tmp_path):
    def repair():
        wait_for_start(venue)
        [followed] = books_of(venue)
        with venue.lock:
            venue.asks[Decimal("100.20")] = "7"
            venue.update_id += 1
            venue.send_snapshot(followed, followed.channels[0])

    options = ["--bitget-version=v3", "--bitget-channel=books50"]
    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], repair, options)
    assert status == 3 and "it was resynchronized after update" in line, line


def test_a_channel_of_snapshots_that_stops_until_a_new_subscription_never_passes(binary, venue, tmp_path):
    def stop_the_first_subscription():
        wait_for_start(venue)
        [followed] = books_of(venue)
        [first] = followed.channels
        with venue.lock:
            venue.alter = lambda text: None if any(channel is first for channel in followed.channels) else text
            venue.update({}, {"100.01": "7"})

    # The feed subscribes again after 25 seconds without a message.
    options = ["--bitget-channel=books5"]
    with venue.trading():
        status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], stop_the_first_subscription, options, 28)
    assert status in (1, 3) and "book right" not in line, line


def test_an_error_that_mentions_a_checksum_does_not_make_a_book_wrong(binary, venue, tmp_path):
    venue.alter = lambda text: REJECTION.replace("trade", "books").replace("no such", "no checksum for")
    status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"])
    assert status == 3 and "no checksum for" in line, line


@pytest.mark.parametrize(
    ("quantity", "expected_status", "expected"),
    [("7", 1, "ask 20 is 10 at 100.2 in the feed, and 7 at 100.2 at the venue"), ("10", 0, "book right")],
)
def test_a_snapshot_of_the_same_update_is_compared_with_the_book_that_it_replaces(
    binary, venue, tmp_path, quantity, expected_status, expected
):
    def send_snapshot():
        wait_for_start(venue)
        [followed] = books_of(venue)
        with venue.lock:
            venue.update({100: "3"})
            venue.asks[Decimal("100.20")] = quantity
            venue.send_snapshot(followed, followed.channels[0])

    status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], send_snapshot)
    assert status == expected_status and expected in line, line


def test_a_venue_that_accepts_the_subscriptions_and_sends_nothing_is_unusable(binary, venue, tmp_path):
    def change_for_good():
        """Trading alone brings the book back to that of the first snapshot at every fifth update."""
        wait_for_start(venue)
        venue.update({99: "3"})

    venue.alter = lambda text: None
    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, VENUES, change_for_good)
    assert status == 1 and all("UNUSABLE" in line for line in lines), lines


def test_a_book_that_the_venue_rejects_is_not_checked(binary, venue, tmp_path):
    venue.alter = lambda text: REJECTION.replace("trade", "books")
    status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"])
    assert status == 3 and "no such channel" in line, line


def test_a_snapshot_during_the_comparison_does_not_hide_a_silent_stream(binary, venue, tmp_path):
    def send_snapshot():
        wait_for_start(venue)
        venue.update({100: "3"})
        until(lambda: len(books_of(venue)) > 1, "the fresh snapshot")
        followed = books_of(venue)[0]
        with venue.lock:
            venue.send_snapshot(followed, followed.channels[0])

    venue.alter = dropped('"action": "update"')
    status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], send_snapshot)
    assert status == 1 and "has not come in time" in line, line


def test_a_book_whose_updates_stop_is_unusable(binary, venue, tmp_path):
    def silence_the_followed_feed():
        followed = until(lambda: [subscriber for subscriber in venue.subscribers if subscriber.channels], "a book")[0]
        until(lambda: "/api/v2/spot/market/fills" in venue.paths, "the start")
        followed.is_silent = True

    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], silence_the_followed_feed)
    assert status == 1 and "book wrong: update " in lines[0] and "has not come in time" in lines[0], lines


@pytest.mark.parametrize(
    ("quantities", "delay_max_ms", "verdict"),
    [(["5"], 2000, "UNUSABLE"), ([], 2000, "NOT CHECKED"), (["5", "6"], 60_000, "NOT CHECKED")],
)
def test_a_stopped_book_that_equals_the_fresh_snapshot_never_agrees(
    binary, venue, tmp_path, quantities, delay_max_ms, verdict
):
    def miss_updates():
        followed = until(lambda: books_of(venue), "a book")[0]
        with venue.lock:
            venue.update({100: "3"})
            followed.is_silent = True
            venue.update({100: "4"})
            venue.update({100: "3"})
        until(lambda: len(books_of(venue)) > 1, "the fresh snapshot")
        for quantity in quantities:
            venue.update({100: quantity})

    _, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], miss_updates, [f"--delay-max-ms={delay_max_ms}"])
    assert verdict in line, line


def test_a_book_that_only_snapshots_have_changed_is_not_checked(binary, venue, tmp_path):
    def send_snapshot():
        followed = until(lambda: [subscriber for subscriber in venue.subscribers if subscriber.channels], "a book")[0]
        with venue.lock:
            venue.update_id += 1
            venue.send_snapshot(followed, followed.channels[0])

    status, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], send_snapshot)
    assert status == 3 and "no update has followed the snapshot" in line, line


def test_a_connection_that_is_many_updates_behind_but_in_time_agrees(binary, venue, tmp_path):
    def slow_down():
        followed = until(lambda: [subscriber for subscriber in venue.subscribers if subscriber.channels], "a book")[0]
        followed.delay = 1.5

    with venue.trading(interval=0.01):
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], slow_down, ["--delay-max-ms=60000"])
    assert status == 0, lines


def test_a_late_book_is_unusable(binary, venue, tmp_path):
    venue.delay_of_new = 3
    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == 1 and "usable for" in lines[0] and "late" in lines[0], lines


def test_a_blocked_country_gets_the_whole_advice(binary, venue, tmp_path):
    venue.failing_path, venue.failing_status = "depth", 451
    status, _, rest = check(binary, tmp_path, venue.urls, ["binance-usdm"])
    assert status == 3 and "or set feed.proxy or --proxy" in rest, rest


def test_a_failed_snapshot_request_gets_its_whole_error(binary, venue, tmp_path):
    with reserved_port() as port:
        status, _, rest = check(binary, tmp_path, (venue.urls[0], f"http://127.0.0.1:{port}"), ["binance"])
    assert status == 3 and f"snapshots: no connection to 127.0.0.1:{port}" in rest, rest


@pytest.mark.parametrize(("symbol", "advice"), [("generated", "generated-a:BTCUSDT"), ("bitget", "bitget:BTCUSDT")])
def test_a_venue_in_place_of_a_book_gets_an_example(binary, tmp_path, symbol, advice):
    done = subprocess.run([binary, "feed", "check", "--symbol", symbol], cwd=tmp_path, capture_output=True, check=False)
    assert done.returncode != 0 and advice in done.stderr.decode()
