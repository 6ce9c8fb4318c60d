"""Runs `outcry drill failover`. Under load, the optimized program needs a fraction of the CPU time of a test build."""

import socket

import pytest
from support.commands import client_environment
from support.drills import run_failover
from support.soak import IS_SOAK

RUNS = 3 if IS_SOAK else 1
LEADER_FAULTS = ["kill", "transfer", "wiped-disk", "long-partition"]
ASYNC_INTERVAL_MS = 10_000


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
    drill = [binary, "drill", "failover", f"--runs={RUNS}", "--load=500", *faults]
    report = run_failover(*drill, cwd=tmp_path, env=client_environment() | {"TMPDIR": str(tmp_path)}).report
    assert list(tmp_path.iterdir()) == []

    # At this load the drill waits for 200 orders before each fault.
    assert report["orders"] > 200 * len(faults)
    assert len(report["faults"]) == len(faults)
    assert sum(fault["orders"] for fault in report["faults"]) == report["orders"]
    assert report["faults"][0]["longestReadyUs"] > 0
    for fault in report["faults"]:
        assert fault["runs"] == RUNS
        assert fault["orders"] > 0
    for fault in report["faults"][: len(LEADER_FAULTS)]:
        assert fault["elections"] >= RUNS

    results = {check["name"]: check["result"] for check in report["checks"]}
    assert results["ITCH feed"] == ("passed" if can_join_multicast() else "left out")
    for name in ["FIX session", "futures", "encrypted links"]:
        assert results[name] == "passed"


def cut_power(binary, folder, *options, possible_loss_us=0):
    """Returns the report."""
    drill = [binary, "drill", "failover", "--fault=power", "--runs=2", "--load=500", *options]
    environment = client_environment() | {"TMPDIR": str(folder)}
    return run_failover(*drill, cwd=folder, env=environment, possible_loss_us=possible_loss_us).report


@pytest.mark.parametrize("nodes", [1, 3])
def test_a_power_failure_loses_nothing_by_default(binary, tmp_path, nodes):
    report = cut_power(binary, tmp_path, f"--nodes={nodes}")
    assert report["faults"][0]["recovery"]["lostOrders"] == 0
    assert [node["durability"] for node in report["conditions"]["nodes"]] == ["sync"] * nodes


@pytest.mark.parametrize(("nodes", "rpo_s"), [(1, 0), (1, 9), (3, 0), (3, 60)])
def test_a_power_failure_with_async_loses_orders_and_the_rpo_decides(binary, tmp_path, nodes, rpo_s):
    # A busy machine may respond later than the usual interval ends.
    settings = [f"log.async_interval_ms={ASYNC_INTERVAL_MS}", "log.durability=async"]
    options = [f"--nodes={nodes}", f"--rpo={rpo_s}s", *(f"--set={setting}" for setting in settings)]
    report = cut_power(binary, tmp_path, *options, possible_loss_us=ASYNC_INTERVAL_MS * 1_000)
    recovery = report["faults"][0]["recovery"]
    assert recovery["lostOrders"] > 0
    assert recovery["rpoUs"] == rpo_s * 1_000_000
    assert report["conditions"]["changedSettings"] == settings
