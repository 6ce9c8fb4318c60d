"""Measures the delay from a venue to Python, and the messages per CPU second beside cryptofeed."""

import contextlib
import gzip
import json
import os
import random
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterator
from decimal import Decimal
from pathlib import Path
from typing import Any

from support.commands import background
from support.exchange import demo
from support.external import recording
from support.mock_venue import mock_venue
from support.wait import until

BINARY = Path(os.environ["OUTCRY_BINARY"])
DELAYS, ROUNDS = 500, 5
# These messages are not measured: the programs start and get their snapshot meanwhile.
WARM_UP = 20


class Reader:
    def __init__(self, pid: int, output: Path) -> None:
        self.pid, self._output = pid, output

    def wait_for(self, update_id: int) -> None:
        def has_arrived() -> bool:
            lines = self._output.read_text().rsplit("\n", 2)
            return len(lines) > 1 and int(lines[-2].split()[0]) >= update_id

        until(has_arrived, f"update {update_id}")

    def updates(self) -> list[tuple[int, float, Decimal]]:
        rows = map(str.split, self._output.read_text().splitlines())
        return [(int(number), float(at), round(Decimal(ratio), 12)) for number, at, ratio in rows]


@contextlib.contextmanager
def reader(*arguments: str | Path) -> Iterator[Reader]:
    command = [sys.executable, Path(__file__).with_name("reader.py"), *arguments]
    with tempfile.NamedTemporaryFile() as output, background(command, stdout=output) as process:
        yield Reader(process.pid, Path(output.name))


def cpu_seconds(pid: int) -> float:
    """Of all threads of a process and of its children."""
    tasks = list(Path(f"/proc/{pid}/task").iterdir())
    children = subprocess.run(["pgrep", "-P", str(pid)], capture_output=True, check=False).stdout.split()
    own = sum(int((it / "schedstat").read_text().split()[0]) for it in tasks) / 1e9
    return own + sum(cpu_seconds(int(it)) for it in children)


def measure_delays(data: Path) -> None:
    with mock_venue() as venue, contextlib.ExitStack() as stack:
        options = "--no-bots", "--set=feed.sources=binance:BTCUSDT", *venue.settings()
        url = stack.enter_context(demo(BINARY, data, *options)).env["BASE_HTTP"]
        until(lambda: venue.subscribers, "the feed")
        readers = {
            "SSE with the 100 ms timer": stack.enter_context(reader("timed_stream", url)),
            "outcry.feed over HTTP": stack.enter_context(reader("package", url)),
            "outcry.feed, shared memory": stack.enter_context(reader("package", data)),
        }
        for each in readers.values():
            each.wait_for(venue.update_id)
        sent, pauses = {}, random.Random(1)
        for count in range(DELAYS):
            time.sleep(pauses.uniform(0.01, 0.05))
            began = time.monotonic()
            sent[venue.update({100: str(11 + count)})] = began
        print(f"{f'delay of {DELAYS} updates, ms':32}  median     p99  median / first")
        medians = []
        for name, each in readers.items():
            each.wait_for(venue.update_id)
            got = each.updates()
            assert not medians or set(sent) <= {it[0] for it in got}, f"{name} missed an update"
            delays = sorted(1000 * (next(it[1] for it in got if it[0] >= number) - at) for number, at in sent.items())
            medians.append(median := statistics.median(delays))
            print(f"{name:32}{median:8.2f}{delays[DELAYS * 99 // 100]:8.2f}{median / medians[0]:16.3f}", flush=True)


def play(snapshot: Any, messages: list[Any], data: Path | None) -> tuple[list[float], dict[int, Decimal]]:
    """Plays to outcry, or without a folder to cryptofeed. Returns each process's CPU time, and the imbalances."""
    with mock_venue() as venue, contextlib.ExitStack() as stack:
        venue.snapshot, pids = snapshot, []
        if data:
            command = [BINARY, "feed", "watch", "--venue=binance", "--symbol=BTCUSDT", "--levels-max=0", "--data", data]
            command += ["--delay-max-ms=60000", "--ws-url", venue.urls[0], "--rest-url", venue.urls[1]]
            pids.append(stack.enter_context(background(command, stdout=subprocess.DEVNULL)).pid)
            until(lambda: venue.subscribers, "the feed")
        program = stack.enter_context(reader("package", data) if data else reader("cryptofeed", *venue.urls))
        subscriber = until(lambda: venue.subscribers, "the reader")[0]
        used = []
        for part in (messages[:WARM_UP], messages[WARM_UP:]):
            for text in [json.dumps(it, separators=(",", ":")) for it in part]:
                subscriber.send(text)
            program.wait_for(part[-1]["data"]["u"])
            used.append([cpu_seconds(it) for it in [*pids, program.pid]])
        imbalances = {number: ratio for number, _, ratio in program.updates()[WARM_UP - len(messages) :]}
        return [after - before for before, after in zip(*used, strict=True)], imbalances


def measure_cpu(folder: Path) -> None:
    with gzip.open(recording("binance-hftbacktest/spot_btcusdt_20240808.gz"), "rt") as lines:
        recorded = [json.loads(line.partition(" ")[2]) for line in lines]
    snapshot = next(it for it in recorded if "lastUpdateId" in it)
    messages = [it for it in recorded if "@depth" in it.get("stream", "")]
    count, rounds = len(messages) - WARM_UP, []
    for number in range(ROUNDS):
        (adapter, python), ours = play(snapshot, messages, folder / str(number))
        (other,), theirs = play(snapshot, messages, None)
        assert len(ours) == count and ours == theirs, "the programs computed different imbalances"
        rounds.append([adapter, adapter + python, other])
    print(f"\n{count} depth messages; per CPU second, median of {ROUNDS} rounds")
    for name, seconds in zip(
        ["outcry feed watch", "the same and outcry.feed", "cryptofeed"], zip(*rounds, strict=True), strict=True
    ):
        print(f"{name:32}{count / statistics.median(seconds):8,.0f}")


if __name__ == "__main__":
    with tempfile.TemporaryDirectory() as scratch:
        measure_delays(Path(scratch, "exchange"))
        measure_cpu(Path(scratch))
