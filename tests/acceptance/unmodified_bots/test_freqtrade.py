"""freqtrade, with a configuration that knows nothing of this exchange."""

import json

import pytest
from support.packages import python_packages

# ccxt 4.6.1 cannot read a futures balance from any exchange that has a spot pair without a contract.
FREQTRADE = ("freqtrade==2026.11", "ccxt==4.5.98")


def freqtrade(shell, pair):
    """Writes the configuration. Returns the flags for the keys, and the command."""
    pricing = {"price_side": "other", "use_order_book": True}
    config = {
        "exchange": {"name": "binance", "pair_whitelist": [pair]},
        "pairlists": [{"method": "StaticPairList"}],
        "dry_run": False,
        "initial_state": "running",
        "stake_currency": "USDT",
        "stake_amount": 500,
        "max_open_trades": 1,
        "entry_pricing": pricing,
        "exit_pricing": pricing,
    } | ({"trading_mode": "futures", "margin_mode": "isolated"} if ":" in pair else {})
    (shell.folder / "config.json").write_text(json.dumps(config))
    (shell.folder / "strategies").mkdir()
    (shell.folder / "average.py").rename(shell.folder / "strategies/average.py")
    return (
        "--key-env FREQTRADE__EXCHANGE__KEY --secret-env FREQTRADE__EXCHANGE__SECRET -- "
        f"{python_packages(*FREQTRADE)}/freqtrade trade -c config.json -s Average --userdir . --db-url sqlite://"
    )


def test_it_trades_futures_on_a_new_demo(shell):
    with shell.start(f"timeout 300 outcry exec {freqtrade(shell, 'BTC/USDT:USDT')}") as bot:
        assert "filled: BTC/USDT:USDT buy\n" in bot.stdout


@pytest.mark.usefixtures("busy_machine")
def test_it_has_the_same_fills_in_each_backtest(shell):
    arguments = f"--to 2024-08-08T05:20 --skip-idle {freqtrade(shell, 'BTC/USDT')}"
    first, second = shell.backtest(arguments), shell.backtest(arguments)
    assert first["fills"] >= 6
    assert first["fillList"] == second["fillList"]
