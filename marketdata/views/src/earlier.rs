//! The source of the candles from before an instrument's first trade on this exchange.

use std::sync::Arc;

use protocol::{Price, Stamp};

use crate::bar::Bar;
use crate::interval::Calendar;
use crate::past::PastCandles;
use crate::synthetic::SyntheticCandles;

#[derive(Debug, Clone, PartialEq, Eq)]
pub(crate) enum Earlier {
    Synthetic(Arc<SyntheticCandles>),
    Past(Arc<PastCandles>),
}

impl Earlier {
    /// Returns the first period of the calendar that has a candle.
    pub(crate) fn first_period(&self, calendar: &Calendar) -> Option<u64> {
        match self {
            Earlier::Synthetic(it) => Some(calendar.index(it.begins())),
            Earlier::Past(it) => it.first_period(calendar),
        }
    }

    pub(crate) fn ends(&self) -> Stamp {
        match self {
            Earlier::Synthetic(it) => it.ends(),
            Earlier::Past(it) => it.end,
        }
    }

    /// The price and the time of the last trade.
    pub(crate) fn last(&self) -> Option<(Price, Stamp)> {
        match self {
            Earlier::Synthetic(it) => Some((it.price_before(Stamp::NEVER), it.ends())),
            Earlier::Past(it) => Some((it.price_before(Stamp::NEVER)?, it.last_stamp)),
        }
    }

    /// Returns the last price before `stamp`, which is on a full second.
    pub(crate) fn price_before(&self, stamp: Stamp) -> Option<Price> {
        match self {
            Earlier::Synthetic(it) => Some(it.price_before(stamp)),
            Earlier::Past(it) => it.price_before(stamp),
        }
    }

    /// Returns the bar from `open` to `end`, or `None` if that time has no trades. Both are on full seconds.
    pub(crate) fn bar(&self, open: Stamp, end: Stamp) -> Option<Bar> {
        match self {
            Earlier::Synthetic(synthetic) => synthetic.bar(open, end),
            Earlier::Past(past) => past.bar(open, end),
        }
    }

    pub(crate) fn past(&self) -> Option<&PastCandles> {
        match self {
            Earlier::Synthetic(_) => None,
            Earlier::Past(it) => Some(it),
        }
    }
}
