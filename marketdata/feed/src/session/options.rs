//! The options of a session: book depth, timeouts and retry intervals.

use protocol::SECOND_NS;

use crate::idle::IdleTimes;

/// The options of a session.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct SessionOptions {
    /// The number of levels published per side; 0 is all. With `refills`, a small number has a reserve beyond it.
    pub depth_max: usize,
    /// A new snapshot is requested when the part of the book that is known to be complete, counted from the best
    /// price, has fewer levels than this; 0 disables it. See [`Book::known_to`](crate::book::Book::known_to).
    pub known_levels_min: usize,
    /// Whether an update that crosses the book is rejected and a new snapshot requested.
    pub rejects_crossed: bool,
    /// Whether local orders trade against the books. If so, an unparsable message
    /// may have been an update, so it makes each book stale until its next update follows without a gap. A
    /// book without such an update within `retry_first_ns` is resynchronized.
    pub is_traded: bool,
    /// Whether a message for a symbol that was not configured adds a book for that symbol.
    pub adopts: bool,
    /// Whether a streamed snapshot or update of such a symbol shows that the venue has renamed a configured one.
    pub detects_renames: bool,
    /// Whether a snapshot that is offered while the book is synced is merged into it.
    pub merges_snapshots: bool,
    /// The idle times after which the connection is pinged, its books are marked stale, and it is considered
    /// dead. Each is at least twice the previous one.
    pub probe_ns: u64,
    pub stale_ns: u64,
    pub dead_ns: u64,
    /// The idle time of one book after which it is compared with a new snapshot; 0 disables it.
    pub quiet_ns: u64,
    /// A message that is delayed by more than this is late; 0 means no limit.
    pub delay_max_ns: u64,
    /// Whether a snapshot is merged into a synced book of which less than half is still known to be complete.
    pub refills: bool,
    /// The interval of extra full snapshots, which let a recording be read from those points on; 0 disables
    /// them. There are none if snapshots come in the stream.
    pub refresh_ns: u64,
    /// A book is marked down if its subscription delivers no snapshot within this time; 0 means no limit.
    pub snapshot_timeout_ns: u64,
    /// The first and the longest delay before a snapshot request is retried.
    pub retry_first_ns: u64,
    pub retry_max_ns: u64,
}

impl Default for SessionOptions {
    fn default() -> SessionOptions {
        SessionOptions {
            depth_max: 1_000,
            known_levels_min: 20,
            rejects_crossed: true,
            is_traded: false,
            adopts: false,
            detects_renames: false,
            merges_snapshots: false,
            probe_ns: 10 * SECOND_NS,
            stale_ns: 25 * SECOND_NS,
            dead_ns: 60 * SECOND_NS,
            quiet_ns: 25 * SECOND_NS,
            delay_max_ns: 0,
            refills: false,
            refresh_ns: 0,
            snapshot_timeout_ns: 10 * SECOND_NS,
            retry_first_ns: SECOND_NS,
            retry_max_ns: 60 * SECOND_NS,
        }
    }
}

impl SessionOptions {
    /// The options for a live venue, whose data may be delayed by this much.
    pub fn live(delay_max_ns: u64) -> SessionOptions {
        let default = SessionOptions::default();
        let (probe_ns, stale_ns) = (delay_max_ns, 2 * delay_max_ns);
        SessionOptions {
            delay_max_ns,
            refills: true,
            detects_renames: true,
            probe_ns,
            stale_ns,
            dead_ns: 5 * stale_ns,
            ..default
        }
    }

    /// A mark price, which comes each second, is stale after this long.
    pub fn mark_timeout_ns(&self) -> u64 {
        self.stale_ns + SECOND_NS
    }

    pub(crate) fn idle_times(&self) -> IdleTimes {
        IdleTimes { quiet_ns: self.quiet_ns, recheck_ns: self.probe_ns.min(self.quiet_ns / 5) }
    }

    /// The options for replay: all levels are kept, and nothing is requested that a recording cannot supply.
    pub fn replay() -> SessionOptions {
        SessionOptions {
            depth_max: 0,
            known_levels_min: 0,
            rejects_crossed: false,
            adopts: true,
            merges_snapshots: true,
            quiet_ns: 0,
            snapshot_timeout_ns: 0,
            ..SessionOptions::default()
        }
    }
}
