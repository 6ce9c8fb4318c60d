"""Checks the web UI. Pictures of each view go to the folder that OUTCRY_PAGE_PICTURES names."""

import json
import os
import re
import subprocess
import sys
from graphlib import TopologicalSorter

from support.commands import run
from support.drills import run_failover
from support.exchange import demo
from support.mock_venue import mock_venue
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


def test_no_order_is_misstated_and_one_action_sends_one_request(run_in_browser, binary):
    assert "everything passed" in run_in_browser("outcomes.js", binary)


def test_explanations_rejections_and_the_form_agree_with_the_market(run_in_browser, binary):
    assert "everything passed" in run_in_browser("explanations.js", binary)


def test_the_venues_view_shows_a_stale_a_resyncing_and_a_lost_venue(run_in_browser, binary, tmp_path):
    control = tmp_path / "failure"
    control.write_text("")
    with mock_venue() as venue, venue.trading():

        def fail(text):
            """Lets the venue fail in the way that the browser's script has written into the file."""
            failure = control.read_text()
            venue.failing_path = "depth" if failure in ("gap", "lost") else None
            venue.failing_status = 503
            if failure == "lost":
                venue.refuses_sockets = True
                for subscriber in venue.subscribers:
                    subscriber.socket.close_socket()
            message = json.loads(text)
            if failure == "late":
                message["data"]["E"] -= 10_000
            if failure == "gap" and message["data"].get("u", 0) % 2:
                return None
            return json.dumps(message)

        venue.alter = fail
        assert "everything passed" in run_in_browser("venue-states.js", binary, control, *venue.settings())


def test_the_owner_sees_which_account_leads(run_in_browser, binary):
    assert "everything passed" in run_in_browser("ranking.js", binary)


def test_the_owner_sees_requests_and_moves_a_price(run_in_browser, binary):
    assert "everything passed" in run_in_browser("requests.js", binary)


def test_the_venues_view_and_a_page_of_ones_own_show_the_generated_venues(run_in_browser, binary):
    page = (ROOT / "clients/examples/obi.html").read_text()
    assert "everything passed" in run_in_browser("venues.js", binary, page)


def test_the_reports_zoom_show_values_and_fit_a_phone(run_in_browser, binary, tmp_path):
    (tmp_path / "ABCUSDT_1h.csv").write_bytes((ROOT / "clients/examples/BTCUSDT_1h.csv").read_bytes())
    backtest = [binary, "backtest", "ABCUSDT_1h.csv", "--from=2024-03-01", "--to=2024-03-03", "--test-from=2024-03-02"]
    bot = ["--lockstep", "--", sys.executable, ROOT / "tests/acceptance/backtest/buying_bot.py"]
    run(*backtest, "--report=single.html", *bot, cwd=tmp_path, env=os.environ | {"ENTRY": "1", "SIZE": "0.1"})
    run(*backtest, "--report=runs.html", "--vary=ENTRY=1,30", "--vary=SIZE=0.1,0.05", *bot, cwd=tmp_path)
    run_failover(binary, "drill", "failover", "--runs=1", "--load=200", "--report=drill.html", cwd=tmp_path)
    with demo(binary, tmp_path / "demo") as exchange:
        load = [binary, "load", "--data", exchange.data, "--rate=200", "--rate=50", "--seconds=2", "--warm-up=0"]
        # On a busy machine some orders may never be sent, which the report and the exit code then show.
        subprocess.run([*load, "--report=load.html"], cwd=tmp_path, check=False)
    assert "everything passed" in run_in_browser("reports.js", "single.html", "runs.html", "drill.html", "load.html")
