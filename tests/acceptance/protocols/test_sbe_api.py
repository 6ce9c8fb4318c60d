"""SBE in REST, the WebSocket API and streams, decoded by Binance's schema files and compared with JSON."""

import json
import struct
import time
from decimal import Decimal

import pytest
from connections import STREAM_SYMBOL, signed_parameters
from sbe_codec import Schema
from sbe_messages import Reader, assert_fields, assert_matches_json
from support.external import schema
from support.quiet_market import QuietMarket, levels
from support.spot import PRICE, QUANTITY, SYMBOL, TICK_SIZE, limit_order
from support.wait import TIMEOUT_SECONDS
from websockets.exceptions import InvalidStatus
from websockets.sync.client import connect

ORDER = limit_order("SELL", 3 * QUANTITY, PRICE)
CANCEL_REPLACE = ORDER | {"cancelReplaceMode": "STOP_ON_FAILURE"}


def sbe_headers(version):
    return {"Accept": "application/sbe", "X-MBX-SBE": version}


class SbeRest:
    def __init__(self, rest, schema):
        self.rest = rest
        self.schema = schema

    def call(self, method, path, template, version="3:5", **parameters):
        response = self.rest.request(method, f"/api/v3/{path}", sbe_headers(version), **parameters)
        assert response.status == (400 if template == "Error" else 200), response.body
        assert response.headers.get_content_type() == "application/sbe"
        message = self.schema.decode(response.body)
        assert message["_name"] == f"{template}Response"
        return message

    def assert_matches_json(self, path, template, changing=(), **parameters):
        message = self.call("GET", path, template, **parameters)
        response = self.rest.request("GET", f"/api/v3/{path}", {"X-MBX-TIME-UNIT": "MICROSECOND"}, **parameters)
        assert_matches_json(self.schema.as_json(message), response.result(), path, changing)


@pytest.fixture(scope="module")
def spot_schema():
    return Schema(schema("spot_3_5.xml"))


@pytest.fixture
def public(spot_schema, market):
    return SbeRest(market.public, spot_schema)


@pytest.fixture
def seller(spot_schema, market):
    return SbeRest(market.seller, spot_schema)


@pytest.fixture(scope="module")
def history(env):
    """Closed orders of many kinds, so that the compared responses have their optional fields."""
    market = QuietMarket(env)
    market.cancel_open_orders()
    market.add_history()
    market.sell(3 * QUANTITY, icebergQty=QUANTITY)


@pytest.fixture
def order_id(history, market):
    """A partially filled order of the seller. The book also has a bid."""
    order = market.sell(3 * QUANTITY)
    market.buy(3 * QUANTITY, PRICE - 10 * TICK_SIZE)
    market.buy()
    return order["orderId"]


@pytest.fixture
def api(env):
    with open_websocket(env["BASE_WS"] + "/ws-api/v3?responseFormat=sbe&sbeSchemaId=3&sbeSchemaVersion=5") as api:
        yield api


def open_websocket(url, **options):
    return connect(url, open_timeout=TIMEOUT_SECONDS, max_queue=None, **options)


def open_streams(env, path):
    return open_websocket(env["BASE_WS_SBE"] + path, additional_headers={"X-MBX-APIKEY": env["KEY_ED"]})


def send(connection, request_id, method, parameters):
    connection.send(json.dumps({"id": request_id, "method": method, "params": parameters}))


def test_ping_has_its_own_template(public):
    assert public.call("GET", "ping", "Ping")


def test_the_server_time_is_in_microseconds(public):
    before = time.time()
    server_time = public.call("GET", "time", "ServerTime")["serverTime"] / 1e6
    assert before - 5 < server_time < time.time() + 5


