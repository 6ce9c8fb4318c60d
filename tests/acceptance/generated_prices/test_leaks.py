"""Nothing that a bot can read inside a candle predicts the rest of it, if the recorded prices are random walks."""

from statistics import NormalDist

import numpy as np
import pytest
from support.lockstep import futures_backtest
from markets import HOUR, START, candles, marks_of, walks, write
from support.soak import IS_SOAK

HOURS = 3_200 if IS_SOAK else 800
MOVES = 300
# Each symbol with the hours of its mark candles.
SYMBOLS = {"BTCUSDT": 1, "ETHUSDT": 8}
# The chance that any coefficient is significant by accident.
SIGNIFICANCE = 0.01


def readable(test, symbol):
    """All that the API shows of the open candle. A quantity without a direction gets that of the price so far."""
    before, candle = np.array(test.get("klines", symbol=symbol, interval="1h", limit=2), float)
    marks = np.array(test.get("markPriceKlines", symbol=symbol, interval="1h", limit=1)[0], float)
    premium, depth = test.get("premiumIndex", symbol=symbol), test.get("depth", symbol=symbol, limit=5)
    trade = test.get("trades", symbol=symbol, limit=1)[0]
    (bid, bids), (ask, asks) = np.array([depth["bids"][0], depth["asks"][0]], float)
    _, opened, high, low, price, volume, _, quote_volume, count, bought, *_ = candle
    direction, side = np.sign(price - opened), -1 if trade["isBuyerMaker"] else 1
    return price, {
        "return": np.log(price / opened),
        "direction": direction,
        "high": np.log(high / price),
        "low": np.log(low / price),
        "mark": np.log(float(premium["markPrice"]) / price),
        "index": np.log(float(premium["indexPrice"]) / float(premium["markPrice"])),
        "settle price": np.log(float(premium["estimatedSettlePrice"]) / float(premium["markPrice"])),
        "funding estimate": float(premium["lastFundingRate"]),
        "mark open": np.log(marks[1] / opened),
        "mark high": np.log(marks[2] / high),
        "mark low": np.log(marks[3] / low),
        "volume": direction * np.log(volume / before[5]),
        "mean price": np.log(quote_volume / volume / price),
        "trade count": direction * count,
        "taker buys": bought / volume,
        "trade side": side,
        "trade size": side * float(trade["qty"]) / volume,
        "middle": np.log((bid + ask) / 2 / price),
        "book imbalance": np.log(bids / asks),
        "depth": direction * np.log(bids),
    }


def t_statistics(columns, target):
    """Of a linear regression, with standard errors that allow for unequal variances."""
    inputs = np.column_stack([(columns - columns.mean(0)) / columns.std(0), np.ones(len(target))])
    weights = np.linalg.pinv(inputs)
    coefficients = weights @ target
    return (coefficients / np.sqrt(weights**2 @ (target - inputs @ coefficients) ** 2))[:-1]


def test_no_readable_quantity_predicts_the_rest_of_a_candle(binary, tmp_path):
    prices = dict(zip(SYMBOLS, walks(1, HOURS, MOVES), strict=True))
    for symbol, hours in SYMBOLS.items():
        write(tmp_path / f"traded/{symbol}.csv", candles(prices[symbol], MOVES, HOUR))
        write(tmp_path / f"marks/{symbol}.csv", candles(marks_of(prices[symbol]), hours * MOVES, hours * HOUR))
    rows, rests = [], []
    with futures_backtest(binary, tmp_path / "traded", "--mark", tmp_path / "marks") as test:
        for hour in range(1, HOURS):
            test.run(START + hour * HOUR + (1 + hour % 9) * HOUR // 10)
            seen = {symbol: readable(test, symbol) for symbol in SYMBOLS}
            rows.append({f"{symbol} {name}": value for symbol, it in seen.items() for name, value in it[1].items()})
            rests.append([np.log(prices[symbol][(hour + 1) * MOVES] / it[0]) for symbol, it in seen.items()])
    names = [name for name in rows[0] if len({row[name] for row in rows}) > 1]
    columns, (first, second) = np.array([[row[name] for name in names] for row in rows]), np.array(rests).T
    scores = {}
    for target, rest in {"BTCUSDT": first, "ETHUSDT": second, "their ratio": first - second}.items():
        for at, together in enumerate(t_statistics(columns, rest)):
            scores[f"{names[at]} predicts {target}"] = together
            scores[f"{names[at]} alone predicts {target}"] = t_statistics(columns[:, [at]], rest)[0]
    limit = NormalDist().inv_cdf(1 - SIGNIFICANCE / 2 / len(scores))
    print(f"{len(scores)} coefficients, the largest t is {max(map(abs, scores.values())):.1f} of {limit:.1f}")
    assert len(names) >= 30
    leaks = [f"{name}: t = {score:.1f}" for name, score in scores.items() if not abs(score) < limit]
    assert not leaks, "\n".join(leaks)


def test_a_triangle_offers_no_arbitrage(binary, tmp_path):
    bitcoin, ether = walks(2, 100, MOVES)
    for symbol, prices in {"BTCUSDT": bitcoin / 100, "ETHUSDT": ether, "ETHBTC": 100 * ether / bitcoin}.items():
        write(tmp_path / f"{symbol}.csv", candles(prices, MOVES, HOUR))
    with futures_backtest(binary, tmp_path) as test:
        for step in range(1, 1_000):
            test.run(START + step * HOUR // 10)
            assert test.price("ETHBTC") * test.price("BTCUSDT") == pytest.approx(test.price("ETHUSDT"), rel=0.000_05)


@pytest.mark.parametrize("hours", [1, 8, None])
def test_closed_candles_equal_the_files_and_a_gap_has_none(binary, tmp_path, hours):
    prices = walks(3, 160, MOVES)[0]
    traded = candles(prices, MOVES, HOUR)
    marks = candles(marks_of(prices), hours * MOVES, hours * HOUR) if hours else traded
    marks[::3, 1] = marks[::3, 2:4].mean(1)
    traded, marks = (it[(it[:, 0] - START) // (24 * HOUR) != 2] for it in (traded, marks))
    options = ["--mark", write(tmp_path / "marks/BTCUSDT.csv", marks)] if hours else []
    with futures_backtest(binary, write(tmp_path / "BTCUSDT.csv", traded), *options) as test:
        test.run("end")
        served = np.array(test.get("klines", symbol="BTCUSDT", interval="1h"), float)
        np.testing.assert_allclose(served[:, [0, 1, 2, 3, 4, 5, 9]], traded, rtol=0, atol=0.000_06)
        served = np.array(test.get("markPriceKlines", symbol="BTCUSDT", interval=f"{hours or 1}h"), float)
        np.testing.assert_allclose(served[:, :5], marks[:, :5], rtol=0, atol=0.000_06)
