"""No route ignores a parameter that Binance's SDK has for it."""

import json
import re
from pathlib import Path

import binance_sdk_derivatives_trading_usds_futures as sdk
from contract import SYMBOL
from support.rest import Rest

ORDER = {"side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "99"}
COMMON = {"pair": SYMBOL, "interval": "1m", "period": "5m", "contractType": "PERPETUAL"}
BY_ID, ALGO = {"orderId": 2**40}, {"algoId": 1}
# Requests that pass the parser. The engine may reject them.
VALID = {
    "POST order": ORDER,
    "POST order/test": ORDER,
    "PUT order": ORDER | BY_ID,
    "POST algoOrder": ORDER | {"algoType": "CONDITIONAL", "type": "STOP", "triggerPrice": "2000"},
    "POST batchOrders": {"batchOrders": json.dumps([ORDER])},
    "PUT batchOrders": {"batchOrders": json.dumps([ORDER])},
    "DELETE batchOrders": {"orderIdList": "[1]"},
    "POST countdownCancelAll": {"countdownTime": 0},
    "POST leverage": {"leverage": 20},
    "POST marginType": {"marginType": "CROSSED"},
    "POST multiAssetsMargin": {"multiAssetsMargin": "false"},
    "POST positionSide/dual": {"dualSidePosition": "false"},
    "POST positionMargin": {"amount": 1, "type": 1},
    **dict.fromkeys(["GET order", "GET openOrder", "DELETE order"], BY_ID),
    **dict.fromkeys(["GET algoOrder", "DELETE algoOrder"], ALGO),
}


def routes_of_sdk():
    for file in sorted((Path(sdk.__file__).parent / "rest_api/api").glob("*.py")):
        for payload, method, path in re.findall(
            r'payload = \{(.*?)\}.*?method="(\w+)",\s*path="(.*?)"', file.read_text(), re.S
        ):
            names = [re.sub(r"_(.)", lambda it: it[1].upper(), it) for it in re.findall(r'"(\w+)":', payload)]
            yield method, path.removeprefix("/fapi/v1/"), names


def test_every_parameter_rejects_nonsense(env, user):
    # The key is exempt from rate limits.
    key = user.contract.admin.call(
        "POST", f"accounts/{user.name}/keys", {"permissions": ["TRADE", "USER_DATA", "UNLIMITED"]}
    )
    user.rest, ignored, count = Rest(env["BASE_HTTP"], key["key"], key["secret"]), [], 0
    for method, route, names in routes_of_sdk():
        valid = COMMON | VALID.get(f"{method} {route}", {})
        usual = user.call(method, route, **valid)
        if usual in (-5000, -1020):
            continue
        assert not isinstance(usual, int) or usual in (-2011, -2013, -4046, -4049, -4059, -4171), (route, usual)
        for name in names:
            result, count = user.call(method, route, **valid | {name: "no sense"}), count + 1
            if not isinstance(result, int) or result == usual:
                ignored.append(f"{method} {route} {name}")
    assert (ignored, count > 220) == ([], True), count
