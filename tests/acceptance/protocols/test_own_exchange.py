"""Follows the guide "Run your own exchange" in a network of its own, while a demo runs in another folder."""

import shutil
import subprocess
import tempfile
from datetime import UTC, datetime, timedelta
from zoneinfo import ZoneInfo

from support.commands import client_environment, run
from support.manual import assert_printed, block
from support.paths import ROOT
from support.skips import skip
from support.wait import until

GUIDE = "docs/guides/own-exchange.md"
OWN_NETWORK = ["unshare", "--map-root-user", "--net"]
SECONDS_MAX = 180
SCRIPT = """
PATH=$PATH:/usr/sbin:/sbin ip link set lo up
wait_for() {{ until eval "$1" >/dev/null 2>&1; do sleep 0.2; done; }}
(cd ../elsewhere && exec outcry serve --demo --no-bots) &
wait_for 'outcry top --ready'

{start} --ready-file ready &
server=$!
wait_for 'test -e ready'
{load}
{day}
{follow} >events &
wait_for 'grep "status STK100 CLOSED" events && grep "uncrossed STK001 10 " events'
grep STK001 -A 3 events | tail -n 100
wait_for 'outcry report day | grep "trades  3"'
{report}

kill -INT $server
wait $server
{cluster}
wait_for 'outcry cluster status | grep "3 of 3"'
{failover}
wait_for 'outcry state --account alice | grep STK002.*20'
"""


def is_far_from_a_change():
    """The calendar would undo the guide's phases."""
    for seconds in range(SECONDS_MAX):
        moment = datetime.now(UTC) + timedelta(seconds=seconds)
        local = moment.astimezone(ZoneInfo("America/New_York")).strftime("%H:%M")
        if local in ["09:00", "09:30", "13:00", "13:10", "16:00", "16:10"] or moment.strftime("%H:%M") == "00:00":
            return False
    return True


def test_a_trading_day_over_fix_its_report_and_a_failover(binary, tmp_path):
    if subprocess.call([*OWN_NETWORK, "true"]) != 0:
        skip("user namespaces", "this system does not allow them")
    home = tmp_path / "home"
    shutil.copytree(ROOT / "clients/examples", home / "clients/examples")
    (tmp_path / "elsewhere").mkdir()
    (tmp_path / "outcry").symlink_to(binary)
    steps = ["start", "load", "day", "follow", "report", "cluster", "failover"]
    script = SCRIPT.format(**{step: block(GUIDE, "sh", step).strip() for step in steps})
    until(is_far_from_a_change, "a time without a change of phase", 3 * SECONDS_MAX)
    with tempfile.TemporaryDirectory(dir="/dev/shm") as shared_memory:
        env = client_environment() | {"OUTCRY_DATA_RUNTIME_DIRECTORY": shared_memory}
        env["PATH"] = f"{tmp_path}:{env['PATH']}"
        printed = run(*OWN_NETWORK, "bash", "-ec", script, cwd=home, env=env, timeout=SECONDS_MAX)
    assert "pinned to core" in printed
    assert_printed(block(GUIDE, "text", "follow"), printed)
    assert_printed(block(GUIDE, "text", "report"), printed)
    shutil.rmtree(tmp_path)
