"""Standard FIX with QuickFIX. The tests of a version share one session, so a resend covers the reports of all earlier
tests."""

from contextlib import contextmanager
from decimal import Decimal

import pytest
from fix_messages import TAGS, ExecType, MDEntryType, MDUpdateAction, OrdStatus, OrdType, Side, TimeInForce
from quickfix_client import Client
from support.quiet_market import levels
from support.spot import PRICE, QUANTITY, SYMBOL, TICK_SIZE
from support.wait import until

ZERO = Decimal(0)
CHANGED_BY_RESEND = {TAGS[name] for name in ("BodyLength", "CheckSum", "PossDupFlag", "SendingTime", "OrigSendingTime")}


@contextmanager
def logged_on(env, port, version, **options):
    """At the end of the session, QuickFIX must have found every message valid, and Logout must be answered."""
    with Client(env[port], env["KEY_A"], env["SECRET_A"], version=version, **options) as client:
        client.log_on()
        yield client
        client.log_out()
        assert client.sent.all("Reject") + client.sent.all("BusinessMessageReject") == []


@pytest.fixture(scope="module", params=["FIX.4.4", "FIX.4.2"])
def version(request):
    return request.param


@pytest.fixture(scope="module")
def client(env, version):
    with logged_on(env, "FIX_OE", version) as client:
        yield client


@pytest.fixture
def market_data(env, version):
    with logged_on(env, "FIX_MD", version, reset_on_logon="Y") as client:
        yield client


@pytest.fixture
def order(client, market):
    """The first report of a resting order. It was sent with valid fields that the exchange does not use."""
    return place(client, 4 * QUANTITY, HandlInst=1, Account="any", Text="unused")


@pytest.fixture
def fill(client, market, order):
    """The report of a partial fill of `order`."""
    market.buy()
    return client.take("ExecutionReport", ClOrdID=order["ClOrdID"], **trade(client))


@pytest.fixture
def reduced(client, order, fill):
    """The report after the partially filled order was reduced."""
    return replace(client, order, 3 * QUANTITY, PRICE)


@pytest.fixture
def repriced(client, reduced):
    """The report after the reduced order got a higher price and quantity."""
    return replace(client, reduced, 5 * QUANTITY, PRICE + 2 * TICK_SIZE)


@pytest.fixture
def second_fill(client, market, repriced):
    market.buy(price=PRICE + 2 * TICK_SIZE)
    return client.take("ExecutionReport", ClOrdID=repriced["ClOrdID"], **trade(client))


def is_old(client):
    return client.version == "FIX.4.2"


def trade(client, status=OrdStatus.PARTIALLY_FILLED):
    """The fields that mark a fill after which the order has this status."""
    return dict(ExecType=status, ExecTransType=0) if is_old(client) else dict(ExecType=ExecType.TRADE)


def status_report(client):
    return dict(ExecTransType=3) if is_old(client) else dict(ExecType=ExecType.ORDER_STATUS)


def rest_of_ioc(client):
    """The ExecType and OrdStatus with which an immediate-or-cancel order ends."""
    return OrdStatus.CANCELED if is_old(client) else OrdStatus.EXPIRED


def assert_unsupported(client, message_type):
    client.take("BusinessMessageReject", RefMsgType=message_type).expect(BusinessRejectReason=3)


def place(client, quantity=QUANTITY, price=PRICE, **more):
    request = client.request("NewOrderSingle", **dict(OrderQty=quantity, OrdType=OrdType.LIMIT, Price=price) | more)
    return client.take("ExecutionReport", ClOrdID=request)


def place_expiring_order(client):
    fields = dict(OrderQty=QUANTITY, OrdType=OrdType.LIMIT, Price=PRICE, TimeInForce=TimeInForce.IOC)
    request = client.request("NewOrderSingle", **fields)
    return client.take("ExecutionReport", ClOrdID=request, ExecType=rest_of_ioc(client))


