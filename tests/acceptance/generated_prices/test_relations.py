"""Relations between backtests that must hold whatever the data. Each seed gives other candles and other orders."""

import json
from decimal import Decimal

import numpy as np
import pytest
from support.lockstep import Rejected, backtest, futures_backtest
from markets import HOUR, MINUTE, START, candles, walks, write
from support.soak import IS_SOAK

SEEDS = range(12 if IS_SOAK else 1)
SYMBOL, OTHER = "ETHUSDT", "ADAUSDT"
FIRST, LAST = 60, 100
FROM, TO = ("--from", str(START + FIRST * HOUR)), ("--to", str(START + LAST * HOUR))

pytestmark = pytest.mark.parametrize("seed", SEEDS)


def market(seed, related=False, ticks=(0.01,)):
    """140 hours. The ticks divide them equally."""
    rows = candles(walks(seed, 140, 300)[related], 300, HOUR)
    for part, tick in zip(np.array_split(rows, len(ticks)), ticks, strict=True):
        part[:, 1:5] = np.round(part[:, 1:5] / tick) * tick
    rows[:, 5:] = np.round(rows[:, 5:], -1)
    return rows


def filter_of(test, symbol, name):
    listed = next(it for it in test.get("exchangeInfo")["symbols"] if it["symbol"] == symbol)
    return next(it for it in listed["filters"] if it["filterType"] == name)


def trade(test, seed, symbols=(SYMBOL,), scale=1):
    """Places market and limit orders at any time inside the candles. Returns the fills and the report."""
    random = np.random.default_rng(seed)
    start = test.now
    for hour in range(LAST - FIRST - 1):
        test.run(start + hour * HOUR + int(random.integers(1, 60)) * MINUTE)
        for symbol in symbols:
            tick = Decimal(filter_of(test, symbol, "PRICE_FILTER")["tickSize"])
            side, ticks = int(random.choice([-1, 1])), int(random.integers(0, 1_000))
            price = Decimal(test.get("ticker/price", symbol=symbol)["price"]) - side * ticks * tick
            limit = {"type": "LIMIT", "timeInForce": "GTC", "price": price} if hour % 2 else {}
            test.order(symbol, side * int(random.integers(1, 9)) / 10 / scale, **limit)
    report = test.finish()
    fills = [
        (it["time"], it["symbol"], it["side"], float(it["price"]), float(it["quantity"])) for it in report["fillList"]
    ]
    assert len(fills) >= 25
    return fills, report


@pytest.fixture(params=[backtest, futures_backtest])
def play(request, binary, seed):
    def play(*arguments, **options):
        coins = f",ETH={100 / options.get('scale', 1)},ADA=100" if request.param is backtest else ""
        with request.param(binary, *arguments, "--funds", f"USDT=200000{coins}") as test:
            return trade(test, seed, **options)

    return play


def test_data_before_the_start_changes_no_fill(play, tmp_path, seed):
    rows = market(seed)
    earlier = market(seed + 100, ticks=[0.0001])[:FIRST]
    earlier[:, 1:5] = np.round(earlier[:, 1:5] * rows[FIRST, 1] / earlier[-1, 4], 4)
    longer = write(tmp_path / f"longer/{SYMBOL}.csv", np.vstack([earlier, rows[FIRST:LAST]]))
    assert play(longer, *FROM)[0] == play(write(tmp_path / f"{SYMBOL}.csv", rows[FIRST:LAST]))[0]


def test_data_after_the_end_changes_no_fill(play, tmp_path, seed):
    rows = np.vstack([market(seed)[:LAST], market(seed, ticks=[0.0001])[LAST:]])
    longer = write(tmp_path / f"longer/{SYMBOL}.csv", rows)
    assert play(longer, *FROM, *TO)[0] == play(write(tmp_path / f"{SYMBOL}.csv", rows[:LAST]), *FROM)[0]


def test_a_further_unrelated_symbol_changes_no_fill(play, tmp_path, seed):
    traded = write(tmp_path / f"{SYMBOL}.csv", market(seed))
    ignored = write(tmp_path / f"{OTHER}.csv", market(seed + 100))
    assert play(ignored, traded, *FROM, *TO)[0] == play(traded, *FROM, *TO)[0]


def test_a_further_generated_symbol_changes_no_fill(play):
    alone, first, last = (
        play("generated", "--symbols", it, *FROM, *TO)[0] for it in (SYMBOL, f"{SYMBOL},{OTHER}", f"{OTHER},{SYMBOL}")
    )
    assert alone == first == last


def test_the_order_of_files_and_symbols_changes_nothing(play, tmp_path, seed):
    symbols = [SYMBOL, OTHER]
    files = [write(tmp_path / f"{it}.csv", market(seed, it == OTHER)) for it in symbols]
    (fills, report), (other_fills, other_report) = (
        play(*files[::step], "--symbols", ",".join(symbols[::step]), *FROM, *TO, symbols=symbols) for step in (1, -1)
    )
    assert sorted(fills) == sorted(other_fills)
    assert report["total"] == other_report["total"]


