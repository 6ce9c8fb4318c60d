//! A synthetic history: candles for the time before an instrument's first trade, generated when they are read. All
//! intervals and tickers agree, because they summarize the same price path.

use generator::{GeneratedCandle, PricePath};
use protocol::event::SyntheticHistorySet;
use protocol::instrument::SyntheticHistory;
use protocol::price_model::PriceModel;
use protocol::{Amount, InstrumentDefinition, Price, SCALE, SECOND_NS, Stamp, TradeId};

use crate::bar::Bar;

const LENGTH_NS: u64 = 1_280 * 86_400 * SECOND_NS;

/// The candles of a synthetic history. It ends at the time of its model.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct SyntheticCandles {
    path: PricePath,
    /// `None` if it comes from the instrument's price model.
    pub(crate) event: Option<SyntheticHistorySet>,
}

impl SyntheticCandles {
    pub(crate) fn of_model(model: PriceModel, definition: &InstrumentDefinition) -> Box<Self> {
        Box::new(SyntheticCandles { path: PricePath::new(model, definition), event: None })
    }

    pub(crate) fn of_event(
        event: SyntheticHistorySet,
        definition: &InstrumentDefinition,
    ) -> Box<Self> {
        let SyntheticHistory { seed, price, tick, step, volume_per_second } = event.history;
        let model = PriceModel {
            seed,
            origin: event.until,
            price,
            time: event.until,
            tick,
            step,
            volume_per_second,
            volatility: SCALE,
            trend: 0,
            has_book: false,
        };
        Box::new(SyntheticCandles { path: PricePath::new(model, definition), event: Some(event) })
    }

    pub(crate) fn begins(&self) -> Stamp {
        Stamp(self.ends().0.saturating_sub(LENGTH_NS))
    }

    /// The history ends on a full second.
    pub(crate) fn ends(&self) -> Stamp {
        let time = self.path.model().time;
        Stamp(time.0 - time.0 % SECOND_NS)
    }

    /// Returns the last price before `stamp`, which is on a full second.
    pub(crate) fn price_before(&self, stamp: Stamp) -> Price {
        self.path.price(stamp.clamp(self.begins(), self.ends()))
    }

    /// Returns the bar from `open` to `end`, or `None` if the history has no part in that time.
    pub(crate) fn bar(&self, open: Stamp, end: Stamp) -> Option<Bar> {
        let from = open.max(self.begins());
        let until = end.min(self.ends());
        (from < until).then(|| Bar { open_stamp: open, ..generated_bar(&self.path, from, until) })
    }
}

pub(crate) fn generated_bar(path: &PricePath, from: Stamp, until: Stamp) -> Bar {
    let candle = path.candle(from, until);
    let volume = candle.bought + candle.sold;
    Bar {
        open_stamp: from,
        open: candle.open,
        high: candle.high,
        low: candle.low,
        close: candle.close,
        volume,
        quote: value(&candle, volume),
        taker_buy_volume: candle.bought,
        taker_buy_quote: value(&candle, candle.bought),
        trades: candle.trades,
        first_trade: TradeId::NONE,
        last_trade: TradeId::NONE,
    }
}

/// The value of a volume at the mean of the candle's four prices. The exact one would take every second of it.
fn value(candle: &GeneratedCandle, volume: Amount) -> Amount {
    let prices = [candle.open, candle.high, candle.low, candle.close];
    let sum: i128 = prices.iter().map(|price| i128::from(price.0)).sum();
    Amount(volume.0.saturating_mul(sum) / (4 * i128::from(SCALE)))
}