def replace(client, order, quantity, price):
    fields = dict(OrigClOrdID=order["ClOrdID"], OrderQty=quantity, OrdType=OrdType.LIMIT, Price=price)
    return client.take("ExecutionReport", ClOrdID=client.request("OrderCancelReplaceRequest", **fields))


def original_reports(client):
    """Each report as it first arrived, by sequence number."""
    return {report["MsgSeqNum"]: report for report in reversed(client.received.all("ExecutionReport"))}


def assert_all_reports_are_resent(client):
    def content(report):
        return [(tag, value) for tag, value in report.pairs if tag not in CHANGED_BY_RESEND]

    client.ping()
    # QuickFIX counts a message only after it has delivered it.
    last_number = int(client.received.messages[-1]["MsgSeqNum"])
    until(lambda: client.session.getExpectedTargetNum() > last_number, "QuickFIX to count the last message")
    originals = original_reports(client)
    count_before = len(client.received.all("ExecutionReport"))
    # QuickFIX now sees a gap before the next message, and sends a ResendRequest.
    client.session.setNextTargetMsgSeqNum(2)
    client.send("TestRequest", TestReqID="gap")
    until(lambda: len(client.received.all("ExecutionReport")) >= count_before + len(originals), "all reports again")
    for report in client.received.all("ExecutionReport")[count_before:]:
        assert report["PossDupFlag"] == "Y"
        assert report["OrigSendingTime"]
        assert content(report) == content(originals[report["MsgSeqNum"]])
    client.ping()


def assert_a_missed_fill_arrives_once(client, market, order):
    order.expect(ExecType=ExecType.NEW)
    market.buy(Decimal(order["OrderQty"]))
    client.log_on()
    fields = dict(ClOrdID=order["ClOrdID"], **trade(client, OrdStatus.FILLED))
    fill = client.take("ExecutionReport", **fields)
    fill.expect(OrdStatus=OrdStatus.FILLED, PossDupFlag="Y")
    client.ping()
    assert client.received.all("ExecutionReport", **fields) == [fill]
    assert not any(message.has(ResetSeqNumFlag="Y") for message in client.received.messages)


def test_a_logon_with_key_and_secret_is_accepted(client):
    assert client.is_logged_on


def test_a_wrong_password_gets_a_logout_with_the_reason(env, version):
    with Client(env["FIX_OE"], env["KEY_A"], "wrong", version=version) as client:
        assert "-2015" in client.take("Logout")["Text"]
        assert not client.is_logged_on


@pytest.mark.parametrize("port", ["FIX_OE", "FIX_DC"])
def test_the_demos_sender_gets_reports_without_a_password(env, version, client, market, port):
    with logged_on(env, port, version, sender=env["FIX_SENDER_A"], reset_on_logon="Y") as other:
        other.take("ExecutionReport", ClOrdID=place(client)["ClOrdID"])
        assert other.sent.take("Logon")["Password"] is None


def test_sub_ids_come_back_in_the_header(env, version, market):
    # Only this connection knows them, so the shared session could not get them again after its crash.
    with logged_on(env, "FIX_OE", version) as own:
        report = place(own, header=dict(SenderSubID="ANN", TargetSubID="ALGO", OnBehalfOfCompID="FUND"))
    report.expect(TargetSubID="ANN", SenderSubID="ALGO", DeliverToCompID="FUND")


def test_the_status_of_the_market_and_of_a_symbol_is_reported(client):
    client.send("TradingSessionStatusRequest", TradSesReqID="market", SubscriptionRequestType=0)
    client.take("TradingSessionStatus").expect(TradSesStatus=2)
    client.send("SecurityStatusRequest", SecurityStatusReqID="one", Symbol=SYMBOL, SubscriptionRequestType=0)
    client.take("SecurityStatus").expect(SecurityTradingStatus=17)


