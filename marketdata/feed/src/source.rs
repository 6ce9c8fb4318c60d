//! The state of one symbol of a session: its book, status, counters and buffered updates.

use crate::book::{Book, Scales};
use crate::freshness::Arrival;
use crate::idle::{IdleCheck, IdleTimes, UpdatePace};
use crate::message::Symbol;
use crate::reserve::{KEPT_LEVELS_MIN, PublishedLevels};
use crate::venue::LastUpdate;
use protocol::feed::{
    FeedBookCommitted, FeedChannel, FeedDepthChanged, FeedReason, FeedState, FeedStatusChanged,
};
use std::collections::VecDeque;

/// Where each idle check costs a subscription, a book counts as busy again after this many updates.
const BUSY_UPDATES: u32 = 100;

/// The counters of a source since the start of its session.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct Counts {
    pub messages: u64,
    /// Updates and snapshots that the venue sent in its stream.
    pub depths: u64,
    pub trades: u64,
    pub quotes: u64,
    /// Requested snapshots that arrived, whether or not they were used.
    pub responses: u64,
    /// Updates that arrived before the first requested snapshot.
    pub before_snapshot: u64,
    /// Updates that were applied to the book.
    pub applied: u64,
    /// Snapshots that were loaded as the book.
    pub snapshots: u64,
    /// Updates that a snapshot already included.
    pub stale: u64,
    /// Updates that came twice or too late.
    pub repeated: u64,
    /// Messages that were rejected.
    pub rejected: u64,
    pub gaps: u64,
    pub resyncs: u64,
    /// Committed states with the bid at or above the ask.
    pub crossed: u64,
    /// Removals of levels that were not there.
    pub absent: u64,
    /// Missing trades, detected by gaps in trade ids.
    pub trades_missed: u64,
    pub checksums: u64,
}

/// One symbol and its book.
#[derive(Debug)]
pub struct Source {
    pub(crate) id: u32,
    pub(crate) symbol: Symbol,
    pub(crate) book: Book,
    /// Set if the book keeps a reserve of levels that are not published.
    pub(crate) published_levels: Option<PublishedLevels>,
    pub(crate) state: FeedState,
    pub(crate) reason: FeedReason,
    pub(crate) counts: Counts,
    /// `None` if there is no book that an update could follow.
    pub(crate) last: Option<LastUpdate>,
    /// The id of the stream's last update, tracked even while there is no book.
    pub(crate) seen: Option<u64>,
    pub(crate) buffered: VecDeque<BufferedUpdate>,
    pub(crate) buffered_bytes: usize,
    pub(crate) first_applied: Option<(u64, u64)>,
    pub(crate) request: Option<u64>,
    pub(crate) retry_at: Option<u64>,
    /// A subscription that has brought no snapshot by then is given up until the next retry.
    pub(crate) snapshot_due: Option<u64>,
    /// The depth that the last snapshot declared.
    pub(crate) snapshot_levels: Option<usize>,
    /// The length at which it seems to have been cut, if that is less than the venue states.
    pub(crate) snapshot_cut: Option<usize>,
    /// Set if the venue's snapshots come in its stream, which shows only the best levels.
    pub(crate) window: Option<crate::window::Window>,
    /// Updates in a row whose ids were not above the book's, though their times were not older.
    pub(crate) repeats: u32,
    /// Set if the book may have missed an update: the deadline for an update that shows whether it has.
    pub(crate) suspect_until: Option<u64>,
    /// Snapshot requests since the book was last stable.
    pub(crate) attempts: u32,
    pub(crate) applied_since_snapshot: u32,
    pub(crate) idle: IdleCheck,
    pub(crate) pace: UpdatePace,
    /// The connection is new, and may repeat messages of the previous one.
    pub(crate) overlaps: bool,
    /// A snapshot that was offered while the book was synced.
    pub(crate) offered: Option<Box<[u8]>>,
    /// Its update id, until it is merged into the book.
    pub(crate) unmerged: Option<u64>,
    /// The last updates that were applied, if snapshots are merged.
    pub(crate) recent: VecDeque<BufferedUpdate>,
    pub(crate) recent_bytes: usize,
    pub(crate) trade: Option<u64>,
    /// Why the venue has rejected the subscription to its trades.
    pub(crate) trades_rejection: Option<String>,
    /// The last message of each channel.
    arrivals: [Arrival; FeedChannel::ALL.len()],
    /// Its updates arrive late, or may be held up behind late ones.
    pub(crate) is_late: bool,
    /// When its last update came, if that was on time; otherwise 0.
    pub(crate) on_time_ns: u64,
    /// The event time of the update that `seen` names.
    pub(crate) seen_event_ns: u64,
    /// When a snapshot was requested to complete the book's deeper levels; `None` once it is merged.
    pub(crate) refill_ns: Option<u64>,
    pub(crate) published_depth: Option<FeedDepthChanged>,
    pub(crate) committed: Option<FeedBookCommitted>,
}

/// An update that is kept for a snapshot.
#[derive(Debug)]
pub(crate) struct BufferedUpdate {
    pub(crate) receive_ns: u64,
    pub(crate) bytes: Box<[u8]>,
}

