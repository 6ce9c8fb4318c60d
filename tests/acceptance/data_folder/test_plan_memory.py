"""`config plan` has room for as many stocks as an exchange."""

import os
import subprocess

from support.paths import ROOT

SHIPPED = (ROOT / "docs/reference/stocks.toml").read_text()
STOCKS = 8_000
# With it, 65,536 stocks fit into 2 GiB.
KIB_PER_STOCK_MAX = 30


def peak_kib(binary, folder, added):
    symbols = "".join(f'"S{number}", ' for number in range(added))
    (folder / "stocks.toml").write_text(SHIPPED.replace('"STK100",', '"STK100", ' + symbols))
    command = [binary, "config", "plan", "--config=stocks.toml"]
    with subprocess.Popen(command, cwd=folder, stdout=subprocess.DEVNULL) as plan:
        _, status, usage = os.wait4(plan.pid, 0)
    assert status == 0
    return usage.ru_maxrss


def test_a_plan_takes_little_memory_for_each_stock(binary, tmp_path):
    per_stock = (peak_kib(binary, tmp_path, STOCKS) - peak_kib(binary, tmp_path, 0)) / STOCKS
    assert per_stock < KIB_PER_STOCK_MAX
