//! The lag of a standby: how long ago the primary's log ended where the standby's durable log ends now. It is
//! measured on the standby's clock alone, so the two clocks need not agree.

use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Heartbeats beyond these are ignored until the standby has caught up, which only overstates the lag.
const HEARTBEATS_MAX: usize = 4_096;

#[derive(Debug, Default)]
pub(super) struct Lag {
    /// When the primary sent each heartbeat whose frames are not all durable here, and where its log ended.
    heartbeats: VecDeque<(Instant, u64)>,
    /// The time of the newest heartbeat whose frames are.
    complete_at: Option<Instant>,
}

impl Lag {
    pub(super) fn add_heartbeat(&mut self, sent_at: Instant, position: u64) {
        if self.heartbeats.len() < HEARTBEATS_MAX {
            self.heartbeats.push_back((sent_at, position));
        }
    }

    /// `position` is the end of what is durable here. Returns `None` until the standby has caught up once.
    pub(super) fn at(&mut self, now: Instant, position: u64) -> Option<Duration> {
        while let Some((sent_at, _)) = self.heartbeats.pop_front_if(|(_, end)| *end <= position) {
            self.complete_at = self.complete_at.max(Some(sent_at));
        }
        Some(now.saturating_duration_since(self.complete_at?))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_heartbeat_counts_only_when_its_frames_are_durable() {
        let start = Instant::now();
        let after = |seconds| start + Duration::from_secs(seconds);
        let mut lag = Lag::default();
        lag.add_heartbeat(after(1), 100);
        lag.add_heartbeat(after(2), 200);
        assert_eq!(lag.at(after(3), 99), None);
        assert_eq!(lag.at(after(3), 199), Some(Duration::from_secs(2)));
        assert_eq!(lag.at(after(3), 200), Some(Duration::from_secs(1)));
        assert_eq!(lag.at(after(9), 900), Some(Duration::from_secs(7)));
    }
}
