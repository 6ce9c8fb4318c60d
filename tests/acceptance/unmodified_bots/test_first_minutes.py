"""A bot trades on any symbol without a file, or the last lines say why not."""

import json

import pytest

CCXT_BOT = """
import ccxt, os, sys
client = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
assert len(client.fetch_ohlcv(sys.argv[1], "1d", limit=90)) == 90
print(client.create_market_buy_order(sys.argv[1], 100)["status"])
"""


@pytest.mark.parametrize("symbol", ["ARB/USDT", "WIF/USDT:USDT"])
def test_a_missing_symbol_is_explained_and_one_flag_adds_it(shell, symbol):
    (shell.folder / "bot.py").write_text(CCXT_BOT)
    assert "--symbols" in shell.run(f"outcry exec -- python3 bot.py {symbol} | cat").splitlines()[-1]
    assert shell.run(f"outcry exec --symbols {symbol} -- python3 bot.py {symbol}").endswith("closed\n")


@pytest.mark.parametrize("command", ["exec", "certify --only calm", "backtest generated --speed 1"])
def test_each_command_lists_the_problems_of_the_bot(shell, command):
    bot = "curl -s https://api.binance.com/api/v1/ping https://api.binance.com/api/v1/ping https://signals.test"
    printed = shell.run(f"(outcry {command} -- {bot} || true) 2>&1 | cat")
    assert "GET /api/v1/ping does not exist (2 times): Binance has retired" in printed
    assert "blocked signals.test (1 time)" in printed


def test_a_backtest_on_generated_prices_repeats_and_follows_its_flags(shell):
    def buy_and_hold(flags):
        bot = "sh -c 'curl -s $BASE_HTTP/api/v3/time; exec sleep 9000'"
        period = "--symbols SOLUSDT --to 2025-01-01T02:00"
        shell.run(f"outcry backtest generated {period} {flags} --skip-idle --json out.json -- {bot}")
        return float(json.loads((shell.folder / "out.json").read_text())["buyAndHoldReturn"])

    assert buy_and_hold("") == buy_and_hold("--seed 7") != buy_and_hold("--seed 8")
    assert buy_and_hold("--volatility 0 --trend 10%") == pytest.approx(1.1 ** (1 / 12) - 1, rel=0.02)