impl Source {
    pub(crate) fn new(id: u32, symbol: Symbol, depth_max: usize, is_live: bool) -> Source {
        let has_reserve = is_live && (1..KEPT_LEVELS_MIN).contains(&depth_max);
        let levels_kept = if has_reserve { KEPT_LEVELS_MIN } else { depth_max };
        Source {
            id,
            symbol,
            book: Book::new(Scales::default(), levels_kept),
            published_levels: has_reserve.then(|| PublishedLevels::new(depth_max)),
            state: FeedState::Connecting,
            reason: FeedReason::EMPTY,
            counts: Counts::default(),
            last: None,
            seen: None,
            buffered: VecDeque::new(),
            buffered_bytes: 0,
            first_applied: None,
            request: None,
            retry_at: None,
            snapshot_due: None,
            snapshot_levels: None,
            snapshot_cut: None,
            window: None,
            repeats: 0,
            suspect_until: None,
            attempts: 0,
            applied_since_snapshot: 0,
            idle: IdleCheck::default(),
            pace: UpdatePace::default(),
            overlaps: false,
            offered: None,
            unmerged: None,
            recent: VecDeque::new(),
            recent_bytes: 0,
            trade: None,
            trades_rejection: None,
            arrivals: Default::default(),
            is_late: false,
            on_time_ns: 0,
            seen_event_ns: 0,
            refill_ns: None,
            published_depth: None,
            committed: None,
        }
    }

    pub fn id(&self) -> u32 {
        self.id
    }

    /// Returns the symbol in the venue's spelling.
    pub fn symbol(&self) -> &str {
        self.symbol.as_str()
    }

    /// Returns the book as of [`Source::committed`]. In any state but `synced`, it is the last correct book.
    pub fn book(&self) -> &Book {
        &self.book
    }

    pub fn state(&self) -> FeedState {
        self.state
    }

    pub fn reason(&self) -> &str {
        self.reason.as_str()
    }

    pub fn counts(&self) -> &Counts {
        &self.counts
    }

    /// Returns the last message that was committed to the book.
    pub fn committed(&self) -> Option<&FeedBookCommitted> {
        self.committed.as_ref()
    }

    /// First and last id of the first update after the last snapshot.
    pub fn first_applied(&self) -> Option<(u64, u64)> {
        self.first_applied
    }

    /// Returns the receive time minus the event time of the last message, which may be negative.
    pub fn lag_ns(&self) -> i64 {
        self.arrival(FeedChannel::Book).lag_ns
    }

    pub(crate) fn arrival(&self, channel: FeedChannel) -> Arrival {
        self.arrivals[channel as usize]
    }

    pub(crate) fn set_arrival(&mut self, channel: FeedChannel, arrival: Arrival) {
        self.arrivals[channel as usize] = arrival;
    }

    /// Returns the id of the pending snapshot request.
    pub fn request(&self) -> Option<u64> {
        self.request
    }

    pub fn status(&self) -> FeedStatusChanged {
        FeedStatusChanged {
            source: self.id,
            state: self.state,
            reason: self.reason,
            messages: self.counts.messages,
            gaps: self.counts.gaps,
            resyncs: self.counts.resyncs,
            dropped: self.counts.rejected + self.counts.repeated,
            lag_ns: self.lag_ns(),
        }
    }

    pub(crate) fn is_synced(&self) -> bool {
        matches!(self.state, FeedState::Synced | FeedState::Stale)
    }

    pub(crate) fn clear_buffer(&mut self) {
        self.buffered.clear();
        self.buffered_bytes = 0;
    }

    /// Restarts the idle timer after an update was applied.
    #[inline]
    pub(crate) fn record_update(&mut self, now: u64, times: IdleTimes, streams_snapshots: bool) {
        // Where a check costs a subscription, a single update does not make a quiet market count as busy.
        let is_quiet = streams_snapshots && self.applied_since_snapshot < BUSY_UPDATES;
        let agreed = if is_quiet { self.idle.agreed } else { 0 };
        let by_pace = self.pace.record_update(now, times);
        let quiet_ns = if is_quiet { times.quiet_ns } else { by_pace };
        self.idle.record_update(now, quiet_ns, agreed);
    }

    /// Restarts the idle timer after a snapshot was loaded. A stream snapshot that an idle check requested
    /// counts as a passed check.
    pub(crate) fn record_snapshot(&mut self, now: u64, times: IdleTimes, streams_snapshots: bool) {
        let IdleCheck { agreed, is_suspected, was_dead: is_doubted, .. } = self.idle;
        let agreed = match streams_snapshots {
            // The next check comes twice as late as it would with REST snapshots.
            true if is_suspected => agreed.saturating_add(1).max(2),
            true => agreed,
            false => 0,
        };
        self.idle.record_update(now, times.quiet_ns, agreed);
        if is_doubted && !streams_snapshots {
            self.idle.check_soon(now, times);
        }
    }

    /// Returns the time of the next idle check.
    pub(crate) fn check_ns(&self) -> Option<u64> {
        let IdleCheck { due_ns, request, .. } = self.idle;
        let is_scheduled = self.state == FeedState::Synced && due_ns > 0 && request.is_none();
        is_scheduled.then_some(due_ns)
    }
}
