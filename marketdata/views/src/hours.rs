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
    pub(crate) fn sessions(&self, from: Stamp, until: Stamp) -> impl Iterator<Item = Range<Stamp>> {
        let whole = (self.0.is_none() && from < until).then_some(from..until);
        self.0.iter().flat_map(move |calendar| calendar.sessions(from, until)).chain(whole)
    }

    /// The last moment of trading up to this one.
    pub(crate) fn last_open(&self, moment: Stamp) -> Stamp {
        if self.0.as_ref().is_none_or(|calendar| calendar.is_trading_at(moment)) {
            return moment;
        }
        let earliest = Stamp(moment.0.saturating_sub(CLOSED_MAX_NS));
        self.sessions(earliest, moment).last().map_or(moment, |session| session.end)
    }
}
