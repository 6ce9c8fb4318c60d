//! The second stage: committed commands → engine → event log.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result};
use bus::Waker;
use engine::Engine;
use protocol::Sequence;
use protocol::epoch::Fenced;
use replication::CommandLogSyncer;
use store::{CursorKind, Cursors, Reader, SnapshotFacts};

use super::disk_full::stalls;
use super::event_log::EventLog;
use super::executed::ExecutedSlots;
use super::frames::apply_each;
use super::halt::Halt;
use super::panics;
use super::sync_gate::{SyncGate, Wait};
use super::times::{ApplyTimes, StageTimes};
use crate::cluster::status::ClusterStatus;
use crate::flags::Flags;
use crate::shared::Shared;
use crate::snapshot::retention::Urgency;
use crate::snapshot::writer::SnapshotWriter;

/// Applies what is committed.
pub struct Apply {
    engine: Engine,
    events: EventLog,
    commands: Reader,
    cursors: Cursors,
    executed: ExecutedSlots,
    snapshot_writer: SnapshotWriter,
    halt: Halt,
    flags: Arc<Flags>,
    /// The version of the rules at the last check.
    rules: u32,
    /// The epoch and the fence that other threads have been told.
    epoch: (u64, Option<Fenced>),
    /// The command of the fence that readers have been told; 0 for none.
    fence: u64,
    is_in_memory: bool,
    /// The disk is full: nothing is applied until what was emitted can be written.
    is_stalled: bool,
    /// Records stage times. `None` if latency is not measured.
    times: Option<ApplyTimes>,
    /// Set if events wait for a sync of their commands.
    sync_gate: Option<Arc<SyncGate>>,
    /// Wakes the thread that syncs. Without one, this stage syncs by itself.
    sync_waker: Option<Waker>,
    /// The newest events wait for that thread, which will notify their readers.
    awaits_sync: bool,
    /// The last command that has made all ids skip ahead.
    last_skip: Option<Sequence>,
    instrument_count: usize,
}

impl Apply {
    pub(crate) fn new(
        engine: Engine,
        events: EventLog,
        commands: Reader,
        shared: &Shared,
        snapshot_writer: SnapshotWriter,
        halt: Halt,
    ) -> Apply {
        let rules = engine.rules();
        let last_skip = engine.epochs().last_skip();
        let instrument_count = engine.instrument_count();
        Apply {
            engine,
            events,
            commands,
            cursors: shared.cursors.clone(),
            executed: shared.executed.clone(),
            snapshot_writer,
            halt,
            flags: Arc::clone(&shared.flags),
            rules,
            epoch: (0, None),
            fence: 0,
            is_in_memory: shared.data_dir.in_memory,
            is_stalled: false,
            times: None,
            sync_gate: None,
            sync_waker: None,
            awaits_sync: false,
            last_skip,
            instrument_count,
        }
    }

    /// Starts to record stage times in `times`.
    pub(crate) fn record_times_in(&mut self, times: &StageTimes) {
        let times = ApplyTimes::new(times, self.engine.last_sequence().0);
        match &self.sync_gate {
            Some(gate) => gate.record_times_in(times),
            None => self.times = Some(times),
        }
    }

    /// From now on, events are published only after a sync of this log.
    pub(crate) fn publish_after_sync(&mut self, log: CommandLogSyncer) {
        self.sync_gate = Some(Arc::new(SyncGate::new(log, self.cursors.clone())));
    }

    /// Leaves the syncs to the thread of this waker. Returns what that thread must sync, if anything.
    pub(super) fn hand_over_syncs(&mut self, waker: &Waker) -> Option<Arc<SyncGate>> {
        self.sync_waker = Some(waker.clone());
        self.sync_gate.clone()
    }

    /// Call it when that thread has ended.
    pub(super) fn take_back_syncs(&mut self) -> Result<()> {
        self.sync_waker = None;
        if let Some(gate) = &self.sync_gate {
            gate.sync()?;
        }
        Ok(())
    }

    /// Whether the readers would find none of the newest events yet.
    pub(super) fn awaits_sync(&self) -> bool {
        self.awaits_sync
    }

