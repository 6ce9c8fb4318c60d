"""What a program makes of the files in `inputs`. `user_inputs.py BINARY FILE` writes that for a release."""

import json
import subprocess
import sys
import tempfile
from pathlib import Path

from support.commands import client_environment
from support.lockstep import backtest
from support.paths import ROOT

INPUTS = Path(__file__).resolve().with_name("inputs")
CORRECT_BOT = ROOT / "tests/acceptance/certify/bots/grid.py"


def output_of(*command: str | Path) -> str:
    with tempfile.TemporaryDirectory() as folder:
        env = client_environment() | {"TMPDIR": folder}
        return subprocess.run(command, cwd=folder, env=env, stdout=subprocess.PIPE, text=True, timeout=600).stdout


def played(binary: Path, table: Path) -> list[str]:
    """The candles that a bot gets. Without trades, the best prices at the end."""
    symbol = ["--symbols", "ACME/USD"]
    markets = output_of(binary, "market", "info", table, *symbol).count("\n  span ")
    if markets != 1:
        return [f"{markets} markets"]
    with backtest(binary, table, *symbol) as test:
        test.run("end")
        rows = [candle[:6] for candle in test.get("klines", symbol="ACMEUSD", interval="15m") if float(candle[5])]
        rows = rows or [test.get("ticker/bookTicker", symbol="ACMEUSD").values()]
        return [" ".join(map(str, row)) for row in rows]


def judged(binary: Path, scenario: Path) -> list[str]:
    """The verdict for a correct bot."""
    output = output_of(binary, "certify", "--scenario", scenario, "--only", scenario.stem, "--", "python3", CORRECT_BOT)
    return [line.split()[1] for line in output.splitlines() if line.startswith(scenario.stem)][:1]


def planned(binary: Path, configuration: Path) -> list[str]:
    """What a first start creates, apart from the version of the rules."""
    lines = output_of(binary, "config", "plan", "--config", configuration).splitlines()
    return [line for line in lines if line.startswith(("+", "~")) and "genesis" not in line]


def result_of(binary: Path, name: str) -> list[str]:
    read = {"tables": played, "scenarios": judged, "configurations": planned}[name.split("/")[0]]
    result = read(binary, INPUTS / name)
    assert result, name
    return result


def names() -> list[str]:
    return sorted(str(path.relative_to(INPUTS)) for path in INPUTS.glob("*/*"))


if __name__ == "__main__":
    results = {name: result_of(Path(sys.argv[1]).resolve(), name) for name in names()}
    Path(sys.argv[2]).write_text(json.dumps(results, indent=2) + "\n")
