//! Counts the trades that a feed loses, by their ids.

use feed::adapter::Trade;
use feed::normalizer::SeenTrades;
use protocol::SECOND_NS;

/// This much more of an outage is tolerated, so that one reconnect passes in a short check too.
pub(super) const RECONNECT_NS: u64 = SECOND_NS;

#[derive(Default)]
pub(super) struct TradeIds {
    pub(super) distinct: u64,
    /// Ids that were skipped. Always 0 for a venue whose ids are not consecutive.
    pub(super) missing: u64,
    /// New trades with the id of an earlier one. The feed drops them as duplicates.
    pub(super) reused: u64,
    /// The most of the missing ones that one reconnect can explain.
    pub(super) excused: u64,
    seen: SeenTrades,
    /// Single and aggregate trades are numbered separately, and the feed uses the kind that came first.
    is_aggregate: Option<bool>,
    highest_id: Option<u64>,
    newest_ns: u64,
}

impl TradeIds {
    pub(super) fn add(&mut self, trade: &Trade, has_consecutive_ids: bool) {
        if *self.is_aggregate.get_or_insert(trade.is_aggregate) != trade.is_aggregate {
            return;
        }
        let elapsed_ns = trade.event_ns.saturating_sub(self.newest_ns);
        self.newest_ns = self.newest_ns.max(trade.event_ns);
        if !self.seen.is_first(trade) {
            // While two connections overlap, each trade comes twice, but with the same time.
            self.reused += u64::from(elapsed_ns > 0);
            return;
        }
        self.distinct += 1;
        if !has_consecutive_ids || trade.id == 0 {
            return;
        }
        match self.highest_id {
            // The slower of two connections has filled a gap.
            Some(highest) if trade.id <= highest => self.missing = self.missing.saturating_sub(1),
            Some(highest) => self.add_gap(trade.id - highest - 1, elapsed_ns),
            None => {}
        }
        self.highest_id = self.highest_id.max(Some(trade.id));
    }

    fn add_gap(&mut self, skipped: u64, elapsed_ns: u64) {
        self.missing = self.missing.saturating_add(skipped);
        let during_reconnect = skipped.saturating_mul(RECONNECT_NS) / elapsed_ns.max(RECONNECT_NS);
        self.excused = self.excused.max(during_reconnect);
    }
}
