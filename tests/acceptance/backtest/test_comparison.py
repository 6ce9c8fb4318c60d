"""--vary and --seeds."""

import csv
import json
import os
import signal
import subprocess
import sys
from decimal import Decimal
from pathlib import Path
from xml.etree import ElementTree

import pytest
from candles import walk, write
from support.commands import background
from support.wait import until

BOT = ["--", sys.executable, Path(__file__).with_name("buying_bot.py")]


def test_each_run_equals_a_single_backtest_and_a_failed_one_is_a_row(binary, tmp_path):
    command = [binary, "backtest", write(tmp_path / "ABCUSDT_1h.csv", walk(48, 100)), "--lockstep", "--json=-"]
    command += ["--test-from=2024-03-02"]
    flags = [
        "--vary=ENTRY=1,30",
        "--vary=SIZE=1,0",
        "--vary=UNUSED==1+1",
        "--seeds=2",
        "--csv=runs.csv",
        "--report=runs.html",
        "--report=runs.json",
        "--report=runs.xml",
    ]
    ended = subprocess.run([*command, *flags, *BOT], cwd=tmp_path, capture_output=True, text=True, check=False)
    assert ended.returncode == 1, ended.stderr
    runs = json.loads(ended.stdout)["runs"]
    assert [run["status"] for run in runs] == (["complete"] * 2 + ["bot-failed"] * 2) * 2
    assert "no order: -1013" in ended.stderr
    assert runs[0]["total"]["profit"] != runs[1]["total"]["profit"]
    for run in [runs[1], runs[4]]:
        alone = subprocess.check_output([*command, f"--seed={run['seed']}", *BOT], env=os.environ | run["values"])
        assert json.loads(alone)["total"] == run["total"]
    assert Decimal(runs[4]["total"]["before"]["profit"]) == 0

    rows = list(csv.DictReader((tmp_path / "runs.csv").read_text().splitlines()))
    assert [row["profit"] and Decimal(row["profit"]) for row in rows[1:3]] == [Decimal(runs[1]["total"]["profit"]), ""]
    assert rows[0]["UNUSED"] == "'=1+1"
    assert (tmp_path / "runs.html").read_text().count('class="heat"') == 3
    assert (tmp_path / "runs.json").read_text() == ended.stdout
    cases = ElementTree.parse(tmp_path / "runs.xml").findall("testcase")
    assert [case.find("failure") is None for case in cases] == [run["complete"] for run in runs]


@pytest.mark.parametrize(("size", "failures"), [("1", "0"), ("0", "1")])
def test_the_name_of_a_report_chooses_its_format(binary, tmp_path, size, failures):
    command = [binary, "backtest", write(tmp_path / "ABCUSDT_1h.csv", walk(48, 100)), "--lockstep", "--json=-"]
    command += ["--report=run.html", "--report=run.json", "--report=run.xml", *BOT]
    env = os.environ | {"ENTRY": "1", "SIZE": size}
    ended = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, check=False)
    assert (tmp_path / "run.html").read_text().startswith("<!doctype html>")
    assert (tmp_path / "run.json").read_text() == ended.stdout
    assert ElementTree.parse(tmp_path / "run.xml").getroot().get("failures") == failures == str(ended.returncode)


def test_an_interrupted_comparison_ends_its_bots_and_says_so(binary, tmp_path):
    command = [binary, "backtest", write(tmp_path / "ABCUSDT_1h.csv", walk(5)), "--lockstep", "--json=runs.json"]
    bot = "echo $$ > new$N; mv new$N bot$N; exec sleep 600"
    command += ["--vary=N=1,2,3", "--jobs=2", "--share=.", "--", "sh", "-c", bot]
    with background(command, cwd=tmp_path) as process:
        until(lambda: len(list(tmp_path.glob("bot?"))) == 2, "two bots")
        os.killpg(process.pid, signal.SIGINT)
        assert process.wait(60) == 130
    assert not any(Path("/proc", file.read_text().strip()).exists() for file in tmp_path.glob("bot?"))
    assert [run["status"] for run in json.loads((tmp_path / "runs.json").read_text())["runs"]] == ["interrupted"] * 3
