//! Finds a load that an overloaded machine can carry, and pauses the requested one. Traders that are behind take all
//! CPU, so a returning node might never catch up, and all later faults would meet more than the requested rate.

use std::time::Duration;

/// The machine is overloaded if orders cannot be sent within `LAG_MAX`, for all of `GRACE_US`.
const LAG_MAX: Duration = Duration::from_millis(100);
const GRACE_US: u64 = 5_000_000;

/// A load is carried if at most this share of its orders is missing, or at most this many.
const MISSING_PERCENT_MAX: u64 = 5;
const MISSING_ORDERS_MAX: u64 = 20;

/// A rate that can be carried, if the orders that were completed in this time show that the requested one cannot.
pub(super) fn suggested_rate(requested: u64, completed: u64, elapsed_us: u64) -> Option<u64> {
    let due = requested * elapsed_us / 1_000_000;
    let missing = due.saturating_sub(completed);
    if missing <= MISSING_ORDERS_MAX.max(due * MISSING_PERCENT_MAX / 100) {
        return None;
    }
    // A node that returns from a fault needs the other half to catch up.
    let half = (completed * 1_000_000 / elapsed_us / 2).max(1);
    let leading_digit = 10_u64.pow(half.ilog10());
    Some(half / leading_digit * leading_digit)
}

#[derive(Debug, Default)]
pub(super) struct Overload {
    pause_from_us: Option<u64>,
    updated_us: u64,
    pub(super) paused_us: u64,
}

impl Overload {
    /// Returns whether the orders that are due must be skipped. A pause lasts for as long as `may_pause` is true.
    pub(super) fn update(&mut self, now_us: u64, lag: Duration, may_pause: bool) -> bool {
        let is_paused = may_pause && self.pause_from_us.is_some_and(|from_us| now_us >= from_us);
        if is_paused {
            self.paused_us += now_us - self.updated_us;
        } else if may_pause && lag > LAG_MAX {
            self.pause_from_us.get_or_insert(now_us + GRACE_US);
        } else {
            self.pause_from_us = None;
        }
        self.updated_us = now_us;
        is_paused
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_load_that_is_not_carried_gets_a_round_suggestion_of_at_most_half_the_reached_rate() {
        for (requested, completed_in_3_s, suggested) in [
            (5_000, 14_250, None),
            (5_000, 14_249, Some(2_000)),
            (5_000, 2_000, Some(300)),
            (5_000, 0, Some(1)),
            (1, 0, None),
        ] {
            assert_eq!(suggested_rate(requested, completed_in_3_s, 3_000_000), suggested);
        }
    }

    #[test]
    fn only_a_lasting_lag_begins_a_pause_which_lasts_while_it_is_allowed() {
        let mut overload = Overload::default();
        for (now_ms, lag_s, may_pause, is_paused) in [
            (0, 9, false, false),
            (2_000, 9, true, false),
            (2_500, 0, true, false),
            (4_000, 9, true, false),
            (8_000, 9, true, false),
            (9_000, 9, true, true),
            (10_000, 0, true, true),
            (11_000, 0, false, false),
            (12_000, 0, true, false),
        ] {
            let lag = Duration::from_secs(lag_s);
            assert_eq!(overload.update(now_ms * 1_000, lag, may_pause), is_paused, "at {now_ms}");
        }
        assert_eq!(overload.paused_us, 2_000_000);
    }
}
