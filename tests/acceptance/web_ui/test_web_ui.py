"""Checks the web UI. Pictures of each view go to the folder that OUTCRY_PAGE_PICTURES names."""

from support.commands import run
from support.manual import block
from support.paths import ROOT


def test_the_source_has_no_type_errors(node_modules):
    run(node_modules / ".bin/tsc", "-p", ROOT / "gateway/web")


def test_every_view_works_in_chromium(run_in_browser, binary):
    assert "everything passed" in run_in_browser("walk.js", binary)


def test_the_owner_sees_requests_and_moves_a_price(run_in_browser, binary):
    assert "everything passed" in run_in_browser("requests.js", binary)


def test_the_venues_view_and_a_page_of_ones_own_show_the_generated_venues(run_in_browser, binary):
    page = block("docs/guides/market-data.md", "html", "obi.html")
    assert "everything passed" in run_in_browser("venues.js", binary, page)
