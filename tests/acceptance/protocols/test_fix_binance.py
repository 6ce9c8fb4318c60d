"""Binance's FIX dialect, as fix-api.md and errors.md of Binance's documentation describe it."""

import re
import socket
import time
from decimal import Decimal

import pytest
from connections import new_id
from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
from fix_binance_clients import RawSession, Session, append, sending_time
from fix_dictionary import DICTIONARIES, validate
from fix_messages import TAGS, ExecType, MDEntryType, MDUpdateAction, Message, OrdStatus, OrdType, Side, TimeInForce
from support.external import schema
from support.quiet_market import QuietMarket, levels
from support.spot import PRICE, QUANTITY, SYMBOL, TICK_SIZE

pytestmark = pytest.mark.usefixtures("trusted_ca")


@pytest.fixture(scope="module")
def order_entry(env):
    with Session(env, "FIX_OE", "A") as session:
        yield session


@pytest.fixture(scope="module")
def drop_copy(env):
    with Session(env, "FIX_DC", "A") as session:
        yield session


@pytest.fixture(scope="module")
def market_data(env):
    with Session(env, "FIX_MD", "A") as session:
        yield session


@pytest.fixture(scope="module")
def subscriptions(env, market_data):
    """Subscribes to trades, ticker and depth. Returns the depth snapshot, and the depth of REST at that time."""
    market = QuietMarket(env)
    market.buy(price=PRICE - 10 * TICK_SIZE)
    subscribe(market_data, "trades", 1, MDEntryType.TRADE)
    subscribe(market_data, "ticker", 1, MDEntryType.BID, MDEntryType.OFFER)
    subscribe(market_data, "depth", 100, MDEntryType.BID, MDEntryType.OFFER)
    return market_data.take("MarketDataSnapshot", MDReqID="depth"), market.depth()


@pytest.fixture
def order(order_entry, market):
    """The first report of a resting order."""
    return place(order_entry, 4 * QUANTITY)


@pytest.fixture
def fill(order_entry, market, order):
    """The report of a partial fill of `order`."""
    market.buy()
    return order_entry.take("ExecutionReport", ClOrdID=order["ClOrdID"], ExecType=ExecType.TRADE)


@pytest.fixture
def raw(env):
    with RawSession(env) as session:
        session.send_logon()
        session.take("Logon")
        yield session


def limit_sell(quantity=QUANTITY, price=PRICE):
    return dict(
        OrderQty=quantity,
        OrdType=OrdType.LIMIT,
        Price=price,
        Side=Side.SELL,
        Symbol=SYMBOL,
        TimeInForce=TimeInForce.GTC,
    )


def place(session, quantity=QUANTITY, price=PRICE):
    return session.take("ExecutionReport", ClOrdID=session.request("NewOrderSingle", **limit_sell(quantity, price)))


def subscribe(session, request_id, depth, *entry_types):
    session.send(
        "MarketDataRequest",
        MDReqID=request_id,
        SubscriptionRequestType=1,
        MarketDepth=depth,
        AggregatedBook="Y",
        NoRelatedSym=[{"Symbol": SYMBOL}],
        NoMDEntryTypes=[{"MDEntryType": entry_type} for entry_type in entry_types],
    )


def snapshot_levels(snapshot, side):
    entries = [entry for entry in snapshot.entries("MDEntryType") if entry.has(MDEntryType=side)]
    return levels((entry["MDEntryPx"], entry["MDEntrySize"]) for entry in entries)


def test_the_logon_response_has_a_uuid_and_microseconds(order_entry):
    logon = order_entry.logon
    logon.expect(MsgSeqNum=1, SenderCompID="SPOT", TargetCompID="BOEA", EncryptMethod=0, HeartBtInt=30)
    assert re.fullmatch(r"[0-9a-f]{8}(-[0-9a-f]{4}){3}-[0-9a-f]{12}", logon["UUID"])
    assert re.fullmatch(r"\d{8}-\d\d:\d\d:\d\d\.\d{6}", logon["SendingTime"])


