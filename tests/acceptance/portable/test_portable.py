"""The main uses of the program without the calls and files of Linux. On macOS this suite runs as it is."""

import json
import shutil

import pytest
from support.commands import client_environment, run
from support.drills import in_shell, run_failover
from support.manual import block
from support.paths import ROOT

PORTABLE = ROOT / ".ci/portable"
BACKTEST = "outcry backtest BTCUSDT_1h.csv --from 2024-03-14"
KILLS = """
from outcry.testing import Server

with Server(bots=True) as server:
    account, acknowledged = server.account(), []
    for _ in range(5):
        acknowledged += [account.order("LTCUSDT", "BUY", 90, 1)["orderId"] for _ in range(10)]
        server.restart(crash=True)
        assert [it["orderId"] for it in account.open_orders("LTCUSDT")] == acknowledged
    print(server.keep_data())
"""


@pytest.fixture
def env(binary, tmp_path):
    shutil.copytree(ROOT / "clients/examples", tmp_path, dirs_exist_ok=True)
    (tmp_path / "bin").mkdir()
    (tmp_path / "bin/outcry").symlink_to(binary)
    env = client_environment() | {"PYTHONPATH": str(ROOT / "packages/python/src"), "PYTEST_PLUGINS": "outcry.fixture"}
    env["PATH"] = f"{tmp_path}/bin:{env['PATH']}"
    return env


@pytest.fixture
def shell(env, tmp_path):
    return lambda script, wrapper=PORTABLE: run(wrapper, "sh", "-ec", script, cwd=tmp_path, env=env)


def test_a_killed_demo_keeps_its_orders_and_its_folder_opens_natively(shell, tmp_path):
    (tmp_path / "kills.py").write_text(KILLS)
    data = shell("test ! -e /proc/self; python3 kills.py").strip()
    assert shell(f"outcry replay {data} --quiet | grep ^sequence") in shell(f"outcry replay {data} --quiet", "env")
    shell(f"outcry verify {data}", "env")


def test_a_failover_drill_loses_nothing(env, tmp_path):
    run_failover(PORTABLE, *in_shell("outcry drill failover --runs 2"), cwd=tmp_path, env=env)


@pytest.mark.soak
def test_the_careful_bot_is_certified(shell):
    assert "passed" in shell("outcry certify --no-isolate --strict --only timeout-placed -- python3 careful_bot.py")


def test_a_lockstep_backtest_has_the_native_result(shell, tmp_path):
    (tmp_path / "dip_bot.py").write_text(block("docs/guides/backtest.md", "python", "dip_bot.py"))
    command = f"{BACKTEST} --no-isolate --json - -- python3 dip_bot.py 2>/dev/null"
    portable, native = json.loads(shell(command)), json.loads(shell(command, "env"))
    assert portable["fills"] > 0
    assert portable["fillList"] == native["fillList"]


@pytest.mark.soak
def test_the_tests_of_the_python_fixtures_pass(shell, tmp_path):
    shutil.copytree(ROOT / "packages/python/tests", tmp_path / "tests")
    shell("python3 -m pytest -q tests --ignore tests/test_containers.py --ignore tests/test_isolated_bots.py")


@pytest.mark.parametrize(
    ("command", "alternative"),
    [
        ("outcry exec -- true", "change its URLs"),
        ("outcry certify -- true", "--image"),
        ("outcry drill bot -- true", "--no-isolate"),
        (f"{BACKTEST} --skip-idle -- true", "--lockstep"),
        (f"{BACKTEST} --no-isolate -- true", "--speed 1"),
        (f"{BACKTEST} --speed 60 -- true", "--speed 1"),
        ("outcry serve --listen 0 --set threads.cores=0 --set threads.strict_pinning=true", "threads.cores"),
    ],
)
def test_a_feature_of_linux_names_its_alternative(shell, command, alternative):
    last_line = shell(f"! {command}").splitlines()[-1]
    assert "needs Linux" in last_line
    assert alternative in last_line
