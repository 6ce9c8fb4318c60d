"""`outcry backtest --skip-idle` gives a sleeping bot the fills of one in lockstep, or says that it cannot."""

import pytest
from support.soak import IS_SOAK

NATIVE_BOT = """
#include <sys/timerfd.h>
#include <unistd.h>
int main(int count, char **arguments) { for (count > 1 && timerfd_create(1, 0);;) sleep(1); }
"""


def lockstep_fills(shell, flags=""):
    fills = shell.backtest(f"--lockstep {flags} -- python3 dip.py lockstep")["fillList"]
    assert {it["isMaker"] for it in fills} == {True, False}
    return fills


@pytest.mark.usefixtures("busy_machine")
@pytest.mark.parametrize(
    "bot",
    [
        "-- python3 dip.py sleep",
        "-- python3 dip.py threads",
        "--isolate -- python3 dip.py stream",
        "--isolate -- node dip.mjs",
    ],
)
def test_repeated_runs_have_the_fills_of_lockstep(shell, bot):
    expected = lockstep_fills(shell)
    for _ in range(5 if IS_SOAK else 2):
        result = shell.backtest(f"--skip-idle {bot}")
        assert (result["mode"], result["fillList"]) == ("skip-idle", expected)


@pytest.mark.parametrize(
    ("flags", "bot"),
    [
        ("", "processes"),
        ("", "events"),
        ("", "stream btcusdt@trade btcusdt@depth@100ms btcusdt@ticker"),
        ("--latency 300ms", "sleep"),
    ],
)
def test_other_ways_to_wait_have_them_too(shell, flags, bot):
    assert shell.backtest(f"--skip-idle {flags} -- python3 dip.py {bot}")["fillList"] == lockstep_fills(shell, flags)


def test_the_clock_waits_for_the_bots_database(shell):
    bot = "--skip-idle --isolate --forward 5432 -- python3 dip.py database"
    assert shell.backtest(bot, wrapper="python3 with_database.py")["fillList"] == lockstep_fills(shell)


@pytest.mark.parametrize(
    ("bot", "cause"),
    [
        ("sh -c './static; true'", "`static` is a static or Go program"),
        ("./dynamic timerfd", "it uses timerfd"),
        ("python3 dip.py polling", "it never waits"),
        ("python3 dip.py spinning", "it never waits"),
    ],
)
def test_a_bot_that_cannot_be_controlled_is_told_the_other_modes(shell, bot, cause):
    (shell.folder / "bot.c").write_text(NATIVE_BOT)
    shell.run("cc -static -o static bot.c; cc -o dynamic bot.c")
    result = shell.backtest(f"--skip-idle --set server.rate_limits=false -- {bot}", status=1)
    assert result["status"] == "bot-uncontrolled"
    assert all(it in result["problems"][0] for it in [cause, "--speed", "--lockstep"])


@pytest.mark.parametrize(
    ("bot", "status"),
    [("sleep 600", "bot-exited"), ("sh -c 'sleep 600; false'", "bot-failed"), ("sleep 1d", "bot-stalled")],
)
def test_a_bot_that_exits_or_never_connects_has_no_complete_run(shell, bot, status):
    assert shell.backtest(f"--skip-idle -- {bot}", status=1)["status"] == status
