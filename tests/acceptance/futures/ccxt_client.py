"""Connects ccxt to the exchange under test, and compares its unified structures."""

from collections.abc import Mapping
from typing import Any

from contract import Account
from support.loopback import redirect
from support.wait import TIMEOUT_SECONDS

PAIR = "LTC/USDT:USDT"


def connect(client_class: type, env: Mapping[str, str], account: Account, **options: str) -> Any:
    def redirect_all(urls: dict[str, Any]) -> dict[str, Any]:
        return {name: redirect_all(url) if isinstance(url, dict) else redirect(url, env) for name, url in urls.items()}

    keys = {"apiKey": account.rest.key, "secret": account.rest.secret}
    client = client_class(keys | {"enableRateLimit": False, "timeout": TIMEOUT_SECONDS * 1000, "options": options})
    client.urls["api"] = redirect_all(client.urls["api"])
    # ccxt chooses its table of futures errors by Binance's host name. Other hosts get the general table.
    errors = client.exceptions
    client.exceptions = errors | {"exact": errors["exact"] | errors["linear"]["exact"]}
    return client


def assert_values(row: Mapping[str, Any], **expected: str | float) -> None:
    """Numbers are floats in ccxt, so they may differ slightly."""
    for name, value in expected.items():
        actual, message = row[name], f"{name} is {row[name]!r}, expected {value!r}"
        if isinstance(value, str | bool):
            assert actual == value, message
        else:
            assert actual is not None and abs(actual - value) < 3e-8, message
