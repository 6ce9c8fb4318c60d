//! A client-side rate limiter for a venue's REST API, shared by all symbols that request snapshots. It
//! reads no clock.
//!
//! A venue counts request weight in fixed minutes of its own clock. Our clock differs, so this limiter uses a
//! sliding window of one minute, which never exceeds the limit in any of the venue's minutes. The weight that
//! other clients spend from the same IP address is learned from the venue's responses. New connections and
//! subscriptions have budgets too, in which each has the weight 1.

use std::collections::VecDeque;

use protocol::SECOND_NS;

/// Default waits after a rejection without `Retry-After`. A 429 means slow down, and both venues count requests by
/// the minute. A 418 is a ban of two minutes or more.
const SLOW_DOWN_S: u64 = 60;
const BAN_S: u64 = 120;
/// 403 and 451 block the whole IP address, and rarely state for how long.
const BLOCKED_S: u64 = 300;
/// The longest `Retry-After` that is honored: bans last at most three days.
const RETRY_AFTER_MAX_S: u64 = 3 * 24 * 3_600;
/// The maximum number of remembered requests. Beyond it, the oldest are merged.
const SPENT_MAX: usize = 4_096;

/// The time before which no request may follow this response. 0 if it asks for no wait.
pub(crate) fn retry_at_ns(now_ns: u64, status: u16, retry_after_s: Option<u64>) -> u64 {
    let wait_s = match (retry_after_s, status) {
        (Some(wait_s), _) => wait_s.clamp(1, RETRY_AFTER_MAX_S),
        (None, 429) => SLOW_DOWN_S,
        (None, 418) => BAN_S,
        (None, 403 | 451) => BLOCKED_S,
        (None, _) => return 0,
    };
    now_ns.saturating_add(wait_s * SECOND_NS)
}

/// Whether an HTTP status rejects our IP address rather than the request.
pub fn is_ip_block(status: u16) -> bool {
    matches!(status, 403 | 418 | 451)
}

/// Whether it does so because of where the address is, so that waiting does not help.
pub fn is_regional_block(status: u16) -> bool {
    matches!(status, 403 | 451)
}

/// The remaining request weight of one IP address.
///
/// **Invariants:** `spent` is in order of time.
#[derive(Debug)]
pub struct Budget {
    weight_max: u32,
    window_ns: u64,
    spent: VecDeque<(u64, u32)>,
    blocked_until_ns: u64,
}

impl Budget {
    /// At most `weight_max` in any `window_ns`.
    pub fn new(weight_max: u32, window_ns: u64) -> Budget {
        Budget { weight_max, window_ns, spent: VecDeque::new(), blocked_until_ns: 0 }
    }

    /// Spends `weight` now. The error is the time at which to retry.
    ///
    /// A weight above the total limit is allowed if nothing else was spent in the window. Otherwise it would
    /// wait forever, and the venue may accept it.
    pub fn spend(&mut self, now_ns: u64, weight: u32) -> Result<(), u64> {
        if now_ns < self.blocked_until_ns {
            return Err(self.blocked_until_ns);
        }
        self.expire(now_ns);
        let limit = u64::from(self.weight_max);
        let mut total: u64 = self.spent.iter().map(|&(_, weight)| u64::from(weight)).sum();
        for &(at_ns, spent) in &self.spent {
            if total + u64::from(weight) <= limit {
                break;
            }
            total -= u64::from(spent);
            if total + u64::from(weight) <= limit || total == 0 {
                return Err(at_ns.saturating_add(self.window_ns));
            }
        }
        self.record(now_ns, weight);
        Ok(())
    }

    /// Returns the weight that may be spent now.
    pub fn remaining(&mut self, now_ns: u64) -> u32 {
        if now_ns < self.blocked_until_ns {
            return 0;
        }
        self.expire(now_ns);
        let spent: u64 = self.spent.iter().map(|&(_, weight)| u64::from(weight)).sum();
        self.weight_max.saturating_sub(u32::try_from(spent).unwrap_or(u32::MAX))
    }

    /// Updates the budget from a response: its status, the seconds of `Retry-After`, and the weight that the
    /// venue has counted in its current minute.
    pub fn handle_response(
        &mut self,
        now_ns: u64,
        status: u16,
        retry_after_s: Option<u64>,
        used: Option<u32>,
    ) {
        self.blocked_until_ns =
            self.blocked_until_ns.max(retry_at_ns(now_ns, status, retry_after_s));
        self.expire(now_ns);
        let ours: u64 = self.spent.iter().map(|&(_, weight)| u64::from(weight)).sum();
        let others = u64::from(used.unwrap_or(0)).saturating_sub(ours);
        if others > 0 {
            self.record(now_ns, u32::try_from(others).unwrap_or(u32::MAX));
        }
    }

