//! The times of a bot's requests, to notice that it has stalled.

use std::time::{Duration, Instant};

/// A shorter silence is not reported while the bot runs.
const STALL_MIN: Duration = Duration::from_secs(10);
/// A silence is unusual if it is this many times as long as any before it.
const UNUSUAL: u32 = 3;

#[derive(Debug, Clone)]
pub struct RequestWatch {
    count: u64,
    first: Option<Instant>,
    last: Instant,
    longest_gap: Duration,
}

impl RequestWatch {
    pub fn new(started: Instant) -> RequestWatch {
        RequestWatch { count: 0, first: None, last: started, longest_gap: Duration::ZERO }
    }

    /// `count` is the number of requests so far.
    pub fn observe(&mut self, count: u64, now: Instant) {
        if std::mem::replace(&mut self.count, count) != count {
            if self.first.is_some() {
                self.longest_gap = self.longest_gap.max(self.silence(now));
            }
            self.first.get_or_insert(now);
            self.last = now;
        }
    }

    pub fn first(&self) -> Option<Instant> {
        self.first
    }

    /// The time since the last request, or since the start.
    pub fn silence(&self, now: Instant) -> Duration {
        now.saturating_duration_since(self.last)
    }

    pub fn is_stalled(&self, now: Instant) -> bool {
        self.silence(now) > STALL_MIN.max(UNUSUAL * self.longest_gap)
    }

    /// Like `is_stalled`, at the end. A run that was too short for that counts if its second half was silent.
    pub fn has_ended_stalled(&self, now: Instant) -> bool {
        let half = self.first.map_or(Duration::MAX, |it| now.saturating_duration_since(it) / 2);
        self.is_stalled(now) || self.silence(now) > half.max(UNUSUAL * self.longest_gap)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_silence_is_a_stall_only_if_it_is_long_for_this_bot() {
        let start = Instant::now();
        let at = |seconds| start + Duration::from_secs(seconds);
        let mut watch = RequestWatch::new(start);
        watch.observe(1, at(100));
        watch.observe(2, at(101));
        watch.observe(2, at(105));
        assert!(!watch.is_stalled(at(111)) && watch.is_stalled(at(112)));
        assert!(!watch.has_ended_stalled(at(103)) && watch.has_ended_stalled(at(105)));
        watch.observe(3, at(161));
        assert!(!watch.has_ended_stalled(at(300)) && watch.is_stalled(at(342)));
    }
}
