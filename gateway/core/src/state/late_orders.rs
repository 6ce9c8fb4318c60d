//! The orders of other nodes that this one has just learned of, after it hung or was cut off.
//!
//! A node that runs again finds both closed sockets and new events, and cannot tell which came first. The client may
//! have left long before, and placed these orders elsewhere. So a cancel on disconnect leaves them open.

use std::collections::VecDeque;
use std::ops::RangeInclusive;
use std::time::{Duration, Instant};

use protocol::{AccountId, OrderId, Stamp};

/// A command that takes this much longer to arrive than the one before shows a stall.
const STALL_MIN: Duration = Duration::from_millis(200);
/// After a stall, old input is expected for as long as the stall has lasted, up to this limit.
const RECOVERY_MAX: Duration = Duration::from_secs(2);

/// An order that has arrived during a recovery.
#[derive(Debug)]
struct Arrival {
    order: OrderId,
    account: AccountId,
    /// This gateway has sent it, so it is not late.
    is_own: bool,
    /// The end of that recovery.
    until: Instant,
}

#[derive(Debug, Default)]
pub(super) struct LateOrders {
    /// The stamp of the newest command, and when it arrived. Only differences are used, so the clocks may differ.
    newest: Option<(Stamp, Instant)>,
    recovers_until: Option<Instant>,
    last_order: OrderId,
    arrivals: VecDeque<Arrival>,
}

impl LateOrders {
    /// No open order has a higher id than `last_order`.
    pub(super) fn new(last_order: OrderId) -> LateOrders {
        LateOrders { last_order, ..LateOrders::default() }
    }

    pub(super) fn command_arrived(&mut self, stamp: Stamp, now: Instant) {
        if let Some((stamp_before, arrived_before)) = self.newest.replace((stamp, now)) {
            let in_log = Duration::from_nanos(stamp.0.saturating_sub(stamp_before.0));
            let stall = (now - arrived_before).saturating_sub(in_log);
            if stall >= STALL_MIN {
                self.recovers_until = self.recovers_until.max(Some(now + stall.min(RECOVERY_MAX)));
            }
        }
        self.recovers_until.take_if(|until| *until <= now);
        while self.arrivals.pop_front_if(|arrival| arrival.until <= now).is_some() {}
    }

    /// Returns whether the order is late.
    pub(super) fn order_arrived(
        &mut self,
        order: OrderId,
        account: AccountId,
        is_own: bool,
    ) -> bool {
        self.last_order = order;
        self.arrivals.extend(self.recovers_until.map(|until| Arrival {
            order,
            account,
            is_own,
            until,
        }));
        self.recovers_until.is_some() && !is_own
    }

    pub(super) fn is_recovering(&self, now: Instant) -> bool {
        self.recovers_until.is_some_and(|until| now < until)
    }

    /// Returns one or more ranges of ids, which have all known orders of the account but its late ones.
    pub(super) fn all_others(
        &self,
        account: AccountId,
        now: Instant,
    ) -> Vec<RangeInclusive<OrderId>> {
        let is_recent = |arrival: &&Arrival| arrival.account == account && now < arrival.until;
        let recent = Vec::from_iter(self.arrivals.iter().filter(is_recent));
        let last_earlier =
            recent.first().map_or(self.last_order, |first| OrderId(first.order.0 - 1));
        let own_runs = recent.split(|arrival| !arrival.is_own);
        let mut ranges = vec![OrderId::NONE..=last_earlier];
        ranges.extend(own_runs.filter_map(|run| Some(run.first()?.order..=run.last()?.order)));
        ranges
    }
}

#[cfg(test)]
mod tests {
    use protocol::MILLISECOND_NS;

    use super::*;

    #[test]
    fn only_the_orders_after_a_stall_are_late_and_only_for_a_moment() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let mut late = LateOrders::default();
        let mut arrives = |order, stamp_ms: u64, arrival_ms| {
            late.command_arrived(Stamp(stamp_ms * MILLISECOND_NS), at(arrival_ms));
            late.order_arrived(OrderId(order), AccountId(1), order == 4)
        };
        assert!(!arrives(1, 0, 300), "a slow link is no stall");
        assert!(!arrives(2, 5_000, 5_350), "nor is a quiet market");
        assert!(arrives(3, 6_000, 15_000));
        assert!(!arrives(4, 15_000, 15_300), "this gateway has sent it");
        assert!(arrives(5, 15_000, 15_300));
        let ids = |first, last| OrderId(first)..=OrderId(last);
        assert_eq!(late.all_others(AccountId(1), at(15_400)), [ids(0, 2), ids(4, 4)]);
        assert_eq!(late.all_others(AccountId(1), at(17_000)), [ids(0, 5)]);
        assert_eq!(late.all_others(AccountId(2), at(15_400)), [ids(0, 5)]);
    }
}
