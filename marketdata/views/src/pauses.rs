//! The times in which a generated market was not played, because the exchange was stopped. Its prices have gone on, so
//! the candles of those times are generated when they are read.

use std::collections::VecDeque;
use std::sync::Arc;

use protocol::calendar::TradingCalendar;
use protocol::{MINUTE_NS, Price, Stamp};

use crate::bar::Bar;
use crate::generated_bars::GeneratedBars;
use crate::trades::push_bounded;

/// The number of pauses that are kept per instrument. The time of an older one has candles without trades.
const PAUSES_MAX: usize = 1_000;

/// Both times are on full seconds.
#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) struct Pause {
    pub(crate) from: Stamp,
    pub(crate) until: Stamp,
    pub(crate) bars: GeneratedBars,
}

/// The newest pauses. **Invariants:** each begins at or after the end of the one before it.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Pauses(VecDeque<Pause>);

impl Pauses {
    pub(crate) const NONE: &Pauses = &Pauses(VecDeque::new());

    /// Returns the part of a time without trades that needs generated candles: none unless it has a whole minute. The
    /// minute of `now` gets its own trades.
    pub(crate) fn uncovered(&self, from: Stamp, now: Stamp) -> Option<(Stamp, Stamp)> {
        let from = self.0.back().map_or(from, |last| last.until.max(from));
        let until = Stamp(now.minute() * MINUTE_NS);
        (until.0.saturating_sub(from.0) >= MINUTE_NS).then_some((from, until))
    }

    /// Returns false and changes nothing unless the pause follows the others.
    pub(crate) fn push(&mut self, pause: Pause) -> bool {
        let follows = self.0.back().is_none_or(|last| last.until <= pause.from);
        let fits = follows && pause.from < pause.until;
        if fits {
            push_bounded(&mut self.0, pause, PAUSES_MAX);
        }
        fits
    }

    pub(crate) fn set_calendar(&mut self, calendar: Option<&Arc<TradingCalendar>>) {
        for pause in &mut self.0 {
            pause.bars = GeneratedBars::new(*pause.bars.path(), calendar);
        }
    }

    pub(crate) fn iter(&self) -> impl Iterator<Item = &Pause> {
        self.0.iter()
    }

    /// Copies the pauses that end after this time.
    pub(crate) fn since(&self, time: Stamp) -> Pauses {
        Pauses(self.overlapping(time, Stamp::NEVER).cloned().collect())
    }

    fn overlapping(&self, open: Stamp, end: Stamp) -> impl Iterator<Item = &Pause> {
        let first = self.0.partition_point(|pause| pause.until <= open);
        self.0.range(first..).take_while(move |pause| pause.from < end)
    }

    /// The price at a time within a pause.
    pub(crate) fn price_at(&self, time: Stamp) -> Option<Price> {
        self.overlapping(time, time).next().map(|pause| pause.bars.price(time))
    }

    /// Adds what was generated from `open` to `end` to the bar of that time's trades.
    pub(crate) fn complete(&self, traded: Option<Bar>, open: Stamp, end: Stamp) -> Option<Bar> {
        self.overlapping(open, end).fold(traded, |bar, pause| {
            let generated = pause.bars.bar(pause.from.max(open), pause.until.min(end));
            let Some(generated) = generated else { return bar };
            let Some(before) = bar else { return Some(generated) };
            let mut all = before;
            all.merge(&generated);
            // A pause that begins or ends inside this time does so at a trade.
            let is_last = pause.until >= end || traded.is_none();
            Some(Bar {
                open: if pause.from <= open { generated.open } else { before.open },
                close: if is_last { generated.close } else { before.close },
                last_trade: before.last_trade,
                ..all
            })
        })
    }
}
