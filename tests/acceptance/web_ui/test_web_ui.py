"""Checks the web UI. Pictures of each view go to the folder that OUTCRY_PAGE_PICTURES names."""

import os
import re
import sys
from graphlib import TopologicalSorter

from support.commands import run
from support.paths import ROOT
from support.wait import away_from_midnight


def test_the_source_has_no_type_errors(node_modules):
    run(node_modules / ".bin/tsc", "-p", ROOT / "gateway/web")


def test_no_scripts_import_each_other_in_a_circle():
    scripts = (ROOT / "gateway/web").glob("*.js")
    imports = {script.name: re.findall(r"'\./([\w-]+\.js)'", script.read_text()) for script in scripts}
    assert list(TopologicalSorter(imports).static_order())[-1] == "main.js"


def test_every_view_works_in_chromium(run_in_browser, binary):
    assert "everything passed" in run_in_browser("walk.js", binary)


def test_a_new_user_trades_stocks_through_an_auction_and_a_failover(run_in_browser, binary):
    away_from_midnight(600)
    bot = [sys.executable, ROOT / "clients/examples/websocket_bot.py"]
    assert "everything passed" in run_in_browser("stocks.js", binary, *bot)


def test_a_stock_account_shows_its_margin_and_its_long_and_short_positions(run_in_browser, binary):
    away_from_midnight(600)
    assert "everything passed" in run_in_browser("stock-account.js", binary)


def test_the_owner_sees_requests_and_moves_a_price(run_in_browser, binary):
    assert "everything passed" in run_in_browser("requests.js", binary)


def test_the_venues_view_and_a_page_of_ones_own_show_the_generated_venues(run_in_browser, binary):
    page = (ROOT / "clients/examples/obi.html").read_text()
    assert "everything passed" in run_in_browser("venues.js", binary, page)


def test_the_reports_of_a_backtest_zoom_and_fit_a_phone(run_in_browser, binary, tmp_path):
    (tmp_path / "ABCUSDT_1h.csv").write_bytes((ROOT / "clients/examples/BTCUSDT_1h.csv").read_bytes())
    backtest = [binary, "backtest", "ABCUSDT_1h.csv", "--from=2024-03-01", "--to=2024-03-03", "--test-from=2024-03-02"]
    bot = ["--lockstep", "--", sys.executable, ROOT / "tests/acceptance/backtest/buying_bot.py"]
    run(*backtest, "--report=single.html", *bot, cwd=tmp_path, env=os.environ | {"ENTRY": "1", "SIZE": "0.1"})
    run(*backtest, "--report=runs.html", "--vary=ENTRY=1,30", "--vary=SIZE=0.1,0.05", *bot, cwd=tmp_path)
    assert "everything passed" in run_in_browser("reports.js", "single.html", "runs.html")
