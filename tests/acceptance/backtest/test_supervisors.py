"""The clock does not stop each second for a supervisor, which still restarts its bot on time."""

import sys

from support.commands import run

SUPERVISOR = f"""#!{sys.executable}
import os, subprocess, time, urllib.request
began, wakeups = time.time(), 0
for _ in range(2):
    urllib.request.urlopen(os.environ["BASE_HTTP"] + "/api/v3/time").read()
    child = subprocess.Popen(["sleep", "3600"])
    while child.poll() is None:
        time.sleep(1)
        wakeups += 1
open("counted", "w").write(f"{{wakeups}} {{time.time() - began:.0f}}")
time.sleep(99999)
"""


def test_a_supervisor_wakes_only_when_its_children_change(binary, tmp_path):
    (tmp_path / "supervisord").write_text(SUPERVISOR)
    (tmp_path / "supervisord").chmod(0o755)
    flags = ["--to=2025-01-01T03:00", "--skip-idle", "--share=."]
    run(binary, "backtest", "generated", *flags, "--", "./supervisord", cwd=tmp_path)
    wakeups, seconds = map(int, (tmp_path / "counted").read_text().split())
    assert wakeups < 130
    assert 7_200 <= seconds <= 7_202
