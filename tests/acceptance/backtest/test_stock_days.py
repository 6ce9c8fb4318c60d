"""A recorded stock: the report of a day without orders, setting its last close, its charts, and advice."""

import json
import re
import subprocess
from datetime import UTC, datetime
from decimal import Decimal

import pytest
from support.lockstep import Rejected, backtest

CLOSES = {"2024-03-11": 50, "2024-03-12": 61, "2024-03-13": 57}
FLAGS = ["--stocks", "--funds", "ACME=100,USD=1000", "--fee", "0"]


@pytest.fixture
def recording(tmp_path):
    path = tmp_path / "ACME.csv"
    rows = [f"{day},{price},{price},{price},{price},9000" for day, price in CLOSES.items()]
    path.write_text("\n".join(["date,open,high,low,close,volume", *rows]))
    return path


def test_a_holders_day_without_orders_has_its_profit(binary, tmp_path, recording):
    data = tmp_path / "data"
    with backtest(binary, recording, *FLAGS, "--data", data, "--set", "report.enabled=true") as test:
        test.finish()
    command = [binary, "report", "day", "2024-03-12", "--json", "--data", data, "--account"]
    report = json.loads(subprocess.run([*command, "demo-a"], stdout=subprocess.PIPE, check=True).stdout)
    assert Decimal(report["performance"]["profit"]) == 1100
    assert (
        "no account nobody" in subprocess.run([*command, "nobody"], capture_output=True, text=True, check=False).stderr
    )


def test_setting_the_last_close_can_keep_or_cancel_open_orders(binary, recording):
    with backtest(binary, recording, *FLAGS) as test:
        test.order("ACMEUSD", 1, type="LIMIT", timeInForce="GTC", price="49")
        test.order("ACMEUSD", -1, type="STOP_LOSS", stopPrice="45")
        test.run(int(datetime(2024, 3, 12, tzinfo=UTC).timestamp() * 1000))

        def set_close(**body):
            headers = {"Authorization": f"Bearer {test.token}"}
            return test.request("PUT", "/admin/v1/instruments/ACMEUSD/close", headers, json.dumps(body).encode())

        assert set_close(price="25", cancelOrders=False) == {"canceled": 0, "openOrders": 2}
        assert set_close(price="25", cancelOrders=True) == {"canceled": 2, "openOrders": 0}
        assert test.signed("GET", "/api/v3/openOrders") == []


@pytest.mark.parametrize("is_generated", [False, True])
def test_the_charts_leave_out_closed_hours(binary, tmp_path, recording, is_generated):
    page = tmp_path / "page.html"
    market = ["generated", "--symbols", "ACME", "--from", "2024-03-11"] if is_generated else [recording]
    with backtest(binary, *market, "--stocks", "--to", "2024-03-13", "--report", page) as test:
        test.finish()
    closed = json.loads(re.search(r'data-closed="(.*?)"', page.read_text())[1])

    def is_closed(day, hour):
        time = datetime(2024, 3, day, hour, tzinfo=UTC).timestamp() * 1000
        return any(start <= time < end for start, end in closed)

    times = [(11, 17), (11, 21), (12, 13), (12, 14)]
    assert [is_closed(day, hour) for day, hour in times] == [False, True, True, False]


def test_a_bot_that_asks_for_the_shares_name_is_told_the_symbol(binary, recording):
    with backtest(binary, recording, *FLAGS) as test:
        for symbol in ["ACME", "BOLT"]:
            with pytest.raises(Rejected):
                test.get("depth", symbol=symbol)
        problems = str(test.request("GET", "/admin/v1/problems", {"Authorization": f"Bearer {test.token}"}))
    assert "write the symbol as ACMEUSD" in problems
    assert "STK001" not in problems
