//! Background snapshots. A second engine starts from the newest snapshot, on a low-priority thread, and
//! replays what the live engine has executed since. So nothing waits for a snapshot, and each one verifies
//! that the previous snapshot, the commands and the events are consistent.

use std::sync::atomic::AtomicBool;

use anyhow::Result;
use engine::Engine;
use store::segment::LogKind;
use store::{CursorKind, ReadFrom, SnapshotFacts};

use super::writer::{DIFFERS_FOLDER, SnapshotWriter};

impl SnapshotWriter {
    /// Takes a snapshot at this position of the event log, or else of everything that is published now. `None` if one
    /// exists already, or `stop` was set.
    ///
    /// Errors: [`ReplayMismatch`], and any failure to write the snapshot.
    pub(crate) fn write_by_replay(
        &self,
        position: Option<u64>,
        stop: &AtomicBool,
    ) -> Result<Option<(SnapshotFacts, Engine)>> {
        let files = &self.files;
        // The cursor's own sequence may belong to a later position, so the sequence is read from the log.
        let position =
            position.unwrap_or_else(|| files.shared.cursors.position(CursorKind::Published));
        let published =
            *files.open(LogKind::Events, ReadFrom::Position(position), position)?.tail();
        let (engine, before) = files.newest(published.sequence)?;
        if before.sequence == published.sequence {
            return Ok(None);
        }
        let committed = files.shared.cursors.position(CursorKind::Committed);
        let Some((facts, engine)) = files.replay((engine, before), &published, committed, stop)?
        else {
            return Ok(None);
        };
        if published.hash != facts.events_hash || facts.sequence != published.sequence {
            self.save_for_diagnosis("replayed", &facts, &engine)?;
            return Err(ReplayMismatch { from: before.sequence, to: published.sequence }.into());
        }
        self.write(&facts, &engine)?;
        Ok(Some((facts, engine)))
    }
}

/// Error: replaying the same commands has produced different events.
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error(
    "executed again, commands {} to {to} give other events than in the log: a fault of the \
     memory or of this build. The exchange stops; both states are kept in {DIFFERS_FOLDER}/, and \
     the next start makes the events anew",
    from + 1
)]
pub struct ReplayMismatch {
    /// The commands after `from`, up to and including `to`.
    pub from: u64,
    pub to: u64,
}
