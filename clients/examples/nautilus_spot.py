"""A trading node of nautilus_trader for spot

It needs nautilus_trader, and the variables of a demo in the environment.
"""

import os

from nautilus_trader.adapters.binance import (
    BINANCE,
    BinanceDataClientConfig,
    BinanceExecClientConfig,
    BinanceLiveDataClientFactory,
    BinanceLiveExecClientFactory,
)
from nautilus_trader.config import InstrumentProviderConfig, TradingNodeConfig
from nautilus_trader.live.node import TradingNode

http, ws = os.environ["BASE_HTTP"], os.environ["BASE_WS"]
common = {
    "api_key": os.environ["KEY_A"],
    "api_secret": os.environ["SECRET_A"],
    "base_url_http": http,
    "instrument_provider": InstrumentProviderConfig(load_all=True),
}
node = TradingNode(
    TradingNodeConfig(
        data_clients={BINANCE: BinanceDataClientConfig(**common, base_url_ws=ws)},
        exec_clients={BINANCE: BinanceExecClientConfig(**common, base_url_ws=ws + "/ws-api/v3")},
    )
)
node.add_data_client_factory(BINANCE, BinanceLiveDataClientFactory)
node.add_exec_client_factory(BINANCE, BinanceLiveExecClientFactory)
node.build()  # add your strategy to `node.trader`, then call `node.run()`
