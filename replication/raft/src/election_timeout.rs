//! The length of the election timeout. It follows this node's disk, and grows while elections fail.

/// The election timeout between nodes that are near each other, and have quick disks.
pub const ELECTION_TIMEOUT_MIN_NS: u64 = 100_000_000;
/// Failed elections do not raise the timeout above this.
const GROWN_MAX_NS: u64 = 10_000_000_000;
/// The quickest of this many writes counts, so that a pause of the process does not.
const WRITES: usize = 4;
/// Another node may be in the middle of one write, and need another before it responds.
const WRITES_PER_TIMEOUT: u64 = 2;
/// After this many false alarms in one term, each further one doubles the wait for its leader.
const FALSE_ALARMS_IGNORED: u32 = 2;
const DOUBLINGS_MAX: u32 = 4;
/// One false alarm is forgotten after each such time without another, so that old ones delay no failover.
const FALSE_ALARM_KEPT_NS: u64 = 5_000_000_000;
/// A longer silence closes the link anyway.
const SLOW_LEADER_MAX_NS: u64 = 1_000_000_000;

#[derive(Debug, Default)]
pub(crate) struct ElectionTimeout {
    /// The host's value, from the configuration or from the distance between the nodes.
    pub(crate) given_ns: u64,
    /// The durations of the last iterations that have written to the disk.
    write_times: [u64; WRITES],
    /// The start of the last iteration, if that has written.
    wrote_at: Option<u64>,
    /// The timeout that failed elections have led to.
    grown_ns: u64,
    /// The leader of this term has been silent for too long, and has not been heard since.
    pub(crate) is_suspecting: bool,
    /// How often it was heard again lately, as when its disk is slower than this node's.
    false_alarms: u32,
    /// When that number has last changed.
    false_alarms_since: u64,
    /// `None` until it is first seen.
    term: Option<u64>,
    /// When this node has entered its term, until that has a leader.
    undecided_since: Option<u64>,
}

impl ElectionTimeout {
    /// How long a leader may be silent. Failed elections do not change it, so they delay no later failover.
    pub(crate) fn for_silence(&self) -> u64 {
        let write_time = self.write_times.into_iter().min().unwrap_or(0);
        let doublings = self.false_alarms.saturating_sub(FALSE_ALARMS_IGNORED);
        let for_leader = SLOW_LEADER_MAX_NS.min(ELECTION_TIMEOUT_MIN_NS << doublings);
        for_leader.max(self.given_ns).max(WRITES_PER_TIMEOUT * write_time)
    }

    /// How long another node may take to store a vote or an entry, and to respond.
    pub(crate) fn for_votes(&self) -> u64 {
        self.for_silence().max(self.grown_ns)
    }

    /// Records that the iteration that began at `now` writes to the disk.
    pub(crate) fn record_write(&mut self, now: u64) {
        self.wrote_at = Some(now);
    }

    pub(crate) fn begin_iteration(&mut self, now: u64) {
        if let Some(wrote_at) = self.wrote_at.take() {
            self.write_times.rotate_right(1);
            self.write_times[0] = now.saturating_sub(wrote_at);
        }
    }

    /// Doubles the wait for votes when a term ends without a leader. A successful election sets it by its duration.
    pub(crate) fn track_term(&mut self, term: u64, has_leader: bool, now: u64) {
        if self.term.replace(term).is_some_and(|before| before != term) {
            self.is_suspecting = false;
            self.false_alarms = 0;
            if self.undecided_since.replace(now).is_some() {
                self.grown_ns = GROWN_MAX_NS.min(2 * self.for_votes());
            }
        }
        if !has_leader {
            return;
        }
        if let Some(since) = self.undecided_since.take() {
            self.grown_ns = GROWN_MAX_NS.min(2 * now.saturating_sub(since));
        }
        if std::mem::take(&mut self.is_suspecting) {
            self.false_alarms = (self.false_alarms + 1).min(FALSE_ALARMS_IGNORED + DOUBLINGS_MAX);
            self.false_alarms_since = now;
        } else if now.saturating_sub(self.false_alarms_since) >= FALSE_ALARM_KEPT_NS {
            self.false_alarms = self.false_alarms.saturating_sub(1);
            self.false_alarms_since = now;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn any_number_of_false_alarms_is_forgotten_after_twenty_quiet_seconds() {
        let mut timeout = ElectionTimeout::default();
        let mut run = |seconds: std::ops::Range<u64>, is_suspecting| {
            for second in seconds {
                timeout.is_suspecting = is_suspecting;
                timeout.track_term(1, true, second * 1_000_000_000);
            }
            timeout.for_silence()
        };
        assert_eq!(run(0..100, true), SLOW_LEADER_MAX_NS);
        assert_eq!(run(100..120, false), ELECTION_TIMEOUT_MIN_NS);
    }
}
