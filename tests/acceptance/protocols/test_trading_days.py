"""A broker's QuickFIX session trades through three days on three nodes, which fail around two of the closes."""

import json
import subprocess
from collections import Counter
from datetime import UTC, date, datetime, timedelta
from decimal import Decimal

import pytest
from connections import new_id
from fix_messages import ExecType, MDEntryType, OrdType, Side, TimeInForce
from quickfix_client import Client
from support.cluster import leader_of, three_nodes, together
from support.rest import Admin, Rest
from support.wait import away_from_midnight, until

SECONDS_MAX = 300
OPENING_BALANCES = {"USD": 1_000_000, "ACME": 10_000}
CONFIGURATION = """
admin.generate_token = true
report.enabled = true
server.stop_notice_ms = 0
fix.market_data = "127.0.0.1:0"
fees = { maker = "0.01%", taker = "0.03%", asset = "quote" }
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "20"
price_filter = { min_price = "0.01", max_price = "100000", tick_size = "0.01" }
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
[[account]]
name = "broker"
balances = { USD = "1000000", ACME = "10000" }
key = [{ key = "broker", kind = "hmac", generate_secret = true }]
[[account]]
name = "others"
balances = { USD = "1000000", ACME = "10000" }
key = [{ key = "others", kind = "hmac", generate_secret = true }]
"""


@pytest.fixture
def nodes(binary, tmp_path):
    away_from_midnight(SECONDS_MAX)
    with three_nodes(binary, tmp_path, CONFIGURATION) as nodes:
        yield nodes


class Market:
    def __init__(self, binary, nodes, broker):
        self.binary, self.nodes, self.broker = binary, nodes, broker
        self.balances = Counter(OPENING_BALANCES)
        self.booked = 0

    @property
    def env(self):
        return leader_of(self.nodes).env

    def admin(self, method, path, **body):
        return Admin.of_demo(self.env).call(method, path, None if method in ("GET", "DELETE") else body)

    def phase(self, name):
        self.admin("PUT", "instruments/ACME/phase", phase=name)

    def set_close(self, moment):
        times = ["00:00:00", f"{moment - timedelta(seconds=1):%T}", f"{moment:%T}"]
        changes = zip(times, ["TRADING", "CLOSING_AUCTION", "CLOSED"], strict=True)
        entries = [{"days": "mon-sun", "time": at, "status": status} for at, status in changes]
        self.admin("PUT", "instruments/ACME/calendar", entries=entries, tradingDays=True, dailyPriceLimit="0.1")

    def order(self, side, quantity, price, time_in_force=None, result=ExecType.NEW, **fields):
        """An order of the broker. Returns its first report."""
        fields |= dict(OrdType=OrdType.LIMIT, Price=price) if price else dict(OrdType=OrdType.MARKET)
        fields |= dict(TimeInForce=time_in_force) if time_in_force else {}
        name = f"A.1:2/{new_id()}"[:36]
        fields |= dict(ClOrdID=name, Symbol="ACME", Side=side, OrderQty=quantity, Account="C 7")
        self.broker.request("NewOrderSingle", **fields)
        report = self.broker.take("ExecutionReport", ClOrdID=name)
        report.expect(ExecType=result, Side=side)
        return report

    def other(self, side, quantity, price, time_in_force="DAY"):
        order = dict(symbol="ACME", type="LIMIT", side=side, quantity=quantity, price=price, timeInForce=time_in_force)
        placed = Rest.of_demo(self.env, "B").call("POST", "/api/v3/order", **order)
        assert (placed["timeInForce"], placed["validity"]) == ("GTC", time_in_force)

    def expires(self, *orders):
        for order in orders:
            self.broker.take("ExecutionReport", ClOrdID=order["ClOrdID"], ExecType=ExecType.EXPIRED)

    def report(self, node, day):
        command = [self.binary, "report", "day", str(day), "--json", "--data", node.data]
        report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout or "{}")
        return any(symbol["hasEnded"] for symbol in report.get("symbols", [])) and report

    def check_day(self, day, open_price, close_price):
        """Compares what the broker has been told since the day before with each node's report."""
        self.broker.ping()
        reports = self.broker.received.all("ExecutionReport")[self.booked :]
        self.booked += len(reports)
        assert {report["Account"] for report in reports} == {"C 7"}
        counts = Counter(report["ExecType"] for report in reports)
        totals = {"bought": Counter(), "sold": Counter()}
        fees = 0
        for fill in (report for report in reports if report.has(ExecType=ExecType.TRADE)):
            shares, sign = Decimal(fill["LastQty"]), 1 if fill["Side"] == Side.BUY else -1
            cash, fee = shares * Decimal(fill["LastPx"]), Decimal(fill["Commission"])
            totals["bought" if sign > 0 else "sold"].update(quantity=shares, quoteQuantity=cash)
            self.balances.update(ACME=sign * shares, USD=-sign * cash - fee)
            fees += fee
        for node in self.nodes:
            report = until(lambda node=node: self.report(node, day), f"the report of {day}")
            prices = [Decimal(report["symbols"][0][name]) for name in ["openPrice", "closePrice"]]
            assert prices == [Decimal(open_price), Decimal(close_price)]
            row = next(row for row in report["accounts"] if row["account"] == "broker")
            assert (row["orders"], row["fills"]) == (counts[ExecType.NEW], counts[ExecType.TRADE])
            for side, total in totals.items():
                assert all(Decimal(row[side][name]) == total[name] for name in ["quantity", "quoteQuantity"])
            assert (
                sum(Decimal(row[side][name]) for side in totals for name in ["commission", "commissionQuote"]) == fees
            )
        rest = Rest.of_demo(self.env, "A")
        balances = rest.call("GET", "/api/v3/account")["balances"]
        assert {row["asset"]: Decimal(row["free"]) + Decimal(row["locked"]) for row in balances} == self.balances
        leaves = {report["ClOrdID"]: report["LeavesQty"] for report in self.broker.received.all("ExecutionReport")}
        still_open = {order["clientOrderId"] for order in rest.call("GET", "/api/v3/openOrders")}
        assert still_open == {name for name, quantity in leaves.items() if Decimal(quantity)}
        state = Rest(self.env["BASE_HTTP"]).call("GET", "/api/v3/auction", symbol="ACME")["tradingDay"]
        assert date.fromisoformat(state["date"]) == day + timedelta(days=1)
        assert Decimal(state["previous"]["closePrice"]) == Decimal(state["referencePrice"]) == Decimal(close_price)


