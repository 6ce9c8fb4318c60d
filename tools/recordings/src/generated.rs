//! Generated prices in place of a file: one trade a second for each symbol, unless its market is closed.

use std::ops::Range;
use std::sync::Arc;

use anyhow::Result;
use feed::update::{Change, Listing, MarketUpdate};
use generator::PricePath;
use protocol::calendar::TradingCalendar;
use protocol::synthetic::SourcePoint;
use protocol::{MINUTE_NS, SECOND_NS, Stamp};

use crate::part::{Part, UpdateIterator};

/// The prices of one listing.
pub struct GeneratedPrices {
    pub path: PricePath,
    pub calendar: Option<TradingCalendar>,
}

impl GeneratedPrices {
    /// Whether the calendar takes no orders from now to the end of the minute.
    fn is_closed(&self, now: Stamp) -> bool {
        let last = Stamp((now.minute() + 1) * MINUTE_NS - 1);
        self.calendar.as_ref().is_some_and(|calendar| {
            let has_change = calendar.status_due(now, last).is_some();
            !has_change && calendar.status_at(now).is_some_and(|status| !status.accepts_orders())
        })
    }
}

pub(crate) struct GeneratedTrades {
    pub(crate) listings: Vec<Listing>,
    /// One for each listing.
    pub(crate) prices: Vec<GeneratedPrices>,
    pub(crate) span: Range<Stamp>,
}

impl Part for GeneratedTrades {
    fn listings(&self) -> &[Listing] {
        &self.listings
    }

    fn end(&self) -> Option<u64> {
        Some(self.span.end.0 - 1)
    }

    fn updates(self: Arc<Self>, _: u64) -> Result<UpdateIterator> {
        let count = self.prices.len();
        let mut is_closed = vec![false; count];
        let times = (self.span.start.0..self.span.end.0).step_by(SECOND_NS as usize);
        let steps = times.flat_map(move |time| (0..count).map(move |index| (Stamp(time), index)));
        // An update without changes lets the clock run to the end, although all markets are closed by then.
        let time = Stamp(self.span.end.0 - 1);
        let ends_closed = self.prices.iter().all(|prices| prices.is_closed(time));
        let end = ends_closed.then(|| Ok(MarketUpdate { time, ..MarketUpdate::default() }));
        let trades = steps.filter_map(move |(time, listing)| {
            let prices = &self.prices[listing];
            let was_closed = is_closed[listing];
            if time.0.is_multiple_of(MINUTE_NS) || time == self.span.start {
                is_closed[listing] = prices.is_closed(time);
            }
            // The update at the close keeps the recording going until the closing auction has ended.
            if was_closed && is_closed[listing] {
                return None;
            }
            let SourcePoint { taker, price, quantity, .. } = prices.path.trade(time);
            let changes = vec![Change::Trade { taker, price, quantity }];
            Some(Ok(MarketUpdate { listing, time, update_id: 0, changes }))
        });
        Ok(Box::new(trades.chain(end)))
    }
}
