//! Spreads the replay for a snapshot over many short slices while orders arrive.
//!
//! A low priority is not enough on a machine with few cores. While one core is busy for seconds, the scheduler puts
//! the threads that serve orders on the others, where they wait for each other.

use std::thread;
use std::time::{Duration, Instant};

use store::{CursorKind, CursorsReader};

const SLICE: Duration = Duration::from_micros(150);
const PAUSE: Duration = Duration::from_micros(300);
/// A replay pauses only while it is this many times faster than the exchange, so it always ends soon enough.
const SPEED_MIN: u64 = 5;

pub struct Pacer {
    cursors: CursorsReader,
    progress: Progress,
    slice_began: Instant,
}

/// Sequence numbers of commands.
struct Progress {
    replayed_at_start: u64,
    live_at_start: u64,
    live_at_last_slice: u64,
}

impl Pacer {
    /// The replay begins after the command `replayed`.
    pub fn new(cursors: CursorsReader, replayed: u64) -> Pacer {
        let live = cursors.load(CursorKind::Published).sequence;
        let progress =
            Progress { replayed_at_start: replayed, live_at_start: live, live_at_last_slice: live };
        Pacer { cursors, progress, slice_began: Instant::now() }
    }

    /// Call it often, with the last command that was replayed. It may sleep for a moment.
    pub fn pace(&mut self, replayed: u64) {
        // A sleep on a virtual clock would last until a bot moves that clock.
        if self.slice_began.elapsed() < SLICE || platform::virtual_clock::is_in_use() {
            return;
        }
        if self.progress.should_pause(replayed, self.cursors.load(CursorKind::Published).sequence) {
            thread::sleep(PAUSE);
        }
        self.slice_began = Instant::now();
    }
}

impl Progress {
    fn should_pause(&mut self, replayed: u64, live: u64) -> bool {
        let is_busy = std::mem::replace(&mut self.live_at_last_slice, live) != live;
        let arrived = live.saturating_sub(self.live_at_start);
        is_busy && replayed.saturating_sub(self.replayed_at_start) / SPEED_MIN > arrived
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Replays 100,000 commands at 100 a slice. Returns the number of pauses, and of the commands that arrived.
    fn replay(arriving_per_slice: u64) -> (u64, u64) {
        let mut progress =
            Progress { replayed_at_start: 0, live_at_start: 0, live_at_last_slice: 0 };
        let mut live = 0;
        let mut pauses = 0;
        for slice in 1..=1_000 {
            live += arriving_per_slice;
            if progress.should_pause(100 * slice, live) {
                pauses += 1;
                live += 2 * arriving_per_slice;
            }
        }
        (pauses, live)
    }

    #[test]
    fn a_replay_pauses_only_while_orders_arrive_and_it_is_far_ahead_of_them() {
        assert_eq!(replay(0), (0, 0));
        assert_eq!(replay(2), (1_000, 6_000));
        let (pauses, arrived) = replay(10);
        assert!(pauses > 400 && arrived <= 100_000 / SPEED_MIN + 30, "{pauses} {arrived}");
        assert_eq!(replay(50).0, 0);
    }
}