def all_nodes_are_down_over_the_close(market, today):
    market.set_close(datetime.now(UTC).replace(hour=23, minute=59, second=59))
    day_order = market.order(Side.BUY, 100, "20.10")
    day_order.expect(TimeInForce=TimeInForce.DAY)
    market.other("SELL", 60, "20")
    market.order(Side.SELL_SHORT, 30, None, TimeInForce.AT_CLOSE)
    market.other("BUY", 40, "20.30", "CLS")
    until_tomorrow = market.order(Side.BUY, 5, "19", TimeInForce.GTD, ExpireDate=f"{today + timedelta(days=1):%Y%m%d}")
    close = datetime.now(UTC) + timedelta(seconds=10)
    market.set_close(close)
    together(lambda node: node.kill(), market.nodes)
    market.broker.wait_until_disconnected()
    assert not market.broker.received.all("ExecutionReport", ExecType=ExecType.EXPIRED)
    until(lambda: datetime.now(UTC) > close, "the close")
    together(lambda node: node.start(), market.nodes)
    market.broker.log_on()
    market.expires(day_order)
    market.check_day(today, "20.10", "20.30")
    return until_tomorrow


def the_leader_dies_in_the_closing_auction(market, today, until_today):
    market.phase("OPENING_AUCTION")
    at_opening = market.order(Side.SELL, 50, "20.50", TimeInForce.AT_OPENING)
    market.other("BUY", 20, "20.50", "OPG")
    market.phase("TRADING")
    market.expires(at_opening)
    assert "opening" in market.order(Side.SELL, 1, "21", TimeInForce.AT_OPENING, ExecType.REJECTED)["Text"]
    market.order(Side.SELL, 1, "22.34", result=ExecType.REJECTED)
    market.order(Side.SELL, 7, "22.33", TimeInForce.GTC)
    market.phase("CLOSING_AUCTION")
    at_close = market.order(Side.BUY, 80, "20.80", TimeInForce.AT_CLOSE)
    market.broker.log_out()
    leader = leader_of(market.nodes)
    leader.kill()
    market.other("SELL", 70, "20.80")
    market.admin("POST", "end-of-day")
    market.broker.log_on()
    market.expires(until_today, at_close)
    leader.start()
    market.check_day(today, "20.50", "20.80")


def a_halt_outlasts_the_opening(market, today):
    broker = market.broker
    broker.send("SecurityStatusRequest", SecurityStatusReqID="s", Symbol="ACME", SubscriptionRequestType=1)
    broker.send("TradingSessionStatusRequest", TradSesReqID="m", SubscriptionRequestType=1)
    broker.take("TradingSessionStatus", TradSesStatus=3)
    market.admin("PUT", "instruments/ACME/status", status="HALT")
    broker.take("SecurityStatus", SecurityTradingStatus=2)
    market.phase("TRADING")
    market.order(Side.BUY, 1, "20", result=ExecType.REJECTED)
    market.admin("DELETE", "instruments/ACME/halt")
    broker.take("SecurityStatus", SecurityTradingStatus=21)
    market.other("BUY", 7, "22.33")
    market.phase("TRADING")
    broker.take("TradingSessionStatus", TradSesStatus=2)
    day_order = market.order(Side.BUY, 10, "22", TimeInForce.DAY)
    market.other("SELL", 4, "22")
    market.admin("POST", "end-of-day")
    market.expires(day_order)
    market.check_day(today, "22.33", "22")


def check_official_prices(env):
    with Client(env["FIX_MD"], env["KEY_A"], env["SECRET_A"]) as reader:
        reader.log_on()
        types = [{"MDEntryType": MDEntryType.OPEN}, {"MDEntryType": MDEntryType.CLOSE}]
        request = dict(MDReqID="p", SubscriptionRequestType=0, MarketDepth=0, NoMDEntryTypes=types)
        reader.send("MarketDataRequest", NoRelatedSym=[{"Symbol": "ACME"}], **request)
        assert [Decimal(price) for price in reader.take("MarketDataSnapshot").all("MDEntryPx")] == [
            Decimal("22.33"),
            22,
        ]


def test_the_brokers_record_equals_each_days_report(binary, nodes):
    env, today = nodes[0].env, datetime.now(UTC).date()
    others = [node.env["FIX_OE"] for node in nodes[1:]]
    with Client(env["FIX_OE"], env["KEY_A"], env["SECRET_A"], other_addresses=others) as broker:
        broker.log_on()
        market = Market(binary, nodes, broker)
        dated_order = all_nodes_are_down_over_the_close(market, today)
        the_leader_dies_in_the_closing_auction(market, today + timedelta(days=1), dated_order)
        a_halt_outlasts_the_opening(market, today + timedelta(days=2))
        check_official_prices(market.env)
        assert not broker.sent.all("Reject")
