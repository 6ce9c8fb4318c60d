//! Durability `sync` on a single node: the engine runs ahead of the disk, and its events wait here until their
//! commands are durable (docs/internals/decisions/pipeline.md).

use std::sync::{Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};

use replication::CommandLogSyncer;
use store::runtime::CursorPosition;
use store::{CursorKind, Cursors, Error};

use super::times::ApplyTimes;

/// The engine's thread syncs by itself only while the disk is faster than this, because queries wait meanwhile.
const QUICK_SYNC_MAX: Duration = Duration::from_micros(500);
/// An order, and the tick that may precede it.
const SINGLE_ORDER_COMMANDS: u64 = 2;

/// Moves the cursor `Published`.
///
/// **Invariants:** a command is written before it is executed, so a sync that begins after its events were offered makes
/// it durable. Events are published in order, so those that need no sync still wait behind those that do.
pub(super) struct SyncGate {
    log: CommandLogSyncer,
    cursors: Cursors,
    state: Mutex<State>,
}

#[derive(Default)]
struct State {
    /// The newest events that no running sync covers.
    held: Option<Batch>,
    /// Whether any of them needs a sync.
    needs_sync: bool,
    /// It stays set if the sync fails, so that nothing more is published.
    is_syncing: bool,
    /// The last command whose events were offered.
    offered: u64,
    recent: Option<RecentSyncs>,
    times: Option<ApplyTimes>,
}

#[derive(Clone, Copy)]
struct RecentSyncs {
    /// Syncs that follow each other before this time mean that other orders are waiting.
    busy_until: Instant,
    /// The longest time of a sync. It shrinks with each shorter one.
    longest: Duration,
}

impl RecentSyncs {
    fn after(before: Option<RecentSyncs>, began: Instant, ended: Instant) -> RecentSyncs {
        let took = ended - began;
        // One quick sync proves nothing: another thread may have done its work.
        let remembered = before.map_or(2 * QUICK_SYNC_MAX, |before| before.longest * 7 / 8);
        RecentSyncs { busy_until: ended + took / 2, longest: took.max(remembered) }
    }

    fn is_quick_and_idle(&self, now: Instant) -> bool {
        self.longest < QUICK_SYNC_MAX && now >= self.busy_until
    }
}

/// What offered events wait for.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Wait {
    Nothing,
    /// Nothing else is to be done meanwhile, so the caller saves two wake-ups if it syncs by itself.
    QuickSync,
    Sync,
}

#[derive(Clone, Copy)]
struct Batch {
    end: CursorPosition,
    /// When its last command was executed, if latency is measured.
    applied: u64,
}

impl SyncGate {
    pub(super) fn new(log: CommandLogSyncer, cursors: Cursors) -> SyncGate {
        SyncGate { log, cursors, state: Mutex::default() }
    }

    pub(super) fn record_times_in(&self, times: ApplyTimes) {
        self.lock().times = Some(times);
    }

    /// Takes the events that are written up to `end`.
    pub(super) fn offer(&self, end: CursorPosition, needs_sync: bool) -> Wait {
        let mut state = self.lock();
        let applied = state.times.as_ref().map_or(0, ApplyTimes::now);
        let commands = end.sequence - std::mem::replace(&mut state.offered, end.sequence);
        let is_alone =
            commands <= SINGLE_ORDER_COMMANDS && state.held.is_none() && !state.is_syncing;
        state.held = Some(Batch { end, applied });
        state.needs_sync |= needs_sync;
        self.publish_unless_waiting(&mut state);
        if state.held.is_none() {
            Wait::Nothing
        } else if is_alone
            && state.recent.is_some_and(|recent| recent.is_quick_and_idle(Instant::now()))
        {
            Wait::QuickSync
        } else {
            Wait::Sync
        }
    }

    pub(super) fn needs_sync(&self) -> bool {
        let state = self.lock();
        state.needs_sync && !state.is_syncing
    }

    /// Syncs once for all events that wait, and publishes them. Returns false if none did, or if another thread syncs.
    pub(super) fn sync(&self) -> Result<bool, Error> {
        let mut state = self.lock();
        if state.is_syncing {
            return Ok(false);
        }
        let is_needed = std::mem::take(&mut state.needs_sync);
        let Some(covered) = state.held.take_if(|_| is_needed) else { return Ok(false) };
        state.is_syncing = true;
        drop(state);
        let began = Instant::now();
        self.log.sync()?;
        let mut state = self.lock();
        state.recent = Some(RecentSyncs::after(state.recent, began, Instant::now()));
        state.is_syncing = false;
        self.publish(covered, &mut state);
        self.publish_unless_waiting(&mut state);
        Ok(true)
    }

    fn publish_unless_waiting(&self, state: &mut State) {
        let waits = state.needs_sync || state.is_syncing;
        if let Some(batch) = state.held.take_if(|_| !waits) {
            self.publish(batch, state);
        }
    }

    fn publish(&self, Batch { end, applied }: Batch, state: &mut State) {
        if let Some(times) = &mut state.times {
            times.published(end.sequence, applied);
        }
        self.cursors.publish(CursorKind::Published, end.position, end.sequence);
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Whether the engine's thread would sync by itself, this many microseconds after syncs of these lengths.
    fn syncs_by_itself(lengths_us: impl IntoIterator<Item = u64>, pause_us: u64) -> bool {
        let mut recent = None;
        let mut now = Instant::now();
        for length in lengths_us.into_iter().map(Duration::from_micros) {
            recent = Some(RecentSyncs::after(recent, now, now + length));
            now += length;
        }
        recent.unwrap().is_quick_and_idle(now + Duration::from_micros(pause_us))
    }

    #[test]
    fn only_a_disk_that_is_quick_and_idle_may_hold_up_the_engine() {
        assert!(syncs_by_itself([100; 10], 50));
        assert!(!syncs_by_itself([100; 10], 49));
        assert!(!syncs_by_itself([100], 1_000));
        assert!(!syncs_by_itself([10_000, 1, 1].repeat(10), 1_000_000));
        assert!(syncs_by_itself([10_000].into_iter().chain([100; 30]), 1_000));
    }
}
