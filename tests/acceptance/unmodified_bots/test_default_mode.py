"""Without a flag, `outcry backtest` runs a bot on simulated time, unless the bot moves the clock itself."""

import pytest

# It is static, so it keeps the real clock. After PAUSE seconds it becomes the command in its arguments, if it has one.
STATIC_BOT = """
#include <stdlib.h>
#include <unistd.h>
int main(int count, char **arguments) {
    if (system("curl -s $BASE_HTTP/api/v3/ping") == 0) sleep(PAUSE);
    return count > 1 ? execvp(arguments[1], arguments + 1) : pause();
}
"""
SHELL_BOT = "sh -c 'while curl -s $BASE_HTTP/api/v3/ping; do sleep 600; done'"


@pytest.mark.parametrize("bot", ["python3 dip.py sleep", "python3 dip.py stream", "node dip.mjs", SHELL_BOT])
def test_an_unchanged_bot_has_the_result_of_skip_idle(shell, bot):
    result = shell.backtest(f"-- {bot}")
    assert (result["mode"], result["status"]) == ("skip-idle", "complete")
    assert result == shell.backtest(f"--skip-idle --isolate -- {bot}")


@pytest.mark.parametrize(
    "beginning",
    [
        pytest.param("pass", id="at once"),
        pytest.param("dip.trade(); time.sleep(1)", id="after an order and a sleep"),
        pytest.param("[dip.trade() for _ in range(120)]", id="after more orders than the rate limit allows"),
    ],
)
def test_a_bot_that_moves_the_clock_has_the_result_of_lockstep(shell, beginning):
    (shell.folder / "bot.py").write_text(f"import time, dip\n{beginning}\ndip.lockstep()")
    assert shell.backtest("-- python3 bot.py") == shell.backtest("--lockstep -- python3 bot.py")


def test_a_first_start_ends_at_its_first_clock_request(shell):
    move = """curl -s -H "Authorization: Bearer $ADMIN_TOKEN" --json @end.json $BASE_HTTP/admin/v1/clock"""
    (shell.folder / "end.json").write_text('{"action": "run", "until": "end"}')
    shell.backtest(f"--to 2024-08-08T05:01 --share . -- sh -ec 'echo before >> steps; {move}; echo after >> steps'")
    assert (shell.folder / "steps").read_text().split() == ["before", "before", "after"]


def test_a_bot_may_sleep_through_a_short_recording_before_it_moves_the_clock(shell):
    move = "run = {'action': 'run', 'until': 'end'}; token = 'Bearer ' + os.environ['ADMIN_TOKEN']"
    request = "dip.call('/admin/v1/clock', json.dumps(run), Authorization=token)"
    (shell.folder / "bot.py").write_text(f"import json, os, time, dip\ntime.sleep(2)\n{move}\n{request}")
    assert shell.backtest("--to 2024-08-08T05:00:01 -- python3 bot.py")["mode"] == "lockstep"


def test_a_static_bot_is_told_to_use_speed(shell):
    (shell.folder / "bot.c").write_text(STATIC_BOT)
    shell.run("cc -static -DPAUSE=0 -o static bot.c")
    result = shell.backtest("-- ./static", status=1)
    assert result["status"] == "bot-uncontrolled"
    assert "--speed 1" in result["problems"][0]


def test_a_static_bot_may_move_the_clock_after_it_was_found_to_be_static(shell):
    (shell.folder / "bot.c").write_text(STATIC_BOT.replace("api/v3/ping", "admin/v1/clock"))
    shell.run("cc -static -DPAUSE=6 -o static bot.c")
    assert shell.backtest("-- ./static python3 dip.py lockstep")["mode"] == "lockstep"


def test_a_system_that_cannot_load_the_clock_library_runs_only_bots_that_move_the_clock(shell):
    (shell.folder / "a b").mkdir()
    wrapper = 'TMPDIR="$PWD/a b"'
    assert shell.backtest("-- python3 dip.py lockstep", wrapper=wrapper)["status"] == "complete"
    (problem,) = shell.backtest(f"-- {SHELL_BOT}", status=1, wrapper=wrapper)["problems"]
    assert all(advice in problem for advice in ["set TMPDIR", "--speed 1"])
