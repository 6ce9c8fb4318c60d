"""Short positions in the result of a backtest, in its page, and in the history database."""

import json
import re
import subprocess
from datetime import date, datetime, timedelta
from decimal import Decimal
from pathlib import Path
from typing import Any

import pytest
from support.lockstep import Backtest, Rejected, backtest

DAYS = [day for day in (date(2024, 3, 11) + timedelta(days=number) for number in range(12)) if day.weekday() < 5]
SHORT = ["--stocks", "--short-sales", "--funds", "USD=10000"]


def write(folder: Path, prices: list[int], **columns: list[Any]) -> Path:
    rows = zip(DAYS, prices, *columns.values(), strict=True)
    lines = [",".join(map(str, [day, *[price] * 4, 9_000_000, *more])) for day, price, *more in rows]
    path = folder / "ACME.csv"
    path.write_text("\n".join([",".join(["Date,Open,High,Low,Close,Volume", *columns]), *lines]))
    return path


def time_ms(day: int, hour: int) -> int:
    return int(datetime.fromisoformat(f"{DAYS[day]}T{hour}:00+00:00").timestamp() * 1000)


def admin(test: Backtest, method: str, route: str, **body: Any) -> Any:
    headers = {"Authorization": f"Bearer {test.token}"}
    return test.request(method, f"/admin/v1/{route}", headers, json.dumps(body).encode() if body else None)


def net_balances(test: Backtest) -> dict[str, Decimal]:
    rows = admin(test, "GET", "accounts/demo-a")["balances"]
    nets = {row["asset"]: Decimal(row["free"]) + Decimal(row["locked"]) for row in rows}
    for row in rows:
        nets[row["asset"]] -= Decimal(row["borrowed"])
    return {asset: net for asset, net in nets.items() if net}


def report(binary: Path, data: Path, *arguments: str) -> str:
    command = [binary, "report", *arguments, "--data", data]
    return subprocess.run(command, stdout=subprocess.PIPE, text=True, check=True).stdout


def day_report(binary: Path, data: Path, day: int) -> Any:
    return json.loads(report(binary, data, "day", str(DAYS[day]), "--json", "--account", "demo-a"))


def test_each_days_report_has_the_bots_balances_through_fees_a_recall_and_a_margin_call(binary, tmp_path):
    path = write(tmp_path, [50, 50, 48, 48, 48, 90, 90, 90, 90, 90])
    data = tmp_path / "data"
    page = tmp_path / "page.html"
    flags = ["--fee", "0.1%", "--data", data, "--set", "report.enabled=true", "--report", page]
    evenings = []
    with backtest(binary, path, *SHORT, *flags) as test:
        admin(test, "PUT", "instruments/ACMEUSD/lending", borrowFee="0.36")
        for day in range(8):
            test.run(time_ms(day, 17))
            if day == 0:
                test.order("ACMEUSD", 10)
            elif day == 1:
                test.order("ACMEUSD", -360)
            elif day == 3:
                admin(test, "POST", "instruments/ACMEUSD/recall", quantity="50")
            test.run(time_ms(day, 23))
            evenings.append(net_balances(test))
        result = test.finish()

    days = [day_report(binary, data, day)["performance"] for day in range(8)]
    assert [{asset: Decimal(net) for asset, net in day["netBalances"].items()} for day in days] == evenings
    positions = [sum(Decimal(symbol["position"]) for symbol in day["symbols"]) for day in days]
    assert positions == [10, -350, -350, -300, -300, -300, 0, 0]
    # A day costs 0.1 % of the short value, and a Friday three days.
    assert [Decimal(day["borrowFees"]) for day in days] == list(map(Decimal, "0 17.5 16.8 14.4 43.2 27 0 0".split()))
    assert [day["buyIns"] for day in days] == [0, 0, 0, 1, 0, 0, 1, 0]
    assert [day["marginCalls"] for day in days] == [0, 0, 0, 0, 0, 1, 1, 1]
    for name in ["profit", "fees", "borrowFees", "trades", "buyIns"]:
        assert sum(Decimal(day[name]) for day in days) == Decimal(result[name]), name
    assert "after a recall" in report(binary, data, "day", str(DAYS[3]))
    assert "43.2 USD for 300 ACMEUSD, 3 days" in report(binary, data, "day", str(DAYS[4]))

    assert (result["trades"], result["wins"], Decimal(result["transfers"])) == (3, 1, 0)
    assert abs(sum(Decimal(trade["profit"]) for trade in result["tradeList"]) - Decimal(result["profit"])) < 1e-6
    assert Decimal(result["return"]) < -1
    assert {fill.get("buyIn") for fill in result["fillList"]} == {None, "RECALL", "MARGIN_CALL"}
    assert re.search(r"margin calls.* 2 buy-ins, first in ACMEUSD at 2024-03-14", " ".join(result["warnings"]))
    assert "2 buy-ins" in page.read_text()


