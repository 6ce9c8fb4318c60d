//! A synthetic history: candles for the time before an instrument's first trade, generated when they are read. All
//! intervals and tickers agree, because they summarize the same price path.

use std::ops::Range;
use std::sync::{Arc, OnceLock};

use generator::PricePath;
use protocol::calendar::TradingCalendar;
use protocol::event::SyntheticHistorySet;
use protocol::instrument::SyntheticHistory;
use protocol::price_model::PriceModel;
use protocol::{InstrumentDefinition, Price, SCALE, SECOND_NS, Stamp};

use crate::bar::Bar;
use crate::generated_bars::GeneratedBars;
use crate::interval::Calendar;

const LENGTH_NS: u64 = 1_280 * 86_400 * SECOND_NS;

/// The candles of a synthetic history. It ends at the time of its model.
#[derive(Debug, Clone, Eq)]
pub(crate) struct SyntheticCandles {
    bars: GeneratedBars,
    /// The sessions of the whole history. They take milliseconds to compute, and most are never needed.
    sessions: OnceLock<Vec<Range<Stamp>>>,
    /// `None` if it comes from the instrument's price model.
    pub(crate) event: Option<SyntheticHistorySet>,
}

impl PartialEq for SyntheticCandles {
    fn eq(&self, other: &Self) -> bool {
        self.bars == other.bars && self.event == other.event
    }
}

impl SyntheticCandles {
    pub(crate) fn of_model(model: PriceModel, definition: &InstrumentDefinition) -> Self {
        SyntheticCandles {
            bars: GeneratedBars::new(PricePath::new(model, definition), None),
            sessions: OnceLock::new(),
            event: None,
        }
    }

    pub(crate) fn of_event(event: SyntheticHistorySet, definition: &InstrumentDefinition) -> Self {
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
        SyntheticCandles { event: Some(event), ..Self::of_model(model, definition) }
    }

    pub(crate) fn set_calendar(&mut self, calendar: Option<&Arc<TradingCalendar>>) {
        self.bars = GeneratedBars::new(*self.bars.path(), calendar);
        self.sessions = OnceLock::new();
    }

    /// The numbers of the periods in which the market was closed throughout, ascending.
    pub(crate) fn closed_periods(&self, calendar: &Calendar) -> Vec<Range<u64>> {
        let sessions = self
            .sessions
            .get_or_init(|| self.bars.hours().sessions(self.begins(), self.ends()).collect());
        let mut closed = Vec::new();
        let mut first = calendar.index(self.begins());
        for session in sessions {
            closed.push(first..calendar.index(session.start));
            first = calendar.index_from(session.end);
        }
        closed.push(first..calendar.index(self.ends()));
        closed.retain(|periods| !periods.is_empty());
        closed
    }

    pub(crate) fn begins(&self) -> Stamp {
        Stamp(self.ends().0.saturating_sub(LENGTH_NS))
    }

    /// The history ends on a full second.
    pub(crate) fn ends(&self) -> Stamp {
        let time = self.bars.path().model().time;
        Stamp(time.0 - time.0 % SECOND_NS)
    }

    /// Returns the last price before `stamp`, which is on a full second.
    pub(crate) fn price_before(&self, stamp: Stamp) -> Price {
        self.bars.price(stamp.clamp(self.begins(), self.ends()))
    }

    /// Returns the bar from `open` to `end`, or `None` if the history has no part in that time.
    pub(crate) fn bar(&self, open: Stamp, end: Stamp) -> Option<Bar> {
        let from = open.max(self.begins());
        let until = end.min(self.ends());
        Some(Bar { open_stamp: open, ..self.bars.bar(from, until)? })
    }
}
