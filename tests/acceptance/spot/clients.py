"""The third-party clients, unmodified, with their addresses set to the exchange under test."""

from collections.abc import Mapping
from typing import Any

import binance
import ccxt
import ccxt.pro
from binance_sdk_spot.spot import ConfigurationRestAPI, ConfigurationWebSocketAPI, ConfigurationWebSocketStreams, Spot
from support.loopback import redirect
from support.spot import BASE, QUOTE
from support.wait import TIMEOUT_SECONDS

CCXT_SYMBOL = f"{BASE}/{QUOTE}"
TIMEOUT_MS = TIMEOUT_SECONDS * 1000


def ccxt_rest(env: Mapping[str, str], key: str, secret: str) -> Any:
    return _ccxt_client(ccxt.binance, env, key, secret)


def ccxt_pro(env: Mapping[str, str], key: str, secret: str, stream_path: str = "/ws") -> Any:
    client = _ccxt_client(ccxt.pro.binance, env, key, secret)
    urls = client.urls["api"]["ws"]
    urls.update({name: env["BASE_WS"] + stream_path for name, url in urls.items() if isinstance(url, str)})
    urls["ws-api"] = dict.fromkeys(urls["ws-api"], f"{env['BASE_WS']}/ws-api/v3")
    return client


def _ccxt_client(client_class: Any, env: Mapping[str, str], key: str, secret: str) -> Any:
    client = client_class(
        {
            "apiKey": key,
            "secret": secret,
            "timeout": TIMEOUT_MS,
            "enableRateLimit": False,
            "newUpdates": True,
            "options": {
                "defaultType": "spot",
                "fetchMarkets": {"types": ["spot"]},
                "fetchCurrencies": False,
                "fetchMargins": False,
            },
        }
    )
    # All of them, because a spot client also sends some requests to the wallet and futures APIs.
    urls = client.urls["api"]
    urls.update({name: redirect(url, env) for name, url in urls.items() if isinstance(url, str)})
    return client


def official_sdk(env: Mapping[str, str], key: str, secret: str | None = None, private_key: str | None = None) -> Any:
    common = {"api_key": key, "api_secret": secret, "private_key": private_key, "timeout": TIMEOUT_MS}
    return Spot(
        config_rest_api=ConfigurationRestAPI(base_path=env["BASE_HTTP"], retries=0, **common),
        config_ws_api=ConfigurationWebSocketAPI(stream_url=f"{env['BASE_WS']}/ws-api/v3", **common),
        config_ws_streams=ConfigurationWebSocketStreams(stream_url=env["BASE_WS"]),
    )


def official_parameters(parameters: Mapping[str, Any]) -> dict[str, Any]:
    """Binance's parameters under the names that the official SDK gives them."""
    names = {"timeInForce": "time_in_force", "stopPrice": "stop_price", "orderId": "order_id"}
    return {names.get(name, name): value for name, value in parameters.items()}


def python_binance_class(env: Mapping[str, str], base_class: Any = binance.Client) -> Any:
    """A subclass, because python-binance takes its addresses from class constants."""

    class Redirected(base_class):
        API_URL = f"{env['BASE_HTTP']}/api"
        MARGIN_API_URL = f"{env['BASE_HTTP']}/sapi"
        WS_API_URL = f"{env['BASE_WS']}/ws-api/v3"
        STREAM_URL = f"{env['BASE_WS']}/"
        REQUEST_TIMEOUT = TIMEOUT_SECONDS

    return Redirected
