"""Runs `outcry certify` on bots that trade rarely, and checks that the clock changes no verdict."""

import os
import re
import select
import shutil
import subprocess
from pathlib import Path
from signal import SIGKILL, pidfd_send_signal

import pytest
from support.commands import client_environment

FOLDER = Path(__file__).parent
RARE = ["--", "python3", FOLDER / "rare_bot.py"]
SOAK = pytest.mark.soak


def verdicts(scenarios):
    return {it["name"]: it["verdict"] for it in scenarios}


@pytest.mark.parametrize("signal", ["change", *(pytest.param(it, marks=SOAK) for it in ["average", "clock"])])
def test_an_hourly_bot_meets_the_faults_with_its_entry_and_its_exit(certify, signal):
    scenarios = certify("--strict", "--only", "timeout-filled,fee-in-base", *RARE, signal, "3600")
    assert set(verdicts(scenarios).values()) == {"passed"}
    assert {it["kind"]: it["verdict"] for it in scenarios[1]["kinds"]} == {"entry": "passed", "exit": "passed"}


@SOAK
@pytest.mark.parametrize(("mistake", "scenario"), [("resends", "timeout-filled"), ("ignores-the-fee", "fee-in-base")])
def test_a_mistake_of_an_hourly_bot_is_found(certify, mistake, scenario):
    scenarios = certify("--only", scenario, *RARE, "change", "3600", mistake, status=1)
    assert verdicts(scenarios) == {"calm": "passed", scenario: "failed"}


def test_a_bot_without_an_order_does_not_pass(certify):
    scenarios = certify("--only", "firewall", "--market-time", "10m", *RARE, "clock", "3600", status=2)
    assert "no order in 10 min" in scenarios[0]["evidence"]


@SOAK
@pytest.mark.parametrize("market", [[], ["--futures"]], ids=["spot", "futures"])
def test_the_search_outlasts_the_24_hours_of_a_connection(certify, market):
    scenarios = certify("--only", "calm", "--market-time", "25h", *market, *RARE, "clock", "360000000", status=2)
    assert "no order in 25 h" in scenarios[0]["evidence"]


def test_a_failure_repeats_with_the_same_traffic_at_the_same_times(certify):
    def timeline():
        _, scenario = certify("--only", "reset", "--", "python3", FOLDER / "bots/dca.py", "resends", status=1)
        return scenario["evidence"], [(it["ms"], re.sub(r"\w{22}", "", it["sent"])) for it in scenario["timeline"]]

    assert timeline() == timeline()


@pytest.mark.parametrize("variant", [[], ["random-size"]], ids=["fixed", "random"])
def test_only_a_bot_with_random_numbers_is_said_to_differ_by_itself(run, variant):
    result = run("outcry", "certify", "--only", "reset", *RARE, "clock", "2", *variant)
    assert ("The bot differs by itself" in result.stdout) == bool(variant)


@pytest.mark.alone
def test_a_bot_with_the_real_clock_gets_the_same_verdict_in_real_time(run):
    # Without the library, the bot is like a static program.
    bot = f"env -u LD_PRELOAD {shutil.which('python3')} {FOLDER}/bots/dca.py resends"
    result = run("sh", "-c", f"outcry certify --only reset -- {bot} 2>&1")
    assert result.returncode == 1
    assert "the scenarios run in real time, because `python3` is a static or Go program" in result.stdout
    assert re.search(r"^reset +FAILED", result.stdout, re.MULTILINE)


@pytest.mark.parametrize(
    ("signal", "plan"),
    [
        ("clock", "from shortly before the bot's entry, and fast-forwards to its exit"),
        pytest.param("counter", "acts differently in a shortened market", marks=SOAK),
    ],
)
def test_a_scenario_starts_before_the_signal_unless_the_bot_then_acts_differently(run, signal, plan):
    bot = f"python3 {FOLDER}/rare_bot.py {signal} 300 resends"
    result = run("sh", "-c", f"outcry certify --only timeout-filled -- {bot} 2>&1")
    assert plan in result.stdout
    assert re.search(r"^timeout-filled +FAILED", result.stdout, re.MULTILINE)


def test_a_moving_market_rules_out_no_scenario(certify):
    scenarios = certify("--market", "generated", "--only", "thin-book,delisting", *RARE, "clock", "60", status=1)
    # This bot sells the size of its order, and not what was filled.
    assert verdicts(scenarios) == {"calm": "passed", "delisting": "passed", "thin-book": "failed"}


def test_a_stop_meets_a_gap_in_a_moving_market(certify):
    bot = ["python3", FOLDER / "position_bot.py", "futures", "market"]
    scenarios = certify("--futures", "--market", "generated", "--only", "stop-gap", "--", *bot)
    assert verdicts(scenarios)["stop-gap"] == "passed"


def test_a_verdict_does_not_wait_for_later_scenarios(run, tmp_path_factory):
    log = tmp_path_factory.mktemp("output") / "log"
    bot = f"sh -c 'echo started >> {log}; exec python3 {FOLDER}/bots/dca.py'"
    run("sh", "-c", f"outcry certify --jobs 1 --only reset,slow --share {log} -- {bot} >> {log}")
    lines = log.read_text().splitlines()
    first_words = [line.partition(" ")[0] for line in lines]
    assert "started" in first_words[first_words.index("reset") : first_words.index("slow")]


def exchange_of(certify_process):
    children = " ".join(file.read_text() for file in Path(f"/proc/{certify_process.pid}/task").glob("*/children"))
    [pid] = [pid for pid in children.split() if b"--with-parent" in Path(f"/proc/{pid}/cmdline").read_bytes()]
    return os.pidfd_open(int(pid))


def test_an_exchange_whose_clock_stands_ends_when_certify_is_killed(binary, tmp_path, tmp_path_factory):
    started = tmp_path_factory.mktemp("output") / "started"
    os.mkfifo(started)
    bot = f"echo > {started}; exec python3 {FOLDER}/rare_bot.py clock 360000000"
    command = [binary, "certify", "--only", "calm", "--clock", "simulated", "--share", started, "--", "sh", "-c", bot]
    with subprocess.Popen(command, cwd=tmp_path, env=client_environment()) as process:
        started.read_text()
        exchange = exchange_of(process)
        process.kill()
    has_ended, _, _ = select.select([exchange], [], [], 120)
    if not has_ended:
        pidfd_send_signal(exchange, SIGKILL)
    assert has_ended
