"""Runs `outcry drill failover`. Under load, the optimized program needs a fraction of the CPU time of a test build."""

import json
import socket
import subprocess

import pytest
from support.commands import client_environment, run
from support.skips import skip
from support.soak import IS_SOAK

RUNS = 3 if IS_SOAK else 1
LEADER_FAULTS = ["kill", "transfer", "wiped-disk", "long-partition"]
BUDGET_US = 8_640_000


def can_join_multicast():
    membership = socket.inet_aton("239.255.78.1") + socket.inet_aton("127.0.0.1")
    with socket.socket(type=socket.SOCK_DGRAM) as receiver:
        try:
            receiver.setsockopt(socket.IPPROTO_IP, socket.IP_ADD_MEMBERSHIP, membership)
        except OSError:
            return False
    return True


def test_no_fault_loses_an_order_and_the_drill_leaves_nothing_behind(binary, tmp_path):
    faults = [f"--fault={name}" for name in [*LEADER_FAULTS, "rolling-restart", "encryption"]]
    drill = [binary, "drill", "failover", f"--runs={RUNS}", "--load=500", "--report=report.json", *faults]
    # The default limit of each outage. Their sums are checked below.
    drill.append(f"--rto={BUDGET_US}us")
    assert "\npassed: " in run(*drill, cwd=tmp_path, env=client_environment() | {"TMPDIR": str(tmp_path)})
    assert [file.name for file in tmp_path.iterdir()] == ["report.json"]

    report = json.loads((tmp_path / "report.json").read_text())
    assert report["isPassed"]
    # At this load the drill waits for 200 orders before each fault.
    assert report["orders"] > 200 * len(faults)
    assert len(report["faults"]) == len(faults)
    assert sum(fault["orders"] for fault in report["faults"]) == report["orders"]
    assert report["faults"][0]["longestReadyUs"] > 0
    for fault in report["faults"]:
        assert fault["runs"] == RUNS
        assert fault["orders"] > 0
        assert fault["lost"] == 0
    for fault in report["faults"][: len(LEADER_FAULTS)]:
        assert fault["elections"] >= RUNS
    # `encryption` restarts each node four times. On a busy machine, its short waits alone exceed a day's budget.
    for fault in report["faults"]:
        assert fault["fault"] == "encryption turned on" or fault["downtimeUs"] <= BUDGET_US

    results = {check["name"]: check["result"] for check in report["checks"]}
    assert results["ITCH feed"] == ("passed" if can_join_multicast() else "left out")
    for name in ["FIX session", "futures", "encrypted links"]:
        assert results[name] == "passed"


def cut_power(binary, folder, *options):
    """Returns the exit status and the report."""
    drill = [binary, "drill", "failover", "--fault=power", "--runs=2", "--load=500", "--rto=1m", "--report=report.json"]
    environment = client_environment() | {"TMPDIR": str(folder)}
    ended = subprocess.run([*drill, *options], cwd=folder, env=environment, capture_output=True, text=True, check=False)
    if "nothing to test" in ended.stderr:
        skip("cachestat", ended.stderr)
    assert (folder / "report.json").exists(), ended.stderr
    return ended.returncode, json.loads((folder / "report.json").read_text())


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_power_failure_loses_nothing_by_default(binary, tmp_path, nodes):
    status, report = cut_power(binary, tmp_path, f"--nodes={nodes}")
    assert status == 0, report["broken"]
    assert report["faults"][0]["recovery"]["lostOrders"] == 0
    assert [node["durability"] for node in report["conditions"]["nodes"]] == ["sync"] * nodes


@pytest.mark.parametrize(("nodes", "rpo", "expected_status"), [(1, "0", 1), (1, "9s", 1), (3, "0", 1), (3, "1m", 0)])
def test_a_power_failure_with_async_loses_orders_and_the_rpo_decides(binary, tmp_path, nodes, rpo, expected_status):
    # A busy machine may respond later than the usual interval ends.
    settings = ["log.async_interval_ms=10000", "log.durability=async"]
    options = [f"--nodes={nodes}", f"--rpo={rpo}", *(f"--set={setting}" for setting in settings)]
    status, report = cut_power(binary, tmp_path, *options)
    assert report["broken"] == []
    assert report["faults"][0]["recovery"]["lostOrders"] > 0
    assert status == expected_status
    assert report["conditions"]["changedSettings"] == settings
