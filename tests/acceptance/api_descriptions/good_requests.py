"""What schemathesis has to know of the exchange: how a request is signed, and requests that succeed."""

import hashlib
import hmac
import json
import os
import re
import time
import urllib.parse
from typing import Any

import requests
import schemathesis
from schemas import close

HTTP = os.environ["BASE_HTTP"]
ADMIN = {"Authorization": f"Bearer {os.environ['ADMIN_TOKEN']}"}
# `Signed` makes it the time at which the request is sent.
TIMESTAMP = {"timestamp": 0}
SYMBOL = {"symbol": "LTCUSDT"}
SELL = SYMBOL | {"side": "SELL", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": "101"}
PAIR = {
    "quantity": "1",
    "aboveType": "LIMIT_MAKER",
    "abovePrice": "110",
    "belowType": "STOP_LOSS_LIMIT",
    "belowPrice": "89",
    "belowStopPrice": "90",
    "belowTimeInForce": "GTC",
}
WORKING = SYMBOL | {
    "workingType": "LIMIT",
    "workingSide": "BUY",
    "workingQuantity": "1",
    "workingPrice": "95",
    "workingTimeInForce": "GTC",
}
PENDING = {"pendingSide": "SELL", "pendingType": "LIMIT", "pendingPrice": "120", "pendingTimeInForce": "GTC"}
PENDING_PAIR = {
    "pendingSide": "SELL",
    "pendingAboveType": "LIMIT_MAKER",
    "pendingAbovePrice": "120",
    "pendingBelowType": "STOP_LOSS",
    "pendingBelowStopPrice": "80",
}
# It changes no response that is checked here.
HARMLESS_FAULT = {"on": "stream:*@auction", "do": "drop"}


class Signed(requests.auth.AuthBase):
    """Gives a request what its path asks for, and signs it as it is sent."""

    def __init__(self, account: str = "A") -> None:
        self.key, self.secret = (os.environ[f"{name}_{account}"] for name in ("KEY", "SECRET"))

    def __call__(self, request: requests.PreparedRequest) -> requests.PreparedRequest:
        url = urllib.parse.urlsplit(request.url)
        if url.path.startswith("/admin/"):
            request.headers.update(ADMIN)
        elif url.path.startswith(("/api/", "/fapi/", "/futures/", "/sapi/v1/asset/transfer")):
            request.headers["X-MBX-APIKEY"] = self.key
            if "timestamp=" in url.query:
                query = re.sub("timestamp=[^&]*", f"timestamp={int(time.time() * 1000)}", url.query)
                signature = hmac.new(self.secret.encode(), query.encode(), hashlib.sha256).hexdigest()
                request.url = urllib.parse.urlunsplit(url._replace(query=f"{query}&signature={signature}"))
        return request


def call(verb: str, path: str, account: str = "A", **parameters: Any) -> Any:
    url = HTTP + (path if path.startswith("/") else f"/api/v3/{path}")
    answer = requests.request(verb, url, params=parameters | TIMESTAMP, auth=Signed(account))
    answer.raise_for_status()
    return answer.json()


def change(verb: str, path: str, body: dict[str, Any]) -> None:
    requests.request(verb, f"{HTTP}/admin/v1/{path}", json=body, headers=ADMIN).raise_for_status()


def good_queries() -> dict[str, list[dict[str, Any]]]:
    """By operation. Orders, lists and trades that they name are made here."""
    orders = [call("POST", "order", **SELL)["orderId"] for _ in range(6)]
    call("PUT", "order/amend/keepPriority", **SYMBOL, orderId=orders[0], newQty="0.9")
    call("POST", "order", "B", **SYMBOL, side="BUY", type="MARKET", quantity="0.3")
    prevented = SELL | {"side": "BUY", "selfTradePreventionMode": "EXPIRE_TAKER"}
    match = call("POST", "order", **prevented)["preventedMatchId"]
    lists = [call("POST", "orderList/oco", **SYMBOL, side="SELL", **PAIR)["orderListId"] for _ in range(3)]
    call("POST", "order", symbol="BNBUSDT", side="BUY", type="LIMIT", timeInForce="GTC", quantity="1", price="500")
    change("PUT", "instruments/ETHUSDT/rules", {"referencePrice": "3000", "bidLimitMultUp": "2"})
    listen_key = {"listenKey": call("POST", "userDataStream")["listenKey"]}
    candles, referred = {"symbol": "BTCUSDT", "interval": "1m"}, {"symbol": "ETHUSDT"}
    symbols = {"symbols": '["BTCUSDT","LTCUSDT"]'}
    some = [SYMBOL, symbols]
    return {
        "exchangeInfo": [{}, *some],
        "executionRules": [{}, referred],
        "klines": [candles],
        "uiKlines": [candles],
        "ticker24hr": [{}, *some, SYMBOL | {"type": "MINI"}],
        "tickerTradingDay": [*some, SYMBOL | {"type": "MINI"}],
        "ticker": [*some, SYMBOL | {"type": "MINI"}],
        "tickerPrice": [{}, *some],
        "tickerBook": [{}, *some],
        "referencePrice": [referred],
        "referencePriceCalculation": [referred],
        "feedStatus": [{}],
        "feedBook": [{"symbol": "BTCUSDT"}, {"symbol": "BTCUSDT", "venue": "outcry"}],
        "orderPlace": [
            *(SELL | {"newOrderRespType": kind} for kind in ("ACK", "RESULT", "FULL")),
            SELL | {"icebergQty": "0.5", "strategyId": 1, "strategyType": 1000000},
            SYMBOL | {"side": "SELL", "type": "TAKE_PROFIT", "quantity": "1", "trailingDelta": 100},
            SYMBOL | {"side": "SELL", "type": "LIMIT_MAKER", "quantity": "1", "pegPriceType": "PRIMARY_PEG"},
            SYMBOL | {"side": "BUY", "type": "MARKET", "quoteOrderQty": "20"},
            prevented,
        ],
        "orderTest": [SELL, SELL | {"computeCommissionRates": "true"}],
        "orderCancel": [SYMBOL | {"orderId": orders[1]}],
        "orderCancelReplace": [
            SELL | {"cancelReplaceMode": "STOP_ON_FAILURE", "cancelOrderId": orders[2]},
            SELL | {"cancelReplaceMode": "ALLOW_FAILURE", "cancelOrderId": orders[2]},
        ],
        "orderAmendKeepPriority": [SYMBOL | {"orderId": orders[3], "newQty": "0.8"}],
        "openOrdersCancelAll": [{"symbol": "BNBUSDT"}],
        "orderStatus": [SYMBOL | {"orderId": order} for order in orders],
        "orderAmendments": [SYMBOL | {"orderId": orders[0]}],
        "allOrders": [SYMBOL],
        "myTrades": [SYMBOL],
        "myPreventedMatches": [SYMBOL | {"preventedMatchId": match}],
        "orderListPlace": [SYMBOL | {"side": "SELL", "quantity": "1", "price": "110", "stopPrice": "90"}],
        "orderListPlaceOco": [SYMBOL | {"side": "SELL"} | PAIR],
        "orderListPlaceOto": [WORKING | PENDING | {"pendingQuantity": "1"}],
        "orderListPlaceOtoco": [WORKING | PENDING_PAIR | {"pendingQuantity": "1"}],
        "orderListPlaceOpo": [WORKING | PENDING],
        "orderListPlaceOpoco": [WORKING | PENDING_PAIR],
        "orderListStatus": [{"orderListId": lists[0]}],
        "orderListCancel": [SYMBOL | {"orderListId": lists[1]}],
        "listenKeyKeep": [listen_key],
        "listenKeyClose": [listen_key],
    }


def good_futures_queries() -> dict[str, list[dict[str, Any]]]:
    """Like `good_queries`. Account A gets an isolated short position, orders and algo orders."""
    isolated = SYMBOL | {"marginType": "ISOLATED"}
    call("POST", "/fapi/v1/marginType", **isolated)
    orders = [SYMBOL | {"orderId": call("POST", "/fapi/v1/order", **SELL)["orderId"]} for _ in range(7)]
    call("POST", "/fapi/v1/order", "B", **SYMBOL, side="BUY", type="MARKET", quantity="1")
    change("POST", "instruments/LTCUSDT.P/funding", {"rate": "0.0001"})
    algo = SYMBOL | {"algoType": "CONDITIONAL", "side": "BUY", "quantity": "1"}
    stop = algo | {"type": "STOP_MARKET", "triggerPrice": "120"}
    algos = [{"algoId": call("POST", "/fapi/v1/algoOrder", **stop)["algoId"]} for _ in range(2)]
    call("POST", "/fapi/v1/listenKey")
    candles, modified = {"interval": "1m"}, {"side": "SELL", "quantity": "2", "price": "102"}
    by_symbol = [
        "Depth",
        "Trades",
        "HistoricalTrades",
        "AggTrades",
        "FundingRate",
        "OpenInterest",
        "OpenOrders",
        "AllOrders",
        "OpenAlgoOrders",
        "AllAlgoOrders",
        "UserTrades",
        "CommissionRate",
    ]
    one_or_all = [
        "PremiumIndex",
        "Ticker24hr",
        "TickerPrice",
        "TickerPriceV2",
        "TickerBook",
        "PositionsV2",
        "PositionsV3",
        "SymbolConfig",
        "Brackets",
        "Income",
        "ForceOrders",
    ]
    queries: dict[str, list[dict[str, Any]]] = {
        **{name: [SYMBOL] for name in by_symbol},
        **{name: [{}, SYMBOL] for name in one_or_all},
        **{
            name: [{}]
            for name in (
                "AccountV2",
                "AccountV3",
                "BalanceV2",
                "BalanceV3",
                "AccountConfig",
                "PositionMode",
                "MultiAssets",
                "FeeBurn",
                "OrderLimits",
            )
        },
        "Klines": [SYMBOL | candles],
        "MarkPriceKlines": [SYMBOL | candles],
        "IndexPriceKlines": [{"pair": "LTCUSDT"} | candles],
        "PremiumIndexKlines": [SYMBOL | candles],
        **{it: [SYMBOL] for it in ["RpiDepth", "AdlQuantile", "PositionMarginHistory"]},
        **{it: [SYMBOL | {"period": "5m"}] for it in ["OpenInterestHist", "GlobalLongShortAccountRatio"]},
        "ContinuousKlines": [{"pair": "LTCUSDT", "contractType": "PERPETUAL"} | candles],
        "OrderPlace": [SELL, SELL | {"newOrderRespType": "RESULT", "timeInForce": "GTX"}],
        "OrderTest": [SELL],
        "OrderModify": [orders[1] | modified],
        "OrderCancel": [orders[2]],
        "OrderStatus": orders,
        "OpenOrder": [orders[3]],
        "BatchPlace": [{"batchOrders": json.dumps([SELL, SELL | {"quantity": "0"}])}],
        "BatchModify": [{"batchOrders": json.dumps([orders[4] | modified])}],
        "BatchCancel": [SYMBOL | {"orderIdList": json.dumps([orders[5]["orderId"], 1])}],
        "CancelAll": [{"symbol": "BTCUSDT"}],
        "Countdown": [SYMBOL | {"countdownTime": 0}],
        "AlgoPlace": [stop, algo | {"type": "TRAILING_STOP_MARKET", "callbackRate": "5"}],
        "AlgoStatus": algos,
        "AlgoCancel": [algos[0]],
        "AlgoCancelAll": [{"symbol": "BTCUSDT"}],
        "SetLeverage": [SYMBOL | {"leverage": 25}],
        "SetMarginType": [isolated | {"symbol": "BTCUSDT"}],
        "MoveMargin": [SYMBOL | {"amount": "1.5", "type": 1}],
        "Transfer": [{"type": "MAIN_UMFUTURE", "asset": "USDT", "amount": "1"}],
    }
    return {f"fapi{name}": it for name, it in queries.items()}


def good_bodies() -> dict[str, list[dict[str, Any]]]:
    """By operation of the admin API. The last one of a list is sent first."""
    money = {"account": "demo-a", "asset": "USDT", "amount": "1"}
    return {
        "adminDefineAccount": [{"name": "carol"}],
        "adminAddRankedAccounts": [{"names": ["erin"], "funds": {"USDT": "100"}}],
        "adminResetAccounts": [{"names": ["dave"]}],
        "adminChangeAccount": [{"tradeGroup": 7, "shortSales": True}],
        "adminAddKey": [{}, {"key": "given", "secret": "secret"}],
        "adminChangeKey": [{"permissions": ["TRADE"]}],
        "adminDeposit": [money],
        "adminWithdraw": [money],
        "adminAddCheckpoint": [{"name": "named"}],
        "adminSetStatus": [{"status": "TRADING"}, {"status": "HALT"}],
        "adminSetRules": [{"bidLimitMultUp": "1.5"}],
        "adminSetCalendar": [{"entries": [{"days": "mon-fri", "time": "09:00:00", "status": "TRADING"}]}],
        "adminSetLastClose": [{"price": "100.5"}],
        "adminSetPhase": [{"phase": "TRADING"}, {"phase": "CLOSING_AUCTION"}],
        "adminSetMarginRates": [{"initial": "0.6"}],
        "adminSetLending": [{"borrowFee": "0.05", "borrowable": "5000"}],
        "adminRecall": [{"quantity": "1"}],
        "adminEndDay": [{}],
        "adminPutFault": [HARMLESS_FAULT],
        "adminAddLane": [{"name": "named", "record": True}],
        "adminSetPrices": [{"follow": True}, {"mark": "100", "fundingRate": "-0.0001"}],
        "adminSettleFunding": [{"rate": "0.0001"}],
        "adminSetPosition": [{"quantity": "-1", "entryPrice": "100"}],
        "adminDeleverage": [{}],
        "adminSkipOrderIds": [{"next": "1000000"}],
        "adminMovePrice": [{"account": "demo-b", "price": "100", "markOnly": True, "liquidity": "0"}],
        "adminFillOrder": [{"account": "demo-b"}],
        "adminSetVenueBook": [{"imbalance": "0.5"}],
        "adminSetVenueOutage": [{"outage": "none"}],
        "adminTestReport": [{"language": "python", "counterparty": "demo-a"}],
        "adminSetMirror": [{"queue": "front"}],
        "adminReplaceOrder": [{"price": "102", "quantity": "2"}],
        "adminSetRisk": [{"account": "demo-b", "openOrdersMax": 50}],
        "adminSetAccountKillSwitch": [{"engaged": False}, {"engaged": True}],
        "adminSetKillSwitch": [{"engaged": False}, {"engaged": True}],
    }


def path_parts(operation: schemathesis.APIOperation, name: str) -> dict[str, Any]:
    """What stands in the path: things that are there."""
    wanted = {part.name for part in operation.path_parameters}
    if "key" in wanted:
        change("POST", "accounts/demo-b/keys", {"key": name})
    if "/checkpoints/" in operation.path:
        change("POST", "checkpoints", {"name": "demo-b"})
    there = {"name": "demo-b", "symbol": "BNBUSDT", "key": name, "client": "nobody", "venue": "generated"}
    if operation.path.endswith("/ranking/reset"):
        change("POST", "ranking/accounts", {"names": ["dave"]})
    if "/faults/" in operation.path:
        there["name"] = name
        change("PUT", f"faults/{name}", HARMLESS_FAULT)
    if "/lanes/" in operation.path:
        there["name"] = name
        change("POST", "lanes", {"name": name, "record": True})
    if operation.path.endswith(("/phase", "/halt", "/close", "/end-of-day")):
        closes = [{"days": "mon-sun", "time": "23:59:59", "status": "CLOSED"}]
        calendar = {"entries": [{"days": "mon-sun", "time": "00:00:00", "status": "TRADING"}, *closes]}
        # Only the first of these requests changes something.
        url = f"{HTTP}/admin/v1/instruments/BNBUSDT/calendar"
        assert requests.put(url, json=calendar | {"tradingDays": True}, headers=ADMIN).status_code in [200, 409]
    if operation.path.endswith(("/lending", "/recall")):
        there["symbol"] = "ACME"
    if operation.path.endswith("/recall"):
        # The sale borrows its shares while it is open.
        call("POST", "order", **SELL | {"symbol": "ACME"})
    if operation.path.endswith("/mirror"):
        there["symbol"] = "BTCUSDT"
    if operation.path.endswith(("/prices", "/funding", "/move", "/positions/{symbol}")):
        there["symbol"] = "LTCUSDT.P"
    if operation.path.endswith("/deleverage"):
        there |= {"name": "demo-taker", "symbol": "LTCUSDT.P"}
        change("PUT", "accounts/demo-taker/positions/LTCUSDT.P", {"quantity": "1"})
    if "id" in wanted:
        # A fill would also take the orders ahead of it, which other examples need.
        order = SELL | {"price": "100.5"} if operation.path.endswith("/fill") else SELL
        there["id"] = call("POST", "order", **order)["orderId"]
    return {part: there[part] for part in wanted}


@schemathesis.hook
def before_load_schema(context: schemathesis.HookContext, raw_schema: dict[str, Any]) -> None:
    close(raw_schema["components"]["schemas"])


@schemathesis.hook
def before_add_examples(context: schemathesis.HookContext, examples: list[schemathesis.Case]) -> None:
    operation = context.operation
    name = operation.definition.raw["operationId"]
    if name in QUERIES:
        examples[:] = [operation.Case(query=query | TIMESTAMP) for query in QUERIES[name]]
    elif name in BODIES or operation.path_parameters:
        given = {"path_parameters": path_parts(operation, name)}
        bodies = [{"body": body, "media_type": "application/json"} for body in BODIES.get(name, [])]
        examples[:] = [operation.Case(**given, **body) for body in bodies or [{}]]


@schemathesis.hook
def before_call(context: schemathesis.HookContext, case: schemathesis.Case, kwargs: dict[str, Any]) -> None:
    kwargs["auth"] = Signed()
    if isinstance(case.query, dict) and "wait" in case.query:
        case.query["wait"] = 0  # a valid request would outlast the client's timeout


QUERIES = good_queries() | good_futures_queries()
BODIES = good_bodies()
