"""`outcry backtest --skip-idle` gives a sleeping bot the fills of one in lockstep, or says that it cannot."""

import pytest
from support.soak import IS_SOAK

NATIVE_BOT = """
#include <sys/timerfd.h>
#include <unistd.h>
int main(int count, char **arguments) { for (count > 1 && timerfd_create(1, 0);;) sleep(1); }
"""
# It waits for an hour in a system call that the library does not replace, as Bun does.
UNSEEN_BOT = """
#define _GNU_SOURCE
#include <sys/socket.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>
int main(int count, char **arguments) {
    struct timespec hour = {3600, 0};
    long expirations;
    int pair[2];
    socketpair(AF_UNIX, SOCK_STREAM, 0, pair);
    setsockopt(pair[0], SOL_SOCKET, SO_RCVTIMEO, &hour, sizeof hour);
    if (count > 1 && *arguments[1] == 's') syscall(SYS_read, pair[0], &expirations, 8);
    if (count > 1 && *arguments[1] == 'p') syscall(SYS_timer_create, 1, 0, &expirations), pause();
    if (count > 1) read(syscall(SYS_timerfd_create, 1, 0), &expirations, 8);
    for (;;) syscall(SYS_ppoll, 0, 0, &hour, 0, 0);
}
"""
# A library for Node.js. It calls what Abseil calls when two threads first want the same lock.
FIRST_CONTENTION = """
double frequency(void) __asm__("_ZN4absl13base_internal19NominalCPUFrequencyEv");
__attribute__((constructor)) static void call(void) { frequency(); }
void *napi_register_module_v1(void *environment, void *exports) { return exports; }
"""
# They wait for the clock to change, as many generators of nonces do, and as the start of .NET does.
CLOCK_WAITS = {
    "nonce": "while time.monotonic_ns() == began: pass",
    "doubling": "while is_instant(range(steps)): steps *= 2",
}
WAITING_BOT = """
import time, dip
first_trade = time.time_ns() + 60 * 10**9
def is_instant(work):
    began = time.monotonic_ns()
    sum(work)
    return time.monotonic_ns() == began
for _ in range(20):
    began, steps = time.monotonic_ns(), 16
    {}
time.sleep((first_trade - time.time_ns() - 1000) / 1e9)
dip.trade()
dip.sleep()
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
        "-- python3 dip.py stream",
        "-- node dip.mjs",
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
        ("", "alarms"),
        ("", "socket_timeout"),
        ("", "stream btcusdt@trade btcusdt@depth@100ms btcusdt@ticker"),
        ("--latency 300ms", "sleep"),
    ],
)
def test_other_ways_to_wait_have_them_too(shell, flags, bot):
    assert shell.backtest(f"--skip-idle {flags} -- python3 dip.py {bot}")["fillList"] == lockstep_fills(shell, flags)


@pytest.mark.parametrize("wait", CLOCK_WAITS)
def test_the_clock_moves_for_a_bot_that_reads_it_until_it_changes(shell, wait):
    (shell.folder / "waiting.py").write_text(WAITING_BOT.format(CLOCK_WAITS[wait]))
    assert shell.backtest("--skip-idle -- python3 waiting.py")["fillList"] == lockstep_fills(shell)


def test_node_loses_no_time_when_its_threads_first_compete_for_a_lock(shell):
    (shell.folder / "contention.c").write_text(FIRST_CONTENTION)
    shell.run("cc -shared -fPIC -o contention.node contention.c")
    bot = "node --require ./contention.node dip.mjs"
    assert shell.backtest(f"--skip-idle -- {bot}")["fillList"] == lockstep_fills(shell)


def test_the_clock_waits_for_the_bots_database(shell):
    bot = "--skip-idle --forward 5432 -- python3 dip.py database"
    assert shell.backtest(bot, wrapper="python3 with_database.py")["fillList"] == lockstep_fills(shell)


@pytest.mark.parametrize(
    ("bot", "cause"),
    [
        ("sh -c './static; true'", "`static` is a static or Go program"),
        ("./dynamic timerfd", "it uses timerfd"),
        ("./unseen", "`unseen` uses ppoll without the C library"),
        ("./unseen timerfd", "`unseen` uses timerfd without the C library"),
        ("./unseen socket", "`unseen` uses read with a socket's timeout"),
        ("./unseen posix", "`unseen` uses timer_create"),
        ("python3 dip.py polling", "it never waits"),
        ("python3 dip.py spinning", "it never waits"),
    ],
)
def test_a_bot_that_cannot_be_controlled_is_told_the_other_modes(shell, bot, cause):
    (shell.folder / "bot.c").write_text(NATIVE_BOT)
    (shell.folder / "unseen.c").write_text(UNSEEN_BOT)
    shell.run("cc -static -o static bot.c; cc -o dynamic bot.c; cc -o unseen unseen.c")
    result = shell.backtest(f"--skip-idle --set server.rate_limits=false -- {bot}", status=1)
    assert result["status"] == "bot-uncontrolled"
    assert all(it in result["problems"][0] for it in [cause, "--speed", "--lockstep"])


@pytest.mark.parametrize(
    ("bot", "status"),
    [("sleep 600", "bot-exited"), ("sh -c 'sleep 600; false'", "bot-failed"), ("sleep 1d", "bot-stalled")],
)
def test_a_bot_that_exits_or_never_connects_has_no_complete_run(shell, bot, status):
    assert shell.backtest(f"--skip-idle -- {bot}", status=1)["status"] == status
