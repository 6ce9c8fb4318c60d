#!/usr/bin/env python3
"""Follows the guides on backtests, paper trading and futures: their shell commands run as they are written.

A second local exchange takes the place of Binance. harness.main lists the arguments.
"""

import json
import os
import re
import shlex
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import harness
from harness import ROOT, Environment, say

COMMAND_SECONDS = 300
# What the page asks the reader to install, and its folder in a clone.
CCXT = "ccxt==4.5.90"
EXAMPLES = "clients/examples"


def install() -> Path | None:
    return harness.installed(f"client {CCXT}", lambda: harness.python_packages(CCXT))


def blocks(page: str, language: str) -> list[tuple[str, str]]:
    """The word after the language, and the text, of each block."""
    return re.findall(rf"^```{language} ?(\S*)\n(.*?)^```$", (ROOT / page).read_text(), re.S | re.M)


def terminal(folder: Path, binary: Path, programs: Path, *options: str) -> Environment:
    """Prepares a folder like a clone. In the returned environment, `outcry` gets `options` after its arguments."""
    shutil.copytree(ROOT / EXAMPLES, folder / EXAMPLES)
    (folder / "bin").mkdir()
    (folder / "bin/outcry").write_text(f'#!/bin/sh\nexec {shlex.quote(str(binary))} "$@" {shlex.join(options)}\n')
    (folder / "bin/outcry").chmod(0o755)
    path = f"{folder}/bin:{programs}:{os.environ['PATH']}"
    return harness.with_python_package(binary) | {"PATH": path, "TMPDIR": str(folder)}


def run(commands: str, folder: Path, env: Environment) -> str:
    """Returns what the commands printed. They must succeed."""
    say(commands.strip())
    done = subprocess.run(
        ["sh", "-ec", commands], cwd=folder, env=env, timeout=COMMAND_SECONDS, check=False,
        stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
    )  # fmt: skip
    assert done.returncode == 0, f"{done.stdout}\n`{commands.strip()}` ended with status {done.returncode}"
    return done.stdout


def layout(text: str) -> str:
    """The words of an output, without its numbers and spacing."""
    return " ".join(re.sub(r"[-+]?\d[\d,.]*", "0", text).split())


def follow_backtest(binary: Path, programs: Path, folder: Path) -> None:
    page, examples = "docs/guides/backtest.md", folder / EXAMPLES
    env = terminal(folder, binary, programs)
    sample = subprocess.check_output([sys.executable, examples / "make_sample.py"], text=True)
    assert sample == (examples / "BTCUSDT_1h.csv").read_text(), "the sample is not what make_sample.py writes"
    for name, source in blocks(page, "python"):
        (examples / name).write_text(source)

    first, lockstep, unmodified, *others = (text for _, text in blocks(page, "sh"))
    ((_, shown),) = blocks(page, "text")
    printed = run(first, folder, env)
    assert layout(shown) in layout(printed), f"{printed}\n{page} shows another output"
    assert "<svg" in (examples / "result.html").read_text(), "the report has no chart"

    results = []
    for _ in range(2):
        run(lockstep, examples, env)
        results.append(json.loads((examples / "result.json").read_text()))
    assert results[0]["mode"] == "lockstep" and results[0]["trades"] > 0, results[0]
    for field in ["profit", "equity", "fillList"]:
        assert results[0][field] == results[1][field], f"two runs in lockstep differ in {field}"

    if any(Path("/usr/lib").glob("*/faketime/libfaketimeMT.so.1")):
        printed = run(unmodified, examples, env)
        assert re.search(r"2024-03-20T23:5\S+ (buy|sell) ", printed), f"{printed}\nthe bot placed no late order"
    else:
        harness.skip("libfaketime", "it is not installed; .ci/tools installs it")
    for commands in others:
        run(commands, examples, env)


def follow_paper_trading(binary: Path, programs: Path, folder: Path) -> None:
    serve, start_bot, check_results = (text for _, text in blocks("docs/guides/paper-trading.md", "sh"))
    assert set(re.findall(r"--mirror (\S+):", serve)) == {"binance"}, "only Binance's URLs are replaced"
    ready = folder / "ready.json"
    with harness.demo(binary, folder / "source") as source:
        urls = [f"feed.ws_urls=binance={source['BASE_WS']}", f"feed.rest_urls=binance={source['BASE_HTTP']}"]
        options = [*(f"--set={it}" for it in urls), "--listen=127.0.0.1:0", f"--ready-file={ready}", "--with-parent"]
        env = terminal(folder, binary, programs, *options)
        with harness.serving(["sh", "-c", f"cd {shlex.quote(str(folder))} && exec {serve}"], ready, env):
            bot = subprocess.Popen(["sh", "-ec", start_bot], cwd=folder, env=env, start_new_session=True)
            try:
                # The source's prices are random, so this test does not wait for a fill.
                harness.wait_until(
                    lambda: has_order(harness.read_demo_env(folder / "outcry-data"), env), bot, "the bot"
                )
                printed = run(check_results, folder, env)
            finally:
                os.killpg(bot.pid, signal.SIGKILL)
                bot.wait()
    assert '"tradingProfit"' in printed and '"state":"following"' in printed, printed


def follow_futures(binary: Path, programs: Path, folder: Path) -> None:
    page, ready = "docs/guides/futures.md", folder / "ready.json"
    serve, *steps = (text for _, text in blocks(page, "sh"))
    (folder / "buy.py").write_text(dict(blocks(page, "python"))["buy.py"])
    env = terminal(folder, binary, programs, "--listen=127.0.0.1:0", f"--ready-file={ready}", "--with-parent")
    with harness.serving(["sh", "-c", f"cd {shlex.quote(str(folder))} && exec {serve}"], ready, env):
        bought, *responses = run("".join(steps), folder, env).splitlines()
    given, _, (funded,), _, account = map(json.loads, responses)
    assert bought.startswith("long 0.01 at "), bought
    assert [round(float(it["liquidationPrice"]), 2) for it in (given, funded)] == [95.48, 96.48], responses
    wallet = next(it for it in account["balances"] if it["asset"] == "USDT.F")
    assert (account["positions"], float(wallet["free"])) == ([], 9950), account


def has_order(exchange: Environment, env: Environment) -> bool:
    url, token = f"{exchange['BASE_HTTP']}/admin/v1/accounts/demo-a", exchange["ADMIN_TOKEN"]
    account = subprocess.check_output(["curl", "-fsS", "-H", f"Authorization: Bearer {token}", url], env=env)
    return bool(json.loads(account)["openOrders"])


def check(binary: Path, scratch: Path) -> bool:
    if (programs := install()) is None:
        return True
    for follow in [follow_backtest, follow_paper_trading, follow_futures]:
        (scratch / follow.__name__).mkdir()
        follow(binary, programs, scratch / follow.__name__)
    say("all guides work")
    return True


if __name__ == "__main__":
    harness.main(install, check)
