"""The commands that run a bot serve other venues with `--feed`, at the price of their own exchange."""

from pathlib import Path

import pytest

BOT = ["--feed=generated", "--", "python3", Path(__file__).with_name("imbalance_bot.py")]
DONE = "both venues are near the exchange"


def test_exec_serves_the_venues(run):
    result = run("outcry", "exec", *BOT)
    assert result.returncode == 0 and DONE in result.stdout


def test_certify_serves_the_venues_and_keeps_them_synced(run):
    printed = run("outcry", "certify", "--only=calm", *BOT, "24").stdout
    assert "--feed generated --" in printed
    # Only the last line of the bot is shown. It follows DONE.
    assert "24 readings were synced" in printed


@pytest.mark.xdist_group("one cluster at a time")
def test_the_drill_serves_the_venues(run):
    result = run("outcry", "drill", "bot", "--runs=1", *BOT)
    assert DONE in result.stdout + result.stderr
