//! Generated prices in place of a file: one trade a second for each symbol.

use std::ops::Range;
use std::sync::Arc;

use anyhow::Result;
use feed::update::{Change, Listing, MarketUpdate};
use generator::PricePath;
use protocol::synthetic::SourcePoint;
use protocol::{SECOND_NS, Stamp};

use crate::part::{Part, UpdateIterator};

pub(crate) struct GeneratedTrades {
    pub(crate) listings: Vec<Listing>,
    /// One for each listing.
    pub(crate) paths: Vec<PricePath>,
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
        let count = self.paths.len();
        let times = (self.span.start.0..self.span.end.0).step_by(SECOND_NS as usize);
        let steps = times.flat_map(move |time| (0..count).map(move |index| (Stamp(time), index)));
        Ok(Box::new(steps.map(move |(time, listing)| {
            let SourcePoint { taker, price, quantity, .. } = self.paths[listing].trade(time);
            let changes = vec![Change::Trade { taker, price, quantity }];
            Ok(MarketUpdate { listing, time, update_id: 0, changes })
        })))
    }
}
