"""What a bot and its result are told about recorded stocks: expiries, volume, advice and the days of candles."""

from datetime import UTC, date, datetime, timedelta

import pytest
from support.lockstep import Rejected, backtest

SYMBOL = "ACMEUSD"
MONDAY = date(2024, 3, 4)


def write(folder, name="ACME", first=MONDAY, volume=1_000_000):
    """Two weeks of days. The candle of the nth day after the first opens at 100 + n, and closes 1 higher."""
    rows = ["Date,Open,High,Low,Close" + (",Volume" if volume else "")]
    for number in [*range(5), *range(7, 12)]:
        prices = f"{100 + number}.00,{102 + number}.13,{98 + number}.27,{101 + number}.00"
        rows.append(f"{first + timedelta(days=number)},{prices}" + (f",{volume}" if volume else ""))
    (folder / f"{name}.csv").write_text("\n".join(rows))
    return folder / f"{name}.csv"


def ms(text):
    return int(datetime.fromisoformat(text).replace(tzinfo=UTC).timestamp() * 1000)


def test_expired_orders_are_counted_by_reason(binary, tmp_path, capfd):
    with backtest(binary, write(tmp_path), "--stocks") as test:
        test.run(ms("2024-03-06T16:00"))
        for time_in_force in ["DAY", "DAY", "FOK", "GTC"]:
            order = test.order(SYMBOL, 1, type="LIMIT", price="50", timeInForce=time_in_force)
        test.signed("DELETE", "/api/v3/order", symbol=SYMBOL, orderId=order["orderId"])
        total = test.finish()["total"]
    assert total["expiredOrders"] == 3
    assert [expiry["count"] for expiry in total["expiries"]] == [2, 1]
    assert total["expiries"][0]["reason"] == "the trading day ended"
    assert "2 × the trading day ended" in capfd.readouterr().out


@pytest.mark.parametrize("volume", [None, 20])
@pytest.mark.parametrize("terms", [{}, {"type": "LIMIT", "price": "110", "timeInForce": "GTC"}])
def test_a_share_of_the_volume_needs_a_file_with_volume(binary, tmp_path, volume, terms):
    with backtest(binary, write(tmp_path, volume=volume), "--stocks") as test:
        test.run(ms("2024-03-06T14:20"))
        test.order(SYMBOL, 10, **terms)
        report = test.finish()
    assert report["fills"] == 1
    assert (report["maxVolumeShare"] is None, report["sizeWarnings"] == []) == (volume is None, volume is None)


def test_a_market_buy_before_the_first_day_is_not_told_to_add_funds(binary, tmp_path):
    later = write(tmp_path, "NEWCO", MONDAY + timedelta(days=7))
    with backtest(binary, write(tmp_path), later, "--stocks") as test:
        # It is closed until the opening auction of its first day.
        for time in ["2024-03-06T14:20", "2024-03-11T13:20"]:
            test.run(ms(time))
            with pytest.raises(Rejected):
                test.order("NEWCOUSD", 200)
        warnings = " ".join(test.finish()["warnings"])
    assert "NEWCO has had no trade" in warnings
    assert "add funds" not in warnings


@pytest.mark.parametrize(
    ("hours", "auction", "opened"),
    [
        ("America/New_York,09:30-16:00", "2024-03-11T13:00", "2024-03-08T00:00"),
        ("Europe/Berlin,09:00-17:30", "2024-03-11T07:30", "2024-03-08T00:00"),
        ("Asia/Seoul,09:00-15:30", "2024-03-10T23:30", "2024-03-07T15:00"),
        ("Australia/Sydney,10:00-16:00", "2024-03-10T22:30", "2024-03-07T13:00"),
    ],
)
def test_in_mondays_opening_auction_the_last_closed_day_is_friday(binary, tmp_path, hours, auction, opened):
    with backtest(binary, write(tmp_path), "--hours", hours) as test:
        test.run(ms(auction))
        *closed, _ = test.get("klines", symbol=SYMBOL, interval="1d")
        test.finish()
    assert [(float(candle[1]), float(candle[4])) for candle in closed] == [(100 + day, 101 + day) for day in range(5)]
    assert closed[-1][0] == ms(opened)
