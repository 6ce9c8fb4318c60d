//! The part of the command log that retention keeps for standbys that have asked for a snapshot. Otherwise it could
//! pass the snapshot before they continue from it, and they would fetch one after another.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use status::FollowState;

use super::messages::PeerStatus;

/// A standby has no link while it starts from the snapshot.
const ABSENCE_MAX: Duration = Duration::from_secs(300);
const CAUGHT_UP_LAG: Duration = Duration::from_secs(1);

#[derive(Debug, Default)]
pub(crate) struct RetentionHolds {
    by_standby: BTreeMap<u64, Hold>,
}

#[derive(Debug)]
struct Hold {
    position: u64,
    heard_at: Instant,
}

impl RetentionHolds {
    pub(super) fn hold(&mut self, standby: u64, position: u64) {
        self.by_standby.insert(standby, Hold { position, heard_at: Instant::now() });
    }

    /// Moves a standby's hold with its log, and ends it when the standby has caught up.
    pub(super) fn update(&mut self, status: &PeerStatus) {
        let Some(hold) = self.by_standby.get_mut(&status.standby_id) else { return };
        match status.state {
            FollowState::Following if status.lag <= CAUGHT_UP_LAG => {
                self.by_standby.remove(&status.standby_id);
            }
            FollowState::Following | FollowState::FetchingSnapshot => {
                hold.position = hold.position.max(status.position);
                hold.heard_at = Instant::now();
            }
            _ => {}
        }
    }

    /// The lowest held position. Holds below `position_min` end, so that a slow standby cannot fill the disk.
    pub(crate) fn lowest(&mut self, position_min: u64) -> Option<u64> {
        self.by_standby.retain(|_, hold| {
            hold.position >= position_min && hold.heard_at.elapsed() < ABSENCE_MAX
        });
        self.by_standby.values().map(|hold| hold.position).min()
    }
}