@pytest.mark.parametrize("port", ["FIX_OE", "FIX_MD"])
def test_the_dictionary_that_checks_each_session_finds_a_missing_field(order_entry, port):
    schema(DICTIONARIES[port])
    with pytest.raises(AssertionError, match="missing tags"):
        validate([Message(pair for pair in order_entry.logon.pairs if pair[0] != TAGS["HeartBtInt"])], port)


def test_the_instrument_list_has_the_filters_of_exchange_info(market_data, market):
    market_data.send("InstrumentListRequest", InstrumentReqID="one", InstrumentListRequestType=0, Symbol=SYMBOL)
    market_data.take("InstrumentList", InstrumentReqID="one").expect(
        NoRelatedSym=1,
        Symbol=SYMBOL,
        Currency="USDT",
        MinTradeVol=market.filter_value("LOT_SIZE", "minQty"),
        MinQtyIncrement=market.filter_value("LOT_SIZE", "stepSize"),
        MinPriceIncrement=market.filter_value("PRICE_FILTER", "tickSize"),
    )
    market_data.send("InstrumentListRequest", InstrumentReqID="all", InstrumentListRequestType=4)
    assert SYMBOL in market_data.take("InstrumentList", InstrumentReqID="all").all("Symbol")


def test_depth_and_ticker_subscriptions_begin_with_a_snapshot(market_data, subscriptions):
    snapshot, depth = subscriptions
    snapshot.expect(Symbol=SYMBOL, LastBookUpdateID=depth["lastUpdateId"])
    assert snapshot_levels(snapshot, MDEntryType.BID) == levels(depth["bids"])
    assert market_data.take("MarketDataSnapshot", MDReqID="ticker")


def test_a_subscription_id_in_use_is_rejected(market_data, subscriptions):
    subscribe(market_data, "trades", 1, MDEntryType.TRADE)
    market_data.take("MarketDataRequestReject", MDReqID="trades").expect(MDReqRejReason=1, ErrorCode=-1190)


def test_a_new_order_is_reported_and_rest_has_it(order, market):
    order.expect(ExecType=ExecType.NEW, OrdStatus=OrdStatus.NEW, **limit_sell(4 * QUANTITY))
    order.expect(CumQty=Decimal(0), LastQty=Decimal(0), LeavesQty=4 * QUANTITY)
    (resting,) = market.open_orders()
    order.expect(OrderID=resting["orderId"], ClOrdID=resting["clientOrderId"])


def test_a_fill_has_the_trade_id_and_fee_of_rest(fill, market):
    trade = market.last_fill()
    fill.expect(OrdStatus=OrdStatus.PARTIALLY_FILLED, LastPx=PRICE, LastQty=QUANTITY)
    fill.expect(CumQty=QUANTITY, LeavesQty=3 * QUANTITY, CumQuoteQty=PRICE * QUANTITY)
    fill.expect(TradeID=trade["id"], AggressorIndicator="N", NoMiscFees=1)
    fill.expect(MiscFeeAmt=Decimal(trade["commission"]), MiscFeeCurr=trade["commissionAsset"], MiscFeeType=4)


def test_drop_copy_has_the_same_reports(drop_copy, order, fill):
    assert drop_copy.take("ExecutionReport", ClOrdID=order["ClOrdID"], ExecType=ExecType.NEW)
    assert drop_copy.take("ExecutionReport", ExecID=fill["ExecID"], ExecType=ExecType.TRADE, LastQty=QUANTITY)


def test_market_data_has_the_trade(market_data, subscriptions, market, fill):
    update = market_data.take("MarketDataIncrementalRefresh", MDReqID="trades", TradeID=market.last_fill()["id"])
    update.expect(MDUpdateAction=MDUpdateAction.NEW, MDEntryType=MDEntryType.TRADE, Symbol=SYMBOL)
    update.expect(MDEntryPx=PRICE, MDEntrySize=QUANTITY, AggressorSide=Side.BUY)


