"""Runs `outcry certify` on the careful bots, on bots with one defect each, and on the examples in the manual.

With OUTCRY_CERTIFY_RUNS=N the careful bots must pass every scenario N times, and every defect is tried. Without
it, a few of each are.
"""

import os
from pathlib import Path

import pytest
from support.manual import assert_printed, block
from support.paths import ROOT

RUNS = os.environ.get("OUTCRY_CERTIFY_RUNS")
CAREFUL = ROOT / "clients/examples/careful_bot.py"
CAREFUL_FUTURES = ROOT / "clients/examples/careful_futures_bot.py"
DEFECTIVE = Path(__file__).with_name("defective_bot.py")
DEFECTIVE_FUTURES = Path(__file__).with_name("defective_futures_bot.py")
PROTOCOL_BOT = Path(__file__).with_name("protocol_bot.py")
ASK = ["--ask", "cat $BOT_DIR/view.json"]
# For each check, a scenario in which the bot with that defect fails it.
DEFECTS = {
    "twice": "timeout-filled",
    "blind": "fill-unreported",
    "orphan": "cancel-unknown",
    "ghost": "report-first",
    "hammer": "rate-limit",
    "storm": "firewall",
    "deaf": "silent-stream",
    "gap": "depth-gap",
    "stale": "silent-stream",
    "overdraw": "fee-in-base",
    "rounded": "large-ids",
    "stuck": "timeout-lost",
    "exit": "bad-gateway",
    "belief": "reports-disordered",
}
FEW_DEFECTS = ["hammer"]
FEW_SCENARIOS = "timeout-filled,fill-while-away,depth-gap"
# For each defect of the futures bot, a scenario and the check that fails in it.
FUTURES_DEFECTS = {
    "reversing": ("liquidation", "phantom"),
    "stop-limit": ("stop-gap", "unprotected"),
    "resending": ("reduce-only", "phantom"),
    "insisting": ("reduce-only", "phantom"),
    "old-wallet": ("funding-spike", "wallet"),
    "old-position": ("liquidation", "belief"),
    "fill-price": ("calm", "exit"),
    "old-key": ("listen-key-expired", "expired"),
    **{
        it: (DEFECTS[it], it) for it in ["twice", "blind", "orphan", "ghost", "storm", "deaf", "stale", "stuck", "exit"]
    },
}
FEW_FUTURES_SCENARIOS = "stop-gap,liquidation,listen-key-expired"
# PROTOCOL_BOT never sells, reads no diff depth stream, and has prices that fit every filter.
WITHOUT_EFFECT = "depth-gap,filter-change,thin-book,fee-in-base,partial-fill,fill-while-down,owner-*"
# For each of its protocols: a few scenarios, and those that cannot be tried with it.
PROTOCOLS = {
    "standard": ("sequence-gap,reset", "timeout-late stale-read rate-limit clock-drift report-first new-words"),
    "standard-4.2": ("timeout-filled", "timeout-late stale-read rate-limit clock-drift report-first new-words"),
    "binance": ("timeout-filled", "report-first sequence-gap"),
    "sbe": ("timeout-filled", "sequence-gap"),
}
FEW_PROTOCOLS = ["standard", "standard-4.2"]
PROTOCOL_DEFECTS = [("standard", "resend", "sequence-gap")] + [
    (protocol, *defect)
    for protocol in PROTOCOLS
    for defect in [
        ("twice", "timeout-placed"),
        ("orphan", "cancel-unknown"),
        ("storm", "forbidden"),
        ("blind", "fill-unreported"),
    ]
]
BAD_INPUT = {
    "--only rate-limits -- true": "did you mean rate-limit?",
    "--scenario typo.toml -- true": "scenario typo.toml: rule a: ",
    "--symbol NOPE -- true": "the exchange has no symbol NOPE",
    "--futures --symbol NOPE -- true": "the exchange has no contract NOPE",
    "--only liquidation -- true": "add --futures",
    "--report no/such/folder.xml -- true": "cannot write no/such/folder.xml",
    "--before false -- true": "--before failed",
    "-- ./no-such-bot": "cannot start ./no-such-bot",
    "-- false": "the bot ended before it sent a request (exit status: 1)",
    "--patience 1 -- tail -f /dev/null": "the bot sent no request in 1 s",
}


def assert_passed(scenarios, untried=()):
    for scenario in scenarios:
        assert scenario["verdict"] == ("not tried" if scenario["name"] in untried else "passed"), scenario["name"]


def failed_checks(scenarios):
    return [it["check"] for scenario in scenarios for it in scenario["checks"] if it["verdict"] == "failed"]


def test_the_example_of_the_guide_prints_what_the_page_shows(run, tmp_path):
    page = "docs/guides/certify-a-bot.md"
    (tmp_path / "mybot.py").write_text(block(page, "python", "mybot.py"))
    result = run("sh", "-c", block(page, "sh", "certify"))
    assert result.returncode == 1
    assert_printed(block(page, "text", "certify"), result.stdout)
    assert "timeout-placed" in (tmp_path / "bot.html").read_text()


