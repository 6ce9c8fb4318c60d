import fcntl
import importlib
import json
import subprocess
import tempfile
from pathlib import Path

import pytest
from support.commands import client_environment

TIMEOUT_SECONDS = 3600


def pytest_xdist_setupnodes():
    """Compiles ccxt once. With an empty cache every bot would do that, and use up its time to start."""
    importlib.import_module("ccxt.pro")


@pytest.fixture(autouse=True)
def machine_lock(request):
    """Gives a test that is marked `alone` the machine for itself. All workers have the same temporary folder."""
    with Path(tempfile.gettempdir(), "certify.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX if request.node.get_closest_marker("alone") else fcntl.LOCK_SH)
        yield


@pytest.fixture
def run(binary, tmp_path):
    """Runs a command in the test's folder, with `outcry` on PATH. The command may fail."""
    (tmp_path / "outcry").symlink_to(binary)
    env = client_environment()
    env["PATH"] = f"{tmp_path}:{env['PATH']}"

    def run(*command):
        result = subprocess.run(command, cwd=tmp_path, env=env, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        # These lines only show the progress.
        result.stderr = "".join(line for line in result.stderr.splitlines(True) if not line.startswith("certify: "))
        print(result.stdout, result.stderr)
        return result

    return run


@pytest.fixture
def certify(run, tmp_path, request):
    """Runs `outcry certify`, checks its exit status unless that is None, and returns the scenarios of its report."""
    # The default is meant for a whole machine, and several tests share this one.
    jobs = [] if request.node.get_closest_marker("alone") else ["--jobs", "4"]

    def certify(*arguments, status=0):
        result = run("outcry", "certify", "--report", "report.json", *jobs, *arguments)
        assert status in (None, result.returncode)
        scenarios = json.loads((tmp_path / "report.json").read_text())["scenarios"]
        assert scenarios
        return scenarios

    return certify