def test_a_new_order_responds_with_ack_result_or_full(spot_schema, seller, market):
    buyer = SbeRest(market.buyer, spot_schema)
    ack = seller.call("POST", "order", "NewOrderAck", **ORDER, newOrderRespType="ACK")
    assert [order["orderId"] for order in market.open_orders()] == [ack["orderId"]]

    bid = limit_order("BUY", 3 * QUANTITY, PRICE - 10 * TICK_SIZE)
    result = buyer.call("POST", "order", "NewOrderResult", **bid, newOrderRespType="RESULT")
    assert_fields(result, status="New", price=PRICE - 10 * TICK_SIZE, orderListId=None)

    full = buyer.call("POST", "order", "NewOrderFull", **limit_order("BUY", QUANTITY, PRICE))
    assert_fields(full, status="Filled", executedQty=QUANTITY, cummulativeQuoteQty=PRICE * QUANTITY)
    assert_fields(full, orderCapacity="Principal", workingFloor="Exchange")
    trade = market.buyer.call("GET", "/api/v3/myTrades", symbol=SYMBOL)[-1]
    (fill,) = full["fills"]
    assert_fields(fill, price=PRICE, qty=QUANTITY, tradeId=trade["id"])
    assert_fields(fill, commission=Decimal(trade["commission"]), commissionAsset=trade["commissionAsset"])


def test_market_data_matches_json(public, order_id):
    public.assert_matches_json("exchangeInfo", "ExchangeInfo", symbol=SYMBOL)
    public.assert_matches_json("depth", "Depth", symbol=SYMBOL)
    public.assert_matches_json("trades", "Trades", symbol=SYMBOL)
    public.assert_matches_json("aggTrades", "AggTrades", symbol=SYMBOL)
    public.assert_matches_json("klines", "Klines", symbol=SYMBOL, interval="1d")
    public.assert_matches_json("avgPrice", "AveragePrice", symbol=SYMBOL)


@pytest.mark.parametrize(
    ("suffix", "selection"), [("Symbol", {"symbol": SYMBOL}), ("", {"symbols": f'["{SYMBOL}"]'})], ids=["one", "list"]
)
def test_tickers_match_json(public, order_id, suffix, selection):
    public.assert_matches_json("ticker/price", f"PriceTicker{suffix}", **selection)
    public.assert_matches_json("ticker/bookTicker", f"BookTicker{suffix}", **selection)
    window = ["openTime", "closeTime"]
    for size in "Full", "Mini":
        public.assert_matches_json("ticker/24hr", f"Ticker24h{suffix}{size}", window, type=size.upper(), **selection)
        public.assert_matches_json("ticker", f"Ticker{suffix}{size}", window, type=size.upper(), **selection)


def test_account_queries_match_json(seller, order_id):
    seller.assert_matches_json("account", "Account")
    seller.assert_matches_json("rateLimit/order", "AccountOrderRateLimit", changing=["count"])
    seller.assert_matches_json("order", "Order", symbol=SYMBOL, orderId=order_id)
    seller.assert_matches_json("openOrders", "Orders", symbol=SYMBOL)
    seller.assert_matches_json("allOrders", "Orders", symbol=SYMBOL)
    seller.assert_matches_json("myTrades", "AccountTrades", symbol=SYMBOL)
    seller.assert_matches_json("account/commission", "AccountCommission", symbol=SYMBOL)
    seller.assert_matches_json("myFilters", "MyFilters", symbol=SYMBOL)


def test_an_order_is_amended_replaced_and_canceled(seller, order_id):
    amended = seller.call(
        "PUT",
        "order/amend/keepPriority",
        "OrderAmendKeepPriority",
        symbol=SYMBOL,
        orderId=order_id,
        newQty=2 * QUANTITY,
    )
    assert_fields(amended, orderId=order_id, qty=2 * QUANTITY)

    replaced = seller.call(
        "POST", "order/cancelReplace", "CancelReplaceOrder", **CANCEL_REPLACE, cancelOrderId=order_id
    )
    assert_fields(replaced, cancelResult="Success", newOrderResult="Success")
    assert_fields(replaced["cancelResponse"], _name="CancelOrderResponse", orderId=order_id, status="Canceled")

    new_order_id = replaced["newOrderResponse"]["orderId"]
    canceled = seller.call("DELETE", "order", "CancelOrder", symbol=SYMBOL, orderId=new_order_id)
    assert_fields(canceled, status="Canceled", origQty=3 * QUANTITY)


