"""A flag whose value cannot mean what it seems to is refused before the bot runs."""

import subprocess

import pytest


@pytest.mark.parametrize(
    ("flags", "advice"),
    [
        ("--report x.pdf", "write --report x.html"),
        ("--report x --seeds 2", "write --report x.html"),
        ("--vary SIZE=500,1,000", "as in SIZE=1000,2500"),
    ],
)
def test_nothing_is_run_or_written(binary, tmp_path, flags, advice):
    command = [binary, "backtest", "generated", "--lockstep", *flags.split(), "--", "touch", "ran"]
    done = subprocess.run(command, cwd=tmp_path, capture_output=True, text=True, check=False)
    assert done.returncode == 2
    assert advice in done.stderr
    assert not list(tmp_path.iterdir())
