"""What a backtest of stocks says about the end of the data, and about rejected orders."""

from datetime import UTC, date, datetime, timedelta

import pytest
from stock_tables import DAYS, FUNDS, hold, local, write
from support.lockstep import Rejected, backtest


def noon_ms(day):
    return int(local(day, 720).timestamp() * 1000)


def test_the_last_day_has_a_closing_auction_although_its_data_ends_a_little_early(binary, tmp_path):
    times = [local(day, minute, "America/New_York") for day in DAYS[:2] for minute in range(570, 950, 5)]
    with backtest(binary, write(tmp_path, [(time, 50) for time in times]), "--stocks", *FUNDS) as test:
        test.run(int(times[-10].timestamp() * 1000))
        test.signed(
            "POST", "/api/v3/order", symbol="ACMEUSD", side="SELL", type="MARKET", quantity=100, timeInForce="CLS"
        )
        test.run("end")
        assert test.finish()["fills"] == 1


def test_only_a_stock_whose_data_ends_counts_as_delisted(binary, tmp_path):
    other = write(tmp_path, [(day, 20) for day in DAYS], name="BOLT")
    for days, has_ended in [(DAYS, False), (DAYS[:4] + DAYS[8:], False), (DAYS[:7], False), (DAYS[:4], True)]:
        path = write(tmp_path, [(day, 50) for day in days])
        assert ("delisted" in hold(binary, path, other, "--stocks", "--to", str(DAYS[7]), *FUNDS)[1]) == has_ended


def test_candles_before_1970_are_left_out(binary, tmp_path):
    days = [date(1968, 1, 1) + timedelta(days=number) for number in range(760)]
    rows = [(day, 90 if day < date(1970, 1, 9) else 93) for day in days if day.weekday() < 5]
    assert hold(binary, write(tmp_path, rows), "--stocks", *FUNDS)[0] == 300


def test_a_run_of_generated_stocks_ends_at_to(binary):
    with backtest(binary, "generated", "--stocks", "--symbols", "ACME", "--to", "2025-01-03") as test:
        state = test.run("end")
    assert state["time"] == state["to"] == datetime(2025, 1, 3, tzinfo=UTC).timestamp() * 1000 - 1


def test_hours_alone_take_the_commission_in_cash(binary, tmp_path):
    path = write(tmp_path, [(day, 50) for day in DAYS])
    with backtest(binary, path, "--hours", "America/New_York,09:30-16:00") as test:
        test.run(noon_ms(DAYS[1]))
        assert {fill["commissionAsset"] for fill in test.order("ACMEUSD", 10)["fills"]} == {"USD"}
        assert test.order("ACMEUSD", -10)["status"] == "FILLED"
        test.finish()


def test_a_rejected_sale_does_not_hide_why_the_purchase_was_rejected(binary, tmp_path):
    with backtest(binary, write(tmp_path, [(day, 50) for day in DAYS]), "--stocks", "--funds", "USD=10000") as test:
        test.run(noon_ms(DAYS[1]))
        for quantity in [300, 301, -300]:
            with pytest.raises(Rejected):
                test.order("ACMEUSD", quantity)
        [purchases, sale] = [warning for warning in test.finish()["warnings"] if "-2010" in warning]
    assert "(2 times): the free balance is too small; the account lacks USD" in purchases
    assert "(1 time): the free balance is too small; the account lacks shares" in sale
