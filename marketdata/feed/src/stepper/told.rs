//! The trades that were told, so that none is told twice.

use std::collections::VecDeque;

use rustc_hash::FxHashSet;

use crate::adapter::Trade;

/// Ids that are remembered: more than come while two connections overlap. The highest alone would not
/// do, since one wrong id would silence all that follow.
const IDS_MAX: usize = 16_384;

#[derive(Debug, Default)]
pub(super) struct Told {
    /// Of two streams with the same trades, the one that spoke first is heard.
    is_aggregate: Option<bool>,
    ids: FxHashSet<u64>,
    by_age: VecDeque<u64>,
}

impl Told {
    /// Notes a trade, and says whether it is new. One without an id always is.
    pub(super) fn is_first(&mut self, trade: &Trade) -> bool {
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