def test_market_data_has_the_best_offer(market_data, subscriptions, fill):
    market_data.wait_for_update("ticker", MDEntryType=MDEntryType.OFFER, MDEntryPx=PRICE, MDEntrySize=3 * QUANTITY)


def test_an_amendment_can_reduce_an_order_but_not_increase_it(order_entry, order, fill):
    amend = "OrderAmendKeepPriorityRequest"
    reduction = order_entry.request(amend, OrigClOrdID=order["ClOrdID"], Symbol=SYMBOL, OrderQty=3 * QUANTITY)
    order_entry.take("ExecutionReport", ClOrdID=reduction).expect(
        ExecType=ExecType.REPLACED, OrigClOrdID=order["ClOrdID"], OrderID=order["OrderID"], OrderQty=3 * QUANTITY
    )
    increase = order_entry.request(amend, OrderID=order["OrderID"], Symbol=SYMBOL, OrderQty=9 * QUANTITY)
    order_entry.take("OrderAmendReject", ClOrdID=increase).expect(ErrorCode=-2038, OrderQty=9 * QUANTITY)


def test_cancel_replace_reports_the_cancel_first_and_rejects_an_unknown_order(order_entry, order, fill):
    fields = dict(
        OrderCancelRequestAndNewOrderSingleMode=1, OrderID=order["OrderID"], **limit_sell(price=PRICE + TICK_SIZE)
    )
    cancel_id = new_id()
    replacement_id = order_entry.request("OrderCancelRequestAndNewOrderSingle", CancelClOrdID=cancel_id, **fields)
    canceled = order_entry.take("ExecutionReport", ClOrdID=cancel_id)
    canceled.expect(ExecType=ExecType.CANCELED, OrdStatus=OrdStatus.CANCELED, OrderID=order["OrderID"])
    placed = order_entry.take("ExecutionReport", ClOrdID=replacement_id)
    placed.expect(ExecType=ExecType.NEW, Price=PRICE + TICK_SIZE)
    assert int(canceled["MsgSeqNum"]) < int(placed["MsgSeqNum"])

    order_entry.request("OrderCancelRequestAndNewOrderSingle", CancelClOrdID=new_id(), **fields)
    reject = order_entry.take("OrderCancelReject", OrderID=order["OrderID"])
    reject.expect(CxlRejResponseTo=1, Text="Unknown order sent.")


def test_an_order_can_be_canceled_only_once(order_entry, order):
    first = order_entry.request("OrderCancelRequest", OrigClOrdID=order["ClOrdID"], Symbol=SYMBOL)
    report = order_entry.take("ExecutionReport", ClOrdID=first)
    report.expect(ExecType=ExecType.CANCELED, OrdStatus=OrdStatus.CANCELED, OrigClOrdID=order["ClOrdID"])

    second = order_entry.request("OrderCancelRequest", OrigClOrdID=order["ClOrdID"], Symbol=SYMBOL)
    reject = order_entry.take("OrderCancelReject", ClOrdID=second)
    reject.expect(OrigClOrdID=order["ClOrdID"], CxlRejResponseTo=1, Text="Unknown order sent.")
    assert reject["ErrorCode"]


def test_a_filter_failure_is_an_execution_report(order_entry):
    place(order_entry, price=PRICE + TICK_SIZE / 2).expect(
        ExecType=ExecType.REJECTED, OrdStatus=OrdStatus.REJECTED, ErrorCode=-1013, Text="Filter failure: PRICE_FILTER"
    )


def test_an_unknown_symbol_is_a_reject(order_entry):
    order_entry.request("NewOrderSingle", OrderQty=QUANTITY, OrdType=OrdType.MARKET, Side=Side.BUY, Symbol="NOSUCHCOIN")
    sequence_number = order_entry.connector.msg_seq_num
    order_entry.take("Reject").expect(RefSeqNum=sequence_number, RefMsgType="D", ErrorCode=-1121)


