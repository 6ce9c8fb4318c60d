"""A week on three nodes, with a holiday, an edit each night and a killed leader. A broker's QuickFIX session changes
its stops, and its own record is compared with the report of each day."""

import json
import subprocess
from collections import Counter
from datetime import UTC, datetime, timedelta
from decimal import Decimal

from connections import new_id
from fix_messages import ExecType, Side, TimeInForce
from quickfix_client import Client
from support.cluster import leader_of, three_nodes, together
from support.rest import Admin, Rest
from support.wait import away_from_midnight, until

SECONDS_MAX = 400
STOP = "3"
# The closing price of each day. The third date of the week is a holiday.
CLOSES = {0: "20.40", 1: "19.70", 3: "21.10", 4: "20.80", 5: "22.00"}
CONFIGURATION = """
admin.generate_token = true
report.enabled = true
server.stop_notice_ms = 0
fees = {{ maker = "0.01%", taker = "0.0{night}%", asset = "quote" }}
[[instrument]]
symbols = ["ACME"]
quote = "USD"
reference_price = "20"
lot_size = {{ min_qty = 1, max_qty = {night}000, step_size = 1 }}
[instrument.calendar]
trading_days = true
daily_price_limit = "0.2{night}"
holidays = ["{holiday}"]
entries = [
    {{ days = "mon-sun", time = "00:00:00", status = "TRADING" }},
    {{ days = "mon-sun", time = "23:59:59", status = "CLOSED" }},
]
[[account]]
name = "broker"
balances = {{ USD = "1000000", ACME = "10000" }}
key = [{{ key = "broker", kind = "hmac", generate_secret = true }}]
[[account]]
name = "others"
balances = {{ USD = "1000000", ACME = "10000" }}
key = [{{ key = "others", kind = "hmac", generate_secret = true }}]
"""


def admin(nodes, method, path, body=None):
    return Admin.of_demo(leader_of(nodes).env).call(method, path, body)


def other_order(nodes, side, quantity, price):
    order = dict(symbol="ACME", type="LIMIT", side=side, quantity=quantity, price=price, timeInForce="DAY")
    Rest.of_demo(leader_of(nodes).env, "B").call("POST", "/api/v3/order", **order)


def trade_at(nodes, price):
    other_order(nodes, "BUY", 1, price)
    other_order(nodes, "SELL", 1, price)


def trade_a_day(nodes, broker, day, close, kills_leader):
    trade_at(nodes, close + 1)
    order = dict(Symbol="ACME", Side=Side.SELL, OrderQty=10, OrdType=STOP, Account="C 7")
    first, second = new_id(), new_id()
    broker.request("NewOrderSingle", ClOrdID=first, StopPx=close - 1, TimeInForce=TimeInForce.GTC, **order)
    broker.take("ExecutionReport", ClOrdID=first).expect(ExecType=ExecType.NEW, TimeInForce=TimeInForce.GTC)
    expiry = dict(TimeInForce=TimeInForce.GTD, ExpireDate=f"{day:%Y%m%d}", Account="C 8")
    new_stop = close + Decimal("0.5")
    broker.request("OrderCancelReplaceRequest", ClOrdID=second, OrigClOrdID=first, StopPx=new_stop, **order | expiry)
    changed = broker.take("ExecutionReport", ClOrdID=second)
    changed.expect(ExecType=ExecType.REPLACED, **expiry)
    assert Decimal(changed["StopPx"]) == new_stop
    if kills_leader:
        broker.log_out()
        leader = leader_of(nodes)
        leader.kill()
    # The new stop price is reached, and the old one is not.
    other_order(nodes, "BUY", 10, close)
    trade_at(nodes, new_stop)
    if kills_leader:
        broker.log_on()
        leader.start()
    assert Decimal(broker.take("ExecutionReport", ClOrdID=second, ExecType=ExecType.TRADE)["LastPx"]) == close


def performance(binary, node, day):
    command = [binary, "report", "day", str(day), "--json", "--account", "broker", "--data", node.data]
    report = json.loads(subprocess.run(command, stdout=subprocess.PIPE, check=False).stdout or "{}")
    symbols = report.get("symbols")
    return symbols and all(symbol["hasEnded"] for symbol in symbols) and report["performance"]


def own_value(broker, price):
    balances = Counter(USD=1_000_000, ACME=10_000)
    for fill in broker.received.all("ExecutionReport", ExecType=ExecType.TRADE):
        shares = Decimal(fill["LastQty"])
        balances.update(ACME=-shares, USD=shares * Decimal(fill["LastPx"]) - Decimal(fill["Commission"]))
    return balances["USD"] + balances["ACME"] * price


def edit_and_restart(nodes, broker, file, text):
    broker.log_out()
    together(lambda node: (node.process.terminate(), node.process.wait(), node.kill()), nodes)
    file.write_text(file.read_text().partition("\n")[0] + "\n" + text)
    together(lambda node: node.start(), nodes)
    broker.log_on()


def test_the_brokers_record_equals_each_day_and_the_days_equal_the_week(binary, tmp_path):
    away_from_midnight(SECONDS_MAX)
    today = datetime.now(UTC).date()
    files = [CONFIGURATION.format(night=night, holiday=today + timedelta(days=2)) for night in range(1, 7)]
    with three_nodes(binary, tmp_path, files[0]) as nodes:
        env = nodes[0].env
        others = [node.env["FIX_OE"] for node in nodes[1:]]
        with Client(env["FIX_OE"], env["KEY_A"], env["SECRET_A"], other_addresses=others) as broker:
            broker.log_on()
            # A stock has no value before its first trade.
            values = [own_value(broker, Decimal(CLOSES[0]) + 1)]
            profits = []
            for night, (offset, close) in enumerate(CLOSES.items(), 1):
                day = today + timedelta(days=offset)
                if offset:
                    admin(nodes, "PUT", "instruments/ACME/status", {"status": "TRADING"})
                trade_a_day(nodes, broker, day, Decimal(close), kills_leader=offset == 3)
                assert admin(nodes, "POST", "end-of-day", {}) | {"nextDate": ""} == {
                    "date": str(day),
                    "hadBegun": True,
                    "nextDate": "",
                }
                values.append(own_value(broker, Decimal(close)))
                for node in nodes:
                    report = until(lambda node=node, day=day: performance(binary, node, day), f"the report of {day}")
                    assert [Decimal(report[name]) for name in ["startValue", "endValue"]] == values[-2:]
                profits.append(Decimal(report["profit"]))
                edit_and_restart(nodes, broker, tmp_path / "outcry.toml", files[night])
                limit = f"0.2{night + 1}"
                until(
                    lambda limit=limit: admin(nodes, "GET", "instruments/ACME/calendar")["dailyPriceLimit"] == limit,
                    "the edit",
                )
            assert sum(profits) == values[-1] - values[0]
            week = admin(nodes, "GET", "accounts/broker/performance")
            assert Decimal(week["profit"]) == sum(profits)
            assert not admin(nodes, "POST", "end-of-day", {})["hadBegun"]
            assert not broker.sent.all("Reject")
