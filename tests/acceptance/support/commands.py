"""Runs the programs that a test needs: bots, examples and tools."""

import contextlib
import os
import signal
import subprocess
import sys
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from typing import Any

TIMEOUT_SECONDS = 900


def client_environment() -> dict[str, str]:
    """Our environment without proxies and without our own modules. Its `python3` has the suite's packages."""
    ours = ["PYTHONPATH", "OUTCRY_BINARY"]
    env = {name: it for name, it in os.environ.items() if not name.lower().endswith("_proxy") and name not in ours}
    return env | {"PATH": f"{Path(sys.executable).parent}:{env['PATH']}"}


def run(
    *command: str | Path,
    cwd: Path | None = None,
    env: Mapping[str, str] | None = None,
    timeout: float = TIMEOUT_SECONDS,
) -> str:
    """Runs a command that must succeed. Returns its standard output and standard error together."""
    with tempfile.TemporaryFile("w+", errors="replace") as output:
        try:
            with background(command, cwd=cwd, env=env, stdout=output, stderr=output) as process:
                status = process.wait(timeout)
        finally:
            output.seek(0)
            printed = output.read()
            print("$", *command, f"\n{printed}")
    assert status == 0, f"{Path(command[0]).name} ended with status {status}:\n{printed[-500:]}"
    return printed


@contextlib.contextmanager
def background(command: Sequence[str | Path], **options: Any) -> Iterator[subprocess.Popen[bytes]]:
    """Runs a command until the block ends, and then kills it with its children. The options are those of Popen."""
    with subprocess.Popen(command, start_new_session=True, **options) as process:
        try:
            yield process
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGKILL)
