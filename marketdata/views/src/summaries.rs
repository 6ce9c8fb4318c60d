//! A generated symbol that nobody uses gets up to a minute of prices at once, as a summary of four trades. The candles
//! and the books of the single seconds are generated when they are read.

use std::collections::BTreeMap;
use std::ops::Range;

use generator::PricePath;
use protocol::synthetic::{SourcePoint, SyntheticBook};
use protocol::{MINUTE_NS, SECOND_NS, Side, Stamp, TradeId, notional};

use crate::bar::{Bar, Candle};
use crate::interval::Interval;
use crate::market::Instrument;
use crate::trades::TradeRow;

/// One second of a summary.
pub(crate) struct SummarizedSecond {
    bar: Bar,
    pub(crate) book: SyntheticBook,
}

impl Instrument {
    /// Like [`Candles::candles`](crate::Candles::candles), for a caller that takes them in several steps while trading
    /// goes on. They are those of this moment.
    pub fn detached_candles(
        &self,
        interval: Interval,
        span: (Option<Stamp>, Option<Stamp>),
        limit: usize,
        now: Stamp,
        offset_minutes: i32,
    ) -> impl Iterator<Item = Candle> + Send + use<> {
        let selection = self.candles.select(interval, span, limit, now, offset_minutes);
        let mut summarized = BTreeMap::new();
        if interval == Interval::Seconds1
            && let Some((open, end)) = selection.periods(0).span()
        {
            summarized = self.summarized_seconds(open..end);
        }
        self.candles.detach(selection, &self.candles.pauses).map(move |candle| {
            let Some(second) = summarized.get(&(candle.open_stamp.0 / SECOND_NS)) else {
                return candle;
            };
            second.bar.candle(candle.open_stamp, Stamp(candle.close_stamp.0 + 1))
        })
    }

    /// The seconds of the summaries that may reach into this time, by their number since 1970.
    pub(crate) fn summarized_seconds(&self, time: Range<Stamp>) -> BTreeMap<u64, SummarizedSecond> {
        let mut seconds = BTreeMap::new();
        if !self.has_generated_prices() {
            return seconds;
        }
        // A summary lies within one minute.
        let from = Stamp(time.start.minute() * MINUTE_NS);
        let until = Stamp((time.end.minute() + 1).saturating_mul(MINUTE_NS));
        let bars = self.candles.bars_from(Interval::Seconds1, from);
        let mut played = 0;
        for bar in bars.take_while(|bar| bar.open_stamp < until) {
            let second = bar.open_stamp.0 / SECOND_NS;
            if second > played + 1 {
                let restored =
                    self.paths_in(second).find_map(|path| self.restore(&path, played, &bar));
                seconds.extend(restored.into_iter().flatten());
            }
            played = second;
        }
        seconds
    }

    /// The paths of the models that were in force during this second.
    fn paths_in(&self, second: u64) -> impl Iterator<Item = PricePath> {
        let sets = self.earlier_models.iter().chain(self.price_model.as_deref());
        let mut replaced = u64::MAX;
        sets.rev().filter_map(move |set| {
            let began = set.model.time.0 / SECOND_NS;
            let ended = std::mem::replace(&mut replaced, began);
            (began..=ended).contains(&second).then(|| self.path_of(set.model))
        })
    }

    /// `played` is the second of the bar before this one. Returns `None` unless the bar begins with exactly the summary
    /// of this path, which a daily limit or a new filter can prevent.
    fn restore(
        &self,
        path: &PricePath,
        played: u64,
        bar: &Bar,
    ) -> Option<BTreeMap<u64, SummarizedSecond>> {
        let missed = path.missed_seconds(played, bar.open_stamp.0 / SECOND_NS);
        let trades = path.trades(missed.clone());
        let mut rows = self.trades.from_id(bar.first_trade, bar.trades as usize).peekable();
        let first = *rows.peek().filter(|row| row.id == bar.first_trade && trades.len() > 1)?;
        for point in path.summary(&trades) {
            rows.next().filter(|row| row.price == point.price && row.quantity == point.quantity)?;
        }
        let second_of = |trade: &SourcePoint| SummarizedSecond {
            bar: Bar::of(&TradeRow {
                id: TradeId::NONE,
                price: trade.price,
                quantity: trade.quantity,
                quote: notional(trade.price, trade.quantity),
                stamp: trade.stamp,
                buyer_is_maker: trade.taker == Side::Sell,
                ..first
            }),
            book: book_around(path, trade),
        };
        let mut seconds = BTreeMap::from_iter(missed.zip(trades.iter().map(second_of)));
        // Orders may have traded after the summary, in its last second.
        let last = seconds.last_entry()?.into_mut();
        rows.for_each(|row| last.bar.merge(&Bar::of(&row)));
        Some(seconds)
    }
}

fn book_around(path: &PricePath, trade: &SourcePoint) -> SyntheticBook {
    let model = path.model();
    let shape = path.book_shape(trade.stamp.0 / SECOND_NS, trade.price);
    shape.around((trade.price, trade.taker), model.tick.0, model.step.0).with_varied_sizes()
}
