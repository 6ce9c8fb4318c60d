"""Nothing fills while a symbol has no data, however the clock gets there."""

import pytest
from support.lockstep import Rejected, futures_backtest
from markets import HOUR, START, candles, walks, write

PLAYED = [*range(5), *range(10, 15)]


@pytest.mark.parametrize(("first", "action"), [(0, "run"), (0, "jump"), (6, "run")])
def test_a_gap_has_no_fills_and_no_candles(binary, tmp_path, first, action):
    rows = candles(walks(6, 15, 300)[0], 300, HOUR)
    with futures_backtest(
        binary, write(tmp_path / "BTCUSDT.csv", rows[PLAYED]), "--from", str(START + first * HOUR)
    ) as test:
        if not first:
            assert test.run(START + 5 * HOUR - 1)["next"] == START + 10 * HOUR
        test.run(START + 7 * HOUR, action)
        with pytest.raises(Rejected, match="'code': -"):
            test.order("BTCUSDT", 1)
        test.run(START + 10 * HOUR)
        test.order("BTCUSDT", 1)
        served = test.get("klines", symbol="BTCUSDT", interval="1h")
        assert [(it[0] - START) // HOUR for it in served] == PLAYED[:6]
        (fill,) = test.finish()["fillList"]
    assert float(fill["price"]) == pytest.approx(rows[10, 1], rel=0.000_2)
