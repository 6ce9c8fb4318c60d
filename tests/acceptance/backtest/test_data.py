"""Symbols as on Binance, and warnings that mean something."""

import pytest
from candles import DAY, HOUR, START, walk, write
from support.commands import run
from support.lockstep import Rejected, backtest, futures_backtest


def test_a_tiny_coin_has_its_name_volume_and_depth_also_when_converted(binary, tmp_path):
    volume = 7_000_000_000_000
    file = write(tmp_path / "BTTCUSDT_1h.csv", walk(300, 0.0000012, 0.02), volumes=[volume] * 300, places=8)
    run(binary, "market", "convert", file, "--out", tmp_path / "converted")
    for recording in [file, tmp_path / "converted"]:
        with backtest(binary, recording, "--from=2024-03-02") as test:
            ask = float(test.get("ticker/bookTicker", symbol="BTTCUSDT")["askPrice"])
            assert {float(fill["price"]) for fill in test.order("BTTCUSDT", 4e9)["fills"]} == {ask}
            test.run(test.now + 2 * HOUR)
            volumes = [float(candle[5]) for candle in test.get("klines", symbol="BTTCUSDT", interval="1h", limit=4)]
            assert volumes[:3] == [volume, volume + 4e9, volume]


@pytest.mark.parametrize("start", [backtest, futures_backtest])
def test_an_order_has_a_minimum_value(binary, tmp_path, start):
    with start(binary, write(tmp_path / "DATA_USDT-1h.csv", walk(5, 100))) as test:
        with pytest.raises(Rejected, match=r"NOTIONAL|notional"):
            test.order("DATAUSDT", 0.04)
        test.order("DATAUSDT", 0.06)


def warnings_of(binary, files, act):
    with backtest(binary, *files) as test:
        act(test)
        return test.finish()["warnings"]


def test_a_swap_is_named_with_what_it_has_earned(binary, tmp_path):
    paths = [[0.003, 0.003]] * 5 + [None] * 4 + [[3, 3]] * 5
    file = write(tmp_path / "COINUSDT_1d.csv", paths, DAY, [10**9] * 14, places=6)
    first, *_ = warnings_of(binary, [file], lambda test: test.order("COINUSDT", 10_000))
    assert "jumps from 0.003 to 3 at 2024-03-10" in first
    assert "+29,940.03 USDT" in first
    assert not any("held" in warning for warning in warnings_of(binary, [file], lambda _: None))
    assert "a token swap" in run(binary, "market", "info", file)


def test_fills_without_volume_an_ended_holding_and_a_short_history_are_named(binary, tmp_path):
    files = [
        write(tmp_path / "BTCUSDT_1h.csv", walk(30), volumes=[2000] * 10 + [0] * 10 + [2000] * 10),
        write(tmp_path / "ETHUSDT_1h.csv", walk(10, 3000)),
    ]

    def careless(test):
        test.order("ETHUSDT", 1)
        test.run(START + 18 * HOUR)
        test.get("klines", symbol="BTCUSDT", interval="1h", limit=50)
        test.order("BTCUSDT", 0.01)

    def careful(test):
        test.order("ETHUSDT", 1)
        test.order("ETHUSDT", -0.999)
        test.run(START + 25 * HOUR)
        test.get("klines", symbol="BTCUSDT", interval="1h", limit=20)
        test.order("BTCUSDT", 0.01)

    expected = ["1 fill in hours without any volume", "The data of ETHUSDT ends", "more candles than the recording"]
    assert [text in " ".join(warnings_of(binary, files, careless)) for text in expected] == [True] * 3
    assert [text in " ".join(warnings_of(binary, files, careful)) for text in expected] == [False] * 3


def spot_bracket(test, stop, target):
    legs = {"aboveType": "LIMIT_MAKER", "abovePrice": target, "belowType": "STOP_LOSS", "belowStopPrice": stop}
    test.signed("POST", "/api/v3/orderList/oco", symbol="BTCUSDT", side="SELL", quantity="9", **legs)


def futures_bracket(test, stop, target):
    for kind, price in [("STOP_MARKET", stop), ("TAKE_PROFIT_MARKET", target)]:
        test.order("BTCUSDT", -9, "algoOrder", algoType="CONDITIONAL", type=kind, triggerPrice=price, reduceOnly="true")


@pytest.mark.parametrize(("start", "bracket"), [(backtest, spot_bracket), (futures_backtest, futures_bracket)])
@pytest.mark.parametrize(("extremes", "is_decided"), [([90, 101], True), ([99, 110], True), ([90, 110], False)])
def test_a_stop_or_target_is_revalued_only_if_its_candle_reaches_both(
    binary, tmp_path, start, bracket, extremes, is_decided
):
    with start(binary, write(tmp_path / "BTCUSDT_1h.csv", [[100, 100], [100, *extremes, 100], [100, 100]])) as test:
        test.order("BTCUSDT", 10)
        bracket(test, 95, 105)
        report = test.finish()
    assert report["trades"] >= 1
    assert (report["revaluedFills"] == 0) == is_decided
    assert any("generated inside" in warning for warning in report["warnings"]) != is_decided
