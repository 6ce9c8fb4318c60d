"""An exchange that continues a backup keeps its ids, and gives out no later one again."""

from pathlib import Path

import pytest
from support.commands import run
from support.exchange import Exchange, reserved_port, serve
from support.rest import Rest

ACME = '[[instrument]]\nsymbols = ["ACME"]\nquote = "USD"\n'
ALICE = """
[[account]]
name = "alice"
balances = { USD = "100000" }
key = [{ key = "alice", kind = "hmac", secret = "secret" }]
"""
SHARES = '[[deposit]]\nid = "{0}"\naccount = "alice"\nasset = "{0}"\namount = 100\n'
AT_BACKUP = ACME + ALICE + SHARES.format("ACME")
LATER = AT_BACKUP + ACME.replace("ACME", "BOLT") + SHARES.format("BOLT")


def client(exchange: Exchange) -> Rest:
    return Rest(exchange.ready["http"], "alice", "secret")


def trade(exchange: Exchange, symbol: str) -> dict[str, int]:
    """Returns the ids of a new order and its trade."""
    terms = {"symbol": symbol, "type": "LIMIT", "timeInForce": "GTC", "quantity": 1, "price": 20}
    client(exchange).call("POST", "/api/v3/order", side="SELL", **terms)
    buy = client(exchange).call("POST", "/api/v3/order", side="BUY", **terms)
    return {"order": buy["orderId"], "trade": buy["fills"][0]["tradeId"]}


@pytest.mark.parametrize("is_cluster", [False, True], ids=["single", "cluster"])
def test_each_restore_passes_the_ids_of_the_lost_exchange_and_of_earlier_restores(
    binary: Path, tmp_path: Path, is_cluster: bool
):
    file = tmp_path / "outcry.toml"
    file.write_text(AT_BACKUP)
    with serve(binary, tmp_path / "lost", "--config", file) as exchange:
        kept = trade(exchange, "ACME")
        run(binary, "backup", exchange.data, tmp_path / "backup")
        file.write_text(LATER)
        exchange.restart()
        newest = {symbol: trade(exchange, symbol) for symbol in ["ACME", "BOLT"]}
    for data in [tmp_path / "first", tmp_path / "second"]:
        assert "repeat those revocations" in run(binary, "restore", tmp_path / "backup", data)
        with reserved_port() as peer:
            options = ["--config", file]
            if is_cluster:
                options += ["--set=cluster.node=1", f"--set=cluster.nodes=127.0.0.1:{peer}"]
                run(binary, "cluster", "begin", "--data", data, *options)
            with serve(binary, data, *options) as exchange:
                fills = client(exchange).call("GET", "/api/v3/myTrades", symbol="ACME", orderId=kept["order"])
                assert [fill["id"] for fill in fills] == [kept["trade"]]
                for symbol, before in newest.items():
                    newest[symbol] = trade(exchange, symbol)
                    assert all(newest[symbol][kind] > before[kind] for kind in before), (symbol, newest, before)
                # Only the first start skips ids.
                exchange.restart()
                assert trade(exchange, "BOLT")["trade"] == newest["BOLT"]["trade"] + 1
        run(binary, "verify", data)
