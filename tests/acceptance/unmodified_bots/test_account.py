"""The account that the owner describes, and what expires by the bot's clock."""

import pytest

FUTURES = """
import os, time, ccxt
api = ccxt.binanceusdm({"apiKey": os.environ["KEY_A"], "secret": os.environ["SECRET_A"]})
"""
HEDGING_BOT = """
assert "PRIVATE KEY" in api.secret
api.fapiPrivatePostOrder(dict(symbol="BTCUSDT", side="BUY", positionSide="LONG", type="MARKET", quantity="0.001"))
api.fapiPrivatePostOrder(dict(symbol="BTCUSDT", side="SELL", positionSide="SHORT", type="MARKET", quantity="0.001"))
assert api.fapiPrivateGetApiTradingStatus()["indicators"] == {}
open("hedged", "w").close()
time.sleep(float(os.environ["STAY"]))
"""
EXPIRING_BOT = """
from websockets.exceptions import ConnectionClosed
from websockets.sync.client import connect
for minutes in [59, 61]:
    api.fapiPrivatePostListenKey()
    time.sleep(60 * minutes)
    try:
        api.fapiPrivatePutListenKey()
        print("key alive after", minutes)
    except ccxt.BaseError:
        print("key expired after", minutes)
with connect("wss://fstream.binance.com/market/ws", ping_interval=None) as socket:
    began = time.time()
    try:
        socket.recv()
    except ConnectionClosed:
        print("closed after", round((time.time() - began) / 3600))
"""
BACKTEST = "outcry backtest generated --futures --funding-rate 0 --skip-idle"
COMMANDS = {
    "exec": "STAY=0 outcry exec",
    "backtest": f"STAY=3600 {BACKTEST} --to 2025-01-01T00:10",
    "certify": "STAY=3600 outcry certify --futures --only calm",
}


@pytest.mark.parametrize("command", COMMANDS)
def test_a_bot_hedges_with_an_ed25519_key_and_is_told_of_its_small_orders(shell, command):
    (shell.folder / "bot.py").write_text(FUTURES + HEDGING_BOT)
    output = shell.run(f"{COMMANDS[command]} --hedge-mode --key ed25519 -- python3 bot.py 2>&1")
    assert any(shell.folder.rglob("hedged"))
    assert "an order in BTCUSDT.P was worth less than the 100 USDT that Binance asks" in output


def test_listen_keys_and_connections_end_by_the_bots_clock(shell):
    (shell.folder / "bot.py").write_text(FUTURES + EXPIRING_BOT + "time.sleep(1e6)")
    output = shell.run(f"{BACKTEST} --to 2025-01-02T03:00 -- python3 bot.py 2>&1")
    assert all(line in output for line in ["key alive after 59", "key expired after 61", "closed after 24"])
