"""Seeded random walks, as files of candles."""

from pathlib import Path

import numpy as np

MINUTE, HOUR = 60_000, 3_600_000
START = 1_709_251_200_000
HEADER = "timestamp,open,high,low,close,volume,taker_buy_volume"


def walks(seed, hours, moves):
    """Two prices with the correlation 0.85, each with `moves` moves and a volatility of 0.8 % an hour."""
    first, other = np.random.default_rng(seed).normal(0, 0.008 / moves**0.5, (2, hours * moves))
    return [3_000 * np.exp(np.append(0, it.cumsum())) for it in (first, 0.85 * first + 0.53 * other)]


def marks_of(prices):
    """The mean of the last six prices, which knows no future."""
    return np.convolve(np.append([prices[0]] * 5, prices), np.ones(6) / 6, "valid")


def candles(prices, moves, span):
    """As in a real market, the volume grows with the range, and takers buy more in a rise."""
    inside, close = prices[:-1].reshape(-1, moves), prices[moves::moves]
    opened, high, low = inside[:, 0], np.maximum(inside.max(1), close), np.minimum(inside.min(1), close)
    volume = (high / low - 1) * span
    bought = volume * (0.5 + 0.2 * (close - opened) / (high - low))
    return np.column_stack([START + span * np.arange(len(close)), opened, high, low, close, volume, bought])


def merged(rows, count):
    """Joins each `count` candles to one."""
    it = rows.reshape(-1, count, 7)
    return np.column_stack([it[:, 0, :2], it[:, :, 2].max(1), it[:, :, 3].min(1), it[:, -1, 4], it[:, :, 5:].sum(1)])


def write(path: Path, rows):
    path.parent.mkdir(parents=True, exist_ok=True)
    np.savetxt(path, rows, fmt=["%d"] + ["%.4f"] * 6, delimiter=",", header=HEADER, comments="")
    return path
