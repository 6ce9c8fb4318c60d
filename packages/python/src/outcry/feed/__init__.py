"""Every update of another venue's order book, with its imbalance. The same code runs live and in a backtest.

for update in feed.updates("binance:BTCUSDT", depth=10):
    print(update.state, update.bid, update.ask, update.obi)
"""

from outcry.feed.reader import Updates, updates
from outcry.feed.update import FeedError, Level, Trade, Update

__all__ = ["FeedError", "Level", "Trade", "Update", "Updates", "updates"]
