//! Background snapshots. A second engine starts from the newest snapshot, on a low-priority thread, and
//! replays what the live engine has executed since. So nothing waits for a snapshot, and each one verifies
//! that the previous snapshot, the commands and the events are consistent.

use std::fmt;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};

use anyhow::{Context, Result, ensure};
use engine::Engine;
use store::reader::ReadFrom;
use store::segment::{LogKind, first_tail};
use store::{CursorKind, CursorsReader, Reader, SnapshotFacts};

use super::writer::{DIFFERS_FOLDER, SnapshotWriter};
use crate::offline::load;
use crate::pipeline::frames::apply_each;
use crate::pipeline::hashing::EventsHash;
use crate::pipeline::skips::Skips;

/// Takes snapshots by replaying what the live engine has executed.
pub(crate) struct SnapshotEngine {
    writer: SnapshotWriter,
    cursors: CursorsReader,
}

impl SnapshotEngine {
    pub(crate) fn new(writer: SnapshotWriter) -> SnapshotEngine {
        let cursors = writer.shared.cursors.reader();
        SnapshotEngine { writer, cursors }
    }

    /// Takes a snapshot of everything that is published now. `None` if one exists already, or `stop` was set.
    ///
    /// Errors: [`ReplayMismatch`], and any failure to write the snapshot.
    pub(crate) fn snapshot(&self, stop: &AtomicBool) -> Result<Option<(SnapshotFacts, Engine)>> {
        // The cursor's own sequence may belong to a later position, so the sequence is read from the log.
        let position = self.cursors.position(CursorKind::Published);
        let published = *self.open(LogKind::Events, position, position)?.tail();
        let (mut engine, before) = self.newest(published.sequence)?;
        if before.sequence == published.sequence {
            return Ok(None);
        }
        let committed = self.cursors.position(CursorKind::Committed);
        let mut commands = self.open(LogKind::Commands, before.commands_position, committed)?;
        let (mut skips, from) = (Skips::default(), before.commands_position);
        skips.scan(&mut self.open(LogKind::Commands, from, committed)?, committed)?;
        let mut events = EventsHash::after(before.events_hash);
        while engine.last_sequence().0 < published.sequence {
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
        let events_end = (published.position, events.hash());
        let facts = self.writer.facts(&engine, commands.tail(), events_end);
        if published.hash != facts.events_hash || facts.sequence != published.sequence {
            self.writer.save_for_diagnosis("replayed", &facts, &engine)?;
            return Err(ReplayMismatch { from: before.sequence, to: published.sequence }.into());
        }
        self.writer.write(&facts, &engine)?;
        Ok(Some((facts, engine)))
    }

    /// The newest saved state of this log that is not after the command `last`.
    fn newest(&self, last: u64) -> Result<(Engine, SnapshotFacts)> {
        let SnapshotWriter { shared, snapshots, .. } = &self.writer;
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

    fn open(&self, kind: LogKind, from: u64, limit: u64) -> Result<Reader> {
        let shared = &self.writer.shared;
        let (storage, log) = (Arc::clone(&shared.storage), &shared.data_dir.log);
        let cache = (kind == LogKind::Events).then(|| shared.event_cache.reader());
        Ok(Reader::open_cached(cache, storage, log, kind, ReadFrom::Position(from), limit, true)?)
    }
}

/// Error: replaying the same commands has produced different events.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ReplayMismatch {
    /// The commands after `from`, up to and including `to`.
    pub from: u64,
    pub to: u64,
}

impl fmt::Display for ReplayMismatch {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let ReplayMismatch { from, to } = self;
        write!(
            f,
            "executed again, commands {} to {to} give other events than in the log: a fault of the \
             memory or of this build. The exchange stops; both states are kept in {DIFFERS_FOLDER}/, and \
             the next start makes the events anew",
            from + 1
        )
    }
}

impl std::error::Error for ReplayMismatch {}
