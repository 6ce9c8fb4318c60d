"""One `outcry serve` process and its folder."""

from __future__ import annotations

import json
import shutil
import subprocess
import tempfile
import time
from pathlib import Path

from outcry.testing.extras import Extras
from outcry.testing.launch import Launch

START_SECONDS_MAX = 30.0
# A recording is read once before the exchange starts.
RECORDING_START_SECONDS_MAX = 3600.0
STOP_SECONDS_MAX = 20.0

SETTINGS = ("log.durability=async", "log.segment_bytes=1048576", "server.rate_limits=false")
"""Settings of a test exchange: fast start-up and no rate limits."""


class Process:
    """The demo in a new temporary folder. It can be stopped and started again on the same data."""

    def __init__(self, launch: Launch, extras: Extras) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="outcry-test-"))
        self.data = self.folder / "data"
        self.is_kept = False
        self._program = launch.program
        self._extras = extras
        settings = [*SETTINGS, f"demo.extras={extras.setting}", "data.private=true"]
        self._options = [*(f"--set={setting}" for setting in settings), *launch.arguments]
        self._child: subprocess.Popen[bytes] | None = None
        if launch.configuration:
            (self.folder / "outcry.toml").write_text(launch.configuration, encoding="utf-8")
            self._options += ["--config", str(self.folder / "outcry.toml")]

    def start(self, port: int) -> tuple[str, str]:
        """Returns the URL and the admin token when the exchange is ready."""
        ready = self.folder / "ready.json"
        ready.unlink(missing_ok=True)
        command = [self._program, "serve", "--demo", "--with-parent", "--listen", f"127.0.0.1:{port}"]
        command += ["--data", str(self.data), "--ready-file", str(ready), *self._options]
        self._extras.prepare(self.data)
        with (self.folder / "log").open("ab") as log:
            # The server exits when its standard input closes, which happens when this process exits.
            self._child = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log)
        end = time.monotonic() + (RECORDING_START_SECONDS_MAX if "--market" in command else START_SECONDS_MAX)
        while not ready.exists():
            if self._child.poll() is not None or time.monotonic() > end:
                raise RuntimeError(f"the exchange failed to start: {self.log().strip()}")
            time.sleep(0.002)
        self._extras.read(self.data)
        return json.loads(ready.read_text())["http"], (self.data / "admin.token").read_text().strip()

    def stop(self, *, kill: bool = False) -> None:
        child, self._child = self._child, None
        if child is None:
            return
        if kill:
            child.kill()
        if child.stdin is not None:
            child.stdin.close()
        try:
            child.wait(STOP_SECONDS_MAX)
        except subprocess.TimeoutExpired:
            child.kill()
            child.wait()

    def remove(self) -> None:
        """Stops the process, and deletes the folder unless it is kept."""
        self.stop()
        if not self.is_kept:
            shutil.rmtree(self.folder, ignore_errors=True)

    def log(self) -> str:
        path = self.folder / "log"
        return path.read_text(errors="replace") if path.exists() else ""

    def explain(self, order: str) -> str:
        """The output of `outcry explain`."""
        command = [self._program, "explain", str(self.data), order]
        done = subprocess.run(command, capture_output=True, timeout=START_SECONDS_MAX, check=False)
        return (done.stdout + done.stderr).decode(errors="replace").strip()
