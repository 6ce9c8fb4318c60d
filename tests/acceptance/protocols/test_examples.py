"""The programs that the manual shows for FIX and SBE."""

import sys

import pytest
from support.commands import client_environment, run
from support.paths import ROOT


@pytest.mark.parametrize(
    ("name", "expected_output"),
    [
        ("fix_binance_order.py", "150=4"),
        ("fix_standard_order.py", "'150': '4'"),
        ("fix_market_data.py", "BTCUSDT: best bid"),
        ("sbe_client.py", "canceled order"),
    ],
)
def test_the_example_works_with_the_demo(env, tmp_path, name, expected_output):
    output = run(sys.executable, ROOT / "clients/examples" / name, cwd=tmp_path, env=client_environment() | env)
    assert expected_output in output
