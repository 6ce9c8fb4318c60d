"""Reads the feed log of a data folder. `outcry feed read` maps it and computes the signals."""

from __future__ import annotations

import json
import subprocess
from collections.abc import Iterator, Sequence

import outcry
from outcry.feed.update import FeedError, Message, Selection


class SharedMemory:
    def __init__(self, data: str, sources: Sequence[str], selection: Selection) -> None:
        command = [str(outcry.binary()), "feed", "read", f"--data={data}", f"--obi-depth={selection.depths}"]
        command += [f"--levels={selection.levels}"] if selection.levels else []
        command += ["--trades"] if selection.has_trades else []
        command += ["--", *sources]
        # Ctrl-C is for the caller alone. The process ends by itself when its output is closed.
        self._process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, start_new_session=True
        )
        self._is_closed = False

    def messages(self) -> Iterator[Message]:
        with self._process as process:
            assert process.stdout is not None and process.stderr is not None
            yield from (json.loads(line) for line in process.stdout if line.endswith(b"\n"))
            cause = process.stderr.readline().decode(errors="replace").strip()
        if not self._is_closed:
            raise FeedError(cause.partition(": ")[2] or f"`outcry feed read` ended with status {process.returncode}")

    def close(self) -> None:
        self._is_closed = True
        self._process.kill()
        self._process.wait()
