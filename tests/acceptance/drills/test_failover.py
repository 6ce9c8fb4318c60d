"""Runs `outcry drill failover`. Under load, the optimized program needs a fraction of the CPU time of a test build."""

import json
import socket

from support.commands import client_environment, run
from support.soak import IS_SOAK

RUNS = 3 if IS_SOAK else 1
LEADER_FAULTS = ["kill", "transfer", "wiped-disk", "long-partition"]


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

    results = {check["name"]: check["result"] for check in report["checks"]}
    assert results["ITCH feed"] == ("passed" if can_join_multicast() else "left out")
    for name in ["FIX session", "futures", "encrypted links"]:
        assert results[name] == "passed"