def test_a_new_order_is_reported_and_rest_has_it(order, market):
    order.expect(ExecType=ExecType.NEW, OrdStatus=OrdStatus.NEW, Symbol=SYMBOL, Side=Side.SELL, Price=PRICE)
    order.expect(OrderQty=4 * QUANTITY, LeavesQty=4 * QUANTITY, CumQty=ZERO, AvgPx=ZERO)
    (resting,) = market.open_orders()
    order.expect(OrderID=resting["orderId"], ClOrdID=resting["clientOrderId"])
    assert resting["timeInForce"] == "GTC"


def test_a_fill_is_reported(fill):
    fill.expect(OrdStatus=OrdStatus.PARTIALLY_FILLED, LastPx=PRICE, LastQty=QUANTITY)
    fill.expect(CumQty=QUANTITY, LeavesQty=3 * QUANTITY, AvgPx=PRICE)


def test_an_order_can_be_reduced(order, reduced):
    reduced.expect(ExecType=ExecType.REPLACED, OrigClOrdID=order["ClOrdID"], OrderID=order["OrderID"])
    reduced.expect(OrdStatus=OrdStatus.PARTIALLY_FILLED, OrderQty=3 * QUANTITY, CumQty=QUANTITY, LeavesQty=2 * QUANTITY)


def test_a_repriced_order_keeps_its_id_and_its_filled_quantity(market, order, reduced, repriced):
    repriced.expect(ExecType=ExecType.REPLACED, OrigClOrdID=reduced["ClOrdID"], OrderID=order["OrderID"])
    repriced.expect(OrderQty=5 * QUANTITY, Price=PRICE + 2 * TICK_SIZE, CumQty=QUANTITY, LeavesQty=4 * QUANTITY)
    assert levels(market.depth()["asks"]) == {PRICE + 2 * TICK_SIZE: 4 * QUANTITY}


def test_the_average_price_includes_fills_from_before_a_replacement(second_fill):
    second_fill.expect(CumQty=2 * QUANTITY, LeavesQty=3 * QUANTITY, AvgPx=PRICE + TICK_SIZE)


def test_the_status_of_one_order_and_of_all_orders_is_reported(client, order, repriced, second_fill):
    client.send("OrderStatusRequest", ClOrdID=repriced["ClOrdID"], Symbol=SYMBOL, Side=Side.SELL)
    status = client.take("ExecutionReport", ClOrdID=repriced["ClOrdID"], **status_report(client))
    status.expect(OrderID=order["OrderID"], OrdStatus=OrdStatus.PARTIALLY_FILLED, CumQty=2 * QUANTITY)

    client.send("OrderMassStatusRequest", MassStatusReqID="all", MassStatusReqType=7)
    if is_old(client):
        assert_unsupported(client, "AF")
        return
    status = client.take("ExecutionReport", MassStatusReqID="all")
    status.expect(OrderID=order["OrderID"], ExecType=ExecType.ORDER_STATUS, LastRptRequested="Y")


def test_a_replaced_order_can_be_canceled(client, order, repriced, second_fill):
    request = client.request("OrderCancelRequest", OrigClOrdID=repriced["ClOrdID"], OrderQty=5 * QUANTITY)
    report = client.take("ExecutionReport", ClOrdID=request)
    report.expect(ExecType=ExecType.CANCELED, OrdStatus=OrdStatus.CANCELED, LeavesQty=ZERO, CumQty=2 * QUANTITY)
    report.expect(OrigClOrdID=repriced["ClOrdID"], OrderID=order["OrderID"])


def test_canceling_an_unknown_order_is_rejected(client):
    request = client.request("OrderCancelRequest", OrigClOrdID="unknown", OrderQty=QUANTITY)
    client.take("OrderCancelReject", ClOrdID=request).expect(OrigClOrdID="unknown", CxlRejResponseTo=1, CxlRejReason=1)


def test_a_market_order_fills_at_the_best_bid(client, market):
    market.buy(price=PRICE - TICK_SIZE)
    request = client.request("NewOrderSingle", OrderQty=QUANTITY, OrdType=OrdType.MARKET)
    report = client.take("ExecutionReport", ClOrdID=request, **trade(client, OrdStatus.FILLED))
    report.expect(OrdStatus=OrdStatus.FILLED, LastPx=PRICE - TICK_SIZE, LeavesQty=ZERO)


