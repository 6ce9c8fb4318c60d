"""Runs `outcry drill bot` on three small bots."""

import json
from pathlib import Path

import pytest

BOT = Path(__file__).with_name("drill_bot.py")


@pytest.mark.parametrize(
    ("bot", "options", "status", "verdict"),
    [
        ("patient", "--runs 1", 0, "passed: "),
        # A paused leader executes an order after the bot has given up on it.
        ("resending", "--fault pause --runs 3", 1, "failed: twice: "),
        ("rejected", "--runs 1", 1, "no order of the bot was accepted: order.place got -1013"),
    ],
    ids=["patient", "resending", "rejected"],
)
@pytest.mark.xdist_group("one cluster at a time")
def test_the_drill_judges_a_bot(run, tmp_path, bot, options, status, verdict):
    command = ["sh", "-c", f"getent ahostsv4 venue.test; echo start >> steps; exec python3 {BOT} {bot}"]
    result = run("outcry", "drill", "bot", "--every=3", "--report=a.json", *options.split(), "--", *command)
    assert result.returncode == status
    assert verdict in result.stdout + result.stderr
    assert "blocked venue.test (1 time)" in result.stdout
    if bot != "rejected":
        report = json.loads((tmp_path / "a.json").read_text())
        assert (report["exitStatus"], report["isPassed"]) == (status, status == 0)
        assert report["scenarios"][0]["timeline"]
        assert report["unreachable"] == ["venue.test"]
        assert {file.read_text() for file in Path(report["runFiles"]).glob("*/steps")} == {"start\n"}


@pytest.mark.xdist_group("one cluster at a time")
def test_a_short_seller_passes(run):
    flags = ["--every=3", "--runs=1", "--stocks", "--short-sales"]
    result = run("outcry", "drill", "bot", *flags, "--", "python3", BOT.with_name("short_bot.py"))
    assert result.returncode == 0 and "passed: " in result.stdout
