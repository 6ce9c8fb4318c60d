"""A freqtrade strategy that needs 200 candles before its first trade."""

from freqtrade.strategy import IStrategy


class Average(IStrategy):
    timeframe, minimal_roi, stoploss, startup_candle_count = "1m", {"0": 0.0001, "4": -1}, -0.1, 200

    def populate_indicators(self, frame, metadata):
        return frame.assign(average=frame["close"].rolling(200).mean())

    def populate_entry_trend(self, frame, metadata):
        return frame.assign(enter_long=(frame["average"] > 0).astype(int))

    def populate_exit_trend(self, frame, metadata):
        return frame

    def order_filled(self, pair, trade, order, **others):
        print("filled:", pair, order.side, flush=True)
