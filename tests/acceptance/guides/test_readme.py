"""Runs the examples of README.md as they are written. Only the steps that build and install are left out."""

import re
import shutil

import pytest
from support.commands import background, run
from support.drills import in_shell, run_failover
from support.exchange import demo
from support.manual import assert_printed, block, blocks
from support.mock_venue import mock_venue
from support.paths import ROOT
from support.skips import skip
from support.soak import IS_SOAK
from support.wait import until

PAGE = "README.md"
# A new example on the page fails here, until it has a name and a test.
SERVE, _, SET_UP, BOT, DRILL, SUBSCRIBE, PYTEST = (
    text.replace("cargo run -- ", "target/debug/outcry ") for _, text in blocks(PAGE, "sh")
)
_, SECOND_TERMINAL = SET_UP.splitlines(keepends=True)
FROM_A_CLONE = block("docs/start/install.md", "sh", "clone")


@pytest.fixture(autouse=True)
def built_clone(binary, terminal):
    """The folder has what a clone has after the first command. Neither the program nor its package is installed."""
    (terminal.folder / "target/debug").mkdir(parents=True)
    (terminal.folder / "target/debug/outcry").symlink_to(binary)
    (terminal.folder / "bin/outcry").unlink()
    (terminal.folder / "packages").symlink_to(ROOT / "packages")
    for variable in ["PYTHONPATH", "PYTEST_ADDOPTS", "OUTCRY_BINARY"]:
        terminal.env.pop(variable, None)


@pytest.mark.parametrize("shell", ["bash", "zsh"])
def test_the_blocks_work_in_their_order(shell, terminal, capfd):
    if shutil.which(shell) is None:
        skip(shell, "it is not installed; `.ci/tools --all` installs it")

    def paste(commands):
        return run(shell, "-ec", SECOND_TERMINAL + commands, cwd=terminal.folder, env=terminal.env)

    with terminal.serve(SERVE):
        assert paste(BOT) == block(PAGE, "text", "bot")
        first_terminal = "".join(capfd.readouterr())
        assert_printed(block(PAGE, "text", "start").replace("8080", "…"), first_terminal)
        # The full load would leave no CPU for the tests that run beside this one.
        line = DRILL if IS_SOAK else DRILL.replace("5000", "1000")
        drill = run_failover(*in_shell(line, shell), cwd=terminal.folder, env=terminal.env)
        *table, verdict = re.sub(r" +…", "…", block(PAGE, "text", "drill")).splitlines()
        assert_printed("\n".join(table), drill.printed)
        if drill.report["isPassed"]:
            assert_printed(verdict, drill.printed)
        assert_printed(block(PAGE, "text", "subscription"), paste(SUBSCRIBE))
        (terminal.folder / "test_timeout.py").write_text(block(PAGE, "python"))
        assert "1 passed" in paste(PYTEST)


def test_the_subscription_has_both_venues_after_a_start_with_the_feed(binary, terminal, tmp_path_factory):
    def paste(commands):
        return run("bash", "-ec", SECOND_TERMINAL + commands, cwd=terminal.folder, env=terminal.env)

    def synced_venues():
        return set(re.findall(r'"v":"(\w+)".*"st":"synced".*}}\n', paste(SUBSCRIBE)))

    with terminal.serve(SERVE) as exchange:
        first_key = exchange.env["KEY_A"]
    with (
        demo(binary, tmp_path_factory.mktemp("source")) as source,
        mock_venue() as bitget,
        terminal.serve(
            f"{SERVE.strip()} --feed BTCUSDT",
            binance=(source.env["BASE_WS"], source.env["BASE_HTTP"]),
            bitget=bitget.urls,
        ) as exchange,
    ):
        assert exchange.env["KEY_A"] == first_key, "the second terminal has outdated keys"
        until(lambda: {"binance", "bitget"} <= synced_venues(), "the books of both venues")


def test_the_commands_of_the_manual_work_in_a_clone(terminal):
    def paste(commands):
        return run("bash", "-ec", FROM_A_CLONE + commands, cwd=terminal.folder, env=terminal.env)

    (terminal.folder / "test_maker.py").write_text(block("docs/guides/market-maker.md", "python"))
    with terminal.serve(SERVE):
        assert "1 passed" in paste(SECOND_TERMINAL + "pytest test_maker.py")
        paste("outcry move SOLUSDT -1%; outcry requests --once; outcry deposit USDT=1; outcry fault list")
    printed = paste("! outcry certify --only timeout-placed -- python3 clients/examples/retry_bot.py")
    assert_printed("timeout-placed…FAILED…has open orders to buy 0.002 BTC; without the fault, 0.001", printed)
    printed = paste(
        "cd clients/examples; outcry backtest BTCUSDT_1h.csv --from 2024-03-01 --report ../../result.html"
        " -- python3 crossover_bot.py"
    )
    assert "Warning" not in printed
    assert "made-up prices" in printed
    assert "made-up prices" in (terminal.folder / "result.html").read_text()


def test_the_three_uses_work_on_stocks(terminal):
    def for_stocks(commands):
        return (FROM_A_CLONE + SECOND_TERMINAL + commands).replace("outcry-data", "outcry-stocks")

    def paste(commands):
        return run("bash", "-ec", for_stocks(commands), cwd=terminal.folder, env=terminal.env)

    run("git", "init", "--quiet", cwd=terminal.folder)
    with terminal.serve(SERVE.replace("--demo", "--demo --stocks")):
        assert paste(BOT).splitlines()[0] == "MARKET BUY 2.00000000 STK001 FILLED"
        assert "rejects" not in paste("outcry requests --once")
        drill = DRILL.replace("--runs 3 --load 5000", "--runs 1 --load 500 --stocks")
        run_failover(*in_shell(for_stocks(drill), "bash"), cwd=terminal.folder, env=terminal.env)
        assert '"stream":"stk001@obi"' in paste(SUBSCRIBE.replace("btcusdt", "stk001"))
        assert '"obi5":"' in paste('curl -s "$BASE_HTTP/feed/v1/history?symbol=STK001"')
        assert "canceled order" in paste("python3 clients/examples/sbe_client.py")
        log = terminal.folder / "bot.log"
        command = ["bash", "-ec", for_stocks("exec python3 clients/examples/limit_bot.py > bot.log")]
        log.touch()
        with background(command, cwd=terminal.folder, env=terminal.env) as bot:
            until(lambda: "buy" in log.read_text() or bot.poll() is not None, "the bot's first order")
            assert bot.poll() is None
    assert "outcry-stocks" not in paste("git status --short --untracked-files=all")


@pytest.mark.parametrize("example", ["websocket_bot", "limit_bot", "crossover_bot", "sbe_client", "lockstep_bot"])
def test_an_example_reports_a_missing_exchange_without_a_traceback(example, terminal):
    address = "127.0.0.1:1"
    variables = f"BASE_HTTP=http://{address} BASE_WS=ws://{address} KEY_A=a SECRET_A=b ADMIN_TOKEN=c"
    for given, advice in [("", "set -a"), (variables, "exchange")]:
        command = f"! env {given} python3 clients/examples/{example}.py"
        printed = run("bash", "-c", command, cwd=terminal.folder, env=terminal.env)
        assert advice in printed
        assert "Traceback" not in printed
