"""Runs the examples in the manual that need a third-party package, each with the version that its page names."""

import json
import shutil
from dataclasses import dataclass, replace

import pytest
from support.commands import background, client_environment, run
from support.exchange import demo
from support.manual import blocks
from support.packages import node_packages, python_packages
from support.paths import CACHE, ROOT
from support.skips import skip
from support.wait import until


@dataclass
class Example:
    language: str
    # With its version.
    package: str
    code: str

    def __str__(self):
        return self.package

    def install(self):
        return node_packages(self.package) if self.language == "js" else python_packages(self.package)

    def run(self, folder, variables):
        """Runs the example in an empty folder. It must succeed."""
        if self.language == "js":
            (folder / "node_modules").symlink_to(self.install())
            program, file = "node", "example.mjs"
        else:
            program, file = self.install() / "python", "example.py"
        (folder / file).write_text(self.code)
        run(program, file, cwd=folder, env=client_environment() | variables)


def examples(page):
    found = [Example(it, package, code) for it in ["python", "js"] for package, code in blocks(page, it) if package]
    assert found, f"{page} has no example that names a package"
    return found


NAUTILUS = Example("python", "nautilus_trader==1.231.0", (ROOT / "clients/examples/nautilus_spot.py").read_text())
NAUTILUS_FUTURES = replace(NAUTILUS, code=(ROOT / "clients/examples/nautilus_futures.py").read_text())
CLIENTS = [*examples("docs/start/clients.md"), NAUTILUS, NAUTILUS_FUTURES]
FANOUT = [Example("python", "nats-py==2.17.0", (ROOT / "clients/examples/nats_book.py").read_text())]
LOCKSTEP = [Example("python", "ccxt==4.5.90", (ROOT / "clients/examples/lockstep_bot.py").read_text())]


@pytest.fixture(scope="module")
def exchange(binary, tmp_path_factory):
    with demo(binary, tmp_path_factory.mktemp("demo")) as exchange:
        yield exchange


@pytest.fixture
def nats_url(tmp_path_factory):
    """The URL of a NATS server with JetStream."""
    program = shutil.which("nats-server") or shutil.which("nats-server", path=f"{CACHE}/bin:/usr/sbin")
    if program is None:
        skip("nats-server", "it is not installed; .ci/tools installs it")
    folder = tmp_path_factory.mktemp("nats")
    with background([program, "-a", "127.0.0.1", "-p", "-1", "-js", "-sd", folder, "--ports_file_dir", folder]):
        ports = until(lambda: "".join(file.read_text() for file in folder.glob("*.ports")), "nats-server to start")
        yield json.loads(ports)["nats"][0]


@pytest.fixture
def market(tmp_path):
    """An hour of candles whose prices swing."""
    market = tmp_path / "BTCUSDT-1m-2024-08-08.csv"
    with market.open("w") as rows:
        for minute in range(60):
            opened = 1_723_075_200_000 + minute * 60_000
            first, last = ("55000.01", "54990.02") if minute % 2 else ("54990.02", "55000.01")
            prices = f"{first},55020.53,54970.07,{last}"
            print(f"{opened},{prices},12.34567,{opened + 59_999},678950.1,400,6.1,335469.5,0", file=rows)
    return market


@pytest.mark.parametrize("example", LOCKSTEP, ids=str)
def test_a_lockstep_example_gives_the_same_hashes_twice(example, binary, market, tmp_path):
    hashes = []
    for folder in [tmp_path / "first", tmp_path / "second"]:
        folder.mkdir()
        with demo(binary, folder / "data", "--market", market, "--lockstep") as exchange:
            example.run(folder, exchange.env)
        replayed = run(binary, "replay", exchange.data, "--quiet")
        (line,) = [line for line in replayed.splitlines() if line.startswith("sequence ")]
        hashes.append(line)
    assert hashes[0] == hashes[1]


@pytest.mark.parametrize("example", FANOUT, ids=str)
def test_a_nats_example_succeeds(example, binary, nats_url, tmp_path):
    with demo(binary, tmp_path / "data", "--set", f"fanout.url={nats_url}") as exchange:
        example.run(tmp_path, exchange.env | {"NATS_URL": nats_url})


@pytest.mark.parametrize("example", CLIENTS, ids=str)
def test_a_client_example_succeeds(example, exchange, tmp_path):
    example.run(tmp_path, exchange.env)