@pytest.mark.parametrize(
    ("before", "quantity", "opening", "filled", "status"),
    [
        (0, 10, 27, 10, "FILLED"),
        # It uses nearly all the cash at the close of 20.
        (0, 490, 20, 490, "FILLED"),
        (0, 490, 27, 366, "EXPIRED"),
        # A cover borrows the cash that it lacks.
        (-500, 500, 150, 500, "FILLED"),
    ],
)
def test_a_market_buy_gets_any_open_as_far_as_the_cash_allows(
    binary, tmp_path, before, quantity, opening, filled, status
):
    path = write(tmp_path, [20] * 2 + [opening] * 8)
    data = tmp_path / "data"
    flags = ["--fee", "0%,1%", "--data", data, "--set", "report.enabled=true"]
    account = SHORT if before else ["--stocks", "--funds", "USD=10000"]
    with backtest(binary, path, *account, *flags) as test:
        test.run(time_ms(1, 17))
        if before:
            test.order("ACMEUSD", before)
        test.run(time_ms(2, 13) + 5 * 60_000)
        query = {"symbol": "ACMEUSD", "orderId": test.order("ACMEUSD", quantity)["orderId"]}
        test.run(time_ms(2, 17))
        assert test.signed("GET", "/api/v3/order", **query)["status"] == status
        [trade] = test.signed("GET", "/api/v3/myTrades", **query)
        result = test.finish()
    figures = [Decimal(trade[name]) for name in ["qty", "price", "commission"]]
    assert (figures, trade["isMaker"]) == ([filled, opening, Decimal(filled * opening) / 100], False)
    # The move over night is no slippage.
    assert Decimal(day_report(binary, data, 2)["performance"]["slippage"]) == 0
    assert before or Decimal(result["slippage"]) == 0


def test_a_database_that_begins_at_a_snapshot_has_the_debts(binary, tmp_path):
    data = tmp_path / "data"
    settings = ["log.segment_bytes=65536", "limits.snapshots_kept=1", "limits.retention_bytes_max=1"]
    flags = ["--data", data, *(f"--set={setting}" for setting in settings)]
    with backtest(binary, write(tmp_path, list(range(50, 60))), *SHORT, *flags) as test:
        test.run(time_ms(0, 17))
        test.order("ACMEUSD", -100)
        # These fill the first segment of the log, so that retention removes it.
        for _ in range(400):
            test.order("ACMEUSD", 1, type="LIMIT", timeInForce="IOC", price="49")
        test.finish()
    # A backtest keeps its whole log, but the final snapshot of a simulation applies retention.
    subprocess.run([binary, "simulate", "--commands", "1", *flags], check=True)
    subprocess.run([binary, "run", "report", "--data", data], check=True)
    assert int(report(binary, data, "--csv", "--sql", "SELECT first_sequence FROM progress").split()[1]) > 1
    loans = report(binary, data, "--csv", "--sql", "SELECT account, asset, borrowed FROM loans")
    assert loans.split()[1:] == ["demo-a,ACME,100.00000000"]
    day = report(binary, data, "--csv", "--sql", "SELECT day FROM trading_days WHERE is_current").split()[1]
    performance = json.loads(report(binary, data, "day", day, "--json", "--account", "demo-a"))["performance"]
    assert Decimal(performance["netBalances"]["ACME"]) == -100