def test_an_oco_list_is_reported_and_can_be_canceled_by_its_id(order_entry, market):
    market.trade()
    stop_price = PRICE - 15 * TICK_SIZE
    below = dict(
        ClOrdID=new_id(),
        OrderQty=QUANTITY,
        OrdType=OrdType.STOP_LIMIT,
        Price=stop_price - TICK_SIZE,
        TriggerType=4,
        TriggerAction=1,
        TriggerPrice=stop_price,
        TriggerPriceType=2,
        TriggerPriceDirection="D",
        Side=Side.SELL,
        Symbol=SYMBOL,
        TimeInForce=TimeInForce.GTC,
        NoListTriggeringInstructions=[dict(ListTriggerType=2, ListTriggerTriggerIndex=1, ListTriggerAction=2)],
    )
    above = dict(
        ClOrdID=new_id(),
        OrderQty=QUANTITY,
        OrdType=OrdType.LIMIT,
        ExecInst=6,
        Price=PRICE + 15 * TICK_SIZE,
        Side=Side.SELL,
        Symbol=SYMBOL,
        NoListTriggeringInstructions=[dict(ListTriggerType=1, ListTriggerTriggerIndex=0, ListTriggerAction=2)],
    )
    order_entry.send("NewOrderList", ClListID="oco", ContingencyType=1, NoOrders=[below, above])
    status = order_entry.take("ListStatus", ClListID="oco")
    status.expect(ContingencyType=1, ListStatusType=4, ListOrderStatus=3, NoOrders=2)
    assert sorted(status.all("ClOrdID")) == sorted([below["ClOrdID"], above["ClOrdID"]])
    order_entry.take("ExecutionReport", ClOrdID=below["ClOrdID"]).expect(
        ListID=status["ListID"], OrdType=OrdType.STOP_LIMIT, TriggerPrice=stop_price
    )
    order_entry.take("ExecutionReport", ClOrdID=above["ClOrdID"]).expect(ListID=status["ListID"], ExecInst=6)

    order_entry.request("OrderCancelRequest", OrigClListID="oco", Symbol=SYMBOL)
    assert order_entry.take("ListStatus", ListID=status["ListID"], ListStatusType=5, ListOrderStatus=6)


def test_a_rest_order_is_reported_except_in_the_response_mode_only_acks(env, order_entry, market):
    with Session(env, "FIX_OE", "Q", response_mode=2) as only_acks:
        rest_order = market.sell(price=PRICE + 2 * TICK_SIZE)["clientOrderId"]
        assert order_entry.take("ExecutionReport", ClOrdID=rest_order, ExecType=ExecType.NEW)
        place(only_acks, price=PRICE + 3 * TICK_SIZE).expect(ExecType=ExecType.NEW)
        assert only_acks.all("ExecutionReport", ClOrdID=rest_order) == []


def test_30_orders_in_one_write_are_all_reported_in_order(order_entry, market):
    # Binance's client reads 4,096 bytes at a time, and drops a message that is split there.
    client_ids = [new_id() for _ in range(30)]
    orders = [order_entry.build("NewOrderSingle", ClOrdID=client_id, **limit_sell()) for client_id in client_ids]
    order_entry.connector.sock.sendall(b"".join(order.encode() for order in orders))
    reports = [
        order_entry.take("ExecutionReport", ClOrdID=client_id, ExecType=ExecType.NEW) for client_id in client_ids
    ]
    order_ids = [int(report["OrderID"]) for report in reports]
    assert order_ids == sorted(order_ids)


