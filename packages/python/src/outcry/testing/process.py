"""One process of `outcry serve` or `outcry cluster`, and its folder."""

from __future__ import annotations

import json
import shutil
import subprocess
import tempfile
import threading
import time
from collections.abc import Mapping
from decimal import Decimal
from pathlib import Path
from typing import Any

from outcry.testing.extras import Extras
from outcry.testing.launch import Launch

START_SECONDS_MAX = 30.0
CLUSTER_START_SECONDS_MAX = 120.0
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
        self._is_cluster = launch.is_cluster
        self._request_lock = threading.Lock()
        self._last_request = 0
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
        if self._is_cluster:
            command = [self._program, "cluster", "--demo", "--listen", "0", "--fixture", f"127.0.0.1:{port}"]
        else:
            command = [self._program, "serve", "--demo", "--with-parent", "--listen", f"127.0.0.1:{port}"]
        command += ["--data", str(self.data), "--ready-file", str(ready), *self._options]
        self._extras.prepare(self.data)
        with (self.folder / "log").open("ab") as log:
            # The server exits when its standard input closes, which happens when this process exits.
            # A cluster has its own session: if it is killed, the kernel then wakes its frozen nodes, and they exit too.
            self._child = subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE if self._is_cluster else log, stderr=log,
                start_new_session=self._is_cluster,
            )
        seconds = CLUSTER_START_SECONDS_MAX if self._is_cluster else START_SECONDS_MAX
        end = time.monotonic() + (RECORDING_START_SECONDS_MAX if "--market" in command else seconds)
        while not ready.exists():
            if self._child.poll() is not None or time.monotonic() > end:
                raise RuntimeError(f"the exchange failed to start: {self.log().strip()}")
            time.sleep(0.002)
        self._extras.read(self.data)
        return json.loads(ready.read_text())["http"], (self.data / "admin.token").read_text().strip()

    def send(self, method: str, path: str, body: Mapping[str, Any] | None = None) -> Any:
        """Sends a request to the process of a cluster, and returns its result."""
        child = self._child
        if child is None or child.stdin is None or child.stdout is None or child.poll() is not None:
            raise RuntimeError(f"the cluster has stopped: {self.log().strip()}")
        with self._request_lock:
            self._last_request += 1
            request = {"id": self._last_request, "method": method, "path": path, "body": body}
            child.stdin.write(f"{json.dumps(request)}\n".encode())
            child.stdin.flush()
            # A test's timeout can interrupt a call, whose response then comes first.
            responses = (json.loads(line, parse_float=Decimal) for line in child.stdout)
            response = next((response for response in responses if response["id"] == request["id"]), None)
        if response is None:
            raise RuntimeError(f"the cluster has stopped: {self.log().strip()}")
        if "error" in response:
            raise RuntimeError(response["error"])
        return response["result"]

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
        if child.stdout is not None:
            child.stdout.close()

    def remove(self) -> None:
        """Stops the process, and deletes the folder unless it is kept."""
        self.stop()
        if not self.is_kept:
            shutil.rmtree(self.folder, ignore_errors=True)

    def log(self) -> str:
        path = self.folder / "log"
        text = path.read_text(errors="replace") if path.exists() else ""
        for of_node in sorted(self.data.glob("node-*.log")):
            text += f"{of_node.name}:\n{of_node.read_text(errors='replace')}"
        return text

    def explain(self, order: str) -> str:
        """The output of `outcry explain`."""
        data = self.data / f"node-{self.send('GET', 'serving') or 1}" if self._is_cluster else self.data
        command = [self._program, "explain", str(data), order]
        done = subprocess.run(command, capture_output=True, timeout=START_SECONDS_MAX, check=False)
        return (done.stdout + done.stderr).decode(errors="replace").strip()