def test_tenfold_prices_and_a_tenth_of_the_quantities_give_the_same_profit(play, tmp_path, seed):
    rows = market(seed)
    scaled = rows * [1, 10, 10, 10, 10, 0.1, 0.1]
    _, report = play(write(tmp_path / f"{SYMBOL}.csv", rows), *FROM, *TO)
    _, other = play(write(tmp_path / f"scaled/{SYMBOL}.csv", scaled), *FROM, *TO, scale=10)
    assert float(other["profit"]) == pytest.approx(float(report["profit"]), abs=0.01)


def test_an_exchange_info_of_another_time_changes_no_fill(play, tmp_path, seed):
    rows = write(tmp_path / f"{SYMBOL}.csv", market(seed))
    filters = [
        {"filterType": "PRICE_FILTER", "minPrice": "1", "maxPrice": "100000", "tickSize": "1"},
        {"filterType": "LOT_SIZE", "minQty": "1", "maxQty": "9000", "stepSize": "1"},
    ]
    listed = {"symbol": SYMBOL, "status": "TRADING", "baseAsset": "ETH", "quoteAsset": "USDT", "filters": filters}
    precisions = ["baseAssetPrecision", "quoteAssetPrecision", "baseCommissionPrecision", "quoteCommissionPrecision"]
    listed |= dict.fromkeys(precisions, 8) | {"orderTypes": ["LIMIT", "MARKET"]}
    info = tmp_path / "exchangeInfo.json"
    info.write_text(json.dumps({"symbols": [listed]}))
    assert play(rows, info, *FROM, *TO)[0] == play(rows, *FROM, *TO)[0]


def test_each_time_has_its_own_tick(binary, tmp_path, seed):
    ticks = [(0.001, 0.1), (0.1, 0.001)][seed % 2]
    with backtest(binary, write(tmp_path / f"{SYMBOL}.csv", market(seed, ticks=ticks))) as test:
        for hour, tick in zip((35, 105), ticks, strict=True):
            test.run(START + hour * HOUR + 20 * MINUTE)
            assert float(filter_of(test, SYMBOL, "PRICE_FILTER")["tickSize"]) == tick
            (fill, *_) = test.order(SYMBOL, 0.1)["fills"]
            assert Decimal(fill["price"]) % Decimal(str(tick)) == 0
            with pytest.raises(Rejected, match="PRICE_FILTER"):
                test.order(
                    SYMBOL, 0.1, type="LIMIT", timeInForce="GTC", price=f"{float(fill['price']) + tick / 10:.4f}"
                )
        assert any("The tick of ETHUSDT changes" in it for it in test.finish()["warnings"])


def test_a_long_and_an_equal_short_lose_only_their_costs(binary, tmp_path, seed):
    rows = market(seed)
    # Either leg alone would be liquidated in this hour.
    rows[FIRST + 9, 2 + seed % 2] = round(rows[FIRST + 9, 1] * (1.15, 0.85)[seed % 2], 2)
    files = [write(tmp_path / f"{it}.csv", rows) for it in (SYMBOL, OTHER)]
    with futures_backtest(binary, *files, "--funds", "USDT=1000", *FROM, *TO) as test:
        test.run(test.now + HOUR)
        for symbol, side in ((SYMBOL, 1), (OTHER, -1)):
            test.signed("POST", "v1/leverage", symbol=symbol, leverage=50)
            test.order(symbol, side * 5)
        report = test.finish()
    costs = float(report["fees"]) + float(report["slippage"])
    assert report["total"]["liquidations"] == 0
    assert float(report["profit"]) == pytest.approx(-costs)
    assert float(report["total"]["maxDrawdown"]) < 2 * costs / 1000


def test_the_imbalance_of_a_generated_book_predicts_nothing(binary, seed):
    imbalances, middles = [], []
    with backtest(binary, "generated", "--symbols", SYMBOL, "--seed", str(seed), *FROM, *TO) as test:
        for _ in range(2_000):
            test.run(test.now + 1_000)
            book = test.get("depth", symbol=SYMBOL, limit=5)
            bids, asks = (np.array(book[side], float) for side in ("bids", "asks"))
            imbalances.append(bids[:, 1].sum() / (bids[:, 1].sum() + asks[:, 1].sum()) * 2 - 1)
            middles.append((bids[0, 0] + asks[0, 0]) / 2)
    profits = np.sign(imbalances[:-1]) * np.diff(middles)
    assert np.std(imbalances) > 0.1
    assert abs(profits.mean()) < 4 * profits.std() / len(profits) ** 0.5
