"""Binance's FIX dialect encoded in SBE, over TLS. Messages are read and written by Binance's schema file."""

import copy
import ssl
import struct
import time
from contextlib import closing
from decimal import Decimal

import pytest
from connections import ed25519_key, host_and_port, logon_signature, new_id, open_socket
from fix_binance_clients import build_logon
from sbe_codec import Schema
from sbe_messages import Reader, assert_fields
from support.external import schema
from support.spot import PRICE, QUANTITY, SYMBOL, TICK_SIZE

# The Simple Open Framing Header has the length of the frame and the encoding type.
FRAMING_HEADER = struct.Struct("<IH")
SBE_LITTLE_ENDIAN, SBE_BIG_ENDIAN = 0xEB50, 0x5BE0


class Session(Reader):
    def __init__(self, env, port, schema):
        super().__init__(self._receive_frame, schema)
        self.env = env
        self.comp_id = new_id()
        self.sequence_number = 0
        context = ssl.create_default_context(cafile=env["CA_FILE"])
        self.socket = context.wrap_socket(open_socket(env[port]), server_hostname=host_and_port(env[port])[0])
        self.input = self.socket.makefile("rb")

    def encode(self, name, fields, **header):
        self.sequence_number += 1
        header = {"seqNum": self.sequence_number, "sendingTime": time.time_ns() // 1000} | header
        return self.schema.encode(name, fields, **header)

    def send_frame(self, message, encoding=SBE_LITTLE_ENDIAN):
        self.socket.sendall(FRAMING_HEADER.pack(FRAMING_HEADER.size + len(message), encoding) + message)

    def send(self, name, **fields):
        self.send_frame(self.encode(name, fields))

    def send_logon(self, header=None, **more):
        now_us = time.time_ns() // 1000
        seconds, microseconds = divmod(now_us, 10**6)
        sending_time = time.strftime("%Y%m%d-%H:%M:%S", time.gmtime(seconds)) + f".{microseconds:06}"
        fields = dict(
            EncryptMethod=0,
            HeartBtInt=30,
            ResetSeqNumFlag=True,
            MessageHandling="Sequential",
            SenderCompId=self.comp_id,
            TargetCompId="SPOT",
            RawData=logon_signature(ed25519_key(self.env), self.comp_id, 1, sending_time),
            Username=self.env["KEY_ED"],
        )
        self.send_frame(self.encode("Logon", fields | more, sendingTime=now_us, **(header or {})))

    def log_on(self, header=None, **more):
        self.send_logon(header, **more)
        return self.take("LogonAck")

    def log_out(self):
        self.send("Logout")
        self.take("Logout")

    def close(self):
        self.input.close()
        self.socket.close()

    def _receive_frame(self, timeout):
        self.socket.settimeout(timeout)
        header = self.input.read(FRAMING_HEADER.size)
        assert header, f"the connection has ended; the last messages: {self.unread[-2:]}"
        length, encoding = FRAMING_HEADER.unpack(header)
        assert encoding == SBE_LITTLE_ENDIAN
        return self.input.read(length - FRAMING_HEADER.size)


@pytest.fixture(scope="module")
def fix_schema():
    return Schema(schema("spot-fixsbe-1_1.xml"))


@pytest.fixture
def session(fix_schema, env, market):
    """An order entry connection that has not logged on yet."""
    with closing(Session(env, "FIX_OE", fix_schema)) as session:
        yield session


@pytest.fixture
def market_data(fix_schema, env, market):
    with closing(Session(env, "FIX_MD", fix_schema)) as session:
        session.log_on()
        yield session
        session.log_out()


def limit_sell(quantity=QUANTITY, price=PRICE):
    return dict(
        ClOrdID=new_id(),
        Symbol=SYMBOL,
        Side="Sell",
        OrdType="Limit",
        TimeInForce="GoodTillCancel",
        OrderQty=quantity,
        Price=price,
    )


def test_a_logon_is_acknowledged(session):
    ack = session.log_on()
    assert ack["HeartBtInt"] == 30
    assert ack["_header"]["seqNum"] == 1
    assert len(ack["UUID"]) == 36


def test_an_order_with_its_own_exponents_is_filled_amended_and_canceled(session, market):
    session.log_on()
    order = limit_sell(3 * QUANTITY)
    session.send("NewOrderSingle", **order, PriceExponent=-2, QtyExponent=-3)
    report = session.take("ExecutionReport")
    assert_fields(report, ClOrdID=order["ClOrdID"], ExecType="New", OrdStatus="New", Symbol=SYMBOL, TradeID=None)
    assert_fields(report, Price=PRICE, OrderQty=3 * QUANTITY, LeavesQty=3 * QUANTITY)
    order_id = report["OrderID"]

    market.buy()
    trade = market.last_fill()
    report = session.take("ExecutionReport")
    assert_fields(report, ExecType="Trade", OrderID=order_id, TradeID=trade["id"], AggressorIndicator=False)
    assert_fields(report, LastPx=PRICE, LastQty=QUANTITY, CumQuoteQty=PRICE * QUANTITY)
    (fee,) = report["MiscFees"]
    assert_fields(fee, MiscFeeAmt=Decimal(trade["commission"]), MiscFeeCurr=trade["commissionAsset"])

    session.send(
        "OrderAmendKeepPriorityRequest", OrderID=order_id, OrderQty=2 * QUANTITY, ClOrdID=new_id(), Symbol=SYMBOL
    )
    assert_fields(session.take("ExecutionReport"), ExecType="Replaced", OrderQty=2 * QUANTITY)
    session.send("OrderCancelRequest", OrderID=order_id, ClOrdID=new_id(), Symbol=SYMBOL)
    assert_fields(session.take("ExecutionReport"), ExecType="Canceled", CumQty=QUANTITY)


def test_rejections_have_their_reason(session):
    session.log_on()
    session.send("NewOrderSingle", **limit_sell(price=PRICE + TICK_SIZE / 2))
    report = session.take("ExecutionReport")
    assert_fields(report, ExecType="Rejected", ErrorCode=-1013, ErrorText="Filter failure: PRICE_FILTER")
    session.send("OrderCancelRequest", OrderID=10**12, ClOrdID="unknown", Symbol=SYMBOL)
    assert_fields(session.take("OrderCancelReject"), ClOrdID="unknown", ErrorText="Unknown order sent.")
    session.log_out()


def test_a_limit_query_and_a_test_request_get_responses(session):
    session.log_on()
    session.send("LimitQuery", ReqID="limits")
    response = session.take("LimitResponse")
    assert response["ReqID"] == "limits"
    assert response["LimitIndicators"]
    session.send("TestRequest", TestReqID="ping")
    assert session.take("Heartbeat")["TestReqID"] == "ping"
    session.log_out()


def test_only_acks_with_mini_reports_gives_an_execution_report_ack(session):
    session.log_on(ResponseMode="OnlyAcks", ExecutionReportType="Mini")
    order = limit_sell()
    session.send("NewOrderSingle", **order)
    assert_fields(session.take("ExecutionReportAck"), ClOrdID=order["ClOrdID"], ExecType="New")
    session.log_out()


def test_version_0_is_marked_as_deprecated(session):
    assert session.log_on({"version": 0})["SbeSchemaIdVersionDeprecated"] is True


def test_an_order_of_version_2_may_have_a_longer_block(session, fix_schema, monkeypatch):
    # Version 2 adds two fields to the report, with the types of existing ones.
    report = copy.deepcopy(fix_schema.by_name["ExecutionReport"])
    added = {"QuoteNotionalLimit": "Price", "EffectiveSelfTradePreventionMode": "SelfTradePreventionMode"}
    for name, like in added.items():
        field = copy.deepcopy(report.find(f"field[@name='{like}']"))
        field.attrib.update(name=name, sinceVersion="2", presence="optional")
        report.insert(len(report.findall("field")), field)
    monkeypatch.setitem(fix_schema.by_id, int(report.get("id")), report)
    monkeypatch.setattr(fix_schema, "version", 2)
    session.log_on({"version": 2})
    order = limit_sell() | {"TimeInForce": "ImmediateOrCancel"}
    message = session.encode("NewOrderSingle", order, version=2)
    (block_length,) = struct.unpack_from("<H", message)
    block_end = fix_schema.header_layout.size + block_length
    null_field = struct.pack("<q", -(2**63))
    new_block_length = struct.pack("<H", block_length + len(null_field))
    session.send_frame(new_block_length + message[2:block_end] + null_field + message[block_end:])
    assert_fields(session.take("ExecutionReport"), ClOrdID=order["ClOrdID"], ExecType="New")
    session.log_out()


def test_a_logon_in_text_can_request_responses_in_sbe(session, env):
    session.socket.sendall(build_logon(env, session.comp_id, 1, SbeSchemaId=1, SbeSchemaVersion=1).encode())
    assert session.take("LogonAck")


def test_an_unknown_schema_is_rejected(session):
    session.send_logon({"schemaId": 9})
    assert session.take("Reject")["ErrorCode"] == -1153


def test_a_wrong_encoding_type_is_rejected(session):
    session.log_on()
    session.send_frame(session.encode("Heartbeat", {}), SBE_BIG_ENDIAN)
    assert session.take("Reject")["ErrorCode"] == -1177


def test_the_instrument_list_has_the_filters_of_exchange_info(market_data, market):
    market_data.send(
        "InstrumentListRequest", InstrumentListRequestType="SingleInstrument", InstrumentReqID="one", Symbol=SYMBOL
    )
    (instrument,) = market_data.take("InstrumentList")["RelatedSym"]
    assert instrument["Symbol"] == SYMBOL
    assert instrument["MinPriceIncrement"] == market.filter_value("PRICE_FILTER", "tickSize")
    assert instrument["MinQtyIncrement"] == market.filter_value("LOT_SIZE", "stepSize")


def test_market_data_has_a_snapshot_trades_and_depth_updates(market_data, market):
    market.sell()
    for request_id, depth, entry_types in ("trades", 1, ["Trade"]), ("depth", 100, ["Bid", "Offer"]):
        market_data.send(
            "MarketDataRequest",
            MDReqID=request_id,
            SubscriptionRequestType="Subscribe",
            MarketDepth=depth,
            AggregatedBook=True,
            RelatedSym=[{"Symbol": SYMBOL}],
            MDEntryTypes=[{"MDEntryType": entry_type} for entry_type in entry_types],
        )
    assert {"MDEntryPx": PRICE, "MDEntrySize": QUANTITY} in market_data.take("MarketDataSnapshot")["MDEntriesAsks"]

    market.buy()
    (trade,) = market_data.take("MarketDataIncrementalTrade")["MDEntries"]
    assert_fields(trade, MDEntryPx=PRICE, MDEntrySize=QUANTITY, AggressorSide="Buy")
    deleted_level = {"MDEntryPx": PRICE, "MDEntrySize": None}
    assert market_data.take("MarketDataIncrementalDepth", lambda update: deleted_level in update["MDEntriesAsks"])
