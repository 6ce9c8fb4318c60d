"""A trading node of nautilus_trader for USD-M futures

It needs nautilus_trader, and the variables of a demo in the environment.
"""

import os

from nautilus_trader.adapters.binance import (
    BINANCE,
    BinanceAccountType,
    BinanceDataClientConfig,
    BinanceExecClientConfig,
    factories,
)
from nautilus_trader.config import InstrumentProviderConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode

# nautilus adds /public and /market only to Binance's host names.
factories.get_usdm_ws_route_base_url = lambda url, route: f"{url}/{route}"

http, ws = os.environ["BASE_HTTP"], os.environ["BASE_WS"]
common = {
    "api_key": os.environ["KEY_A"],
    "api_secret": os.environ["SECRET_A"],
    "account_type": BinanceAccountType.USDT_FUTURES,
    "base_url_http": http,
    "instrument_provider": InstrumentProviderConfig(load_all=True),
}
# Without base_url_ws_stream, it connects to the real Binance.
trading = BinanceExecClientConfig(**common, base_url_ws=ws + "/ws-fapi/v1", base_url_ws_stream=ws + "/private")
node = TradingNode(
    TradingNodeConfig(
        data_clients={BINANCE: BinanceDataClientConfig(**common, base_url_ws=ws)}, exec_clients={BINANCE: trading}
    )
)
node.add_data_client_factory(BINANCE, factories.BinanceLiveDataClientFactory)
node.add_exec_client_factory(BINANCE, factories.BinanceLiveExecClientFactory)
node.build()  # add your strategy to `node.trader`, then call `node.run()`
