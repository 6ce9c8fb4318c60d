"""Runs the examples of README.md as they are written. Only the steps that build and install are left out."""

import re

import pytest
from support.commands import background
from support.exchange import demo
from support.manual import assert_printed, block, blocks
from support.mock_venue import mock_venue
from support.paths import ROOT
from support.wait import until

PAGE = "README.md"
# A new example on the page fails here, until it has a name and a test.
SERVE, SECOND_TERMINAL, BOT, DRILL, SERVE_FEEDS, SUBSCRIBE, EXEC, PYTEST, BACKTEST = (
    text.replace("cargo run --release -- ", "outcry ")
    for _, text in blocks(PAGE, "sh")
    if not re.search("cargo xtask|pip install", text)
)


@pytest.fixture(autouse=True)
def built_clone(binary, terminal):
    """The folder has what a clone has after the first command. Our Python package is not installed."""
    (terminal.folder / "target/release").mkdir(parents=True)
    (terminal.folder / "target/release/outcry").symlink_to(binary)
    (terminal.folder / "packages").symlink_to(ROOT / "packages")
    del terminal.env["PYTHONPATH"]


def test_the_second_terminal_finds_the_program_that_was_built(terminal):
    with terminal.serve(SERVE):
        assert terminal.run(SECOND_TERMINAL + "command -v outcry") == f"{terminal.folder}/target/release/outcry\n"


def test_ccxt_gets_a_price_at_its_default_url(terminal):
    assert float(terminal.run(EXEC).splitlines()[-1]) > 0


def test_the_websocket_bot_prints_its_execution_reports(terminal):
    with terminal.serve(SERVE):
        assert terminal.run(SECOND_TERMINAL + BOT) == block(PAGE, "text", "bot")


def test_the_failover_drill_passes(terminal):
    shown_without_times = re.sub(r" +\d+\.\d", "…", block(PAGE, "text", "drill"))
    assert_printed(shown_without_times, terminal.run(DRILL))


def test_the_subscription_has_the_imbalance_of_both_venues(binary, terminal, tmp_path):
    received = tmp_path / "received.txt"
    received.touch()
    subscribe = ["sh", "-ec", f"exec {SUBSCRIBE.strip()} >{received}"]

    def synced_venues():
        return set(re.findall(r'"v":"(\w+)".*"st":"synced".*}}\n', received.read_text()))

    with (
        demo(binary, tmp_path / "source") as source,
        mock_venue() as bitget,
        terminal.serve(
            SERVE_FEEDS, binance=(source.env["BASE_WS"], source.env["BASE_HTTP"]), bitget=bitget.urls
        ) as exchange,
        background(subscribe, cwd=terminal.folder, env=terminal.env | exchange.env),
    ):
        until(lambda: synced_venues() == {"binance", "bitget"}, "the books of both venues")
    assert_printed(block(PAGE, "text", "subscription"), received.read_text())


def test_the_pytest_example_passes(terminal):
    (terminal.folder / "test_timeout.py").write_text(block(PAGE, "python"))
    assert "1 passed" in terminal.run(PYTEST)


def test_the_backtest_reports_profit_drawdown_and_fees(terminal):
    printed = terminal.run(BACKTEST)
    assert_printed(block(PAGE, "text", "backtest"), printed)
    assert "Fees" in printed
    assert "Warning" not in printed
