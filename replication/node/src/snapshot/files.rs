//! The snapshots of a node, and the replay that derives a later state from one of them.

use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, ensure};
use engine::Engine;
use parking_lot::Mutex;
use store::segment::first_tail;
use store::{CursorKind, LogKind, ReadFrom, Reader, SnapshotFacts, Snapshots, Tail};

use super::pacer::Pacer;
use crate::offline::load;
use crate::pipeline::frames::apply_each;
use crate::pipeline::hashing::EventsHash;
use crate::pipeline::skips::Skips;
use crate::shared::Shared;

/// Clones share their state.
#[derive(Clone)]
pub(crate) struct SnapshotFiles {
    pub(crate) shared: Shared,
    pub(crate) snapshots: Snapshots,
    /// One snapshot at a time.
    write_lock: Arc<Mutex<()>>,
}

impl SnapshotFiles {
    pub(crate) fn new(shared: &Shared, snapshots: Snapshots) -> SnapshotFiles {
        SnapshotFiles { shared: shared.clone(), snapshots, write_lock: Arc::default() }
    }

    /// Both logs must be durable up to this state.
    pub(super) fn save(&self, facts: &SnapshotFacts, engine: &Engine) -> Result<(), store::Error> {
        let _guard = self.write_lock.lock();
        engine.check_invariants();
        self.snapshots.write(facts, &state(engine))
    }

    /// The metadata for a snapshot of this engine. `commands` is the position in the command log; the pair is the
    /// position in the event log and its hash there.
    pub(crate) fn facts(
        &self,
        engine: &Engine,
        commands: &Tail,
        (events_position, events_hash): (u64, u64),
    ) -> SnapshotFacts {
        SnapshotFacts {
            identity: self.shared.identity,
            schema: engine.state_schema(),
            rules_version: engine.rules(),
            sequence: engine.last_sequence().0,
            index: commands.index,
            term: commands.term,
            commands_position: commands.position,
            events_position,
            events_hash,
            state_hash: engine.state_hash(),
            stamp: commands.stamp,
        }
    }

    /// Replays from a snapshot up to the end of these events. The result has the hash of the replay, which the
    /// caller compares. `None` if `stop` was set.
    pub(super) fn replay(
        &self,
        (mut engine, before): (Engine, SnapshotFacts),
        end: &Tail,
        committed: u64,
        stop: &AtomicBool,
    ) -> Result<Option<(SnapshotFacts, Engine)>> {
        let from = ReadFrom::Position(before.commands_position);
        let open = || self.open(LogKind::Commands, from, committed);
        let (mut commands, mut skips) = (open()?, Skips::default());
        skips.scan(&mut open()?, committed)?;
        let mut events = EventsHash::after(before.events_hash);
        let mut pacer = Pacer::new(self.shared.cursors.reader(), before.sequence);
        while engine.last_sequence().0 < end.sequence {
            pacer.pace(engine.last_sequence().0);
            if stop.load(Ordering::Acquire) {
                return Ok(None);
            }
            let frame = commands.next(committed).context("command log")?;
            let frame = frame.context("the command log ends before the event log")?;
            apply_each(&mut engine, &frame, &skips, |engine, input| {
                events.apply(engine, input);
                Ok(())
            })?;
        }
        Ok(Some((self.facts(&engine, commands.tail(), (end.position, events.hash())), engine)))
    }

    /// Replays up to the first command from `sequence` on that ends a frame in both logs. That is at the snapshot
    /// `next` at the latest.
    pub(super) fn replay_to_frame_end(
        &self,
        sequence: u64,
        next: &SnapshotFacts,
        stop: &AtomicBool,
    ) -> Result<Option<(SnapshotFacts, Engine)>> {
        let committed =
            self.shared.cursors.position(CursorKind::Committed).max(next.commands_position);
        let open = |kind, limit| self.open(kind, ReadFrom::Sequence(sequence + 1), limit);
        let (mut commands, mut events) =
            (open(LogKind::Commands, committed)?, open(LogKind::Events, next.events_position)?);
        loop {
            let (last, end) = (commands.tail().sequence, *events.tail());
            let frame = match last < end.last_begun().max(sequence) {
                true => commands.next(committed)?,
                false if last == end.sequence => break,
                false => events.next(next.events_position)?,
            };
            frame.context("the frames of the two logs have no common end")?;
        }
        let end = events.tail();
        let replayed = self.replay(self.newest(end.sequence)?, end, committed, stop)?;
        let is_same = replayed.as_ref().is_none_or(|it| it.0.events_hash == end.hash);
        ensure!(
            is_same,
            "a replay up to command {} gives other events than the log has",
            end.sequence
        );
        Ok(replayed)
    }

    /// The newest saved state of this log that is not after the command `last`.
    pub(super) fn newest(&self, last: u64) -> Result<(Engine, SnapshotFacts)> {
        let SnapshotFiles { shared, snapshots, .. } = self;
        let log_begins =
            first_tail(shared.storage.as_ref(), &shared.data_dir.log, LogKind::Commands)?;
        let newest = snapshots.newest_good(last, |facts| {
            Engine::reads_state(facts.schema) && facts.commands_position >= log_begins.position
        })?;
        match newest.good {
            Some((facts, state)) => Ok((load(&facts, &state)?, facts)),
            None => {
                ensure!(log_begins.position == 0, "no snapshot reaches the log's beginning");
                Ok((Engine::new(), SnapshotFacts::default()))
            }
        }
    }

    pub(super) fn open(&self, kind: LogKind, from: ReadFrom, limit: u64) -> Result<Reader> {
        let shared = &self.shared;
        let (storage, log) = (Arc::clone(&shared.storage), &shared.data_dir.log);
        let cache = (kind == LogKind::Events).then(|| shared.event_cache.reader());
        Ok(Reader::open_cached(cache, storage, log, kind, from, limit, true)?)
    }
}

/// An engine as the payload of a snapshot.
pub(crate) fn state(engine: &Engine) -> Vec<u8> {
    let mut state = Vec::new();
    engine.save(&mut state);
    engine.save_times(&mut state);
    state
}
