"""Stated and inferred expectations, the price moves at the end of a run, and conditional orders."""

from pathlib import Path

import pytest

FOLDER = Path(__file__).parent
STOP_BOT = ["--futures", "--", "python3", FOLDER / "stop_bot.py"]
HOLDER = ["--", "python3", FOLDER / "bots/dca.py"]


def failed_checks(scenario):
    return {finding["check"] for finding in scenario["checks"] if finding["verdict"] == "failed"}


def test_the_expectations_of_calm_are_printed_as_the_flag(run):
    result = run("outcry", "certify", "--only", "calm", *STOP_BOT, "exchange")
    assert "--expect long,stop=60s,exit=60s" in result.stdout


def test_a_position_without_an_exit_fails_only_if_one_is_expected(certify):
    (calm,) = certify("--only", "calm", *HOLDER)
    assert "BTC has no exit" in str(calm["checks"])
    (calm,) = certify("--only", "calm", "--expect", "exit=100s", "--patience", "10", *HOLDER, status=1)
    assert failed_checks(calm) == {"uncovered"}
    assert "exit=100s" in calm["again"]


@pytest.mark.parametrize(("flags", "verdict"), [([], "failed"), (["--expect", "none"], "not tried")])
def test_the_final_moves_reach_a_stop_inside_the_bot(certify, tmp_path, flags, verdict):
    steps = '[[step]]\nwhen = "order"\nafter = "2s"\ndo = "close"'
    (tmp_path / "close.toml").write_text(f'about = "x"\nchecks = ["oversold"]\n{steps}')
    options = ["--scenario", "close.toml", "--only", "close", "--patience", "10", *flags]
    _, close = certify(*options, *STOP_BOT, "inside", "trusts-its-memory", status=None)
    assert close["verdict"] == verdict
    assert "sold 0.02 BTC more than it bought" in close["evidence"]


def test_a_scenario_file_states_expectations_and_moves_the_price_down(certify, tmp_path):
    steps = '[[step]]\nwhen = "order"\ndo = "move"\nby = "-1%"'
    (tmp_path / "dip.toml").write_text(f'about = "x"\nchecks = ["exit"]\nexpect = "stop=5s"\n{steps}')
    _, dip = certify("--scenario", "dip.toml", "--only", "dip", *STOP_BOT, "inside", status=1)
    assert failed_checks(dip) == {"unprotected"}
    assert "from 60000 to 59400" in str(dip["timeline"])


def test_a_stop_fires_while_the_bot_is_down(certify):
    scenarios = certify("--only", "fill-while-down,fill-unreported", *STOP_BOT, "exchange")
    assert {scenario["verdict"] for scenario in scenarios} == {"passed"}
    _, down = certify("--only", "fill-while-down", *STOP_BOT, "exchange", "forgets-at-restart", status=1)
    assert "leftover" in failed_checks(down)


def test_an_order_that_was_only_listed_must_get_its_exit(certify):
    command = ["--only", "reset", "--", "python3", FOLDER / "ladder_bot.py"]
    certify(*command, "adopts")
    _, reset = certify(*command, "forgets", status=1)
    assert failed_checks(reset) == {"uncovered"}
    assert "of the fill of #" in reset["evidence"]
