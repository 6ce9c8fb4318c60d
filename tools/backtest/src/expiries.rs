//! Counts the bot's orders that the exchange has ended before they were filled.

use std::cmp::Reverse;
use std::collections::BTreeMap;

use protocol::futures::AlgoStatus;
use protocol::{AccountId, Event, OrderStatus};

/// The event of a conditional futures order does not say which of these it was.
const OF_ALGO_ORDER: &str =
    "it was not triggered before its position, its time in force or its contract ended";

/// The number of expired orders for each reason.
#[derive(Debug, Clone, Default)]
pub struct Expiries(BTreeMap<&'static str, u64>);

impl Expiries {
    pub fn apply(&mut self, event: &Event, account: AccountId) {
        let reason = match event {
            Event::OrderClosed(closed)
                if closed.account == account
                    && matches!(
                        closed.status,
                        OrderStatus::Expired | OrderStatus::ExpiredInMatch
                    ) =>
            {
                closed.reason.text()
            }
            Event::AlgoChanged(changed)
                if changed.account == account && changed.status == AlgoStatus::Expired =>
            {
                OF_ALGO_ORDER
            }
            _ => return,
        };
        *self.0.entry(reason).or_default() += 1;
    }

    pub(crate) fn count(&self) -> u64 {
        self.0.values().sum()
    }

    /// Each reason with its count, the most frequent first.
    pub(crate) fn by_reason(&self) -> Vec<(&'static str, u64)> {
        let mut reasons = Vec::from_iter(self.0.iter().map(|(reason, count)| (*reason, *count)));
        reasons.sort_by_key(|(_, count)| Reverse(*count));
        reasons
    }
}
