"""Runs the pairs bot of the guide on short sales: in a backtest, beside each day's report, and through a failover."""

import json
import runpy
import subprocess
from datetime import UTC, date, datetime
from decimal import ROUND_DOWN, Decimal

import ccxt
import pytest
from support.cluster import leader_of, three_nodes
from support.commands import run
from support.exchange import demo
from support.loopback import only_loopback
from support.manual import block
from support.paths import ROOT
from support.rest import Admin
from support.wait import until

PAGE = "docs/guides/short-sales.md"
BOT = runpy.run_path(str(ROOT / "clients/examples/pairs_bot.py"))
STOCKS = ["STK001", "STK002"]
HOUR_MS = 3_600_000
CASH = Decimal(10_000)
FEE_RATE = Decimal("0.36")


def test_the_backtest_closes_short_trades(terminal):
    command = block(PAGE, "sh", "backtest").replace(" -- ", " --json result.json -- ")
    terminal.run(command)
    result = json.loads((terminal.folder / "result.json").read_text())
    positions = sorted(Decimal(symbol["position"]) for symbol in result["symbols"])
    assert positions[0] < 0 < positions[1]
    assert result["trades"] >= 2
    assert not [warning for warning in result["warnings"] if "closed" in warning]


def trade(client, ledger):
    try:
        BOT["trade"](client, ledger)
    except ccxt.ExchangeError as error:
        assert "borrowed" in str(error), error


def short_stock(ledger):
    [symbol] = [symbol for symbol, position in ledger.positions.items() if position < 0]
    return symbol.split("/")[0]


def borrow_fee(admin, ledger, days):
    stock = short_stock(ledger)
    [listed] = [listed for listed in admin.call("GET", "instruments") if listed["symbol"] == stock]
    price = Decimal(listed["tradingDay"]["previous"]["closePrice"])
    fee = -ledger.positions[f"{stock}/USD"] * price * FEE_RATE * days / 360
    return fee.quantize(Decimal("1e-8"), ROUND_DOWN)


def test_a_week_with_a_recall_and_a_shortfall_equals_each_days_report(binary, tmp_path):
    options = ["--stocks", "--short-sales", "--market", "generated", "--lockstep", "--own-clock", "--seed", "1"]
    options += ["--funds", f"USD={CASH}"]
    options += ["--symbols", ",".join(STOCKS), "--set", "report.enabled=true", "--set", "server.rate_limits=false"]
    data = tmp_path / "data"
    with demo(binary, data, *options) as exchange, only_loopback():
        env = exchange.env
        admin = Admin.of_demo(env)
        client = BOT["connect"](env["BASE_HTTP"], env["KEY_A"], env["SECRET_A"])
        client.enableRateLimit = False
        ledger = BOT["Ledger"]()
        for stock in STOCKS:
            admin.call("PUT", f"instruments/{stock}/lending", {"borrowFee": str(FEE_RATE)})
        days = [date(2025, 1, day) for day in [2, 3, 6, 7, 8]]
        # The exchange of the shipped calendar is open on January 9, 2025.
        next_days = [*days[1:], date(2025, 1, 9)]
        expected = {}
        fees = Decimal(0)
        for day, next_day in zip(days, next_days, strict=True):
            midnight = int(datetime(day.year, day.month, day.day, tzinfo=UTC).timestamp()) * 1000
            for hour in range(15, 21):
                admin.call("POST", "clock", {"action": "run", "until": midnight + hour * HOUR_MS})
                trade(client, ledger)
                ledger.update(client)
                if (day, hour) == (days[1], 17):
                    recalled = short_stock(ledger)
                    admin.call("POST", f"instruments/{recalled}/recall", {})
                    ledger.update(client)
                    assert ledger.positions[f"{recalled}/USD"] == 0
            rates = {"maintenanceLong": "1", "maintenanceShort": "1"} if day == days[2] else {"maintenanceLong": "0"}
            admin.call("PUT", "margin", rates)
            admin.call("POST", "clock", {"action": "run", "until": midnight + 22 * HOUR_MS})
            ledger.update(client)
            fee = borrow_fee(admin, ledger, (next_day - day).days)
            fees += fee
            balances = {symbol.split("/")[0]: position for symbol, position in ledger.positions.items()}
            expected[day] = (fee, balances | {"USD": CASH + ledger.cash - fees})

        def report(day):
            flags = ["--account=demo-a", "--json", "--data", data]
            # While the database catches up, the standard error says so.
            return json.loads(subprocess.check_output([binary, "report", "day", day.isoformat(), *flags], timeout=60))

        until(lambda: report(days[-1])["performance"].get("borrowFees", "0").strip("0."), "the last day's report")
        for day, (fee, balances) in expected.items():
            performance = report(day)["performance"]
            assert Decimal(performance["borrowFees"]) == fee, day
            assert {asset: Decimal(net) for asset, net in performance["netBalances"].items()} == balances, day
            assert Decimal(performance["transfers"]) == 0 or day == days[0]
            assert performance["marginCalls"] == (day == days[2]), day
            assert performance["buyIns"] == (day in [days[1], days[3]]), day


CLUSTER = """
admin.generate_token = true

[[instrument]]
symbols = ["STK001", "STK002"]
quote = "USD"
reference_price = "50"
lot_size = { min_qty = 1, max_qty = 1000000, step_size = 1 }
price_filter = { min_price = "0.01", max_price = "100000", tick_size = "0.01" }
generated = true

[fees]
asset = "quote"

[[account]]
name = "alice"
short_sales = true
balances = { USD = "100000" }
key = [{ key = "alice", kind = "hmac", secret = "a secret of this test" }]
"""


def test_the_positions_outlast_a_killed_leader(binary, tmp_path):
    with three_nodes(binary, tmp_path, CLUSTER) as nodes, only_loopback():
        first = leader_of(nodes)
        client = BOT["connect"](first.env["BASE_HTTP"], "alice", "a secret of this test")
        until(lambda: all(client.fetch_order_book(symbol)["asks"] for symbol in BOT["SYMBOLS"]), "the books")
        ledger = BOT["Ledger"]()
        BOT["trade"](client, ledger)
        ledger.update(client)
        before = dict(ledger.positions)
        short = short_stock(ledger)

        first.kill()
        second = leader_of(nodes)
        client = BOT["connect"](second.env["BASE_HTTP"], "alice", "a secret of this test")
        for stock in STOCKS:
            steps = {"client": client}
            exec(block(PAGE, "python").replace("STK001", stock), steps)
            assert steps["position"] == before[f"{stock}/USD"]

        steer = block(PAGE, "sh", "steer").replace("STK001", short).replace("outcry", str(binary))
        for line in steer.splitlines():
            run(*line.split(), "--data", second.data)
        until(lambda: ledger.update(client) or ledger.positions[f"{short}/USD"] == 0, "the buy-in")
        with pytest.raises(ccxt.ExchangeError, match="-2010"):
            client.create_order(f"{short}/USD", "market", "sell", 1)
        first.start()
