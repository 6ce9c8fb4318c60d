"""Runs `outcry drill failover`, and judges it in a way that the machine's speed cannot change.

The drill may miss a limit on time, if it says so everywhere. Any other failure fails the test. The unit tests in
tools/drill check the limits, and `cargo xtask bench cluster` the real times.
"""

import json
import subprocess
import tempfile
from collections.abc import Mapping
from pathlib import Path
from typing import Any, NamedTuple

from support.commands import TIMEOUT_SECONDS, background
from support.skips import skip

# The daily downtime that 99.99 % allows.
BUDGET_US = 8_640_000


class Drill(NamedTuple):
    status: int
    printed: str
    report: dict[str, Any]
    page: str


def in_shell(line: str, shell: str = "sh") -> list[str]:
    """A command for `run_failover`, from a line of shell that ends with the drill."""
    return [shell, "-ec", f'{line.strip()} "$@"', shell]


def run_failover(
    *command: str | Path, cwd: Path, env: Mapping[str, str] | None = None, possible_loss_us: int = 0
) -> Drill:
    """The drill must not have `--aims`. `possible_loss_us` is the trading that its durability allows to lose."""
    with tempfile.TemporaryDirectory() as folder:
        document, page = Path(folder, "report.json"), Path(folder, "report.html")
        reporting = [*command, f"--report={document}", f"--report={page}"]
        output: dict[str, Any] = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE}
        with background(reporting, cwd=cwd, env=env, **output) as process:
            printed, progress = (text.decode() for text in process.communicate(timeout=TIMEOUT_SECONDS))
        print("$", *command, f"\n{progress}{printed}")
        if "--fault=power" in command and "nothing to test" in progress:
            skip("cachestat", progress)
        assert document.exists(), f"the drill ended with status {process.returncode} and no report:\n{progress}"
        assert "unconfirmed" not in progress, "the drill warns of its own faults"
        drill = Drill(process.returncode, printed, json.loads(document.read_text()), page.read_text())
    assert_guarantees(drill.report, may_lose_orders=possible_loss_us > 0)
    assert_verdict(drill, any("--rto" in str(word) for word in command), possible_loss_us)
    return drill


def assert_guarantees(report: dict[str, Any], may_lose_orders: bool) -> None:
    assert report["broken"] == []
    assert report["isComplete"]
    assert [check for check in report["checks"] if check["result"] == "failed"] == []
    assert report["faults"]
    for fault in report["faults"]:
        assert fault["executedTwice"] == fault["deniedAndExecuted"] == fault["unchecked"] == 0, fault["fault"]
        assert fault["lost"] == 0 or may_lose_orders, f"{fault['fault']}: {fault['lost']} lost"


def assert_verdict(drill: Drill, has_rto: bool, possible_loss_us: int) -> None:
    """The exit status, the table, the JSON and the page must follow from the times that the drill has measured."""
    lines = drill.printed.splitlines()
    is_passed = True
    for fault in drill.report["faults"]:
        title, recovery = fault["fault"], fault["recovery"]
        is_in_time = meets_rto(fault, has_rto)
        is_met = is_in_time and max(recovery["lostUs"], possible_loss_us) <= recovery["rpoUs"]
        (row,) = (line for line in lines if line.startswith(f"{title}  "))
        assert recovery["isMet"] == is_met, row
        assert row.endswith(" met" if is_met else " missed"), row
        assert f" {time_text(recovery['outageUs'])} " in row, recovery
        assert f" {time_text(fault['downtimeUs'])} " in row, fault["downtimeUs"]
        assert sum(fault["slowestRun"]["outageUs"]) == fault["downtimeUs"], "the chart has all outages"
        assert (f"\n! {title}: the outage" in drill.printed) == (not is_in_time), row
        is_passed &= is_met
    assert drill.status == (0 if is_passed else 1)
    assert lines[-1].startswith("passed: " if is_passed else "failed: a target was missed"), lines[-1]
    assert (drill.report["isPassed"], drill.report["conclusion"]) == (is_passed, lines[-1])
    assert (">Passed<" if is_passed else ">Failed<") in drill.page


def meets_rto(fault: dict[str, Any], has_rto: bool) -> bool:
    outage_us: int = fault["recovery"]["outageUs"]
    rto_us: int = fault["recovery"]["rtoUs"]
    if has_rto:
        return outage_us <= rto_us
    assert rto_us == BUDGET_US
    return outage_us <= BUDGET_US and fault["downtimeUs"] <= BUDGET_US


def time_text(time_us: int) -> str:
    """A time as the table shows it, rounded up."""
    if time_us == 0:
        return "0"
    if time_us < 1_000_000:
        return f"{(time_us + 99) // 100 / 10:.1f} ms"
    return f"{(time_us + 9_999) // 10_000 / 100:.2f} s"
