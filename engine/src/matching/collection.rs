//! The state of an instrument during an auction's call phase, while it collects orders (docs/internals/rules.md §11).

use crate::matching::order_index::OrderIndex;
use alloc::collections::BTreeMap;
use protocol::event::IndicativeChanged;
use protocol::{Amount, InstrumentId, OrderId, Price, Quantity, Side, Stamp};

/// A published level: its quantity and its number of orders.
pub(crate) type PublishedLevel = (Amount, u32);

/// The state that an instrument has in addition to its book while it collects orders for an auction.
#[derive(Debug)]
pub(crate) struct Collection {
    /// Market orders, which wait outside the book.
    pub(crate) buys: BTreeMap<OrderId, OrderIndex>,
    pub(crate) sells: BTreeMap<OrderId, OrderIndex>,
    /// The quantities that market buys cannot pay for. Empty except during the uncross.
    pub(crate) unfunded: BTreeMap<OrderId, Quantity>,
    /// The indicative auction result and the levels that were last published.
    pub(crate) indication: IndicativeChanged,
    pub(crate) bids: BTreeMap<Price, PublishedLevel>,
    pub(crate) asks: BTreeMap<Price, PublishedLevel>,
    /// The end of a volatility auction; 0 for an auction that a change of status ends. `NEVER` while a recorded stock
    /// waits for the first trade of its session.
    pub(crate) until: Stamp,
    /// Something changed since the indicative result and the levels were last published.
    pub(crate) is_stale: bool,
}

impl Collection {
    pub(crate) fn new(instrument: InstrumentId) -> Collection {
        Collection {
            buys: BTreeMap::new(),
            sells: BTreeMap::new(),
            unfunded: BTreeMap::new(),
            indication: no_indication(instrument),
            bids: BTreeMap::new(),
            asks: BTreeMap::new(),
            until: Stamp(0),
            is_stale: true,
        }
    }

    pub(crate) fn side_mut(&mut self, side: Side) -> &mut BTreeMap<OrderId, OrderIndex> {
        match side {
            Side::Buy => &mut self.buys,
            Side::Sell => &mut self.sells,
        }
    }
}

pub(crate) fn no_indication(instrument: InstrumentId) -> IndicativeChanged {
    IndicativeChanged {
        instrument,
        price: Price::ZERO,
        quantity: Amount::ZERO,
        surplus_side: Side::Buy,
        surplus: Amount::ZERO,
        reference: Price::ZERO,
    }
}
