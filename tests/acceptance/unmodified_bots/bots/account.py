"""Writes the balances and the commission of its account to account.txt."""

import os
from pathlib import Path

import ccxt

exchange = ccxt.binance({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
balances = {row["asset"]: row["free"] for row in exchange.private_get_account()["balances"]}
rates = exchange.private_get_account_commission({"symbol": "BTCUSDT"})["standardCommission"]
figures = [*sorted(balances.items()), ("maker", rates["maker"]), ("taker", rates["taker"])]
Path("account.txt").write_text(" ".join(f"{name} {float(value)}" for name, value in figures if float(value)))