    /// Makes retention check how much of the log the other nodes have before it removes segments.
    pub(crate) fn set_cluster_status(&mut self, cluster_status: &Arc<ClusterStatus>) {
        self.snapshot_writer.retention.cluster_status = Some(cluster_status.clone());
    }

    /// For snapshots on another thread.
    pub(crate) fn snapshot_writer(&self) -> &SnapshotWriter {
        &self.snapshot_writer
    }

    /// The engine with its current state.
    pub fn engine(&self) -> &Engine {
        &self.engine
    }

    /// How far the command log is applied.
    pub(crate) fn position(&self) -> u64 {
        self.commands.position()
    }

    /// Does it wait for room on the disk?
    pub fn is_stalled(&self) -> bool {
        self.is_stalled
    }

    /// The command before which the stage is halted, because it made the engine panic.
    pub fn halted_at(&self) -> Option<u64> {
        self.halt.command()
    }

    /// Call this on a single node once it has recovered. It stops looking ahead for skip decisions.
    pub(crate) fn set_single_node(&mut self) {
        self.halt.stop_scanning_unless_halted();
    }

    /// Whether the remaining disk space is reserved for cancels.
    pub(crate) fn is_low_on_space(&self) -> bool {
        self.events.is_low_on_space()
    }

    /// The hash over all events so far.
    pub fn events_hash(&self) -> u64 {
        self.events.hash()
    }

    /// Applies everything that is committed now. Returns true if there was work.
    pub fn poll(&mut self) -> Result<bool> {
        if self.is_stalled {
            self.publish()?;
        }
        let committed = self.cursors.position(CursorKind::Committed);
        let mut applied = false;
        while !self.is_stalled && self.apply_frame(committed)? {
            applied = true;
            if self.announce_fence() || self.events.is_batch_full() {
                self.publish()?;
            }
        }
        if applied {
            self.publish()?;
            self.save_new_fence()?;
            self.save_new_skip()?;
            self.save_new_instruments()?;
            self.publish_applied();
            self.snapshot_if_rules_changed()?;
            if self.flags.needs_live_snapshot.load(Ordering::Relaxed) && !self.is_stalled {
                self.flags.needs_live_snapshot.store(false, Ordering::Relaxed);
                self.write_snapshot()?;
            }
        }
        Ok(applied)
    }

    /// Tells readers of a new or lifted fence before they can see its events. Returns true if there is one. The
    /// events must then be published, so that a frame ends where those readers stop.
    #[inline]
    fn announce_fence(&mut self) -> bool {
        let fence = self.engine.epochs().fence.map_or(0, |fenced| fenced.sequence.0);
        if fence == self.fence {
            return false;
        }
        self.fence = fence;
        self.cursors.set_fence(fence);
        true
    }

    fn publish(&mut self) -> Result<()> {
        let Apply { events, cursors, times, sync_gate, .. } = self;
        let published = match (sync_gate, times) {
            (Some(_), _) => self.offer_to_gate(),
            (None, None) => events.publish(cursors, |_| ()),
            (None, Some(times)) => {
                let applied = times.now();
                events.publish(cursors, |last| times.published(last, applied))
            }
        };
        self.is_stalled = stalls(published, self.is_stalled)?;
        Ok(())
    }

    fn offer_to_gate(&mut self) -> Result<(), store::Error> {
        let Some(gate) = &self.sync_gate else { return Ok(()) };
        let mut written = None;
        let stored = self.events.store(|end| written = Some(end));
        if let Some(end) = written {
            self.awaits_sync =
                match (gate.offer(end, self.events.take_needs_sync()), &self.sync_waker) {
                    (Wait::Nothing, _) => false,
                    (Wait::Sync, Some(waker)) => {
                        waker.wake();
                        true
                    }
                    (Wait::Sync, None) | (Wait::QuickSync, _) => !gate.sync()?,
                };
        }
        stored
    }