def test_the_snapshot_and_all_updates_give_the_depth_of_rest(market_data, subscriptions, market, fill):
    market.buy(price=PRICE - TICK_SIZE)
    market.sell(price=PRICE + 5 * TICK_SIZE)
    depth = market.depth()
    market_data.take("MarketDataIncrementalRefresh", MDReqID="depth", LastBookUpdateID=depth["lastUpdateId"])

    snapshot, _ = subscriptions
    book = {side: snapshot_levels(snapshot, side) for side in (MDEntryType.BID, MDEntryType.OFFER)}
    last_id = int(snapshot["LastBookUpdateID"])
    for update in market_data.all("MarketDataIncrementalRefresh", MDReqID="depth"):
        assert int(update["FirstBookUpdateID"]) <= last_id + 1 <= int(update["LastBookUpdateID"])
        last_id = int(update["LastBookUpdateID"])
        for entry in update.entries("MDUpdateAction"):
            side, price = book[entry["MDEntryType"]], Decimal(entry["MDEntryPx"])
            if entry.has(MDUpdateAction=MDUpdateAction.DELETE):
                side.pop(price, None)
            else:
                side[price] = Decimal(entry["MDEntrySize"])
    assert book == {MDEntryType.BID: levels(depth["bids"]), MDEntryType.OFFER: levels(depth["asks"])}


def test_a_mass_cancel_counts_and_cancels_all_orders(order_entry, market, order):
    # Their reports are longer than one read of Binance's client.
    for _ in range(31):
        market.sell()
    request = order_entry.request("OrderMassCancelRequest", Symbol=SYMBOL, MassCancelRequestType=1)
    report = order_entry.take("OrderMassCancelReport", ClOrdID=request)
    report.expect(MassCancelRequestType=1, MassCancelResponse=1, TotalAffectedOrders=32)
    assert market.open_orders() == []


def test_a_limit_query_returns_the_message_limit_and_the_order_limits_of_rest(order_entry, market):
    order_entry.send("LimitQuery", ReqID="limits")
    limits = order_entry.take("LimitResponse", ReqID="limits").entries("LimitType")
    (message_limit,) = [limit for limit in limits if limit.has(LimitType=2)]
    message_limit.expect(LimitMax=10_000, LimitResetInterval=10, LimitResetIntervalResolution="s")
    order_limits = sorted(int(limit["LimitMax"]) for limit in limits if limit.has(LimitType=1))
    assert order_limits == sorted(limit["limit"] for limit in market.seller.call("GET", "/api/v3/rateLimit/order"))


def test_each_port_rejects_the_requests_of_another(order_entry, drop_copy, market_data):
    drop_copy.request("NewOrderSingle", **limit_sell())
    drop_copy.take("Reject").expect(ErrorCode=-1183)
    market_data.request("NewOrderSingle", **limit_sell())
    market_data.take("Reject").expect(ErrorCode=-1187)
    subscribe(order_entry, "trades", 1, MDEntryType.TRADE)
    order_entry.take("Reject").expect(ErrorCode=-1186)


def assert_rejected_and_closed(session, error_code):
    session.take("Reject").expect(ErrorCode=error_code)
    session.wait_until_closed()


@pytest.mark.parametrize(
    ("port", "changes", "error_code"),
    [
        pytest.param("FIX_OE", {"private_key": Ed25519PrivateKey.generate()}, -1022, id="wrong signature"),
        pytest.param("FIX_OE", {"ResetSeqNumFlag": "N"}, -1175, id="no reset"),
        pytest.param("FIX_OE", {"DropCopyFlag": "Y"}, -1184, id="order entry with DropCopyFlag"),
        pytest.param("FIX_DC", {}, -1185, id="drop copy without DropCopyFlag"),
    ],
)
def test_an_invalid_logon_is_rejected(env, port, changes, error_code):
    with RawSession(env, port) as session:
        session.send_logon(**changes)
        assert_rejected_and_closed(session, error_code)


def test_a_logon_with_an_hmac_key_is_rejected(env):
    with RawSession(env) as session:
        session.send_logon(Username=env["KEY_A"])
        assert_rejected_and_closed(session, -2015)


