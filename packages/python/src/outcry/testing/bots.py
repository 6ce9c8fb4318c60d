"""A bot that runs as a separate process."""

from __future__ import annotations

import contextlib
import os
import shlex
import signal
import subprocess
import tempfile
from collections.abc import Mapping, Sequence

STOP_SECONDS_MAX = 2.0
OUTPUT_BYTES_SHOWN = 4000


class Bot:
    """The bot has its own process group, so that stopping it also stops its children."""

    def __init__(
        self, command: Sequence[str | os.PathLike[str]], env: Mapping[str, str], cwd: str | os.PathLike[str] | None
    ) -> None:
        if isinstance(command, str):
            raise TypeError(f"pass the command as a list: {shlex.split(command)}")
        self.command = shlex.join(os.fspath(word) for word in command)
        self._output = tempfile.TemporaryFile()
        self._final_output = ""
        try:
            self.process = subprocess.Popen(
                command, env={**os.environ, "PYTHONUNBUFFERED": "1", **env}, cwd=cwd, start_new_session=True,
                stdin=subprocess.DEVNULL, stdout=self._output, stderr=self._output,
            )
        except BaseException:
            self._output.close()
            raise

    def output(self) -> str:
        """The end of what it has printed."""
        if self._output.closed:
            return self._final_output
        file = self._output.fileno()
        start = max(os.fstat(file).st_size - OUTPUT_BYTES_SHOWN, 0)
        return os.pread(file, OUTPUT_BYTES_SHOWN, start).decode(errors="replace")

    def stop(self) -> None:
        if self._output.closed:
            return
        # macOS denies a signal to a group whose processes have all exited.
        with contextlib.suppress(ProcessLookupError, PermissionError, subprocess.TimeoutExpired):
            os.killpg(self.process.pid, signal.SIGTERM)
            self.process.wait(STOP_SECONDS_MAX)
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self._final_output = self.output()
        self._output.close()
