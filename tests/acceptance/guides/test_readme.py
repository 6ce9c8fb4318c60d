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
SERVE, SECOND_TERMINAL, BOT, DRILL, SERVE_FEEDS, SUBSCRIBE, CERTIFY, EXEC, PYTEST, BACKTEST = (
    text.replace("cargo run -- ", "outcry ")
    for _, text in blocks(PAGE, "sh")
    if not re.search("cargo test|pip install", text)
)


@pytest.fixture(autouse=True)
def built_clone(binary, terminal):
    """The folder has what a clone has after the first command. Our Python package is not installed."""
    (terminal.folder / "target/debug").mkdir(parents=True)
    (terminal.folder / "target/debug/outcry").symlink_to(binary)
    (terminal.folder / "packages").symlink_to(ROOT / "packages")
    del terminal.env["PYTHONPATH"]
    terminal.env.pop("PYTEST_ADDOPTS", None)


@pytest.mark.parametrize("shell", ["bash", "zsh"])
def test_the_blocks_work_in_their_order(shell, binary, terminal, tmp_path_factory):
    if shutil.which(shell) is None:
        skip(shell, "it is not installed; `.ci/tools --all` installs it")

    def paste(commands):
        return run(shell, "-ec", commands, cwd=terminal.folder, env=terminal.env)

    with terminal.serve(SERVE) as exchange:
        assert paste(SECOND_TERMINAL + "command -v outcry") == f"{terminal.folder}/target/debug/outcry\n"
        assert paste(SECOND_TERMINAL + BOT) == block(PAGE, "text", "bot")
        first_key = exchange.env["KEY_A"]
        # The full load would leave no CPU for the tests that run beside this one.
        line = DRILL if IS_SOAK else DRILL.replace("5000", "1000")
        drill = run_failover(*in_shell(line, shell), cwd=terminal.folder, env=terminal.env)
        *table, verdict = re.sub(r" +…", "…", block(PAGE, "text", "drill")).splitlines()
        assert_printed("\n".join(table), drill.printed)
        if drill.report["isPassed"]:
            assert_printed(verdict, drill.printed)
    with (
        demo(binary, tmp_path_factory.mktemp("source")) as source,
        mock_venue() as bitget,
        terminal.serve(
            SERVE_FEEDS, binance=(source.env["BASE_WS"], source.env["BASE_HTTP"]), bitget=bitget.urls
        ) as exchange,
    ):
        assert exchange.env["KEY_A"] == first_key, "the second terminal has outdated keys"

        def both_venues():
            printed = paste(SECOND_TERMINAL + SUBSCRIBE)
            return {"binance", "bitget"} <= set(re.findall(r'"v":"(\w+)".*"st":"synced".*}}\n', printed)) and printed

        assert_printed(block(PAGE, "text", "subscription"), until(both_venues, "the books of both venues"))
        paste("outcry move SOLUSDT -1%; outcry requests --once; outcry deposit USDT=1; outcry fault list")
        assert_printed(block(PAGE, "text", "certify"), paste(f"{SECOND_TERMINAL}! {CERTIFY}"))
        assert float(paste(EXEC).splitlines()[-1]) > 0
        (terminal.folder / "test_timeout.py").write_text(block(PAGE, "python"))
        assert "1 passed" in paste(SECOND_TERMINAL + PYTEST)
        printed = paste(BACKTEST)
    assert_printed(block(PAGE, "text", "backtest"), printed)
    assert "Fees" in printed
    assert "Warning" not in printed
    assert "made-up prices" in printed
    assert "made-up prices" in (terminal.folder / "result.html").read_text()


def test_the_test_of_a_guide_passes_after_the_set_up(terminal):
    (terminal.folder / "test_maker.py").write_text(block("docs/guides/market-maker.md", "python"))
    with terminal.serve(SERVE):
        commands = SECOND_TERMINAL + "pytest test_maker.py"
        assert "1 passed" in run("bash", "-ec", commands, cwd=terminal.folder, env=terminal.env)


def test_the_three_uses_work_on_stocks_with_the_changes_that_the_page_names(terminal):
    def for_stocks(commands):
        return (SECOND_TERMINAL + commands).replace("outcry-data", "outcry-stocks")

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