def test_a_logon_with_a_comp_id_in_use_is_rejected(env, order_entry):
    with RawSession(env, comp_id=order_entry.logon["TargetCompID"]) as session:
        session.send_logon()
        assert_rejected_and_closed(session, -1033)


def test_the_first_message_must_be_a_logon(env):
    with RawSession(env) as session:
        session.send("TestRequest", TestReqID="early")
        assert_rejected_and_closed(session, -1180)


def test_invalid_messages_are_rejected_and_the_session_continues(raw, market):
    without_side = limit_sell()
    del without_side["Side"]
    raw.send("NewOrderSingle", ClOrdID=new_id(), **without_side)
    raw.take("Reject").expect(RefSeqNum=2, RefTagID=TAGS["Side"], SessionRejectReason=1)

    two_prices = append(raw.build("NewOrderSingle", ClOrdID=new_id(), **limit_sell()), {"Price": PRICE + TICK_SIZE})
    raw.socket.sendall(two_prices.encode())
    raw.take("Reject").expect(RefSeqNum=3, RefTagID=TAGS["Price"], SessionRejectReason=13, ErrorCode=-1171)

    raw.send("NewOrderSingle", ClOrdID=new_id(), **limit_sell(), Text="not a field of this message")
    raw.take("Reject").expect(RefSeqNum=4, RefTagID=TAGS["Text"], SessionRejectReason=2, ErrorCode=-1170)

    raw.send(
        "NewOrderSingle", SendingTime=sending_time(age_seconds=3), RecvWindow=1000, ClOrdID=new_id(), **limit_sell()
    )
    raw.take("Reject").expect(RefSeqNum=5, ErrorCode=-1021)

    raw.send_logon()
    raw.take("Reject").expect(RefSeqNum=6, ErrorCode=-1176)

    raw.send("TestRequest", TestReqID="alive")
    assert raw.take("Heartbeat", TestReqID="alive")
    raw.log_out()
    assert market.open_orders() == []


def test_a_gap_in_the_sequence_numbers_is_rejected(raw):
    raw.sequence_number += 3
    raw.send("Heartbeat")
    raw.take("Reject").expect(ErrorCode=-1179)


def test_a_wrong_checksum_is_rejected(raw):
    message = raw.build("Heartbeat").encode()
    wrong_checksum = (int(message[-4:-1]) + 1) % 256
    raw.socket.sendall(message[:-4] + b"%03d\x01" % wrong_checksum)
    raw.take("Reject").expect(ErrorCode=-1177)


def test_a_message_may_arrive_byte_by_byte(raw):
    raw.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    for byte in raw.build("TestRequest", TestReqID="slow").encode():
        raw.socket.sendall(bytes([byte]))
        # The pause is part of the input: without it, the server would read many bytes at once.
        time.sleep(0.001)
    assert raw.take("Heartbeat", TestReqID="slow")
    raw.log_out()


def test_a_silent_client_gets_a_test_request_and_then_a_logout(env, raw):
    with RawSession(env) as session:
        start = time.monotonic()
        session.send_logon(HeartBtInt=5)
        assert session.take("Logon")
        assert session.take("TestRequest")
        assert time.monotonic() - start > 4.5
        assert session.take("Logout")
        session.wait_until_closed()
    # This session has been silent for longer, but its HeartBtInt is 30.
    assert raw.all("TestRequest") == [] or time.monotonic() - start > 25


def test_a_test_request_gets_a_heartbeat(order_entry):
    order_entry.connector.test_request("ping")
    assert order_entry.take("Heartbeat", TestReqID="ping")


@pytest.mark.parametrize("port", ["FIX_OE", "FIX_DC", "FIX_MD"])
def test_a_comp_id_is_free_immediately_after_a_logout(env, port):
    for _ in range(2):
        with Session(env, port, "AGAIN") as session:
            session.logon.expect(MsgSeqNum=1)