def test_an_immediate_or_cancel_order_expires(client, market):
    place_expiring_order(client).expect(OrdStatus=rest_of_ioc(client), LeavesQty=ZERO)


def place_stop_order(client, market):
    market.trade()
    stop = dict(OrdType=OrdType.STOP_LIMIT, StopPx=PRICE - 15 * TICK_SIZE, TimeInForce=TimeInForce.GTC)
    return place(client, price=PRICE - 16 * TICK_SIZE, **stop)


def test_a_stop_limit_order_is_a_stop_loss_limit_in_rest(client, market):
    report = place_stop_order(client, market)
    report.expect(ExecType=ExecType.NEW)
    order = market.seller.call("GET", "/api/v3/order", symbol=SYMBOL, origClientOrderId=report["ClOrdID"])
    assert order["type"] == "STOP_LOSS_LIMIT"


@pytest.mark.parametrize(
    ("name", "value"),
    [("SymbolSfx", "PR"), ("SecurityType", "OPT"), ("MinQty", QUANTITY), ("SettlType", 7), ("Currency", "EUR")],
)
def test_a_field_that_changes_the_meaning_is_rejected_by_name(client, market, order, name, value):
    assert name in place(client, **{name: value})["Text"]
    fields = dict(OrigClOrdID=order["ClOrdID"], OrderQty=QUANTITY, OrdType=OrdType.LIMIT, Price=PRICE)
    request = client.request("OrderCancelReplaceRequest", **fields, **{name: value})
    assert name in client.take("OrderCancelReject", ClOrdID=request)["Text"]
    assert [Decimal(resting["origQty"]) for resting in market.open_orders()] == [4 * QUANTITY]


def test_the_usual_values_of_those_fields_are_accepted(client, market):
    place(client, SecurityType="CS", MinQty=0, SettlType=2, Currency="USD").expect(ExecType=ExecType.NEW)


def test_another_account_keeps_the_place_in_the_queue_and_a_cancel_must_name_it(client, market, order):
    place(client).expect(ExecType=ExecType.NEW)
    fields = dict(OrigClOrdID=order["ClOrdID"], OrderQty=4 * QUANTITY, OrdType=OrdType.LIMIT, Price=PRICE)
    change = client.request("OrderCancelReplaceRequest", Account="other", **fields)
    client.take("ExecutionReport", ClOrdID=change).expect(ExecType=ExecType.REPLACED, Account="other")
    market.buy()
    client.take("ExecutionReport", ClOrdID=change, **trade(client)).expect(Account="other")
    cancel = client.request("OrderCancelRequest", OrigClOrdID=change, OrderQty=4 * QUANTITY, Account="any")
    assert "another Account" in client.take("OrderCancelReject", ClOrdID=cancel)["Text"]


def test_a_rejected_order_is_reported_with_its_reason(client):
    report = place(client, price=PRICE + TICK_SIZE / 2)
    report.expect(ExecType=ExecType.REJECTED, OrdStatus=OrdStatus.REJECTED)
    assert "-1013" in report["Text"]
    request = client.request("NewOrderSingle", OrderQty=QUANTITY, OrdType=OrdType.MARKET, Symbol="NOSUCHCOIN")
    client.take("ExecutionReport", ClOrdID=request).expect(ExecType=ExecType.REJECTED, OrdRejReason=1)


def test_a_missing_required_tag_gets_a_reject(client):
    client.request("NewOrderSingle", OrderQty=QUANTITY, Price=PRICE)
    client.take("Reject").expect(RefTagID=TAGS["OrdType"], SessionRejectReason=1)


def test_an_unsupported_message_type_gets_a_business_message_reject(client):
    client.send("CollateralInquiry", CollInquiryID="inquiry")
    assert_unsupported(client, "BB")


