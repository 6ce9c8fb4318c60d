"""Runs the commands of the guide on backtests as they are written."""

import json
import re
from pathlib import Path

import pytest
from support.manual import block, blocks
from support.skips import skip

PAGE = "docs/guides/backtest.md"
FIRST, LOCKSTEP, *OTHERS = (text for _, text in blocks(PAGE, "sh"))


@pytest.fixture(autouse=True)
def save_files(terminal):
    """The folder has the files that the guide's first line copies, and its bots."""
    terminal.run(FIRST.splitlines()[0])
    for name, source in blocks(PAGE, "python"):
        (terminal.folder / name).write_text(source)


def layout(text: str) -> str:
    """The words of an output, without its numbers and spacing."""
    return " ".join(re.sub(r"[-+]?\d[\d,.]*", "0", text).split())


def test_the_sample_is_what_its_generator_writes(terminal):
    sample = terminal.run("python3 make_sample.py", terminal.examples)
    assert sample == (terminal.examples / "BTCUSDT_1h.csv").read_text()


def test_the_first_backtest_prints_the_summary_and_draws_a_chart(terminal):
    assert layout(block(PAGE, "text")) in layout(terminal.run(FIRST))
    assert "<figure" in (terminal.folder / "result.html").read_text()


def test_two_runs_in_lockstep_have_the_same_result(terminal):
    def backtest():
        terminal.run(LOCKSTEP)
        return json.loads((terminal.folder / "result.json").read_text())

    first, second = backtest(), backtest()
    assert first["mode"] == "lockstep"
    assert first["trades"] > 0
    for field in ["profit", "equity", "fillList"]:
        assert first[field] == second[field], field


def test_a_bot_under_libfaketime_trades_until_the_recording_ends(terminal):
    if not any(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")):
        skip("libfaketime", "it is not installed; .ci/tools installs it")
    command = "outcry backtest BTCUSDT_1h.csv --from 2024-03-20T23:40 --speed 60 -- python3 limit_bot.py"
    assert re.search(r"2024-03-20T23:5\S+ (buy|sell) ", terminal.run(command, terminal.examples))


@pytest.mark.parametrize("commands", OTHERS, ids=str.strip)
def test_the_other_commands_succeed(terminal, commands):
    terminal.run(commands)