@pytest.mark.alone
def test_the_careful_bot_passes(certify):
    assert_passed(certify(*ASK, "--only", FEW_SCENARIOS, "--", "python3", CAREFUL))


def test_the_careful_futures_bot_passes(certify):
    assert_passed(certify(*ASK, "--futures", "--only", FEW_FUTURES_SCENARIOS, "--", "python3", CAREFUL_FUTURES))


@pytest.mark.parametrize("protocol", PROTOCOLS if RUNS else FEW_PROTOCOLS)
def test_the_fix_and_sbe_bots_pass(certify, protocol):
    few, untried = PROTOCOLS[protocol]
    assert_passed(certify("--only", few, "--", "python3", PROTOCOL_BOT, protocol), untried.split())


def test_the_scenario_file_of_the_manual_runs(certify, tmp_path):
    (tmp_path / "second.toml").write_text(block("docs/reference/scenario-files.md", "toml", "scenario"))
    scenarios = certify("--scenario", "second.toml", "--only", "second", "--", "python3", CAREFUL)
    assert [it["verdict"] for it in scenarios] == ["passed", "passed"]


@pytest.mark.parametrize("defect", DEFECTS if RUNS else FEW_DEFECTS)
def test_a_defect_is_found(certify, defect):
    options = ["--only", DEFECTS[defect], "--patience", "30", *ASK]
    assert defect in failed_checks(certify(*options, "--", "python3", DEFECTIVE, defect, status=1))


@pytest.mark.parametrize(("protocol", "defect", "scenario"), PROTOCOL_DEFECTS if RUNS else PROTOCOL_DEFECTS[:1])
def test_a_defect_of_a_fix_or_sbe_bot_is_found(certify, protocol, defect, scenario):
    options = ["--only", scenario, "--patience", "20"]
    assert defect in failed_checks(certify(*options, "--", "python3", PROTOCOL_BOT, protocol, defect, status=1))


@pytest.mark.parametrize("arguments", BAD_INPUT)
def test_bad_input_is_explained_in_one_line(run, tmp_path, arguments):
    rule = '[[fault]]\nname = "a"\non = "order.plaice"\ndo = "fail"\nas = "busy"\n'
    (tmp_path / "typo.toml").write_text(f'about = "x"\nchecks = ["exit"]\n{rule}')
    result = run("outcry", "certify", *arguments.split())
    assert result.returncode == 2
    assert len(result.stderr.splitlines()) == 1
    assert BAD_INPUT[arguments] in result.stderr


@pytest.mark.soak
@pytest.mark.parametrize("defect", FUTURES_DEFECTS)
def test_a_defect_of_the_futures_bot_is_found(certify, defect):
    scenario, check = FUTURES_DEFECTS[defect]
    options = ["--futures", "--only", scenario, "--patience", "30", *ASK]
    scenarios = certify(*options, "--", "python3", DEFECTIVE_FUTURES, defect, status=1)
    assert check in failed_checks(it for it in scenarios if it["name"] == scenario)


@pytest.mark.soak
@pytest.mark.alone
def test_the_careful_bot_passes_all_scenarios(certify):
    assert_passed(certify(*ASK, "--seeds", RUNS, "--skip", "sequence-gap,owner-*", "--", "python3", CAREFUL))


@pytest.mark.soak
@pytest.mark.alone
def test_the_careful_futures_bot_passes_all_scenarios(certify):
    assert_passed(certify(*ASK, "--futures", "--seeds", RUNS, "--", "python3", CAREFUL_FUTURES))


@pytest.mark.soak
@pytest.mark.alone
@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_the_fix_and_sbe_bots_pass_all_scenarios(certify, protocol):
    _, untried = PROTOCOLS[protocol]
    assert_passed(certify("--skip", WITHOUT_EFFECT, "--", "python3", PROTOCOL_BOT, protocol), untried.split())


@pytest.mark.soak
@pytest.mark.parametrize(
    ("check", "options"),
    [
        ("orphan", "cancel-unknown"),
        ("ghost", "calm"),
        ("hammer", "rate-limit"),
        ("stale", "silent-stream"),
        ("overdraw", "fee-in-base"),
        ("stuck", "firewall"),
        ("unprotected", "stop-gap --futures"),
        ("phantom", "liquidation --futures"),
        ("wallet", "funding-spike --futures"),
        ("expired", "listen-key-expired --futures"),
    ],
)
def test_an_ambiguous_reaction_neither_passes_nor_fails(certify, check, options):
    bot = ["python3", Path(__file__).with_name("ambiguous_bot.py"), check]
    *_, scenario = certify("--market-time", "0s", "--only", *options.split(), "--", *bot, status=None)
    verdicts = {finding["check"]: finding["verdict"] for finding in scenario["checks"]}
    assert verdicts[check] in ("unclear", "not tried")
