"""Runs `outcry drill bot` on three small bots."""

import json
from pathlib import Path

import pytest

BOT = Path(__file__).with_name("drill_bot.py")
# The speed of the machine must not decide a verdict.
DRILL = ["outcry", "drill", "bot", "--every=3", "--rto=600s"]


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
    result = run(*DRILL, "--report=a.json", *options.split(), "--", *command)
    assert result.returncode == status
    assert verdict in result.stdout + result.stderr
    assert "blocked venue.test (1 time)" in result.stdout
    if bot != "rejected":
        report = json.loads((tmp_path / "a.json").read_text())
        assert (report["exitStatus"], report["isPassed"]) == (status, status == 0)
        is_development = {"development": True, "release": False}[report["conditions"]["build"]]
        assert ("cargo build --release" in result.stdout) == is_development
        assert report["scenarios"][0]["timeline"]
        assert [(fault["lost"], fault["recovery"]["isMet"]) for fault in report["faults"]] == [(0, True)]
        assert report["unreachable"] == ["venue.test"]
        assert {file.read_text() for file in Path(report["runFiles"]).glob("*/steps")} == {"start\n"}


@pytest.mark.xdist_group("one cluster at a time")
def test_a_short_seller_passes(run):
    flags = ["--runs=1", "--stocks", "--short-sales"]
    result = run(*DRILL, *flags, "--", "python3", BOT.with_name("short_bot.py"))
    assert result.returncode == 0 and "passed: " in result.stdout


@pytest.mark.parametrize("flags", [[], ["--stocks"]], ids=["crypto", "stocks"])
@pytest.mark.xdist_group("one cluster at a time")
def test_each_node_has_its_prices_when_the_bot_starts(run, flags):
    nodes = ["$BASE_HTTP_1", "$BASE_HTTP_2", "$BASE_HTTP_3"]
    urls = [f"{node}/{api}/ticker/price" for node in nodes for api in ["api/v3", "fapi/v1"]]
    bot = f"curl --silent --write-out '\\n' {' '.join(urls)}"
    printed = run("outcry", "drill", "bot", "--connect=all", *flags, "--", "sh", "-c", bot).stdout
    responses = [json.loads(line) for line in printed.splitlines()]
    assert len(responses) == len(urls)
    # Nobody trades the demo's quiet symbol.
    prices = [float(ticker["price"]) for tickers in responses for ticker in tickers if ticker["symbol"] != "LTCUSDT"]
    assert len(prices) > len(nodes) and min(prices) > 0
