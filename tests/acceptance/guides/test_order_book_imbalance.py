"""Runs the commands of the guide on order book imbalance. In its last part, a mock takes the place of Binance."""

import csv
import re
import shlex
import signal

from support.commands import background, run
from support.external import recording
from support.manual import assert_printed, block, blocks
from support.mock_venue import mock_venue
from support.rest import Rest
from support.wait import until

PAGE = "docs/guides/order-book-imbalance.md"
SERVE, START_BOT, RECORD, BACKTEST, SERVE_LIVE, RECORD_LIVE, STUDY = (text for _, text in blocks(PAGE, "sh"))
BOT = block(PAGE, "python", "obi_bot.py")


def study(terminal, files):
    return run("sh", "-ec", STUDY.replace("binance.gz", files), cwd=terminal.folder, env=terminal.env)


def test_the_study_has_the_figures_of_the_page(terminal):
    files = [str(recording(f"binance-hftbacktest/spot_btcusdt_2024080{day}.gz")) for day in (8, 9)]
    assert_printed(block(PAGE, "text"), study(terminal, shlex.join(files)))
    assert (terminal.folder / "obi.png").read_bytes().startswith(b"\x89PNG")


def test_the_study_finds_nothing_in_the_generated_book(terminal):
    terminal.run(RECORD)
    assert abs(float(re.search(r"next second (\S+)", study(terminal, "btcusdt.gz"))[1])) < 0.05


def test_the_first_part_needs_no_network(terminal):
    (terminal.folder / "obi_bot.py").write_text(BOT)
    with terminal.serve(SERVE) as exchange:
        account = Rest.of_demo(exchange.env, "A")
        until(lambda: account.call("GET", "/feed/v1/mirror")[0]["state"] == "following", "the mirror")
    terminal.run(RECORD.replace("3600", "300"))
    printed = terminal.run(BACKTEST)
    assert [line.split()[0] for line in printed.splitlines() if "FILLED at" in line][:2] == ["BUY", "SELL"]


def test_one_strategy_trades_live_and_in_a_backtest(terminal):
    (terminal.folder / "obi_bot.py").write_text(BOT.replace("generated-a", "binance"))
    where = {"cwd": terminal.folder, "env": terminal.env}
    with mock_venue() as venue:
        record = [*shlex.split(RECORD_LIVE), f"--ws-url={venue.urls[0]}", f"--rest-url={venue.urls[1]}"]
        with background(record, **where) as recorder, venue.trading():
            until(lambda: venue.weight > 250, "the recorder's snapshot")
            with (
                terminal.serve(SERVE_LIVE, binance=venue.urls) as exchange,
                background(["sh", "-ec", START_BOT.replace("obi-data", "obi-live")], **where),
            ):
                account = Rest.of_demo(exchange.env, "A")
                venue.update({"99.99": "1000"})
                until(lambda: len(account.call("GET", "/api/v3/myTrades", symbol="BTCUSDT")) == 1, "the purchase")
                last = venue.update({"99.99": "10"}, {"100.02": "1000"})
                until(lambda: len(account.call("GET", "/api/v3/myTrades", symbol="BTCUSDT")) == 2, "the sale")
            until(lambda: venue.update_id > last + 10, "time for the order's latency")
            recorder.send_signal(signal.SIGINT)
            assert recorder.wait() == 0

    printed = terminal.run(BACKTEST.replace("btcusdt.gz", "binance.gz"))
    assert [it.split()[0] for it in printed.splitlines() if "FILLED at" in it] == ["BUY", "SELL"]
    assert "Mode: lockstep" in printed
    run("outcry", "feed", "replay", "binance.gz", "--out=obi.csv", **where)
    ratios = [float(it["obi_5"] or 0) for it in csv.DictReader((terminal.folder / "obi.csv").read_text().splitlines())]
    assert min(ratios) < -0.8 < 0.8 < max(ratios)
