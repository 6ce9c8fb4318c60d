"""Reads the state of an exchange through its API, in the form of the *.facts.json files."""

from collections.abc import Mapping
from typing import Any

from support.rest import Rest

# No bot of the demo trades it.
SYMBOL = "LTCUSDT"

# Amounts that later funding payments change are left out.
POSITION_FIELDS = ["positionSide", "positionAmt", "entryPrice", "leverage", "marginType"]
ORDER_FIELDS = ["orderId", "clientOrderId", "side", "price", "origQty", "executedQty", "reduceOnly"]
STOP_FIELDS = ["algoId", "clientAlgoId", "orderType", "triggerPrice", "quantity"]
FILL_FIELDS = ["id", "orderId", "side", "price", "qty", "realizedPnl", "commission", "time"]


def read_facts(
    base_url: str, env: Mapping[str, str], with_futures: bool = True, symbol: str = SYMBOL
) -> dict[str, Any]:
    """`env` holds the variables of demo.env or exchange.env."""
    public = Rest(base_url)
    facts = {
        f"depth {symbol}": public.call("GET", "/api/v3/depth", symbol=symbol),
        f"trades {symbol}": public.call("GET", "/api/v3/trades", symbol=symbol),
        "symbols": sorted(row["symbol"] for row in public.call("GET", "/api/v3/exchangeInfo")["symbols"]),
    }
    for name in ["A", "B"]:
        account = Rest(base_url, env[f"KEY_{name}"], env[f"SECRET_{name}"])
        of_account = spot_facts(account, symbol) | (futures_facts(account) if with_futures else {})
        facts |= {f"{key} {name}": value for key, value in of_account.items()}
    return facts


def spot_facts(account: Rest, symbol: str) -> dict[str, Any]:
    balances = account.call("GET", "/api/v3/account")["balances"]
    return {
        "account": sorted([row["asset"], row["free"], row["locked"]] for row in balances),
        "open": sorted(account.call("GET", "/api/v3/openOrders"), key=lambda order: order["clientOrderId"]),
        f"all {symbol}": account.call("GET", "/api/v3/allOrders", symbol=symbol),
        f"fills {symbol}": account.call("GET", "/api/v3/myTrades", symbol=symbol),
        "lists": account.call("GET", "/api/v3/allOrderList"),
    }


def futures_facts(account: Rest) -> dict[str, Any]:
    def select(path: str, fields: list[str], **parameters: int) -> list[dict[str, Any]]:
        rows = account.call("GET", path, symbol=SYMBOL, **parameters)
        return [{field: row[field] for field in fields} for row in rows]

    return {
        "futures positions": select("/fapi/v2/positionRisk", POSITION_FIELDS),
        "futures open": select("/fapi/v1/openOrders", ORDER_FIELDS),
        "futures stops": select("/fapi/v1/openAlgoOrders", STOP_FIELDS),
        # Without fromId, only recent fills are returned.
        "futures fills": select("/fapi/v1/userTrades", FILL_FIELDS, fromId=0),
    }
