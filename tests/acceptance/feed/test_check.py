"""`outcry feed check` against the mock venue."""

import gzip
import subprocess
from concurrent.futures import ThreadPoolExecutor
from decimal import Decimal

import pytest
from support.commands import background, client_environment
from support.exchange import reserved_port
from support.mock_venue import VENUES
from support.wait import until


def check(binary, folder, urls, venues, meanwhile=lambda: None):
    """Returns the exit status, and the line of each venue."""
    command = [binary, "feed", "check", "--seconds=3", "--out", folder]
    for venue in venues:
        command += [f"--symbol={venue}:BTCUSDT", f"--ws-url={venue}={urls[0]}", f"--rest-url={venue}={urls[1]}"]
    with background(command, stdout=subprocess.PIPE, env=client_environment()) as process:
        meanwhile()
        lines = process.communicate()[0].decode().splitlines()
    assert [line.split()[0] for line in lines[:-1]] == [f"{venue}:BTCUSDT" for venue in venues]
    return process.returncode, lines[:-1]


def test_correct_books_agree_and_their_messages_are_kept(binary, venue, tmp_path):
    with venue.trading():
        status, lines = check(binary, tmp_path, venue.urls, VENUES)
    assert status == 0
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
        status, lines = check(binary, tmp_path, venue.urls, ["binance", "bitget"], change_without_an_update)
    assert status == 1
    assert all("DIFFERS" in line and line.endswith(difference) for line in lines), lines


def test_a_venue_that_is_unreachable_or_sends_no_update_never_passes(binary, venue, tmp_path):
    with reserved_port() as port:
        closed = f"ws://127.0.0.1:{port}", f"http://127.0.0.1:{port}"
        with ThreadPoolExecutor() as pool:
            runs = [(tmp_path / "closed", closed), (tmp_path / "quiet", venue.urls)]
            for status, lines in pool.map(lambda run: check(binary, *run, ["binance", "bitget"]), runs):
                assert status == 3
                assert all("NOT CHECKED" in line for line in lines), lines