    /// Applies the next frame below `limit`, if there is one.
    pub(crate) fn apply_frame(&mut self, limit: u64) -> Result<bool> {
        let Apply { commands, engine, events, halt, .. } = self;
        let limit = halt.limit(limit, engine.last_sequence().0)?;
        let Some(frame) = commands.next(limit).context("command log")? else { return Ok(false) };
        panics::recording_in(halt.data.as_ref(), || {
            apply_each(
                engine,
                &frame,
                &halt.skips,
                |engine, input| Ok(events.apply(engine, input)?),
            )
        })?;
        Ok(true)
    }

    pub(crate) fn publish_if_full(&mut self) -> Result<()> {
        if self.announce_fence() || self.events.is_batch_full() {
            self.events.publish(&self.cursors, |_| ())?;
        }
        Ok(())
    }

    pub(crate) fn publish_recovered(&mut self) -> Result<()> {
        self.announce_fence();
        self.cursors.set_fence(self.fence);
        self.events.publish(&self.cursors, |_| ())?;
        self.events.publish_tail(&self.cursors);
        self.commands.follow();
        self.publish_applied();
        Ok(())
    }

    /// A log in memory loses its fence in a reboot. So a snapshot saves it before the successor learns of it.
    fn save_new_fence(&mut self) -> Result<()> {
        if self.is_in_memory && self.fence != 0 && self.epoch.1 != self.engine.epochs().fence {
            self.write_snapshot()?;
        }
        Ok(())
    }

    /// A second power failure must not undo a skip of ids, so it is saved before any of the new ids is given out.
    fn save_new_skip(&mut self) -> Result<()> {
        let last_skip = self.engine.epochs().last_skip();
        if last_skip != self.last_skip && !self.is_stalled {
            self.last_skip = last_skip;
            if last_skip.is_some() {
                self.write_snapshot()?;
            }
        }
        Ok(())
    }

    /// An instrument that a log in memory has lost would begin its trade ids anew, so a snapshot saves it.
    fn save_new_instruments(&mut self) -> Result<()> {
        let count = self.engine.instrument_count();
        if self.is_in_memory && count != self.instrument_count && !self.is_stalled {
            self.instrument_count = count;
            self.write_snapshot()?;
        }
        Ok(())
    }

    fn publish_applied(&mut self) {
        let epochs = self.engine.epochs();
        if self.epoch != (epochs.current(), epochs.fence) {
            self.epoch = (epochs.current(), epochs.fence);
            self.flags.site.publish_epochs(epochs);
        }
        self.executed.publish(self.engine.gateways());
        self.flags.rules.store(self.engine.rules(), Ordering::Relaxed);
        let sequence = self.engine.last_sequence().0;
        self.cursors.publish(CursorKind::Applied, self.commands.position(), sequence);
        let events_hash = || (!self.is_stalled).then(|| self.events.hash());
        self.flags.site.publish_progress(&self.engine, events_hash);
    }

    /// Each version of the rules begins with a snapshot, so that a build without the older one can
    /// start there.
    fn snapshot_if_rules_changed(&mut self) -> Result<()> {
        let rules = self.engine.rules();
        let before = std::mem::replace(&mut self.rules, rules);
        if before != 0 && before != rules && !self.is_stalled {
            self.write_snapshot()?;
        }
        Ok(())
    }

    /// The snapshot metadata for the current state.
    pub(crate) fn facts(&self) -> SnapshotFacts {
        let events = (self.events.position(), self.events.hash());
        self.snapshot_writer.files.facts(&self.engine, self.commands.tail(), events)
    }

    /// Writes a snapshot while the engine is paused, and applies retention.
    pub fn snapshot(&mut self) -> Result<SnapshotFacts> {
        let facts = self.write_snapshot()?;
        if !self.flags.is_data_missing.load(Ordering::Relaxed) {
            self.snapshot_writer.retention.run(Urgency::Quick, &AtomicBool::new(false))?;
        }
        Ok(facts)
    }

    pub(crate) fn write_snapshot(&mut self) -> Result<SnapshotFacts> {
        anyhow::ensure!(!self.is_stalled, "no snapshot: the disk is full; make room and try again");
        let facts = self.facts();
        self.snapshot_writer.write(&facts, &self.engine)?;
        Ok(facts)
    }
}
