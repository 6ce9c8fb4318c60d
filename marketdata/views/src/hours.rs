//! The times at which a generated stock has candles.

use std::ops::Range;
use std::sync::Arc;

use protocol::calendar::TradingCalendar;
use protocol::price_model::PriceModel;
use protocol::{DAY_NS, InstrumentStatus, Stamp};

/// How far back the last close is searched.
const CLOSED_MAX_NS: u64 = 10 * DAY_NS;

/// Without a calendar, the market is always open.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub(crate) struct Hours(Option<Arc<TradingCalendar>>);

impl Hours {
    /// Other models than those of stocks keep the past that earlier releases gave them.
    pub(crate) fn of(model: &PriceModel, calendar: Option<&Arc<TradingCalendar>>) -> Hours {
        let opens = |calendar: &&Arc<TradingCalendar>| {
            calendar.has_status(InstrumentStatus::Trading) && calendar.has_day_ends()
        };
        Hours(calendar.filter(|_| model.is_stock()).filter(opens).cloned())
    }

    /// The parts of this time with continuous trading.
    pub(crate) fn sessions(
        &self,
        mut from: Stamp,
        until: Stamp,
    ) -> impl Iterator<Item = Range<Stamp>> {
        std::iter::from_fn(move || {
            let start = self.first_moment(from, true).filter(|start| *start < until)?;
            from = self.first_moment(start, false).map_or(until, |end| end.min(until));
            Some(start..from)
        })
    }

    /// The last moment of trading up to this one.
    pub(crate) fn last_open(&self, moment: Stamp) -> Stamp {
        if self.is_open(moment) {
            return moment;
        }
        let earliest = Stamp(moment.0.saturating_sub(CLOSED_MAX_NS));
        self.sessions(earliest, moment).last().map_or(moment, |session| session.end)
    }

    fn is_open(&self, moment: Stamp) -> bool {
        self.0
            .as_ref()
            .is_none_or(|calendar| calendar.status_at(moment) == Some(InstrumentStatus::Trading))
    }

    fn first_moment(&self, from: Stamp, is_open: bool) -> Option<Stamp> {
        if self.is_open(from) == is_open {
            return Some(from);
        }
        let is_wanted = |status| (status == InstrumentStatus::Trading) == is_open;
        Some(self.0.as_ref()?.next_change(from, is_wanted)?.at)
    }
}
