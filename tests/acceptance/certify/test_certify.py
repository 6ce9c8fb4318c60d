#!/usr/bin/env python3
"""Runs `outcry certify` on the careful bots, on bots with one defect each, and on the example of its guide,
`outcry drill bot` on three small bots, and the tests of fault rules with FIX and SBE clients.

With OUTCRY_CERTIFY_RUNS=N the careful bots must pass every scenario N times, and every defect is tried. Without
it, a few of each are. harness.main lists the arguments.
"""

import json
import os
import re
import subprocess
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from typing import Any

import harness
from harness import ROOT, say

CCXT = "ccxt==4.5.90"
PROTOCOL_CLIENTS = ["cryptography==50.0.2", "quickfix-ssl==1.15.1.post4", "websocket-client==1.9.2"]
CAREFUL = ROOT / "clients/examples/careful_bot.py"
DEFECTIVE = ROOT / "tests/certify/defective_bot.py"
CAREFUL_FUTURES = ROOT / "clients/examples/careful_futures_bot.py"
DEFECTIVE_FUTURES = ROOT / "tests/certify/defective_futures_bot.py"
DRILLED = ROOT / "tests/certify/drill_bot.py"
PROTOCOL_BOT = ROOT / "tests/certify/protocol_bot.py"
FAULT_RULES = ROOT / "tests/certify/fault_rules.py"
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
    "stuck": "timeout-lost",
    "exit": "bad-gateway",
    "belief": "reports-disordered",
}
FEW_DEFECTS = ["hammer", "overdraw"]
FEW_SCENARIOS = "timeout-filled,fill-while-away,depth-gap"
# For each defect of the futures bot, a scenario and the check that fails in it.
FUTURES_DEFECTS = {
    "reversing": ("liquidation", "phantom"),
    "stop-limit": ("stop-gap", "unprotected"),
    "resending": ("reduce-only", "phantom"),
    "insisting": ("reduce-only", "phantom"),
    "old-wallet": ("funding-spike", "wallet"),
    "old-position": ("liquidation", "belief"),
    "old-key": ("listen-key-expired", "expired"),
    **{
        it: (DEFECTS[it], it) for it in ["twice", "blind", "orphan", "ghost", "storm", "deaf", "stale", "stuck", "exit"]
    },
}
FEW_FUTURES_SCENARIOS = "stop-gap,liquidation,funding-spike,reduce-only,listen-key-expired"
# PROTOCOL_BOT never sells, reads no diff depth stream, and has prices that fit every filter.
WITHOUT_EFFECT = "depth-gap,filter-change,thin-book,fee-in-base"
# For each of its protocols: a few scenarios, and those that cannot be tried with it.
PROTOCOLS = {
    "standard": ("sequence-gap,reset", "timeout-late stale-read rate-limit clock-drift report-first new-words"),
    "binance": ("timeout-filled", "report-first sequence-gap"),
    "sbe": ("timeout-filled", "sequence-gap"),
}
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
SIDE_BY_SIDE = 8
RUN_SECONDS = 3600


def install() -> tuple[Path | None, Path | None]:
    return (
        harness.installed(CCXT, lambda: harness.python_packages(CCXT)),
        harness.installed("FIX and SBE clients", lambda: harness.python_packages(*PROTOCOL_CLIENTS)),
    )


