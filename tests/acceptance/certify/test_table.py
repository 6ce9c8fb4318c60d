"""Each scenario against a correct bot, and against the same bot without the code that the scenario tests.

Both run with a loop of one second, with a loop of one minute, and on events alone. A seeded sample of the table runs
by default, and the soak test runs all of it. `sequence-gap` needs FIX, and is in test_certify.py.
"""

import random
from pathlib import Path

import pytest

BOT = Path(__file__).with_name("table") / "bot.py"
PACES = ["second", "minute", "events"]
# For each scenario, the code that is left out. Polling would make up for a lost report, so some also lack `queries`.
SPOT = {
    "timeout-placed": "unknown-outcome",
    "timeout-filled": "unknown-outcome",
    "timeout-lost": "giving-up",
    "timeout-late": "recv-window",
    "reset": "unknown-outcome",
    "bad-gateway": "unknown-outcome",
    "restart": "stored-state",
    "second-fault": "second-query",
    "cancel-unknown": "failed-cancel",
    "cancel-race": "failed-cancel",
    "stale-read": "acknowledgement",
    "rate-limit": "retry-after back-off",
    "firewall": "back-off",
    "key-rejected": "back-off",
    "clock-drift": "server-time",
    "slow": "unknown-outcome",
    "report-first": "early-reports queries",
    "reports-disordered": "cumulative-quantity queries",
    "fill-unreported": "queries",
    "fill-while-away": "reconnect queries",
    "silent-stream": "reconnect",
    "depth-gap": "depth-gaps",
    "maintenance": "back-off queries",
    "delisting": "back-off empty-book",
    "filter-change": "new-filters",
    "forbidden": "back-off",
    "thin-book": "executed-quantity",
    "fee-in-base": "commission",
    "new-words": "unknown-words",
    "large-ids": "exact-ids",
}
FUTURES = {
    "stop-gap": "market-stop",
    "liquidation": "position",
    "funding-spike": "wallet",
    "reduce-only": "position",
    "listen-key-expired": "new-key",
    "removed-fields": "removed-fields",
    "timeout-filled": "unknown-outcome",
    "filter-change": "new-filters",
    "forbidden": "back-off",
}
OMITTED = {"spot": SPOT, "futures": FUTURES}
ROWS = [(market, scenario, pace) for market in OMITTED for scenario in OMITTED[market] for pace in PACES]
SAMPLE = random.Random(75).sample(ROWS, 2)


def verdicts(certify, market, pace, only=None, omitted=""):
    options = [*["--futures"] * (market == "futures"), *(["--only", only] if only else [])]
    scenarios = certify(*options, "--", "python3", BOT, market, pace, *omitted.split(), status=None)
    return {scenario["name"]: scenario["verdict"] for scenario in scenarios}


@pytest.mark.parametrize(
    ("market", "scenario", "pace"),
    [pytest.param(*row, marks=[] if row in SAMPLE else pytest.mark.soak) for row in ROWS],
)
def test_a_bot_without_the_code_does_not_pass(certify, market, scenario, pace):
    assert verdicts(certify, market, pace, scenario, OMITTED[market][scenario])[scenario] != "passed"


@pytest.mark.parametrize(("market", "scenario", "pace"), SAMPLE)
def test_the_correct_bot_does_not_fail(certify, market, scenario, pace):
    found = verdicts(certify, market, pace, scenario)
    assert found["calm"] == "passed"
    assert found[scenario] != "failed"


@pytest.mark.soak
@pytest.mark.parametrize("pace", PACES)
@pytest.mark.parametrize("market", OMITTED)
def test_the_correct_bot_fails_no_scenario(certify, market, pace):
    found = list(verdicts(certify, market, pace).values())
    assert "failed" not in found
    assert found.count("passed") >= 25