def test_an_order_list_matches_json_and_is_canceled_with_the_other_orders(seller, order_id):
    order_list = seller.call(
        "POST",
        "orderList/oco",
        "NewOrderListFull",
        symbol=SYMBOL,
        side="SELL",
        quantity=QUANTITY,
        aboveType="LIMIT_MAKER",
        abovePrice=PRICE + 15 * TICK_SIZE,
        belowType="STOP_LOSS",
        belowStopPrice=PRICE - 15 * TICK_SIZE,
        newOrderRespType="FULL",
    )
    seller.assert_matches_json("orderList", "OrderList", orderListId=order_list["orderListId"])
    seller.assert_matches_json("openOrderList", "OrderLists")
    canceled = seller.call("DELETE", "openOrders", "CancelOpenOrders", symbol=SYMBOL)
    templates = sorted(entry["response"]["_name"] for entry in canceled["responses"])
    assert templates == ["CancelOrderListResponse", "CancelOrderResponse"]


def test_a_rejection_is_an_error_response(public):
    assert_fields(public.call("GET", "depth", "Error", symbol="NOSUCHCOIN"), code=-1121, msg="Invalid symbol.")


def test_the_error_of_a_cancel_replace_has_both_results(seller):
    error = seller.call("POST", "order/cancelReplace", "Error", **CANCEL_REPLACE, cancelOrderId=10**12)
    assert error["code"] == -2022
    assert_fields(error["data"], cancelResult="Failure", newOrderResult="NotAttempted", newOrderResponse=None)
    assert error["data"]["cancelResponse"]["code"] == -2011


@pytest.mark.parametrize(("version", "code"), [("x", -1152), ("1:0", -1153)])
def test_an_invalid_schema_header_is_an_error_in_sbe(public, version, code):
    assert public.call("GET", "time", "Error", version)["code"] == code


def test_without_a_schema_header_the_response_is_json_if_that_is_accepted(market):
    response = market.public.request("GET", "/api/v3/time", {"Accept": "application/sbe, application/json"})
    assert "serverTime" in response.result()


def test_an_older_version_is_marked_as_deprecated(market):
    assert "X-MBX-SBE-DEPRECATED" in market.public.request("GET", "/api/v3/time", sbe_headers("3:4")).headers


def test_the_response_to_an_older_version_can_be_decoded(public):
    assert public.call("GET", "time", "ServerTime", "3:4")["serverTime"]


def test_the_current_version_is_served(market):
    response = market.public.request("GET", "/api/v3/time", sbe_headers("3:6"))
    assert response.status == 200
    _, _, schema_id, version = struct.unpack_from("<4H", response.body)
    assert (schema_id, version) == (3, 6)


def test_the_websocket_api_wraps_results_and_errors(spot_schema, api, market, order_id):
    reader = Reader(api.recv, spot_schema)
    send(api, 7, "depth", {"symbol": SYMBOL})
    response = reader.take("WebSocketResponse")
    assert_fields(response, id="7", status=200)
    assert any(limit["rateLimitType"] == "RequestWeight" and limit["current"] for limit in response["rateLimits"])
    assert_matches_json(spot_schema.as_json(response["result"]), market.depth(), "depth")

    send(api, "bad", "depth", {"symbol": "NOSUCHCOIN"})
    response = reader.take("WebSocketResponse")
    assert_fields(response, id="bad", status=400)
    assert response["result"]["code"] == -1121


def test_the_websocket_api_rejects_an_unknown_schema_at_the_handshake(env):
    url = env["BASE_WS"] + "/ws-api/v3?responseFormat=sbe&sbeSchemaId=9&sbeSchemaVersion=0"
    with pytest.raises(InvalidStatus) as error, open_websocket(url):
        pass
    assert error.value.response.status_code == 400


