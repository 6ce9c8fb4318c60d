"""A book with more levels than `depth` returns."""

import json

from support.exchange import serve
from support.rest import Rest
from websockets.sync.client import connect

CONFIGURATION = """
server.rate_limits = false
[[instrument]]
symbols = ["ACME"]
quote = "USD"
[[account]]
name = "buyer"
balances = { USD = "100000000" }
key = [{ key = "BUY", kind = "hmac", secret = "secret", permissions = ["TRADE", "UNLIMITED"] }]
"""


def test_depth_has_up_to_7500_levels(binary, tmp_path):
    (tmp_path / "outcry.toml").write_text(CONFIGURATION)
    with serve(binary, tmp_path / "data", "--config", tmp_path / "outcry.toml") as exchange:
        rest = Rest(exchange.env["BASE_HTTP"], "BUY", "secret")
        order = {"symbol": "ACME", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": 1}
        for price in range(10, 7_520):
            rest.call("POST", "/api/v3/order", price=price, **order)
        public = Rest(exchange.env["BASE_HTTP"])
        assert len(public.call("GET", "/api/v3/depth", symbol="ACME", limit=9_000)["bids"]) == 7_500
        sbe = {"Accept": "application/sbe", "X-MBX-SBE": "3:5"}
        sizes = [len(public.request("GET", "/api/v3/depth", sbe, symbol="ACME", limit=n).body) for n in (5_000, 9_000)]
        assert sizes[1] - sizes[0] == 2_500 * 16
        with connect(exchange.env["BASE_WS"] + "/ws-api/v3", proxy=None) as socket:
            socket.send(json.dumps({"id": 1, "method": "depth", "params": {"symbol": "ACME", "limit": 7_500}}))
            assert len(json.loads(socket.recv())["result"]["bids"]) == 7_500
