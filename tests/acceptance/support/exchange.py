"""Starts, restarts and stops the exchange under test."""

import json
import os
import shlex
import socket
import subprocess
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from support.wait import TIMEOUT_SECONDS, until


@dataclass
class Exchange:
    """A running server. Its log goes to standard error, which pytest shows when a test fails."""

    command: Sequence[str | Path]
    data: Path
    ready_file: Path
    process_env: Mapping[str, str] | None = field(repr=False)
    cwd: Path | None
    process: subprocess.Popen[bytes] = field(init=False)

    @property
    def env(self) -> dict[str, str]:
        """The variables of demo.env, or of exchange.env if this is no demo."""
        name = "demo.env" if (self.data / "demo.env").exists() else "exchange.env"
        return dict(word.split("=", 1) for word in shlex.split((self.data / name).read_text()))

    @property
    def ready(self) -> Any:
        """The parsed ready file."""
        return json.loads(self.ready_file.read_text())

    def restart(self) -> None:
        """Kills the server with SIGKILL, and starts it again on the same ports."""
        self.kill()
        self.start()

    def start(self) -> None:
        self.ready_file.unlink(missing_ok=True)
        # With --with-parent, the server ends when this pipe is closed.
        self.process = subprocess.Popen(self.command, env=self.process_env, cwd=self.cwd, stdin=subprocess.PIPE)
        try:
            until(lambda: self.ready_file.exists() or self.process.poll() is not None, "the exchange to start")
            assert self.process.poll() is None, f"the exchange did not start: status {self.process.returncode}"
        except BaseException:
            self.kill()
            raise

    def kill(self) -> None:
        with self.process:
            self.process.kill()


def demo(binary: Path, data_folder: Path, *options: str | Path) -> AbstractContextManager[Exchange]:
    """Runs `outcry serve --demo` on a free loopback port."""
    return serve(binary, data_folder, "--demo", *options)


@contextmanager
def serve(
    binary: Path,
    data_folder: Path,
    *options: str | Path,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
) -> Iterator[Exchange]:
    """Runs `outcry serve` on a free loopback port. `env` is the whole environment of the server."""
    # Rings and cursors belong on a file system in memory.
    memory = "/dev/shm" if os.access("/dev/shm", os.W_OK) else None
    with reserved_port() as port, tempfile.TemporaryDirectory(dir=memory) as runtime:
        ready_file = Path(runtime, "ready.json")
        command: list[str | Path] = [
            binary, "serve", "--listen", f"127.0.0.1:{port}", "--data", data_folder, "--with-parent",
            "--set", f"data.runtime_directory={runtime}", "--ready-file", ready_file, *options,
        ]  # fmt: skip
        with launch(command, data_folder, ready_file, env=env, cwd=cwd) as exchange:
            yield exchange


@contextmanager
def launch(
    command: Sequence[str | Path],
    data_folder: Path,
    ready_file: Path,
    *,
    env: Mapping[str, str] | None = None,
    cwd: Path | None = None,
) -> Iterator[Exchange]:
    """Runs any command that starts a server, and waits for `ready_file`.

    The server must still run when the block ends, and must then exit with status 0 on SIGTERM.
    """
    exchange = Exchange(command, data_folder, ready_file, env, cwd)
    exchange.start()
    try:
        yield exchange
        process = exchange.process
        assert process.poll() is None, f"the exchange ended early, with status {process.returncode}"
        process.terminate()
        assert process.wait(TIMEOUT_SECONDS) == 0, f"after SIGTERM the exchange ended with status {process.returncode}"
    finally:
        exchange.kill()


@contextmanager
def reserved_port() -> Iterator[int]:
    """A loopback port that is bound but not listening: a server can bind it too, and nobody else is given it."""
    with socket.socket() as reservation:
        reservation.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
        reservation.bind(("127.0.0.1", 0))
        yield reservation.getsockname()[1]


@contextmanager
def two_reserved_ports() -> Iterator[int]:
    """Like `reserved_port`, and the port after it is reserved too."""
    for _ in range(1000):
        with reserved_port() as port, socket.socket() as second:
            try:
                # Without SO_REUSEADDR, this fails if any other socket has the port, also an outgoing connection.
                second.bind(("127.0.0.1", port + 1))
            except OSError:
                continue
            second.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
            yield port
            return
    raise OSError("no two adjacent ports are free")
