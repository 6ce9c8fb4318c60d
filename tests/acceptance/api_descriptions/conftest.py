import pytest
from support.exchange import demo

SETTINGS = ["--set", "server.rate_limits=false", "--set", "server.listen_keys=true"]
STOCK = """
[[instrument]]
symbols = ["ACME"]
quote = "USDT"
reference_price = "100"
generated = false

[[account]]
name = "demo-a"
short_sales = true
"""


@pytest.fixture(scope="session")
def env(binary, tmp_path_factory):
    """The variables of a demo. It mirrors another one, so that it has a feed and a mirror to describe."""
    with demo(binary, tmp_path_factory.mktemp("source"), *SETTINGS) as source:
        mirror = [
            "--mirror", "binance:BTCUSDT",
            "--set", f"feed.ws_urls=binance={source.env['BASE_WS']}",
            "--set", f"feed.rest_urls=binance={source.env['BASE_HTTP']}",
        ]  # fmt: skip
        stock = tmp_path_factory.mktemp("stock") / "stock.toml"
        stock.write_text(STOCK)
        with demo(binary, tmp_path_factory.mktemp("demo"), *SETTINGS, *mirror, "--config", str(stock)) as exchange:
            yield exchange.env
