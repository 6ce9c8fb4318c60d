//! A generated symbol that nobody uses gets up to a minute of prices at once, as a summary of four trades. Its bar gets
//! the totals of the single seconds. Their candles and books are generated when they are read.

use std::collections::BTreeMap;
use std::ops::{Range, RangeInclusive};

use generator::PricePath;
use protocol::price_model::PriceModel;
use protocol::synthetic::{SourcePoint, SyntheticBook};
use protocol::{MINUTE_NS, SECOND_NS, Side, Stamp, TradeId, notional};

use crate::bar::{Bar, Candle};
use crate::interval::Interval;
use crate::market::Instrument;
use crate::trades::{SUMMARY_TRADES_MAX, TradeRow};

const SUMMARY_TRADES: RangeInclusive<u64> = 2..=SUMMARY_TRADES_MAX as u64;

/// The seconds that a summary stands for, each with its trade and its bar.
pub(crate) struct Summary {
    path: PricePath,
    trades: Vec<SourcePoint>,
    bars: Vec<Bar>,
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
        let mut restored = BTreeMap::<Stamp, Bar>::new();
        if interval == Interval::Seconds1
            && let Some((open, end)) = selection.periods(0).span()
        {
            let bars = self.summaries(open..end).into_iter().flat_map(|summary| summary.bars);
            restored.extend(bars.map(|bar| (bar.open_stamp, bar)));
        }
        self.candles.detach(selection, &self.candles.pauses).map(move |candle| {
            let Some(bar) = restored.get(&candle.open_stamp) else { return candle };
            bar.candle(candle.open_stamp, Stamp(candle.close_stamp.0 + 1))
        })
    }

    /// If the newest trades are a summary, gives their bar the totals of its seconds, so that the candles of all
    /// intervals agree. Call it when a synthetic book is set, which ends each summary.
    pub(crate) fn complete_summary(&mut self) {
        let Some(bar) = self.candles.current_second() else { return };
        if !SUMMARY_TRADES.contains(&bar.trades) {
            return;
        }
        let before = self.candles.last_finished_second();
        let played = before.map_or(0, |before| before.open_stamp.0 / SECOND_NS);
        let summary = self.possible_summaries(played, &bar).next();
        if let Some(summary) = summary {
            self.candles.restore(self.candles.latest(), Some(summary.with_totals(&bar)));
        }
    }

    /// The summaries that may reach into this time. Their seconds add up to the stored bars.
    pub(crate) fn summaries(&self, time: Range<Stamp>) -> Vec<Summary> {
        let mut summaries = Vec::new();
        if !self.has_generated_prices() {
            return summaries;
        }
        // A summary lies within one minute.
        let from = Stamp(time.start.minute() * MINUTE_NS);
        let until = Stamp((time.end.minute() + 1).saturating_mul(MINUTE_NS));
        let bars = self.candles.bars_from(Interval::Seconds1, from);
        let mut played = 0;
        for bar in bars.take_while(|bar| bar.open_stamp < until) {
            let mut possible = self.possible_summaries(played, &bar);
            summaries.extend(possible.find(|summary| summary.with_totals(&bar) == bar));
            played = bar.open_stamp.0 / SECOND_NS;
        }
        summaries
    }

    /// `played` is the second of the bar before this one.
    fn possible_summaries(&self, played: u64, bar: &Bar) -> impl Iterator<Item = Summary> {
        let second = bar.open_stamp.0 / SECOND_NS;
        let models = if second > played + 1 { self.models_in(second) } else { Vec::new() };
        let paths = models.into_iter().map(|model| PricePath::new(model, &self.definition));
        paths.filter_map(move |path| self.restore(path, played, bar))
    }

    /// The models that may have been in force during this second, the newest first. Those that differ only in their
    /// filters have the same time.
    fn models_in(&self, second: u64) -> Vec<PriceModel> {
        let began = |model: &PriceModel| model.time.0 / SECOND_NS;
        let earlier = self.earlier_models.iter().map(|set| set.model);
        let all = earlier.chain(self.current_model()).rev();
        let first = all.clone().find(|model| began(model) < second);
        let oldest = first.map_or(Stamp(0), |model| model.time);
        all.filter(|model| model.time >= oldest && began(model) <= second).collect()
    }

    /// Returns `None` unless the bar begins with exactly the summary of this path, which a daily limit can prevent.
    fn restore(&self, path: PricePath, played: u64, bar: &Bar) -> Option<Summary> {
        let trades = path.trades(path.missed_seconds(played, bar.open_stamp.0 / SECOND_NS));
        let rows = self.trades.from_id(bar.first_trade, usize::MAX);
        let mut rows = rows.take_while(|row| row.id <= bar.last_trade).peekable();
        let first = *rows.peek().filter(|row| row.id == bar.first_trade && trades.len() > 1)?;
        for point in path.summary(&trades) {
            rows.next().filter(|row| row.price == point.price && row.quantity == point.quantity)?;
        }
        let bar_of = |trade: &SourcePoint| {
            Bar::of(&TradeRow {
                id: TradeId::NONE,
                price: trade.price,
                quantity: trade.quantity,
                quote: notional(trade.price, trade.quantity),
                stamp: trade.stamp,
                buyer_is_maker: trade.taker == Side::Sell,
                ..first
            })
        };
        let mut bars = Vec::from_iter(trades.iter().map(bar_of));
        // Orders may have traded after the summary, in its last second.
        let last = bars.last_mut()?;
        rows.for_each(|row| last.merge(&Bar::of(&row)));
        Some(Summary { path, trades, bars })
    }
}

impl Summary {
    /// Each with the number of its second since 1970.
    pub(crate) fn books(&self) -> impl Iterator<Item = (u64, SyntheticBook)> {
        let PriceModel { tick, step, .. } = *self.path.model();
        self.trades.iter().map(move |trade| {
            let second = trade.stamp.0 / SECOND_NS;
            let shape = self.path.book_shape(second, trade.price);
            (second, shape.around((trade.price, trade.taker), tick.0, step.0).with_varied_sizes())
        })
    }

    /// Returns the bar of the summary's trades with the totals of its seconds.
    fn with_totals(&self, traded: &Bar) -> Bar {
        let Bar { open_stamp, first_trade, last_trade, .. } = *traded;
        let total = Bar::merged(self.bars.iter().copied()).unwrap_or(*traded);
        Bar { open_stamp, first_trade, last_trade, ..total }
    }
}
