"""Partial fills, fills while the bot is down, and an owner who trades by hand."""

from pathlib import Path

import pytest

FOLDER = Path(__file__).parent
EVERYDAY = "partial-fill,fill-while-down,owner-closes,owner-cancels"
SOAK = pytest.mark.soak
# The scenario, the bot's market, entry and missing code, and the check that fails.
MISTAKES = [
    ("partial-fill", "spot limit parts", "uncovered"),
    ("owner-closes", "spot limit position", "oversold"),
    ("stop-gap", "futures market cleanup", "leftover"),
]
MORE_MISTAKES = [
    ("partial-fill", "futures limit parts", "uncovered"),
    ("partial-fill", "spot market parts", "oversold"),
    ("fill-while-down", "spot limit stored-order", "uncovered"),
    ("fill-while-down", "futures limit stored-order", "uncovered"),
    ("fill-while-down", "spot market stored-order", "oversold"),
    ("owner-closes", "futures limit position", "leftover"),
    ("owner-cancels", "spot limit cancels", "uncovered"),
    ("owner-cancels", "futures limit cancels", "uncovered"),
]


def command(arguments):
    return [*["--futures"] * ("futures" in arguments), "--", "python3", FOLDER / "position_bot.py", *arguments.split()]


@pytest.mark.parametrize(
    "bot",
    ["futures limit", *(pytest.param(bot, marks=SOAK) for bot in ["spot limit", "spot market", "futures market"])],
)
def test_the_correct_bot_passes(certify, bot):
    assert {scenario["verdict"] for scenario in certify("--only", EVERYDAY, *command(bot))} == {"passed"}


@pytest.mark.parametrize(("name", "bot", "check"), MISTAKES + [pytest.param(*row, marks=SOAK) for row in MORE_MISTAKES])
def test_the_bot_without_the_code_fails(certify, name, bot, check):
    calm, scenario = certify("--only", name, *command(bot), status=1)
    # The final moves of calm trigger the stop, which leaves the exit over there too.
    assert calm["verdict"] == ("failed" if check == "leftover" else "passed")
    assert check in [finding["check"] for finding in scenario["checks"] if finding["verdict"] == "failed"]


@pytest.mark.parametrize(
    ("bot", "flags"),
    [("grid", []), pytest.param("dca", [], marks=SOAK), pytest.param("batch_maker", ["--futures"], marks=SOAK)],
)
def test_a_bot_without_single_positions_fails_none(certify, bot, flags):
    scenarios = certify("--only", EVERYDAY, *flags, "--", "python3", FOLDER / f"bots/{bot}.py", status=None)
    verdicts = {scenario["verdict"] for scenario in scenarios}
    assert verdicts == ({"passed"} if bot == "grid" else {"passed", "not tried"})


def test_an_exit_that_the_bot_sends_anyway_is_no_evidence(certify):
    _, scenario = certify("--only", "owner-cancels", "--", "python3", FOLDER / "repeating_bot.py", status=None)
    assert scenario["verdict"] == "unclear"
    assert "no exit is expected" in str(scenario["checks"])