def test_user_data_events_match_json(spot_schema, env, api, market):
    with open_websocket(env["BASE_WS"] + "/ws-api/v3?timeUnit=MICROSECOND") as json_api:
        reader, json_reader = Reader(api.recv, spot_schema), Reader(json_api.recv)
        for connection in api, json_api:
            send(connection, "subscribe", "userDataStream.subscribe.signature", signed_parameters(env))
        subscription = reader.take("WebSocketResponse")["result"]
        assert_fields(subscription, _name="UserDataStreamSubscribeResponse", subscriptionId=0)
        assert json_reader.take("JSON")["status"] == 200

        send(api, "place", "order.place", signed_parameters(env, **ORDER))
        assert_fields(reader.take("WebSocketResponse")["result"], _name="NewOrderFullResponse", status="New")
        market.buy()
        market.cancel_open_orders()

        def compare_events(count, template, event_type):
            for _ in range(count):
                event = reader.take(template)
                assert event["subscriptionId"] == 0
                expected = json_reader.take("JSON", lambda message: message["event"]["e"] == event_type)["event"]
                assert_matches_json(spot_schema.as_json(event), expected, event_type, changing=["E"])

        compare_events(3, "ExecutionReportEvent", "executionReport")
        compare_events(2, "OutboundAccountPositionEvent", "outboundAccountPosition")


def test_streams_need_an_api_key(env):
    with pytest.raises(InvalidStatus) as error, open_websocket(env["BASE_WS_SBE"] + "/ws"):
        pass
    assert error.value.response.status_code == 401


def test_a_stream_subscription_is_confirmed_in_json(env):
    with open_streams(env, "/ws") as connection:
        send(connection, 1, "SUBSCRIBE", [f"{STREAM_SYMBOL}@trade"])
        assert_fields(Reader(connection.recv).take("JSON"), id=1, result=None)


@pytest.fixture
def streams(env, market):
    """All four streams: two from the URL, and two from a request."""
    stream_schema = Schema(schema("stream_1_0.xml"))
    with open_streams(env, f"/stream?streams={STREAM_SYMBOL}@trade/{STREAM_SYMBOL}@depth") as connection:
        send(connection, 1, "SUBSCRIBE", [f"{STREAM_SYMBOL}@bestBidAsk", f"{STREAM_SYMBOL}@depth20"])
        reader = Reader(connection.recv, stream_schema)
        assert_fields(reader.take("JSON"), id=1, result=None)
        yield reader


def test_the_trade_stream_has_the_trade(streams, market):
    market.sell(3 * QUANTITY)
    taker = market.buy()
    event = streams.take("TradesStreamEvent")
    assert event["symbol"] == SYMBOL
    assert event["transactTime"] // 1000 == taker["transactTime"]
    assert_fields(event["trades"][0], id=taker["fills"][0]["tradeId"], price=PRICE, qty=QUANTITY, isBuyerMaker=False)


def test_the_book_streams_give_the_depth_of_rest(streams, market):
    last_id = market.depth()["lastUpdateId"]
    market.buy(price=PRICE - TICK_SIZE)
    market.sell(3 * QUANTITY)
    market.buy()
    depth = market.depth()

    best = streams.take("BestBidAskStreamEvent", lambda event: event["bookUpdateId"] == depth["lastUpdateId"])
    assert_fields(best, bidPrice=PRICE - TICK_SIZE, bidQty=QUANTITY, askPrice=PRICE, askQty=2 * QUANTITY)
    snapshot = streams.take("DepthSnapshotStreamEvent", lambda event: event["bookUpdateId"] == depth["lastUpdateId"])

    updates = []
    while last_id < depth["lastUpdateId"]:
        update = streams.take("DepthDiffStreamEvent")
        if update["lastBookUpdateId"] > last_id:
            assert update["firstBookUpdateId"] <= last_id + 1
            last_id = update["lastBookUpdateId"]
            updates.append(update)
    for side in "bids", "asks":
        assert {level["price"]: level["qty"] for level in snapshot[side]} == levels(depth[side])
        updated = {level["price"]: level["qty"] for update in updates for level in update[side]}
        assert {price: quantity for price, quantity in updated.items() if quantity} == levels(depth[side])
