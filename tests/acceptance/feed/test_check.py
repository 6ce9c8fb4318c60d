"""`outcry feed check` against the mock venue."""

import gzip
import itertools
import re
import subprocess
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from support.commands import background, client_environment
from support.exchange import reserved_port
from support.mock_venue import VENUES, mock_venue
from support.wait import until


def check(binary, folder, urls, venues, meanwhile=lambda: None, options=()):
    """Returns the exit status, the line of each venue, and the rest of the output."""
    command = [binary, "feed", "check", "--seconds=3", "--out", folder, *options]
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
    assert all(" agrees " in line and "in 60 levels" in line for line in lines), lines
    assert b"depthUpdate" in gzip.decompress((tmp_path / "followed.gz").read_bytes())
    assert b"lastUpdateId" in gzip.decompress((tmp_path / "fresh-3.gz").read_bytes())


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
    assert all("DIFFERS" in line and line.endswith(difference) for line in lines), lines


def test_a_venue_that_is_unreachable_or_sends_no_update_never_passes(binary, venue, tmp_path):
    with reserved_port() as port:
        closed = f"ws://127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        with ThreadPoolExecutor() as pool:
            runs = [(tmp_path / "closed", closed), (tmp_path / "quiet", venue.urls)]
            for status, lines, _ in pool.map(lambda run: check(binary, *run, ["binance", "bitget"]), runs):
                assert status == 3
                assert all("NOT CHECKED" in line for line in lines), lines


def test_a_quiet_market_passes(binary, venue, tmp_path):
    """Its last trade was before the check, and its book changes only once."""

    def change_once():
        until(lambda: any(subscriber.channels for subscriber in venue.subscribers) and venue.weight >= 50, "the books")
        venue.update({100: "3"})

    venue.trade()
    status, lines, _ = check(binary, tmp_path, venue.urls, ["binance", "bitget"], change_once)
    assert status == 0 and all(line.endswith("no trade came") for line in lines), lines


@pytest.mark.parametrize(("name", "path"), [("binance", "aggTrades"), ("bitget", "fills")])
@pytest.mark.parametrize(("http_status", "error"), [(403, "HTTP 403"), (200, "no list of trades")])
def test_a_failed_request_for_trades_matters_without_trades(binary, venue, tmp_path, name, path, http_status, error):
    venue.failing_path, venue.failing_status = path, http_status
    with venue.trading():
        status, [line], _ = check(binary, tmp_path / "without", venue.urls, [name])
    assert status == 3 and "NOT CHECKED" in line and error in line, line
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path / "with", venue.urls, [name])
    assert status == 0, line


def test_a_channel_of_snapshots_is_checked(binary, venue, tmp_path):
    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], options=["--bitget-channel=books5"])
    assert status == 0 and "in 10 levels" in lines[0], lines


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


TRADE = 'aggTrade|"trade"'
REJECTION = '{"event":"error","code":30001,"msg":"no such channel:trade,instId:BTCUSDT"}'
BROKEN_FEEDS = [
    (["binance-usdm"], dropped("markPrice"), "mark: "),
    (["binance-usdm"], dropped("markPrice", keeps=lambda count: count < 30), "mark: "),
    (["binance-usdm"], altered("markPrice", with_price('"0"')), "are zero or far from the book"),
    (VENUES, dropped(TRADE), "its stream has not sent"),
    (["binance"], dropped('"a": \\d*[02468],'), " are missing and 0 have"),
    (["binance"], dropped(TRADE, keeps=lambda count: not 10 <= count < 45), " are missing and 0 have"),
    (VENUES, altered(TRADE, with_id(lambda number: 5)), " 0 are missing and "),
    (VENUES, altered(TRADE, with_price('"10000"')), "are zero or far from the book"),
    (VENUES, altered(TRADE, with_price("null")), "unreadable"),
    (["bitget"], altered(TRADE, lambda text: REJECTION), "down: 30001 no such channel"),
]


def test_a_feed_with_broken_trades_or_marks_is_unusable(binary, tmp_path):
    def run(number):
        venues, alter, expected = BROKEN_FEEDS[number]
        with mock_venue() as venue, venue.trading(has_trades=True):
            venue.alter = alter
            status, lines, _ = check(binary, tmp_path / str(number), venue.urls, venues)
        assert status == 1 and all("UNUSABLE" in line and expected in line for line in lines), (number, lines)

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(run, range(len(BROKEN_FEEDS))))


def test_trades_that_stop_do_not_pass_if_the_venue_cannot_be_asked(binary, venue, tmp_path):
    venue.failing_path, venue.alter = "aggTrades", dropped(TRADE, keeps=lambda count: count < 10)
    with venue.trading(has_trades=True):
        status, [line], _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == 3 and "NOT CHECKED" in line and "HTTP 404" in line, line


def test_ids_that_need_not_be_consecutive_pass(binary, venue, tmp_path):
    venue.alter = altered(TRADE, with_id(lambda number: number * 1000))
    with venue.trading(has_trades=True):
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"])
    assert status == 0 and "no trade" not in lines[0], lines


def test_the_trades_that_one_reconnect_misses_pass(binary, venue, tmp_path):
    def disconnect():
        followed = until(lambda: list(venue.subscribers), "the stream")[0]
        until((tmp_path / "fresh-1.gz").exists, "the first comparison")
        with venue.lock:
            followed.is_silent = True
            venue.trade_times += [venue.now()] * 1000
        followed.socket.close()

    with venue.trading(has_trades=True):
        status, lines, _ = check(binary, tmp_path, venue.urls, ["binance"], disconnect)
    assert status == 0, lines


def test_a_book_whose_updates_stop_after_a_comparison_is_unusable(binary, venue, tmp_path):
    def silence_the_followed_feed():
        followed = until(lambda: [subscriber for subscriber in venue.subscribers if subscriber.channels], "a book")[0]
        until((tmp_path / "fresh-2.gz").exists, "the first comparison")
        followed.is_silent = True

    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["bitget"], silence_the_followed_feed)
    assert status == 1 and "its updates have stopped" in lines[0], lines


@pytest.mark.parametrize(
    ("quantities", "delay_max_ms", "verdict"),
    [(["5"], 2000, "its updates have stopped"), (["5", "6"], 60_000, "agrees")],
)
def test_a_book_that_equals_the_fresh_snapshot_must_get_the_next_updates_in_time(
    binary, venue, tmp_path, quantities, delay_max_ms, verdict
):
    def books():
        return [subscriber for subscriber in venue.subscribers if subscriber.channels]

    def miss_updates():
        followed = until(books, "a book")[0]
        with venue.lock:
            venue.update({100: "3"})
            followed.is_silent = True
            venue.update({100: "4"})
            venue.update({100: "3"})
        until(lambda: len(books()) > 1, "the fresh snapshot")
        for quantity in quantities:
            venue.update({100: quantity})

    _, [line], _ = check(binary, tmp_path, venue.urls, ["bitget"], miss_updates, [f"--delay-max-ms={delay_max_ms}"])
    assert verdict in line, line


def test_a_late_book_is_unusable(binary, venue, tmp_path):
    venue.delay_of_new = 3
    with venue.trading():
        status, lines, _ = check(binary, tmp_path, venue.urls, ["binance"])
    assert status == 1 and "book: usable for" in lines[0] and "late" in lines[0], lines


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
