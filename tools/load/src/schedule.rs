//! The send schedule: order `k` is due `k / rate` seconds after the start, or sooner after a peak. The schedule does not adapt to
//! delays, so a stall shows in the latency of every order that it delayed.

use std::time::Duration;

const SECOND_NS: u128 = 1_000_000_000;

/// Periods with another rate. **Invariants:** `first + length <= interval`, and `interval` is not 0.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Peaks {
    /// Orders per second.
    pub rate: u64,
    /// When the first peak begins, and the time from the beginning of one to that of the next.
    pub first: Duration,
    pub interval: Duration,
    pub length: Duration,
}

#[derive(Debug, Clone, Copy)]
pub(super) struct Schedule {
    /// Orders per second; never 0.
    rate: u64,
    peaks: Option<Peaks>,
}

impl Schedule {
    pub(super) fn new(rate: u64, peaks: Option<Peaks>) -> Schedule {
        Schedule { rate: rate.max(1), peaks }
    }

    /// Nanoseconds after the start at which order `number` is to be sent.
    #[inline]
    pub(super) fn intended_ns(self, number: u64) -> u64 {
        let work = u128::from(number) * SECOND_NS;
        let Some(peaks) = self.peaks else { return (work / u128::from(self.rate)) as u64 };
        let parts = self.parts_of_interval(peaks);
        let per_interval: u128 = parts.iter().map(|(rate, ns)| rate * ns).sum();
        let mut time = work / per_interval * peaks.interval.as_nanos();
        let mut left = work % per_interval;
        for (rate, ns) in parts {
            let done = left.min(rate * ns);
            time += done / rate;
            left -= done;
        }
        time as u64
    }

    /// How many orders are due `elapsed_ns` after the start.
    #[inline]
    pub(super) fn due(self, elapsed_ns: u64) -> u64 {
        // Order k is due when its time, rounded down, is not above the elapsed time.
        let time = u128::from(elapsed_ns) + 1;
        let Some(peaks) = self.peaks else {
            return (time * u128::from(self.rate)).div_ceil(SECOND_NS) as u64;
        };
        let intervals = time / peaks.interval.as_nanos();
        let mut left = time % peaks.interval.as_nanos();
        let mut work = 0;
        for (rate, ns) in self.parts_of_interval(peaks) {
            work += rate * (intervals * ns + left.min(ns));
            left = left.saturating_sub(ns);
        }
        work.div_ceil(SECOND_NS) as u64
    }

    /// The rate and the nanoseconds before, during and after a peak.
    fn parts_of_interval(self, peaks: Peaks) -> [(u128, u128); 3] {
        let after = peaks.interval - peaks.first - peaks.length;
        [(self.rate, peaks.first), (peaks.rate, peaks.length), (self.rate, after)]
            .map(|(rate, time)| (rate.into(), time.as_nanos()))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn orders_are_due_at_even_distances() {
        let schedule = Schedule::new(4, None);
        assert_eq!(
            [0, 1, 2, 5].map(|number| schedule.intended_ns(number)),
            [0, 250_000_000, 500_000_000, 1_250_000_000]
        );
        assert_eq!(
            [0, 1, 249_999_999, 250_000_000, 1_000_000_000].map(|ns| schedule.due(ns)),
            [1, 1, 1, 2, 5]
        );
    }

    #[test]
    fn what_is_due_has_an_intended_time_that_passed() {
        for rate in [1, 3, 7, 999, 150_000, 3_333_333] {
            let schedule = Schedule::new(rate, None);
            for elapsed in (0..2_000_000_000).step_by(77_777_777) {
                let due = schedule.due(elapsed);
                assert!(schedule.intended_ns(due - 1) <= elapsed, "{rate} {elapsed}");
                assert!(schedule.intended_ns(due) > elapsed, "{rate} {elapsed}");
            }
        }
    }

    #[test]
    fn a_peak_has_its_own_rate_in_every_interval() {
        let [first, interval, length] = [2, 5, 1].map(Duration::from_secs);
        let schedule = Schedule::new(10, Some(Peaks { rate: 70, first, interval, length }));
        let due_before = |second: u64| schedule.due(second * 1_000_000_000 - 1);
        assert_eq!([1, 2, 3, 5, 7, 8].map(due_before), [10, 20, 90, 110, 130, 200]);
        for elapsed in (0..12_000_000_000).step_by(7_777_777) {
            let due = schedule.due(elapsed);
            assert!(
                schedule.intended_ns(due - 1) <= elapsed && schedule.intended_ns(due) > elapsed
            );
        }
    }

    #[test]
    fn a_day_at_the_highest_rate_does_not_wrap() {
        let schedule = Schedule::new(1_000_000, None);
        assert_eq!(schedule.intended_ns(86_400_000_000), 86_400_000_000_000);
    }
}