def test_a_mass_cancel_counts_and_cancels_all_orders(client, market):
    place_stop_order(client, market)
    place(client, price=PRICE + TICK_SIZE).expect(ExecType=ExecType.NEW)
    request = client.request("OrderMassCancelRequest", MassCancelRequestType=1)
    if is_old(client):
        assert_unsupported(client, "q")
        assert len(market.open_orders()) == 2
        return
    client.take("OrderMassCancelReport", ClOrdID=request).expect(MassCancelResponse=1, TotalAffectedOrders=2)
    assert market.open_orders() == []


def test_a_resend_request_gets_the_same_reports_again(client, fill):
    assert_all_reports_are_resent(client)


def test_the_exchange_requests_skipped_numbers_and_accepts_a_gap_fill(client):
    first_skipped = client.session.getExpectedSenderNum()
    client.session.setNextSenderMsgSeqNum(first_skipped + 3)
    client.send("Heartbeat")
    client.take("ResendRequest").expect(BeginSeqNo=first_skipped)
    assert client.sent.take("SequenceReset")
    client.ping()


def test_a_resent_order_is_placed_only_once(client, market):
    client_order_id = place_expiring_order(client)["ClOrdID"]
    client.resend(client.sent.take("NewOrderSingle", ClOrdID=client_order_id))
    client.ping()
    orders = market.seller.call("GET", "/api/v3/allOrders", symbol=SYMBOL, limit=50)
    assert [order["clientOrderId"] for order in orders].count(client_order_id) == 1


def test_a_fill_after_a_logout_arrives_once_at_the_next_logon(client, market, order):
    client.log_out()
    assert_a_missed_fill_arrives_once(client, market, order)


def test_the_session_and_its_earlier_reports_survive_a_crash(exchange, client, market, order):
    exchange.restart()
    client.wait_until_disconnected()
    assert_a_missed_fill_arrives_once(client, market, order)
    assert_all_reports_are_resent(client)


def test_the_security_list_has_the_symbol(market_data):
    market_data.send("SecurityListRequest", SecurityReqID="list", SecurityListRequestType=4)
    if is_old(market_data):
        assert_unsupported(market_data, "x")
        return
    assert SYMBOL in market_data.take("SecurityList", SecurityReqID="list", SecurityRequestResult=0).all("Symbol")


def subscribe(client, request_id, symbol):
    entry_types = [MDEntryType.BID, MDEntryType.OFFER, MDEntryType.TRADE]
    client.send(
        "MarketDataRequest",
        MDReqID=request_id,
        SubscriptionRequestType=1,
        MarketDepth=0,
        MDUpdateType=1,
        NoMDEntryTypes=[{"MDEntryType": entry_type} for entry_type in entry_types],
        NoRelatedSym=[{"Symbol": symbol}],
    )


def test_a_subscription_gets_a_snapshot_and_updates_unless_its_symbol_is_unknown(market_data, market):
    market.sell(2 * QUANTITY)
    subscribe(market_data, "book", SYMBOL)
    entries = market_data.take("MarketDataSnapshot", MDReqID="book", Symbol=SYMBOL).entries("MDEntryType")
    offer = dict(MDEntryType=MDEntryType.OFFER, MDEntryPx=PRICE)
    assert any(entry.has(**offer, MDEntrySize=2 * QUANTITY) for entry in entries)

    market.buy()
    market_data.received.wait_for_update("book", MDEntryType=MDEntryType.TRADE, MDEntryPx=PRICE, MDEntrySize=QUANTITY)
    market_data.received.wait_for_update("book", MDUpdateAction=MDUpdateAction.CHANGE, **offer, MDEntrySize=QUANTITY)

    subscribe(market_data, "unknown", "NOSUCHCOIN")
    market_data.take("MarketDataRequestReject", MDReqID="unknown").expect(MDReqRejReason=0)


def test_exec_ids_are_unique(client, second_fill):
    reports = original_reports(client).values()
    exec_ids = [report["ExecID"] for report in reports if not report.has(**status_report(client))]
    assert len(set(exec_ids)) == len(exec_ids)