def test_a_short_sellers_gain_from_a_split_that_is_not_adjusted_is_named(binary, tmp_path):
    path = write(tmp_path, [50] * 5 + [25] * 5, split=[1] * 5 + [2] + [1] * 4)
    with backtest(binary, path, *SHORT, "--no-adjust") as test:
        test.run(time_ms(1, 17))
        test.order("ACMEUSD", -100)
        warnings = " ".join(test.finish()["warnings"])
    assert "was short 100 ACME across it, which made +2,500.00 USD that are probably not real" in warnings


def test_a_marked_sale_of_deposited_shares_is_closed_on_a_later_day(binary, tmp_path):
    data = tmp_path / "data"
    flags = ["--stocks", "--funds", "ACME=1000,USD=1", "--fee", "0"]
    path = write(tmp_path, [50] * 2 + [45] * 8)
    with backtest(binary, path, *flags, "--data", data, "--set", "report.enabled=true") as test:
        test.run(time_ms(0, 17))
        test.order("ACMEUSD", -100, shortSale="SHORT")
        test.run(time_ms(2, 17))
        test.order("ACMEUSD", 100)
        result = test.finish()
    figures = [*(day_report(binary, data, day)["performance"] for day in range(3)), result]
    assert [Decimal(each["symbols"][0]["position"]) for each in figures] == [-100, -100, 0, 0]
    assert [(each["trades"], each["wins"]) for each in figures] == [(0, 0), (0, 0), (1, 1), (1, 1)]
    assert "borrowFees" not in result


@pytest.mark.parametrize("first, second", [("SHORT", "SHORT"), ("SHORT", None), (None, "SHORT"), (None, None)])
@pytest.mark.parametrize("quantity, position", [(10, 30), (100, -60)])
def test_a_short_sellers_position_is_its_balance_less_its_debt(binary, tmp_path, first, second, quantity, position):
    data = tmp_path / "data"
    flags = ["--stocks", "--short-sales", "--funds", "ACME=100,USD=10000", "--set", "report.enabled=true"]
    with backtest(binary, write(tmp_path, [50] * 2 + [45] * 8), *flags, "--data", data) as test:
        for day, sold, mark in [(0, 60, first), (2, quantity, second)]:
            test.run(time_ms(day, 17))
            test.order("ACMEUSD", -sold, **({"shortSale": mark} if mark else {}))
        result = test.finish()
    figures = [*(day_report(binary, data, day)["performance"] for day in range(4)), result]
    assert [Decimal(each["symbols"][0]["position"]) for each in figures] == [40, 40, *[position] * 3]


@pytest.mark.parametrize("opening", [90, 92])
def test_a_buy_in_gets_the_open_even_above_the_limit_of_its_auction_order(binary, tmp_path, opening):
    candles = [(50, 50), (50, 70), (opening, 60), *[(60, 60)] * 3]
    days = zip(DAYS, candles, strict=False)
    rows = [f"{day},{first},{max(first, last)},{min(first, last)},{last},9000000" for day, (first, last) in days]
    path = tmp_path / "ACME.csv"
    path.write_text("\n".join(["Date,Open,High,Low,Close,Volume", *rows]))
    with backtest(binary, path, *SHORT) as test:
        test.run(time_ms(0, 17))
        test.order("ACMEUSD", -300)
        result = test.finish()
    [buy_in] = [fill for fill in result["fillList"] if fill.get("buyIn")]
    assert abs(Decimal(buy_in["price"]) - opening) < Decimal("0.1")


@pytest.mark.parametrize("terms", [{}, {"type": "LIMIT", "timeInForce": "IOC", "price": "57"}])
def test_an_immediate_order_closes_a_losing_position_beside_a_stop_and_a_limit_order(binary, tmp_path, terms):
    with backtest(binary, write(tmp_path, [50] * 2 + [56] * 8), *SHORT) as test:
        test.run(time_ms(1, 17))
        test.order("ACMEUSD", -350)
        test.order("ACMEUSD", 350, type="STOP_LOSS", stopPrice="60")
        test.order("ACMEUSD", 350, type="LIMIT", timeInForce="GTC", price="40")
        test.run(time_ms(2, 17))
        test.order("ACMEUSD", 350, **terms)
        assert "ACME" not in net_balances(test)
        test.finish()


