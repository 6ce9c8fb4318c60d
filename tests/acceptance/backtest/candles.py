"""Made-up files of candles."""

import random

HOUR = 3_600_000
DAY = 24 * HOUR
START = 1_709_251_200_000  # 2024-03-01


def walk(count, price=60_000.0, volatility=0.006, seed=1):
    """The prices inside each candle."""
    draw = random.Random(seed)
    return [[price] + [price := price * (1 + draw.gauss(0, volatility / 5)) for _ in range(25)] for _ in range(count)]


def write(file, paths, length=HOUR, volumes=None, places=2):
    """A path of None is a candle that the file lacks."""
    lines = ["time,open,high,low,close,volume"]
    for index, path in enumerate(paths):
        if path:
            prices = ",".join(f"{price:.{places}f}" for price in (path[0], max(path), min(path), path[-1]))
            lines.append(f"{START + index * length},{prices},{volumes[index] if volumes else 2000}")
    file.parent.mkdir(exist_ok=True)
    file.write_text("\n".join(lines) + "\n")
    return file
