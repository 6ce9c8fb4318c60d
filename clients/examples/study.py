"""Measures whether the order book imbalance predicts the next second

It reads obi.csv of `outcry feed replay --every 1s`, and writes obi.png. It needs pandas and matplotlib.
"""

import pandas as pd

FEES_BPS = 20  # two market orders at 0.1 %

book = pd.read_csv("obi.csv", index_col="receive_time", parse_dates=True).asfreq("1s")
mid = (book.bid + book.ask) / 2
book["move"] = (mid.shift(-1) / mid - 1) * 10_000
book = book.dropna(subset=["obi_5", "move"])
strong = book[book.obi_5.abs() > 0.8]
gain = strong.move.where(strong.obi_5 > 0, -strong.move)
print(f"{len(book)} seconds, correlation with the next second {book.obi_5.corr(book.move):.2f}")
print(f"{len(gain)} strong signals gain {gain.mean():.2f} ± {gain.sem():.2f} bps, the best {gain.max():.1f}")
print(f"after fees: {gain.mean() - FEES_BPS:.2f} bps")

moves = book.move.groupby(pd.cut(book.obi_5, [-1, -0.8, -0.4, 0, 0.4, 0.8, 1]), observed=False)
labels = {"xlabel": "imbalance of five levels", "ylabel": "move in the next second, bps"}
plot = moves.mean().plot.bar(yerr=moves.sem(), rot=0, figsize=(7, 3), **labels)
plot.figure.savefig("obi.png", bbox_inches="tight")
