"""A bot that runs as a separate process."""

from __future__ import annotations

import contextlib
import os
import shlex
import signal
import subprocess
import tempfile
import warnings
from collections.abc import Mapping, Sequence

from outcry.testing.isolation import NOT_ISOLATED, READ_ONLY, WAY_OUT, Isolation, has_read_only_error

STOP_SECONDS_MAX = 2.0
OUTPUT_BYTES_SHOWN = 4000


class Bot:
    """The bot has its own process group, so that stopping it also stops its children."""

    def __init__(
        self,
        command: Sequence[str],
        env: Mapping[str, str],
        cwd: str | os.PathLike[str] | None,
        isolation: Isolation | None,
    ) -> None:
        self.command = shlex.join(command)
        self._isolation = isolation
        self._output = tempfile.TemporaryFile()
        self._final_output = ""
        self._had_read_only_error = False
        self._is_lack_reported = False
        env = {**os.environ, "PYTHONUNBUFFERED": "1", **env}
        try:
            if isolation:
                command, env = isolation.wrap(command, env, cwd)
            self.process = subprocess.Popen(
                command, env=env, cwd=cwd, start_new_session=True,
                stdin=subprocess.DEVNULL, stdout=self._output, stderr=self._output,
            )
        except BaseException:
            self._close()
            raise

    def output(self) -> str:
        """The end of what it has printed."""
        if self._output.closed:
            return self._final_output
        file = self._output.fileno()
        start = max(os.fstat(file).st_size - OUTPUT_BYTES_SHOWN, 0)
        return os.pread(file, OUTPUT_BYTES_SHOWN, start).decode(errors="replace")

    def isolation_problem(self) -> str | None:
        """What its isolation has kept it from, and the next step."""
        if self._isolation is None:
            return None
        if self.process.poll() == NOT_ISOLATED:
            return f"`{self.command}` could not be isolated: remove the cause that it printed, or {WAY_OUT}"
        unreachable = self._isolation.lack() or self._isolation.unreachable()
        problems = [unreachable] if unreachable else []
        if self._has_read_only_error():
            problems.append(READ_ONLY)
        return "\n".join(f"`{self.command}` {problem}" for problem in problems) or None

    def _has_read_only_error(self) -> bool:
        if self._output.closed:
            return self._had_read_only_error
        return has_read_only_error(self._output.fileno())

    def take_lack(self) -> str | None:
        """Says, only once, that it has lacked a server of this machine. Its test has then proved nothing."""
        lack = None if self._is_lack_reported or not self._isolation else self._isolation.lack()
        self._is_lack_reported |= lack is not None
        return lack and f"`{self.command}` {lack}"

    def stop(self) -> None:
        """Also warns of blocked hosts and files, because a test may pass although a part of the bot did not work."""
        if self._output.closed:
            return
        # macOS denies a signal to a group whose processes have all exited.
        with contextlib.suppress(ProcessLookupError, PermissionError, subprocess.TimeoutExpired):
            os.killpg(self.process.pid, signal.SIGTERM)
            self.process.wait(STOP_SECONDS_MAX)
        with contextlib.suppress(ProcessLookupError, PermissionError):
            os.killpg(self.process.pid, signal.SIGKILL)
        self.process.wait()
        self._close()
        has_lack = self._isolation and self._isolation.lack()
        if not has_lack and (problem := self.isolation_problem()):
            warnings.warn(problem, stacklevel=1)

    def _close(self) -> None:
        if self._isolation:
            self._isolation.close()
            self._had_read_only_error = self._has_read_only_error()
        self._final_output = self.output()
        self._output.close()