def test_a_stock_of_another_market_is_covered_exactly(binary, tmp_path):
    flags = ["--hours", "America/New_York,09:30-16:00", "--short-sales", "--funds", "USD=10000"]
    with backtest(binary, write(tmp_path, [50] * 10), *flags) as test:
        test.run(time_ms(1, 17))
        test.order("ACMEUSD", -100)
        test.order("ACMEUSD", 100)
        assert "ACME" not in net_balances(test)
        test.finish()


def test_the_advice_for_a_recorded_stock_names_the_flag(binary, tmp_path):
    with backtest(binary, write(tmp_path, [50] * 10), "--stocks") as test:
        test.run(time_ms(1, 17))
        with pytest.raises(Rejected):
            test.order("ACMEUSD", -100)
        assert "start with --short-sales" in " ".join(test.finish()["warnings"])


def test_the_flag_gives_a_recorded_stock_a_borrow_fee(binary, tmp_path):
    with backtest(binary, write(tmp_path, [50] * 10), *SHORT, "--borrow-fee", "360%") as test:
        test.run(time_ms(0, 17))
        test.order("ACMEUSD", -100)
        test.run(time_ms(2, 17))
        test.order("ACMEUSD", 100)
        assert Decimal(test.finish()["borrowFees"]) == 100


@pytest.mark.parametrize("terms, fee", [('borrow_fee = "360%"', "1%"), ("borrowable = 5000", "360%")])
def test_a_stock_without_a_calendar_pays_at_midnight_and_gets_a_warning(binary, tmp_path, terms, fee):
    config = tmp_path / "stock.toml"
    config.write_text(f'[[instrument]]\nsymbols = ["ACME"]\nquote = "USD"\n{terms}\n')
    flags = ["--config", config, "--borrow-fee", fee]
    with backtest(binary, write(tmp_path, [50] * 2 + [55] * 8), *SHORT, *flags) as test:
        test.run(time_ms(1, 17))
        test.order("ACME", -100)
        test.run(time_ms(2, 17))
        test.order("ACME", 100)
        result = test.finish()
    assert Decimal(result["borrowFees"]) == 50
    assert "ACME trades at all hours" in " ".join(result["warnings"])


@pytest.mark.parametrize("has_pair", [False, True])
def test_a_day_without_an_accepted_order_is_a_trading_day_too(binary, tmp_path, has_pair):
    data = tmp_path / "data"
    config = tmp_path / "pair.toml"
    config.write_text('[[instrument]]\nsymbol = "LTCUSD"\nbase = "LTC"\nquote = "USD"\n')
    flags = ["--data", data, "--set", "report.enabled=true", *(["--config", config] if has_pair else [])]
    with backtest(binary, write(tmp_path, [50] * 10), *SHORT, *flags) as test:
        test.run(time_ms(0, 17))
        test.order("ACMEUSD", -100)
        test.run(time_ms(1, 17))
        with pytest.raises(Rejected):
            test.order("ACMEUSD", -10_000)
        test.finish()
    text = report(binary, data, "day", str(DAYS[1]), "--account", "demo-a")
    assert text.startswith(f"{DAYS[1]}, trading day ended")
    assert "The account had no accepted orders." in text
    assert re.search(r"Rejected orders +1\n", text)
    for shown in [text, report(binary, data, "day", str(DAYS[1]))]:
        assert "the equity would not cover the initial margin" in shown
    # All symbols count for an account that has never had an order, and the days of a pair are in UTC.
    unused = report(binary, data, "day", str(DAYS[1]), "--account", "demo-b")
    assert unused.startswith(f"{DAYS[1]} UTC" if has_pair else f"{DAYS[1]}, trading day ended")