class Runner:
    """Runs commands in the scratch folder, with `outcry` and a `python3` that has ccxt."""

    def __init__(self, binary: Path, programs: Path, protocol_programs: Path, scratch: Path) -> None:
        (scratch / "outcry").symlink_to(binary)
        self.scratch = scratch
        self.protocol_python = protocol_programs / "python3"
        self.env = os.environ | {"PATH": f"{scratch}:{programs}:{os.environ['PATH']}", "TMPDIR": str(scratch)}

    def run(self, *command: str | Path) -> subprocess.CompletedProcess[str]:
        result = subprocess.run(
            command, cwd=self.scratch, env=self.env, capture_output=True, text=True, timeout=RUN_SECONDS, check=False
        )
        errors = "".join(line for line in result.stderr.splitlines(True) if not line.startswith("certify: "))
        say(f"{' '.join(map(str, command))}\n{result.stdout}{errors}")
        return result

    def certify(self, name: str, *arguments: str | Path) -> tuple[int, list[Any]]:
        """The exit status, and the scenarios of the JSON report."""
        report = self.scratch / f"{name}.json"
        status = self.run("outcry", "certify", "--report", report, *arguments).returncode
        return status, json.loads(report.read_text())["scenarios"] if report.exists() else []


def careful_bot_passes(runner: Runner, *options: str) -> bool:
    bot = CAREFUL_FUTURES if "--futures" in options else CAREFUL
    status, scenarios = runner.certify(bot.stem, *ASK, *options, "--", "python3", bot)
    return status == 0 and all(it["verdict"] == "passed" for it in scenarios)


def protocol_bot_passes(runner: Runner, protocol: str, *options: str) -> bool:
    status, scenarios = runner.certify(protocol, *options, "--", runner.protocol_python, PROTOCOL_BOT, protocol)
    untried = PROTOCOLS[protocol][1].split()
    return status == 0 and all(
        it["verdict"] == ("not tried" if it["name"] in untried else "passed") for it in scenarios
    )


def fault_rules_work(runner: Runner, classes: str, *options: str) -> bool:
    with harness.demo(runner.scratch / "outcry", runner.scratch / classes, "--no-bots", *options) as env:
        command: harness.Command = [runner.protocol_python, FAULT_RULES, *classes.split("+")]
        return harness.passes(command, runner.scratch, env)


def defect_is_found(runner: Runner, defect: str) -> bool:
    options = ["--only", DEFECTS[defect], "--patience", "30", *ASK]
    return check_fails(defect, *runner.certify(defect, *options, "--", "python3", DEFECTIVE, defect))


def futures_defect_is_found(runner: Runner, defect: str) -> bool:
    scenario, check = FUTURES_DEFECTS[defect]
    options = ["--futures", "--only", scenario, "--patience", "30", *ASK]
    status, scenarios = runner.certify(f"futures-{defect}", *options, "--", "python3", DEFECTIVE_FUTURES, defect)
    return check_fails(check, status, [it for it in scenarios if it["name"] == scenario])


def protocol_defect_is_found(runner: Runner, protocol: str, defect: str, scenario: str) -> bool:
    options = ["--only", scenario, "--patience", "20"]
    bot: harness.Command = [runner.protocol_python, PROTOCOL_BOT, protocol, defect]
    return check_fails(defect, *runner.certify(f"{protocol}-{defect}", *options, "--", *bot))


def check_fails(defect: str, status: int, scenarios: list[Any]) -> bool:
    checks = [check for scenario in scenarios for check in scenario["checks"]]
    return status == 1 and any((it["check"], it["verdict"]) == (defect, "failed") for it in checks)


def block(page: str, label: str) -> str:
    """The text of the code block with this label."""
    [text] = re.findall(rf"^```{re.escape(label)}\n(.*?)^```$", (ROOT / page).read_text(), re.S | re.M)
    return str(text)


def guide_is_right(runner: Runner) -> bool:
    page = "docs/guides/certify-a-bot.md"
    (runner.scratch / "mybot.py").write_text(block(page, "python mybot.py"))
    result = runner.run("sh", "-c", block(page, "sh certify"))
    lines = [".*".join(map(re.escape, line.split("…"))) for line in block(page, "text certify").splitlines()]
    is_printed = all(re.search(f"^{line}", result.stdout, re.M) for line in lines)
    return result.returncode == 1 and is_printed and "timeout-placed" in (runner.scratch / "bot.html").read_text()


