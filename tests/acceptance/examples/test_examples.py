#!/usr/bin/env python3
"""Runs the examples in the manual that need a third-party package, each with the version that its page names.

The examples of docs/reference/clock.md run twice, each time in a recorded market of their own, and must write the same
log. harness.main lists the arguments.
"""

import json
import re
import shutil
import subprocess
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from pathlib import Path

import harness
from harness import ROOT, say

LOCKSTEP_PAGE = "docs/reference/clock.md"
PAGES = ["docs/start/clients.md", "docs/reference/fanout.md", LOCKSTEP_PAGE]
EXAMPLE_SECONDS = 300


@dataclass
class Example:
    page: str
    language: str
    # With its version.
    package: str
    code: str

    def install(self) -> Path | None:
        install = harness.node_packages if self.language == "js" else harness.python_packages
        return harness.installed(f"client {self.package}", lambda: install(self.package))

    def command(self, folder: Path) -> harness.Command | None:
        """Writes the example into the folder. Returns the command that runs it there."""
        if (packages := self.install()) is None:
            return None
        if self.language == "js":
            (folder / "node_modules").symlink_to(packages)
            (folder / "example.mjs").write_text(self.code)
            return ["node", "example.mjs"]
        (folder / "example.py").write_text(self.code)
        return [packages / "python", "example.py"]


def examples() -> list[Example]:
    found = []
    for page in PAGES:
        blocks = re.findall(r"^```(python|js) (\S+)\n(.*?)^```$", (ROOT / page).read_text(), re.S | re.M)
        assert blocks, f"{page} has no example that names a package"
        found += [Example(page, *block) for block in blocks]
    return found


@contextmanager
def nats(folder: Path) -> Iterator[str | None]:
    """Runs a NATS server with JetStream and yields its URL."""
    program = shutil.which("nats-server") or shutil.which("nats-server", path=f"{harness.CACHE}/bin:/usr/sbin")
    if program is None:
        harness.skip("nats-server", "it is not installed; .ci/tools installs it")
        yield None
        return
    ports = folder / "ports"
    ports.mkdir()
    options = ["-a", "127.0.0.1", "-p", "-1", "-js", "-sd", f"{folder}/jetstream", "--ports_file_dir", str(ports)]
    server = subprocess.Popen([program, *options], stderr=subprocess.DEVNULL)
    try:
        harness.wait_until(lambda: any(file.read_text() for file in ports.iterdir()), server, "nats-server")
        yield json.loads(next(ports.iterdir()).read_text())["nats"][0]
    finally:
        server.kill()
        server.wait()


def repeats(binary: Path, command: harness.Command, folder: Path) -> bool:
    """Does the example pass twice with the same hashes? Its market is an hour of prices that swing."""
    market = folder / "BTCUSDT-1m-2024-08-08.csv"
    with market.open("w") as rows:
        for minute in range(60):
            opened = 1_723_075_200_000 + minute * 60_000
            first, last = ("55000.01", "54990.02") if minute % 2 else ("54990.02", "55000.01")
            prices = f"{first},55020.53,54970.07,{last}"
            print(f"{opened},{prices},12.34567,{opened + 59_999},678950.1,400,6.1,335469.5,0", file=rows)
    outcomes: set[str] = set()
    for data in [folder / "first", folder / "second"]:
        with harness.demo(binary, data, "--market", str(market), "--lockstep") as env:
            if not harness.passes(command, folder, env, EXAMPLE_SECONDS):
                return False
        replayed = subprocess.check_output([binary, "replay", data, "--quiet"], text=True)
        outcomes.update(line for line in replayed.splitlines() if line.startswith("sequence "))
    say(" and ".join(outcomes))
    return len(outcomes) == 1


def check(binary: Path, scratch: Path) -> bool:
    results = []
    with nats(scratch) as url:
        options = ["--set", f"fanout.url={url}"] if url else []
        with harness.demo(binary, scratch / "demo", *options) as env:
            env |= {"NATS_URL": url} if url else {}
            for example in examples():
                folder = Path(tempfile.mkdtemp(dir=scratch))
                # Without a NATS server, the skip is already reported.
                if ("NATS_URL" in example.code and not url) or not (command := example.command(folder)):
                    continue
                name = f"{example.package} ({example.page})"
                say(name)
                if example.page == LOCKSTEP_PAGE:
                    results.append((name, repeats(binary, command, folder)))
                else:
                    results.append((name, harness.passes(command, folder, env, EXAMPLE_SECONDS)))
    return harness.summarize(results)


if __name__ == "__main__":
    harness.main(lambda: [example.install() for example in examples()], check)
