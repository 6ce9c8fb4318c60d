"""Runs the examples of README.md as they are written. Only the steps that build and install are left out."""

import re

import pytest
from support.exchange import demo
from support.manual import assert_printed, block, blocks
from support.mock_venue import mock_venue
from support.paths import ROOT
from support.wait import until

PAGE = "README.md"
# A new example on the page fails here, until it has a name and a test.
SERVE, SECOND_TERMINAL, BOT, DRILL, SERVE_FEEDS, IMBALANCE, EXEC, PYTEST, BACKTEST = (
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
    with terminal.serve(SERVE):
        assert float(terminal.run(EXEC)) > 0


def test_the_websocket_bot_prints_its_execution_reports(terminal):
    _, shown = blocks(PAGE, "text")[0]
    with terminal.serve(SERVE):
        assert terminal.run(SECOND_TERMINAL + BOT) == shown


def test_the_failover_drill_passes(terminal):
    assert "passed" in terminal.run(DRILL)


def test_the_imbalance_of_both_venues_is_served(binary, terminal, tmp_path):
    def synced_response():
        printed = terminal.run(SECOND_TERMINAL + IMBALANCE)
        return printed if len(re.findall(r'"venue":"(binance|bitget)"[^{}]*"state":"synced"', printed)) == 2 else None

    with (
        demo(binary, tmp_path / "source") as source,
        mock_venue() as bitget,
        terminal.serve(SERVE_FEEDS, binance=(source.env["BASE_WS"], source.env["BASE_HTTP"]), bitget=bitget.urls),
    ):
        printed = until(synced_response, "the books of both venues")
    assert_printed("".join(block(PAGE, "json").split()), printed)


def test_the_pytest_example_passes(terminal):
    (terminal.folder / "test_timeout.py").write_text(block(PAGE, "python"))
    assert "1 passed" in terminal.run(PYTEST)


def test_the_backtest_reports_profit_drawdown_and_fees(terminal):
    printed = terminal.run(BACKTEST)
    _, shown = blocks(PAGE, "text")[1]
    assert_printed(shown, printed)
    assert "Fees" in printed
    assert "Warning" not in printed