    /// No request may be sent before this time. 0 if none was ever rejected.
    pub fn blocked_until_ns(&self) -> u64 {
        self.blocked_until_ns
    }

    fn expire(&mut self, now_ns: u64) {
        let is_expired = |&(at, _): &(u64, u32)| at.saturating_add(self.window_ns) <= now_ns;
        while self.spent.front().is_some_and(is_expired) {
            self.spent.pop_front();
        }
    }

    fn record(&mut self, now_ns: u64, weight: u32) {
        let last_ns = self.spent.back().map_or(0, |&(at, _)| at);
        if self.spent.len() == SPENT_MAX
            && let Some((_, oldest)) = self.spent.pop_front()
            && let Some((_, next)) = self.spent.front_mut()
        {
            *next = next.saturating_add(oldest);
        }
        self.spent.push_back((now_ns.max(last_ns), weight));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const WINDOW_NS: u64 = 60 * SECOND_NS;

    fn budget(weight_max: u32) -> Budget {
        Budget::new(weight_max, WINDOW_NS)
    }

    #[test]
    fn in_no_minute_more_is_spent_than_the_limit() {
        let mut budget = budget(600);
        let (mut now, mut spent) = (SECOND_NS, Vec::new());
        for _ in 0..100 {
            while let Err(again) = budget.spend(now, 250) {
                assert!(again > now, "{again} is not after {now}");
                now = again;
            }
            spent.push(now);
            now += 3 * SECOND_NS;
        }
        for (index, &at) in spent.iter().enumerate() {
            let within = spent[index..].iter().take_while(|&&it| it < at + WINDOW_NS).count();
            assert!(within * 250 <= 600, "{within} from {at}");
        }
        // And no less than it allows: two a minute.
        assert!(now <= 51 * WINDOW_NS, "{now}");
    }

    #[test]
    fn a_rejection_blocks_all_for_as_long_as_it_says() {
        #[track_caller]
        fn check(status: u16, retry_after_s: Option<u64>, seconds: u64) {
            let mut budget = budget(600);
            budget.handle_response(SECOND_NS, status, retry_after_s, None);
            let until = if seconds == 0 { 0 } else { (1 + seconds) * SECOND_NS };
            assert_eq!(budget.blocked_until_ns(), until, "{status} {retry_after_s:?}");
            let requests = budget.spend(SECOND_NS + 1, 1);
            assert_eq!(requests, if seconds == 0 { Ok(()) } else { Err(until) });
            assert_eq!(budget.spend(until.max(SECOND_NS + 1), 1), Ok(()));
        }
        check(200, None, 0);
        check(429, Some(7), 7);
        check(429, Some(0), 1);
        check(429, None, 60);
        check(418, None, BAN_S);
        check(418, Some(u64::MAX), RETRY_AFTER_MAX_S);
        check(403, None, BLOCKED_S);
        check(403, Some(9), 9);
        check(451, None, BLOCKED_S);
        check(503, Some(3), 3);
        check(404, None, 0);
    }

    #[test]
    fn a_shorter_rejection_does_not_end_a_longer_one() {
        let mut budget = budget(600);
        budget.handle_response(0, 418, Some(100), None);
        budget.handle_response(SECOND_NS, 429, Some(1), None);
        assert_eq!(budget.blocked_until_ns(), 100 * SECOND_NS);
    }

    #[test]
    fn what_others_spend_counts_too() {
        let mut budget = budget(600);
        assert_eq!(budget.spend(SECOND_NS, 50), Ok(()));
        budget.handle_response(SECOND_NS, 200, None, Some(500));
        assert_eq!(budget.spend(2 * SECOND_NS, 100), Ok(()));
        assert_eq!(budget.spend(3 * SECOND_NS, 50), Err(61 * SECOND_NS));
        assert_eq!((budget.remaining(3 * SECOND_NS), budget.remaining(62 * SECOND_NS)), (0, 600));
    }

    #[test]
    fn a_weight_above_the_limit_waits_for_nothing_but_the_rest() {
        let mut budget = budget(600);
        assert_eq!(budget.spend(SECOND_NS, 1_000), Ok(()));
        assert_eq!(budget.spend(2 * SECOND_NS, 1_000), Err(61 * SECOND_NS));
        assert_eq!(budget.spend(61 * SECOND_NS, 1_000), Ok(()));
    }

    #[test]
    fn what_is_remembered_is_bounded() {
        let mut budget = budget(u32::MAX);
        (0..3 * SPENT_MAX as u64).for_each(|now| assert_eq!(budget.spend(now, 1), Ok(())));
        assert_eq!(budget.spent.len(), SPENT_MAX);
        assert_eq!(budget.spent.iter().map(|it| it.1).sum::<u32>() as usize, 3 * SPENT_MAX);
    }
}
