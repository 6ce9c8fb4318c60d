//! The snapshot schedule of `serve`.

use std::time::{Duration, Instant};

/// With fewer commands since the last snapshot, a new one gains nothing: they replay in a moment.
const COMMANDS_MIN: u64 = 10_000;
/// With more commands the next start would take long, so a snapshot is taken before the interval is over.
const COMMANDS_MAX: u64 = 500_000;
/// The minimum pause before such an early snapshot, because a large state takes a while to write.
const PAUSE: Duration = Duration::from_secs(30);

/// A snapshot executes every command again. So above this many commands a second, an early one waits for the end of the
/// peak, but no longer than `PEAK_WAIT_MAX`.
const PEAK_RATE: u64 = 20_000;
const PEAK_WAIT_MAX: Duration = Duration::from_secs(60);
/// With more commands a returning node does not wait, so that repeated crashes cannot make its replay ever longer.
const COMMANDS_AT_RETURN_MAX: u64 = 10 * COMMANDS_MAX;

/// Decides when a snapshot is due.
pub(super) struct SnapshotSchedule {
    interval: Duration,
    /// When the interval last expired, and when a snapshot was last requested.
    checked_at: Instant,
    requested_at: Option<Instant>,
    /// The last command in the newest snapshot.
    sequence: u64,
    /// When the rate was last measured, and at which command.
    measured: (Instant, u64),
    /// Since when the rate has been that of a peak without a snapshot.
    peak_since: Option<Instant>,
}

impl SnapshotSchedule {
    /// An `interval` of zero disables snapshots. `sequence` is the last command in the newest existing snapshot.
    pub(super) fn new(interval: Duration, sequence: u64, now: Instant) -> SnapshotSchedule {
        SnapshotSchedule {
            interval,
            checked_at: now,
            requested_at: None,
            sequence,
            measured: (now, sequence),
            peak_since: None,
        }
    }

    /// A node of a cluster may return into a peak, so it assumes one until it has measured the rate from this command on.
    pub(super) fn assume_peak(&mut self, sequence: u64, now: Instant) {
        if sequence.saturating_sub(self.sequence) < COMMANDS_AT_RETURN_MAX {
            self.measured = (now, sequence);
            self.peak_since = Some(now);
        }
    }

    /// Whether a snapshot up to this command is due. If so, it counts as requested.
    pub(super) fn is_due(&mut self, sequence: u64, now: Instant) -> bool {
        let commands = sequence.saturating_sub(self.sequence);
        let is_over = now - self.checked_at >= self.interval;
        if is_over {
            self.checked_at = now;
        }
        let has_paused = self.requested_at.is_none_or(|requested_at| now - requested_at >= PAUSE);
        let has_paused = !self.waits_for_end_of_peak(sequence, now) && has_paused;
        let is_due = !self.interval.is_zero()
            && (is_over && commands >= COMMANDS_MIN || has_paused && commands >= COMMANDS_MAX);
        if is_due {
            (self.requested_at, self.sequence) = (Some(now), sequence);
            self.peak_since = self.peak_since.map(|_| now);
        }
        is_due
    }

    fn waits_for_end_of_peak(&mut self, sequence: u64, now: Instant) -> bool {
        let (seconds, commands) =
            ((now - self.measured.0).as_secs(), sequence.saturating_sub(self.measured.1));
        if let Some(rate) = commands.checked_div(seconds) {
            self.peak_since = (rate > PEAK_RATE).then(|| self.peak_since.unwrap_or(now));
            self.measured = (now, sequence);
        }
        self.peak_since.is_some_and(|since| now - since < PEAK_WAIT_MAX)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_is_due_after_a_while_or_after_many_commands() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut snapshots = SnapshotSchedule::new(Duration::from_secs(300), 1_000, start);
        assert!(!snapshots.is_due(400_000, at(299)));
        assert!(snapshots.is_due(400_000, at(300)));
        assert!(!snapshots.is_due(400_000 + COMMANDS_MIN - 1, at(600)));
        let many = 400_000 + COMMANDS_MAX;
        assert!(snapshots.is_due(many, at(630)));
        assert!(!snapshots.is_due(many + COMMANDS_MAX, at(659)));
        assert!(snapshots.is_due(many + COMMANDS_MAX, at(660)));
    }

    #[test]
    fn an_early_one_waits_for_the_end_of_a_peak_but_not_for_ever() {
        let start = Instant::now();
        let mut snapshots = SnapshotSchedule::new(Duration::from_secs(300), 0, start);
        let due = (1..200).filter(|it| {
            snapshots.is_due(100_000 * it.min(&100), start + Duration::from_secs(*it))
        });
        assert_eq!(Vec::from_iter(due), [61, 101]);
    }

    #[test]
    fn a_node_that_returns_into_a_peak_waits_too_unless_its_replay_was_very_long() {
        let start = Instant::now();
        for (replayed, rate, expected) in [
            (COMMANDS_MAX, 100, 1),
            (COMMANDS_MAX, 43_000, 60),
            (COMMANDS_AT_RETURN_MAX, 43_000, 0),
        ] {
            let mut snapshots = SnapshotSchedule::new(Duration::from_secs(300), 0, start);
            snapshots.assume_peak(replayed, start);
            let due = (0..100).find(|second| {
                snapshots.is_due(replayed + rate * second, start + Duration::from_secs(*second))
            });
            assert_eq!(due, Some(expected));
        }
    }

    #[test]
    fn one_is_due_at_once_after_a_long_replay_and_never_with_an_interval_of_zero() {
        let start = Instant::now();
        assert!(
            SnapshotSchedule::new(Duration::from_secs(300), 0, start).is_due(COMMANDS_MAX, start)
        );
        assert!(!SnapshotSchedule::new(Duration::ZERO, 0, start).is_due(u64::MAX, start));
    }
}
