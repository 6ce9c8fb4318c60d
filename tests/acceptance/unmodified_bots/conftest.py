"""Every command of this suite runs as a user without privileges, in a network that has only loopback."""

import json
import random
import shutil
import subprocess
from pathlib import Path

import pytest
from support.commands import TIMEOUT_SECONDS, background, client_environment
from support.skips import skip

AS_USER = 'PATH=$PATH:/usr/sbin:/sbin ip link set lo up && exec unshare --map-user=1000 --map-group=1000 "$@"'
OFFLINE = ["unshare", "--map-root-user", "--net", "sh", "-c", AS_USER, "-"]
# 2024-08-08
START_MS = 1_723_075_200_000


class Shell:
    """Runs scripts in a folder with the bots, and with six hours of candles in BTCUSDT_1m.csv."""

    def __init__(self, folder):
        self.folder = folder
        self.env = client_environment() | {"TMPDIR": str(folder / "tmp")}
        self.env["PATH"] = f"{folder}:{self.env['PATH']}"

    def start(self, script, **options):
        command = [*OFFLINE, "bash", "-ec", script]
        return background(command, cwd=self.folder, env=self.env, text=True, stdout=subprocess.PIPE, **options)

    def run(self, script, status=0):
        with self.start(script, stderr=subprocess.STDOUT) as process:
            printed, _ = process.communicate(timeout=TIMEOUT_SECONDS)
        assert process.returncode == status, printed[-3000:]
        return printed

    def backtest(self, arguments, status=0, wrapper=""):
        command = "outcry backtest BTCUSDT_1m.csv --from 2024-08-08T05:00 --json out.json"
        print(self.run(f"{wrapper} {command} {arguments}", status))
        return json.loads((self.folder / "out.json").read_text())


@pytest.fixture
def shell(binary, node_modules, tmp_path):
    if subprocess.call([*OFFLINE, "true"]) != 0:
        skip("user namespaces", "this system does not allow them")
    shutil.copytree(Path(__file__).with_name("bots"), tmp_path, dirs_exist_ok=True)
    (tmp_path / "node_modules").symlink_to(node_modules)
    (tmp_path / "outcry").symlink_to(binary)
    (tmp_path / "tmp").mkdir()
    rows, prices, close = ["time,open,high,low,close,volume"], random.Random(7), 55_000
    for minute in range(360):
        opened, close = close, close + prices.gauss(0, 40)
        high, low = max(opened, close) + prices.uniform(0, 20), min(opened, close) - prices.uniform(0, 20)
        rows.append(f"{START_MS + minute * 60_000},{opened:.2f},{high:.2f},{low:.2f},{close:.2f},12.34567")
    (tmp_path / "BTCUSDT_1m.csv").write_text("\n".join(rows) + "\n")
    return Shell(tmp_path)


@pytest.fixture
def busy_machine():
    with background(["sh", "-c", "for _ in $(seq $(nproc)); do while :; do /bin/true; done & done; wait"]):
        yield
