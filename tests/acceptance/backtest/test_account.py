"""The figures of the whole account, by month and around a date."""

from decimal import Decimal

import pytest
from candles import DAY, HOUR, START, walk, write
from support.lockstep import backtest, futures_backtest

SUMMANDS = {"realized": 1, "unrealized": 1, "fees": -1, "funding": 1, "liquidationFees": -1, "insuranceCover": 1}


def assert_adds_up(total):
    profit = Decimal(total["profit"])
    assert profit == Decimal(total["endValue"]) - Decimal(total["startValue"]) - Decimal(total["transfers"])
    assert profit == sum(sign * Decimal(total.get(name, 0)) for name, sign in SUMMANDS.items())
    assert profit == sum(Decimal(month["profit"]) for month in total["months"])


def test_a_hedge_earns_nothing_and_the_released_fields_still_cover_its_wallet(binary, tmp_path):
    paths = [[60_000 - 120 * hour, 60_000 - 120 * (hour + 1)] for hour in range(100)]
    files = write(tmp_path / "BTC_USDT-1h.csv", paths), write(tmp_path / "futures/BTC_USDT_USDT-1h-futures.csv", paths)
    with futures_backtest(binary, *files, "--funds=USDT=20000") as test:
        test.order("BTCUSDT", -0.1)
        test.signed("POST", "/sapi/v1/asset/transfer", type="UMFUTURE_MAIN", asset="USDT", amount=10_000)
        test.order("BTCUSDT", 0.1, api="/api/v3")
        report = test.finish()
    total = report["total"]
    assert (report["quote"], report["fills"], round(float(report["profit"]), -2)) == ("USDT.F", 1, 1200)
    assert (total["quote"], total["fills"], len(total["fillList"])) == ("USDT", 2, 2)
    assert (Decimal(total["startValue"]), Decimal(total["transfers"])) == (20_000, 0)
    assert -12 < float(total["profit"]) < 0
    assert float(total["maxDrawdown"]) < 0.002
    assert Decimal(total["profit"]) == sum(Decimal(part["profit"]) for part in total["parts"])
    assert_adds_up(total)


def test_a_wallet_in_another_asset_is_converted_or_named(binary, tmp_path):
    paths = walk(30)
    contracts = [write(tmp_path / f"futures/BTC_{asset}_{asset}-1h-futures.csv", paths) for asset in ["USDT", "USDC"]]
    rate = write(tmp_path / "USDC_USDT-1h.csv", [[1, 1]] * 10 + [[1, 0.9]] + [[0.9, 0.9]] * 19, places=4)
    spot_and_contract = [rate, write(tmp_path / "futures/USDC_USDT_USDT-1h-futures.csv", [[1, 1]] * 30, places=4)]
    totals = []
    for more in [spot_and_contract, []]:
        with futures_backtest(binary, *contracts, *more, "--funds=USDT=1000,USDC=1000", "--quote=USDT") as test:
            test.order("BTCUSDC", 0.001)
            totals.append(test.finish()["total"])
            assert_adds_up(totals[-1])
    in_usdc = next(part for part in totals[0]["parts"] if part["quote"] == "USDC.F")
    assert float(totals[0]["endValue"]) == pytest.approx(1000 + 0.9 * float(in_usdc["endValue"]))
    assert (totals[1]["otherWallets"], Decimal(totals[1]["endValue"])) == (["USDC.F"], 1000)


@pytest.mark.parametrize("start", [backtest, futures_backtest])
def test_months_halves_time_in_the_market_and_durations(binary, tmp_path, start):
    file = write(tmp_path / "BTCUSDT_1d.csv", [[100 + day, 101 + day] for day in range(80)], DAY, [10**6] * 80)
    with start(binary, file, "--fee=0", "--spread=0", "--test-from=2024-04-11") as test:
        for day, quantity in [(10, 1), (20, 1), (25, -2), (40, 1), (45, -1)]:
            test.run(START + day * DAY)
            test.order("BTCUSDT", quantity)
        report = test.finish()
    total = report["total"]
    assert_adds_up(total)
    assert total["profit"] == report["profit"]
    months = {month["month"]: round(float(month["profit"])) for month in total["months"]}
    assert months == {"2024-03": 20, "2024-04": 5, "2024-05": 0}
    assert [(round(float(total[half]["profit"])), total[half]["trades"]) for half in ["before", "after"]] == [
        (21, 1),
        (4, 1),
    ]
    assert float(total["timeInMarket"]) == pytest.approx(20 / 80, abs=0.001)
    assert [trade["durationMs"] for trade in report["tradeList"]] == [10 * 24 * HOUR, 5 * 24 * HOUR]
