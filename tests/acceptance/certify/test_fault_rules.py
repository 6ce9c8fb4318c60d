"""Tests of fault rules with FIX and SBE clients.

QuickFIX is the standard client. It checks every message against its own dictionary.
"""

import functools
import json
import os
import queue
import struct
import sys
import tempfile
import time
import urllib.error
import urllib.parse
import urllib.request
import uuid
from pathlib import Path

import pytest
import quickfix
import sbe_session as sbe
from fix_session import BinanceSbeSession, BinanceSession, StandardSession, parse, sending_time
from support.exchange import demo
from support.wait import until

SYMBOL = "BTCUSDT"
PATIENCE = 60
LATENCY = 0.2
TERMS = {"symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "0.001"}
TIMEOUT = {"on": "order.place", "do": "fail", "as": "timeout", "times": 1}

pytestmark = pytest.mark.xdist_group("fault rules")


def http(method, url, body=None, headers=None):
    """The status, the content type and the body."""
    request = urllib.request.Request(url, body and json.dumps(body).encode(), headers or {}, method=method)
    try:
        response = urllib.request.urlopen(request)
    except urllib.error.HTTPError as error:
        response = error
    with response:
        return response.status, response.headers["Content-Type"], response.read()


def admin(method, path, body=None):
    headers = {"Authorization": f"Bearer {os.environ['ADMIN_TOKEN']}"}
    status, _, response = http(method, f"{os.environ['BASE_HTTP']}/admin/v1/{path}", body, headers)
    assert status == 200, response
    return json.loads(response)


def rest(method, path, params, base=None, headers=None):
    url = f"{base or os.environ['BASE_HTTP']}/api/v3/{path}?{urllib.parse.urlencode(params)}"
    return http(method, url, None, {"X-MBX-APIKEY": os.environ["KEY_A"]} | (headers or {}))


def exists(name):
    return rest("GET", "order", sbe.signed({"symbol": SYMBOL, "origClientOrderId": name}))[0] == 200


def new_name():
    return uuid.uuid4().hex[:8]


@functools.cache
def low_price():
    """A bid at this price rests. Every demo starts at the same price."""
    return int(float(json.loads(rest("GET", "avgPrice", {"symbol": SYMBOL})[2])["price"]) * 0.9)


def order(name):
    return [(11, name), (55, SYMBOL), (54, 1), (40, 2), (59, 1), (38, "0.001"), (44, low_price())]


class LaneTest:
    """Each class has a demo without bots, and each test has a lane."""

    options = ()

    @pytest.fixture(scope="class")
    @classmethod
    def exchange(cls, binary, tmp_path_factory):
        with demo(binary, tmp_path_factory.mktemp("demo"), "--no-bots", *cls.options) as exchange:
            yield exchange

    @pytest.fixture(autouse=True)
    def open_lane(self, exchange, monkeypatch, request):
        # The sessions are also those of protocol_bot.py, and read their keys from the environment.
        for name, value in exchange.env.items():
            monkeypatch.setenv(name, value)
        self.add_cleanup = request.node.addfinalizer
        self.lane = admin("POST", "lanes", {"name": new_name(), "record": True})
        yield
        admin("DELETE", f"lanes/{self.lane['name']}")
        rest("DELETE", "openOrders", sbe.signed({"symbol": SYMBOL, "recvWindow": 60000}))

    def rule(self, fields):
        admin("PUT", f"faults/{(name := new_name())}", {"lane": self.lane["name"]} | fields)
        return name

    def record(self, kind):
        return [it for it in admin("GET", f"lanes/{self.lane['name']}/record")["entries"] if it["kind"] == kind]

    def assert_has(self, message, fields):
        assert {tag: message.get(tag) for tag in fields} == fields, message


class Engine(quickfix.Application):
    def __init__(self, address):
        super().__init__()
        self.received, self.sent, self.logons = queue.Queue(), [], queue.Queue()
        host, port = address.split(":")
        with tempfile.NamedTemporaryFile("w") as file:
            file.write(
                "[DEFAULT]\nConnectionType=initiator\nReconnectInterval=1\nHeartBtInt=30\nStartTime=00:00:00\n"
                f"EndTime=00:00:00\nNonStopSession=Y\nDataDictionary={Path(sys.prefix, 'share/quickfix/FIX44.xml')}\n"
                f"[SESSION]\nBeginString=FIX.4.4\nSenderCompID={new_name()}\nTargetCompID=OUTCRY\n"
                f"SocketConnectHost={host}\nSocketConnectPort={port}\nSocketNodelay=Y\n"
            )
            file.flush()
            self.settings, self.store = quickfix.SessionSettings(file.name), quickfix.MemoryStoreFactory()
        self.initiator = quickfix.SocketInitiator(self, self.store, self.settings)
        self.initiator.start()
        self.logons.get(timeout=PATIENCE)

    def onCreate(self, session):
        self.id = session

    def onLogon(self, session):
        self.logons.put(session)

    def onLogout(self, session):
        pass

    def toAdmin(self, message, session):
        if message.getHeader().getField(35) == "A":
            message.setField(553, os.environ["KEY_A"])
            message.setField(554, os.environ["SECRET_A"])
        self.sent.append(message.getHeader().getField(35))

    def toApp(self, message, session):
        self.sent.append(message.getHeader().getField(35))

    def fromAdmin(self, message, session):
        pass

    def fromApp(self, message, session):
        self.received.put(parse(message.toString().encode()))

    def send(self, kind, fields):
        message = quickfix.Message()
        message.getHeader().setField(35, kind)
        for tag, value in fields:
            message.setField(tag, str(value))
        quickfix.Session.sendToTarget(message, self.id)

    def place(self):
        self.send("D", [*order(name := new_name()), (60, sending_time())])
        return name

    def next(self):
        return self.received.get(timeout=PATIENCE)


class TestStandardFix(LaneTest):
    @pytest.fixture(autouse=True)
    def connect(self, open_lane):
        self.engine = Engine(self.lane["fix"]["orderEntry"])
        yield
        self.engine.initiator.stop(True)
        assert not {"3", "j"} & set(self.engine.sent), "QuickFIX has rejected a message"

    def test_a_dropped_report_is_recovered_by_a_resend(self):
        rule = self.rule({"on": "user:executionReport", "do": "drop"})
        lost = self.engine.place()
        [hit] = admin("GET", f"faults/{rule}/hits?wait={PATIENCE}")
        self.engine.send("1", [(112, "shows-the-gap")])
        self.assert_has(self.engine.next(), {11: lost, 150: "0", 43: "Y", 37: str(hit["orderId"])})
        assert (self.engine.sent.count("2"), admin("GET", f"faults/{rule}")["hit"]) == (1, 1)
        events = [(it["delivered"], it["body"].get("possDup")) for it in self.record("event")]
        assert events == [(False, None), (True, True)]

    def test_failures_and_changes_of_order_keep_the_session_in_sequence(self):
        engine = self.engine
        self.rule({"on": "order.place", "do": "fail", "code": -2010, "executed": False, "times": 1})
        rejected, report = engine.place(), engine.next()
        self.assert_has(report, {35: "8", 11: rejected, 150: "8"})
        assert (report[58].split()[0], exists(rejected)) == ("-2010", False)
        for executed in True, False:
            self.rule(TIMEOUT | {"executed": executed})
            name, reject = engine.place(), engine.next()
            self.assert_has(reject, {35: "j", 379: name, 372: "D"})
            assert (reject[58].split()[0], exists(name)) == ("-1007", executed)
        self.rule({"on": "order.cancel", "do": "fail", "as": "maintenance", "times": 1})
        engine.send("F", [(11, "cancel"), (41, name), (55, SYMBOL), (54, 1), (60, sending_time())])
        self.assert_has(engine.next(), {35: "9", 11: "cancel"})
        self.rule({"on": "openOrders.status", "do": "fail", "as": "busy", "times": 1})
        engine.send("AF", [(584, "all"), (585, 7)])
        self.assert_has(engine.next(), {35: "j", 379: "all"})
        for action in {"do": "repeat"}, {"do": "delay", "after": "200ms"}:
            self.rule({"on": "user", "times": 1} | action)
            names = [engine.place(), engine.place()]
            assert [engine.next()[11], engine.next()[11]] == names
        assert "2" not in engine.sent
        self.rule({"on": "user", "do": "swap", "hold": "60s", "times": 1})
        names = [engine.place(), engine.place()]
        assert [engine.next()[11], engine.next()[11]] == names
        assert [engine.sent.count(it) for it in "2A5"] == [1, 1, 0]

    def test_a_clock_that_is_far_off_ends_the_session(self):
        self.rule({"on": "trade", "do": "clock", "by": "5m", "times": 1})
        name = self.engine.place()
        self.engine.logons.get(timeout=PATIENCE)
        errors = [it["body"]["msg"] for it in self.record("response") if it["status"] == 400]
        assert "SendingTime" in errors[0]
        assert not exists(name)

    def test_the_report_of_an_order_whose_connection_was_cut_comes_after_the_next_logon(self):
        self.rule({"on": "order.place", "do": "cut", "executed": True, "times": 1})
        name = self.engine.place()
        self.assert_has(self.engine.next(), {11: name, 150: "0", 43: "Y"})
        assert self.record("close")[0]["by"] == "exchange"


class TestBinanceFix(LaneTest):
    """The session asserts that no MsgSeqNum is missing or repeated."""

    def connect(self, address=None, kind=BinanceSession):
        session = kind(address or self.lane["fix"]["orderEntry"], new_name()).connect()
        self.add_cleanup(session.close)
        return session

    def next(self, session):
        return until(lambda: session.receive(1), "a FIX message")

    def place(self, session, *header):
        session.send("D", [*header, *order(name := new_name())])
        return name

    def test_rejections_have_the_form_of_real_ones(self):
        session = self.connect()
        rule = self.rule({"on": "trade", "via": "fix", "do": "fail", "as": "maintenance", "times": 2})
        name = self.place(session)
        self.assert_has(self.next(session), {35: "8", 11: name, 150: "8", 25016: "-2010"})
        session.send("F", [(11, "cancel"), (41, name), (55, SYMBOL)])
        self.assert_has(self.next(session), {35: "9", 11: "cancel", 25016: "-2010"})
        hits = [(it["method"], it["clientOrderId"], it["executed"]) for it in admin("GET", f"faults/{rule}/hits")]
        assert hits == [("order.place", name, False), ("order.cancel", name, False)]
        assert not exists(name)
        for executed in True, False:
            self.rule(TIMEOUT | {"executed": executed})
            name = self.place(session)
            self.assert_has(self.next(session), {35: "3", 45: str(session.sent), 25016: "-1007"})
            assert exists(name) == executed
        self.rule({"on": "*", "do": "clock", "by": "70s"})
        self.place(session, (25000, 60000))
        self.assert_has(self.next(session), {35: "3", 25016: "-1021"})

    def test_fix_sbe_gets_the_same_faults(self):
        session = self.connect(kind=BinanceSbeSession)
        for executed in True, False:
            self.rule(TIMEOUT | {"executed": executed})
            name = self.place(session)
            self.assert_has(self.next(session), {35: "3", 45: str(session.sent), 25016: "-1007"})
            assert exists(name) == executed
        self.rule({"on": "trade", "do": "fail", "as": "forbidden", "times": 1})
        name = self.place(session)
        self.assert_has(self.next(session), {35: "8", 11: name})
        assert not exists(name)
        self.rule({"on": "trade", "do": "clock", "by": "70s", "times": 1})
        self.place(session)
        self.assert_has(self.next(session), {35: "3", 25016: "-1021"})
        self.rule({"on": "user", "do": "drop", "times": 1})
        self.rule({"on": "user", "do": "novelty"})
        names = [self.place(session), self.place(session)]
        assert (self.next(session)[11], exists(names[0])) == (names[1], True)
        self.rule({"on": "trade", "do": "cut", "executed": True})
        name = self.place(session)
        with pytest.raises(OSError):
            self.next(session)
        assert exists(name)

    def test_a_rate_limit_names_no_wait_and_never_ends_the_session(self):
        session = self.connect()
        self.rule({"on": "trade", "do": "fail", "as": "ban"})
        for name in [self.place(session) for _ in range(300)]:
            self.assert_has(self.next(session), {11: name, 25016: "-1003"})
        assert not any("retryAfter" in str(it) for it in self.record("response"))

    def test_an_action_without_an_effect_is_no_hit(self):
        session = self.connect()
        rules = [self.rule({"on": "*", "do": "clock", "by": "70s"}), self.rule(TIMEOUT | {"executed": "late"})]
        name = self.place(session)
        self.assert_has(self.next(session), {11: name, 150: "0"})
        assert [admin("GET", f"faults/{it}")["hit"] for it in rules] == [0, 0]

    def test_reports_are_numbered_again_on_the_main_port(self):
        session = self.connect(os.environ["FIX_OE"])
        for action, expected in ("drop", [1]), ("repeat", [0, 0, 1]), ("swap", [1, 0]), ("novelty", [0, 1]):
            hold = {"hold": "60s"} if action == "swap" else {}
            admin("PUT", "faults/main", {"on": "user:NEW", "do": action, "times": 1} | hold)
            names = [self.place(session), self.place(session)]
            reports = [self.next(session) for _ in expected]
            admin("DELETE", "faults/main")
            assert [names.index(it[11]) for it in reports] == expected, action
            assert (29999 in reports[0]) == (action == "novelty")

    def test_a_delayed_order_is_not_overtaken(self):
        session = self.connect()
        self.rule({"on": "order.place", "do": "delay", "before": "200ms"})
        began, name = time.monotonic(), self.place(session)
        session.send("F", [(11, "cancel"), (41, name), (55, SYMBOL)])
        assert [self.next(session)[150], self.next(session)[150]] == ["0", "4"]
        assert time.monotonic() - began >= 0.2

    def test_connections_are_cut_and_logons_are_rejected(self):
        for how in "reset", "close", "half":
            session = self.connect()
            self.rule({"on": "order.place", "do": "cut", "how": how, "executed": False, "times": 1})
            name = self.place(session)
            with pytest.raises(OSError):
                self.next(session)
            assert not exists(name)
        session = self.connect()
        self.rule({"on": "connect", "do": "cut"})
        with pytest.raises(OSError):
            self.next(session)
        self.rule({"on": "connect", "do": "fail", "as": "busy"})
        with pytest.raises(ConnectionError, match="-1008"):
            self.connect()

    def test_a_depth_update_is_lost(self):
        session = self.connect(self.lane["fix"]["marketData"])
        session.send(
            "V", [(262, "book"), (263, 1), (264, 5), (266, "Y"), (267, 2), (269, 0), (269, 1), (146, 1), (55, SYMBOL)]
        )
        snapshot = self.next(session)
        rule = self.rule({"on": "stream:btcusdt@depth", "do": "drop", "times": 1})
        rest("POST", "order", sbe.signed(TERMS | {"price": low_price()}))
        admin("GET", f"faults/{rule}/hits?wait={PATIENCE}")
        rest("POST", "order", sbe.signed(TERMS | {"price": low_price()}))
        assert int(self.next(session)[25043]) == int(snapshot[25044]) + 2


class TestLatency(LaneTest):
    options = ("--latency", "200ms")

    def test_orders_of_every_protocol_take_that_long(self):
        standard = StandardSession(os.environ["FIX_OE"], new_name())
        for session in standard, BinanceSession(standard.address, "text"), BinanceSbeSession(standard.address, "sbe"):
            self.add_cleanup(session.connect().close)
            began, name = time.monotonic(), new_name()
            session.send("D", order(name) + [(60, sending_time())] * (session is standard))
            self.assert_has(session.read(PATIENCE), {35: "8", 11: name})
            assert time.monotonic() - began >= LATENCY
        session = sbe.SbeSession(os.environ["BASE_WS"])
        self.add_cleanup(session.socket.shutdown)
        began, _ = time.monotonic(), session.send("order.place", TERMS | {"price": low_price()})
        assert sbe.read(session.socket, PATIENCE).unwrap()[1].template != sbe.ERROR
        assert time.monotonic() - began >= LATENCY


class TestSbe(LaneTest):
    @pytest.fixture(autouse=True)
    def connect(self, open_lane):
        self.session = sbe.SbeSession(self.lane["ws"])
        self.add_cleanup(self.session.socket.shutdown)

    def call(self, method, params=None):
        sent = self.session.send(method, params)
        request_id, result = sbe.read(self.session.socket, PATIENCE).unwrap()
        assert request_id == sent
        return result

    def test_an_injected_error_is_an_error_response(self):
        self.rule(TIMEOUT | {"executed": True, "times": 2})
        error = self.call("order.place", TERMS | {"price": low_price()})
        headers = {"Accept": "application/sbe", "X-MBX-SBE": "3:5"}
        status, kind, body = rest(
            "POST", "order", sbe.signed(TERMS | {"price": low_price()}), self.lane["http"], headers
        )
        assert (status, kind) == (504, "application/sbe")
        for it in error, sbe.Message.of(body):
            assert (it.template, it.number("<h")) == (sbe.ERROR, -1007)
        reals = [it["real"]["body"]["status"] for it in self.record("response") if "real" in it]
        assert reals == ["NEW", "NEW"]

    def test_the_time_is_shifted_and_the_block_grows(self):
        self.rule({"on": "time", "do": "clock", "by": "1h"})
        self.rule({"on": "time", "do": "novelty"})
        body = rest("GET", "time", {}, self.lane["http"], {"Accept": "application/sbe", "X-MBX-SBE": "3:5"})[2]
        for result in self.call("time"), sbe.Message.of(body):
            assert (result.template, len(result.block), result.rest) == (sbe.SERVER_TIME, 16, b"")
            assert result.number("<q") / 1e6 == pytest.approx(time.time() + 3600, abs=600)

    def test_user_data_and_streams_lose_events(self):
        self.call("userDataStream.subscribe.signature", {})
        url = f"{self.lane['ws']}/sbe/ws/btcusdt@depth"
        stream = sbe.open_socket(url, header={"X-MBX-APIKEY": os.environ["KEY_ED"]})
        self.add_cleanup(stream.shutdown)
        stream.send('{"id":1,"method":"LIST_SUBSCRIPTIONS"}')
        assert "btcusdt@depth" in stream.recv()
        self.rule({"on": "user:outboundAccountPosition", "do": "drop"})
        rules = [self.rule({"on": it, "do": "drop", "times": 1}) for it in ("user:NEW", "stream:*@depth")]
        rest("POST", "order", sbe.signed(TERMS | {"price": low_price()}))
        assert all(admin("GET", f"faults/{it}/hits?wait={PATIENCE}") for it in rules)
        second = json.loads(rest("POST", "order", sbe.signed(TERMS | {"price": low_price()}))[2])
        report = sbe.read(self.session.socket, PATIENCE)
        assert (report.template, report.number("<q", 35)) == (sbe.EXECUTION_REPORT, second["orderId"])
        first_update, _ = struct.unpack_from("<qq", sbe.read(stream, PATIENCE).block, 8)
        [lost] = [it for it in self.record("event") if it["stream"] == "btcusdt@depth" and not it["delivered"]]
        assert first_update == lost["body"]["u"] + 1