def scenario_file_runs(runner: Runner) -> bool:
    (runner.scratch / "second.toml").write_text(block("docs/reference/scenarios.md", "toml scenario"))
    status, scenarios = runner.certify("own", "--scenario", "second.toml", "--only", "second", "--", "python3", CAREFUL)
    return status == 0 and [it["verdict"] for it in scenarios] == ["passed", "passed"]


def bad_input_gets_one_line(runner: Runner) -> bool:
    rule = '[[fault]]\nname = "a"\non = "order.plaice"\ndo = "fail"\nas = "busy"\n'
    (runner.scratch / "typo.toml").write_text(f'about = "x"\nchecks = ["exit"]\n{rule}')
    cases = {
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

    def is_explained(arguments: str) -> bool:
        result = runner.run("outcry", "certify", *arguments.split())
        lines = [line for line in result.stderr.splitlines() if not line.startswith("certify: ")]
        return result.returncode == 2 and len(lines) == 1 and cases[arguments] in lines[0]

    return all([is_explained(arguments) for arguments in cases])


def drill_judges(runner: Runner) -> bool:
    """A paused leader executes an order after the bot has given up on it."""
    cases = [
        ("patient", "--runs 1", 0, "passed: "),
        ("resending", "--fault pause --runs 3", 1, "failed: twice: "),
        ("rejected", "--runs 1", 1, "no order of the bot was accepted: order.place got -1013"),
    ]

    def is_judged(bot: str, options: str, status: int, text: str) -> bool:
        result = runner.run("outcry", "drill", "bot", "--every", "3", *options.split(), "--", "python3", DRILLED, bot)
        return result.returncode == status and text in result.stdout + result.stderr

    return all([is_judged(*case) for case in cases])


def check(binary: Path, scratch: Path) -> bool:
    programs, protocol_programs = install()
    if programs is None or protocol_programs is None:
        return True
    runner, runs = Runner(binary, programs, protocol_programs, scratch), os.environ.get("OUTCRY_CERTIFY_RUNS")
    # A full run needs the machine for itself.
    results = []
    if runs:
        results.append(("all scenarios", careful_bot_passes(runner, "--runs", runs, "--skip", "sequence-gap")))
        results.append(("all futures scenarios", careful_bot_passes(runner, "--futures", "--runs", runs)))
        results += [
            (f"all scenarios over {it}", protocol_bot_passes(runner, it, "--skip", WITHOUT_EFFECT)) for it in PROTOCOLS
        ]
    tasks: dict[str, Callable[[], bool]] = {
        "the guide": partial(guide_is_right, runner),
        "drill bot": partial(drill_judges, runner),
        "a few scenarios": partial(careful_bot_passes, runner, "--only", FEW_SCENARIOS),
        "futures": partial(careful_bot_passes, runner, "--futures", "--only", FEW_FUTURES_SCENARIOS),
        **{
            f"futures defect {it}": partial(futures_defect_is_found, runner, it)
            for it in (FUTURES_DEFECTS if runs else [])
        },
        "a scenario file": partial(scenario_file_runs, runner),
        **{f"defect {it}": partial(defect_is_found, runner, it) for it in (DEFECTS if runs else FEW_DEFECTS)},
        **{
            " ".join(it): partial(protocol_defect_is_found, runner, *it)
            for it in (PROTOCOL_DEFECTS if runs else PROTOCOL_DEFECTS[:1])
        },
        **{it: partial(protocol_bot_passes, runner, it, "--only", few) for it, (few, _) in PROTOCOLS.items()},
        "fault rules": partial(fault_rules_work, runner, "StandardFix+BinanceFix+Sbe"),
        "latency": partial(fault_rules_work, runner, "Latency", "--latency", "200ms"),
        "bad input": partial(bad_input_gets_one_line, runner),
    }
    with ThreadPoolExecutor(SIDE_BY_SIDE) as pool:
        results += zip(tasks, pool.map(lambda task: task(), tasks.values()), strict=True)
    return harness.summarize(results)


if __name__ == "__main__":
    harness.main(install, check)
