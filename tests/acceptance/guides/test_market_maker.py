"""Runs the commands and the test of the guide to a market maker as they are written."""

import json
import shutil
from pathlib import Path

from support.commands import background
from support.manual import blocks
from support.rest import Rest
from support.wait import until

PAGE = "docs/guides/market-maker.md"
# In place of the installed wheel.
PYTEST = "python3 -m pytest -p no:outcry -p outcry.fixture"


def test_the_bot_quotes_on_the_demo_and_a_move_fills_it(terminal):
    serve, start_bot = (text for _, text in blocks(PAGE, "sh"))
    with (
        terminal.serve(serve) as exchange,
        background(["sh", "-ec", start_bot], cwd=terminal.folder, env=terminal.env),
    ):
        account = Rest.of_demo(exchange.env, "A")
        until(lambda: len(account.call("GET", "/api/v3/openOrders", symbol="BTCUSDT")) == 2, "both quotes")
        terminal.run("outcry move BTCUSDT -1%")
        ledger = terminal.folder / "ledger.json"
        until(lambda: float(json.loads(ledger.read_text()).get("BTC", 0)) != 0, "a fill in the ledger")


def test_the_book_and_the_ledger_hold_under_other_faults(terminal):
    shutil.copy(Path(__file__).with_name("market_maker_cases.py"), terminal.folder)
    assert "3 passed" in terminal.run(f"{PYTEST} market_maker_cases.py")
