import subprocess

import pytest
from releases import EXTERNAL_CHECK, unpack
from support.exchange import demo
from support.wait import TIMEOUT_SECONDS

# The other tests make the same checks, so it is no skip if OUTCRY_RELEASE_CHECK names no script.
collect_ignore = [] if EXTERNAL_CHECK.name else ["test_external_check.py"]


@pytest.fixture
def outcry(binary, tmp_path):
    """Runs a command of the program. With `check`, it must succeed."""

    def run(*arguments, cwd=tmp_path, check=True):
        result = subprocess.run([binary, *arguments], cwd=cwd, capture_output=True, text=True, timeout=TIMEOUT_SECONDS)
        if check:
            assert result.returncode == 0, f"{arguments}: {result.stdout}{result.stderr}"
        return result

    return run


@pytest.fixture
def serve_archive(binary, tmp_path):
    """Runs the demo on a copy of a release's data folder, as a context manager."""

    def start(release, name):
        data = unpack(release, name, tmp_path)
        has_report = "true" if (data / "report.db").exists() else "false"
        return demo(binary, data, "--set", f"report.enabled={has_report}")

    return start
