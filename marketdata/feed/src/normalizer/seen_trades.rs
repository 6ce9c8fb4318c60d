//! Deduplication of trades by id.

use std::collections::VecDeque;

use protocol::feed::{FEED_SCALE_MAX, FeedTraded};
use rustc_hash::FxHashSet;

use crate::adapter::Trade;

/// The number of remembered ids: more than arrive while two connections overlap. Keeping only the highest id
/// would not work, because one wrong id would suppress all later trades.
const IDS_MAX: usize = 16_384;

#[derive(Debug, Default)]
pub struct SeenTrades {
    /// If two streams carry the same trades, only the one that delivered first is used.
    is_aggregate: Option<bool>,
    ids: FxHashSet<u64>,
    by_age: VecDeque<u64>,
}

impl SeenTrades {
    /// Returns the record of a new trade, which has no number yet.
    pub fn record(&mut self, trade: &Trade) -> Option<FeedTraded> {
        let Trade { source, id, taker, event_ns, receive_ns, scales, .. } = *trade;
        let scaled = |units: u128, scale: u8| {
            units.checked_mul(10_u128.pow(FEED_SCALE_MAX.checked_sub(scale)?.into()))
        };
        let price = scaled(trade.price.into(), scales.price)?;
        let quantity = scaled(trade.quantity, scales.quantity)?;
        let record =
            FeedTraded { source, number: 0, id, taker, price, quantity, event_ns, receive_ns };
        (quantity > 0 && self.is_first(trade)).then_some(record)
    }

    /// Records a trade that is not emitted. It does not decide which stream is used.
    pub(super) fn skip(&mut self, trade: &Trade) {
        if self.is_aggregate.is_some() {
            self.is_first(trade);
        }
    }

    /// Records a trade, and returns whether it is new. A trade without an id always is.
    pub fn is_first(&mut self, trade: &Trade) -> bool {
        if *self.is_aggregate.get_or_insert(trade.is_aggregate) != trade.is_aggregate {
            return false;
        }
        // Aggregates always have ids, and count from 0.
        if trade.id == 0 && !trade.is_aggregate {
            return true;
        }
        if !self.ids.insert(trade.id) {
            return false;
        }
        self.by_age.push_back(trade.id);
        if self.by_age.len() > IDS_MAX
            && let Some(oldest) = self.by_age.pop_front()
        {
            self.ids.remove(&oldest);
        }
        true
    }
}
