"""The private view of the files that the bots of one test share. `outcry folder-view serve` owns it."""

from __future__ import annotations

import contextlib
import json
import subprocess
from pathlib import Path

END_SECONDS_MAX = 60.0

test_folders: list[Path] = []
"""The running test's `tmp_path`, which its bots write directly."""


class BotFiles:
    """`program` is `outcry`. Raises `RuntimeError` if no bot can be isolated here."""

    def __init__(self, program: str) -> None:
        pipe = subprocess.PIPE
        # In its own session it survives Ctrl-C, and cleans up when its input closes.
        self._owner = subprocess.Popen(
            [program, "folder-view", "serve"],
            stdin=pipe, stdout=pipe, stderr=pipe, encoding="utf-8", errors="replace", start_new_session=True,
        )
        line = self._read_line()
        if not line:
            _, errors = self._owner.communicate()
            raise RuntimeError(errors.strip().removeprefix("outcry: "))
        view = json.loads(line)
        self.flags: list[str] = view["flags"]
        """Those with which `outcry exec` enters the view."""
        self.bot_dir: str = view["botDir"]

    def _read_line(self) -> str:
        assert self._owner.stdout
        return str(self._owner.stdout.readline()).strip()

    def keep(self) -> str:
        """Keeps what the bots write. Returns a sentence that names it, which is empty if there is nothing."""
        assert self._owner.stdin
        if self._owner.poll() is not None:
            return ""
        print("keep", file=self._owner.stdin, flush=True)
        return self._read_line()

    def close(self) -> None:
        """Call it when the bots have ended."""
        with contextlib.suppress(subprocess.TimeoutExpired):
            self._owner.communicate("end\n", timeout=END_SECONDS_MAX)
