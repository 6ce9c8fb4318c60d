"""The trade that shows that an installed demo works."""

import hashlib
import hmac
import json
import time
import urllib.request
from typing import Any
from urllib.parse import urlencode


def trade(env: dict[str, str]) -> None:
    """Account A sells and account B buys."""

    def order(who: str, **order: str) -> Any:
        query = urlencode({"symbol": env["SYMBOL"], **order, "timestamp": time.time_ns() // 1_000_000})
        secret = env[f"SECRET_{who}"].encode()
        signature = hmac.new(secret, query.encode(), hashlib.sha256).hexdigest()
        url = f"{env['BASE_HTTP']}/api/v3/order?{query}&signature={signature}"
        request = urllib.request.Request(url, method="POST", headers={"X-MBX-APIKEY": env[f"KEY_{who}"]})
        with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(request) as answer:
            return json.load(answer)

    order("A", side="SELL", type="LIMIT", timeInForce="GTC", quantity="1", price=env["REF_PRICE"])
    bought = order("B", side="BUY", type="MARKET", quantity="0.4")
    assert bought["status"] == "FILLED", bought
