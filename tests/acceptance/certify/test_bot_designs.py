"""Runs `outcry certify` on small bots of different designs, and on their variants with one mistake each.

With OUTCRY_CERTIFY_RUNS every correct bot meets all scenarios, and every mistake is tried.
"""

import tomllib
from pathlib import Path

import pytest

FOLDER = Path(__file__).with_name("bots")
BOTS = {
    str(file.with_name(name).relative_to(FOLDER)): labels
    for file in sorted(FOLDER.rglob("labels.toml"))
    for name, labels in tomllib.loads(file.read_text()).items()
}
FEW_MISTAKES = ["resends-exits", "forgets-parts"]
MISTAKES = [
    pytest.param(bot, mistake, marks=[] if mistake in FEW_MISTAKES else [pytest.mark.soak])
    for bot, labels in BOTS.items()
    for mistake in labels["mistakes"]
]


def command(bot, *mistake):
    return [*["--futures"] * BOTS[bot]["futures"], "--", "python3", FOLDER / f"{bot}.py", *mistake]


def test_each_kind_of_request_meets_a_restart(certify):
    _, restart = certify("--strict", "--only", "restart", *command("bracket"))
    assert {it["kind"]: it["verdict"] for it in restart["kinds"]} == {"entry": "passed", "list": "passed"}


@pytest.mark.parametrize(("bot", "mistake"), MISTAKES)
def test_a_mistake_fails_its_scenario(certify, bot, mistake):
    scenarios = certify("--only", BOTS[bot]["mistakes"][mistake], *command(bot, mistake), status=1)
    assert [it["verdict"] for it in scenarios] == ["passed", "failed"]


@pytest.mark.soak
@pytest.mark.alone
@pytest.mark.parametrize("bot", BOTS)
def test_a_correct_bot_fails_no_scenario(certify, bot):
    verdicts = [it["verdict"] for it in certify(*command(bot))]
    assert verdicts.count("passed") >= 15


@pytest.mark.soak
def test_several_seeds_end_with_the_command_for_the_first_failure(run):
    result = run("outcry", "certify", "--seeds", "2", "--only", "reset", *command("grid", "resends-exits"))
    assert "reset, seed 8" in result.stdout
    assert result.stdout.splitlines()[-1].startswith("first failure: outcry certify --only reset --seed 7 -- ")
