//! The history of a recording: its trades from before the replay, which never reach the engine.

use std::collections::HashMap;

use feed::update::{Change, MarketUpdate};
use marketdata::{ContractPast, Past, PastBuilder, PastLimits};
use protocol::{Price, Quantity, Side, Stamp};

use crate::contract_past::ContractPastBuilder;

/// Collects the history of all listings of a recording.
pub struct RecordedPast {
    listings: Vec<ListingPast>,
    /// The exchange's time minus the recorded time.
    shift_ns: i64,
}

struct ListingPast {
    builder: PastBuilder,
    contract: ContractPastBuilder,
    /// The open orders of a book by order, whose trades name only the order.
    orders: HashMap<u64, (Side, Price, Quantity)>,
}

impl RecordedPast {
    pub fn new(listings: usize, limits: PastLimits, shift_ns: i64) -> RecordedPast {
        let empty = |_| ListingPast {
            builder: PastBuilder::new(limits),
            contract: ContractPastBuilder::default(),
            orders: HashMap::new(),
        };
        RecordedPast { listings: (0..listings).map(empty).collect(), shift_ns }
    }

    /// Adds the next update of the recording.
    pub fn follow(&mut self, update: &MarketUpdate) {
        let Some(listing) = self.listings.get_mut(update.listing) else { return };
        let time = Stamp(update.time.0.saturating_add_signed(self.shift_ns));
        for change in &update.changes {
            listing.apply(change, time);
            listing.contract.apply(change, time, self.shift_ns);
        }
    }

    /// Returns the history of each listing. `end` is the recorded time at which the replay begins.
    pub fn finish(self, end: Stamp) -> (Vec<Past>, Vec<ContractPast>) {
        let end = Stamp(end.0.saturating_add_signed(self.shift_ns));
        self.listings
            .into_iter()
            .map(|it| (it.builder.finish(end), it.contract.finish(end)))
            .unzip()
    }
}

impl ListingPast {
    fn apply(&mut self, change: &Change, time: Stamp) {
        match *change {
            Change::Trade { taker, price, quantity } => {
                self.builder.trade(time, taker, price, quantity);
            }
            Change::Fill { order, quantity } => {
                let Some(&(side, price, before)) = self.orders.get(&order) else { return };
                self.builder.trade(time, side.opposite(), price, quantity);
                self.reduce(order, Quantity(before.0.saturating_sub(quantity.0)));
            }
            Change::Add { order, side, price, quantity } => {
                self.orders.insert(order, (side, price, quantity));
            }
            Change::Reduce { order, left } => self.reduce(order, left),
            Change::Snapshot => {
                self.orders.clear();
                self.builder.resume(time);
            }
            Change::Lost { .. } | Change::Gap => self.builder.interrupt(time),
            Change::Level { .. }
            | Change::Candle(_)
            | Change::Waypoint { .. }
            | Change::Depth { .. }
            | Change::Tick { .. }
            | Change::Volume { .. }
            | Change::Mark { .. }
            | Change::MarkCandle(_)
            | Change::FundingRate { .. } => {}
        }
    }

    fn reduce(&mut self, order: u64, left: Quantity) {
        if left.is_zero() {
            self.orders.remove(&order);
        } else if let Some((_, _, quantity)) = self.orders.get_mut(&order) {
            *quantity = left;
        }
    }
}
