"""Runs a bot under `outcry exec`, where it reaches only its exchange, and reads which other hosts it has tried."""

from __future__ import annotations

import contextlib
import errno
import fcntl
import mmap
import os
import re
import shutil
import tempfile
import time
from collections.abc import Mapping, Sequence
from pathlib import Path
from typing import Union

AnyPath = Union[str, "os.PathLike[str]"]

WAY_OUT = "pass isolate=False, with which the bot can reach real venues"
READ_ONLY = (
    "could not write a file: outside the current folder, its script's folder, the home and the temporary folder, "
    "a tested bot's files are read-only, also behind a link; let it write to BOT_DIR, "
    "or pass share=[FOLDER] to start_bot(), as with --share, if it may change the real files"
)
NOT_ISOLATED = 125
"""The exit status of `outcry exec` if it has not started the bot."""
FINISH_SECONDS_MAX = 10.0
POLL_SECONDS = 0.005
HOSTS_SHOWN = 20
# `outcry exec` sets these to the exchange's address.
_URL_VARIABLES = ("BASE_HTTP", "BASE_WS")
# These begin the lines of its record that say that a server is in use outside, or has become the bot's own.
_IN_USE = "in-use "
_OWN = "own "
# The last two are SQLite's, which does not pass on the system's text.
_READ_ONLY_ERROR = re.compile(b"read-only file system|readonly database|unable to open database file", re.IGNORECASE)


class Isolation:
    """The isolation of one bot. `program` is `outcry`, and `flags` are further ones of `outcry exec`."""

    def __init__(self, program: str, environment: Mapping[str, str], flags: Sequence[str]) -> None:
        self._urls = {name: environment[name] for name in _URL_VARIABLES}
        self._folder = Path(tempfile.mkdtemp(prefix="outcry-bot-hosts-"))
        self._record = self._folder / "blocked-hosts"
        self._record.touch()
        self._lines: list[str] = []
        # The bot may have another working folder.
        found = os.path.abspath(shutil.which(program) or program)
        self._exec = [found, "exec", "--url", self._urls["BASE_HTTP"], "--blocked-hosts", str(self._record), *flags]

    def wrap(
        self, command: Sequence[str], env: Mapping[str, str], cwd: str | os.PathLike[str] | None
    ) -> tuple[list[str], dict[str, str]]:
        """Returns the command and the variables that start this bot isolated."""
        _require_program(command[0], env, cwd)
        own_urls = [f"{name}={env[name]}" for name, url in self._urls.items() if env[name] != url]
        set_own_urls = ["env", *own_urls] if own_urls else []
        return [*self._exec, "--", *set_own_urls, *command], {**env, **self._urls}

    def unreachable(self) -> str | None:
        """Names the hosts that the bot has tried in vain, and the next step."""
        hosts = sorted({line for line in self._read_lines() if not line.startswith((_IN_USE, _OWN))})
        if not hosts:
            return None
        more = f" and {len(hosts) - HOSTS_SHOWN} more" if len(hosts) > HOSTS_SHOWN else ""
        return (
            f"could not reach {', '.join(hosts[:HOSTS_SHOWN])}{more}, because it is isolated: "
            "for a server on this machine, pass forward=[PORT] to start_bot(), as with --forward"
        )

    def lack(self) -> str | None:
        """Names the servers of this machine that the bot has tried in vain, and the next step."""
        servers: set[str] = set()
        for line in self._read_lines():
            if line.startswith(_IN_USE):
                servers.add(line.removeprefix(_IN_USE))
            elif line.startswith(_OWN):
                servers.discard(line.removeprefix(_OWN))
        return "; it ".join(map(_lack_text, sorted(servers))) or None

    def _read_lines(self) -> list[str]:
        with contextlib.suppress(FileNotFoundError):
            self._lines = self._record.read_text(errors="replace").splitlines()
        return self._lines

    def close(self) -> None:
        """Call it when the bot has ended. `unreachable()` stays available."""
        end = time.monotonic() + FINISH_SECONDS_MAX
        while self._is_being_written() and time.monotonic() < end:
            time.sleep(POLL_SECONDS)
        self._read_lines()
        shutil.rmtree(self._folder, ignore_errors=True)

    def _is_being_written(self) -> bool:
        """`outcry exec` holds a lock on the file until it has written the bot's last attempt."""
        with self._record.open() as file:
            try:
                fcntl.flock(file, fcntl.LOCK_EX | fcntl.LOCK_NB)
            except BlockingIOError:
                return True
        return False


def access_flags(share: AnyPath | Sequence[AnyPath], without: int | AnyPath | Sequence[int | AnyPath]) -> list[str]:
    """The flags of `outcry exec` for these options of `start_bot`. The bot may have another working folder."""
    flags = []
    for path in [share] if isinstance(share, (str, os.PathLike)) else share:
        if not os.path.exists(path):
            raise FileNotFoundError(f"`share` names {path}, which does not exist: make it first, or share its folder")
        flags.append(f"--share={os.path.abspath(path)}")
    for server in [without] if isinstance(without, (int, str, os.PathLike)) else without:
        flags.append(f"--without={server if isinstance(server, int) else os.path.abspath(server)}")
    return flags


def has_read_only_error(output: int) -> bool:
    """`output` is the descriptor of a file with all that a bot has printed."""
    if os.fstat(output).st_size == 0:
        return False
    with mmap.mmap(output, 0, access=mmap.ACCESS_READ) as printed:
        return _READ_ONLY_ERROR.search(printed) is not None


def _lack_text(server: str) -> str:
    if server.startswith("/"):
        option, value = "share", repr(server)
    else:
        option, value = "forward", server.rpartition(":")[2]
    return (
        f"could not reach {server}, which is in use on this machine: pass {option}=[{value}] to start_bot() "
        f"to share it, or without=[{value}] to test the bot without it"
    )


def _require_program(program: str, env: Mapping[str, str], cwd: str | os.PathLike[str] | None) -> None:
    """Raises as `subprocess` would. Under `outcry exec`, a missing program is only an exit status."""
    folders = [""] if os.sep in program else os.get_exec_path(env)
    candidates = [Path(cwd or "", folder, program) for folder in folders]
    if any(path.is_file() and os.access(path, os.X_OK) for path in candidates):
        return
    code = errno.EACCES if any(path.exists() for path in candidates) else errno.ENOENT
    raise OSError(code, os.strerror(code), program)
