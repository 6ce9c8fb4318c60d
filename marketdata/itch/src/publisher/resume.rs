//! The files in `DIR/itch`, and the decision whether a start continues the session.
//!
//! A session may continue only if the log still has every command whose messages were sent. Otherwise the same
//! numbers would get other messages.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use bus::{EventReader, HistoryMismatch, Readers};
use store::reader::Cursor;
use store::segment::Identity;
use store::{CursorKind, Disk, Replacement, SnapshotFacts, Snapshots, Storage};

use crate::translator::Translator;

const FOLDER: &str = "itch";
/// On a single node: the boot of the machine during which packets were sent, or [`STOPPED`].
const BOOT_FILE: &str = "boot";
const STOPPED: &str = "stopped";
/// The version of the saved translators, and of the rules that give messages their numbers.
pub(super) const SCHEMA: u64 = 0x4954_4348_0001;
/// A start reads on from the older one, which fills the buffer for retransmissions.
const FILES_KEPT: usize = 2;

/// The feed's access to the node.
pub trait Exchange: Send + Sync {
    /// Whether this node sends the packets.
    fn is_leader(&self) -> bool;

    /// Returns the state at the beginning of the log, or at the oldest snapshot of the engine that the log
    /// reaches. With `is_newest` it prefers the newest snapshot.
    fn start_point(&self, is_newest: bool) -> Result<StartPoint>;
}

/// A translator, and the last command that it has seen: `sequence`, `events_hash` and `stamp` of `facts`.
#[derive(Debug, Default)]
pub struct StartPoint {
    pub translator: Translator,
    pub facts: SnapshotFacts,
}

/// The log from which the feed is made.
pub struct Log {
    pub data: PathBuf,
    pub identity: Identity,
    pub readers: Readers,
    pub exchange: Box<dyn Exchange>,
    /// The log was empty when this process started.
    pub is_new: bool,
    /// The other nodes keep every command that was sent.
    pub is_replicated: bool,
    /// Every command is on disk before its messages are sent.
    pub is_synced: bool,
    /// A standby only translates, so that it can continue the session after a switchover.
    pub is_standby: bool,
}

/// The point at which reading begins.
pub(super) struct Resumed {
    pub(super) start: StartPoint,
    pub(super) reader: EventReader,
    /// Sent messages may be missing from the log.
    pub(super) needs_new_session: bool,
    /// The start point is not among the saved files.
    pub(super) is_unsaved: bool,
}

/// Makes the next start of a single node begin a new session.
pub(super) fn end_session(data: &Path) -> io::Result<()> {
    match fs::remove_file(data.join(FOLDER).join(BOOT_FILE)) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        removed => removed.and_then(|()| Disk.sync_directory(&data.join(FOLDER))),
    }
}

impl Log {
    pub(super) fn resume(&self) -> Result<Resumed> {
        let files = self.files()?;
        let load = |sequence| {
            let (facts, bytes) = files.read(sequence).ok().filter(|it| it.0.schema == SCHEMA)?;
            Some(StartPoint { translator: Translator::load(&bytes).ok()?, facts })
        };
        let mut saved: Vec<_> = files.list()?.into_iter().filter_map(load).collect();
        let has_lost = saved.last().is_some_and(|it| self.has_lost(&it.facts));
        let needs_new_session = has_lost || !self.has_all_sent_commands();
        if has_lost {
            saved.clear();
        }
        for start in saved {
            if let Ok(reader) = self.reader_after(&start.facts) {
                return Ok(Resumed { start, reader, needs_new_session, is_unsaved: false });
            }
        }
        let start = self.exchange.start_point(needs_new_session)?;
        Ok(Resumed {
            reader: self.reader_after(&start.facts)?,
            start,
            needs_new_session,
            is_unsaved: true,
        })
    }

    fn has_all_sent_commands(&self) -> bool {
        let boot = fs::read_to_string(self.data.join(FOLDER).join(BOOT_FILE));
        let survived =
            |text: String| self.is_synced || text == STOPPED || Some(text) == this_boot();
        self.is_new || self.is_replicated || self.is_standby || boot.is_ok_and(survived)
    }

    /// Whether the log ends before this command, or has other events up to it.
    fn has_lost(&self, facts: &SnapshotFacts) -> bool {
        let first_read = self.reader_after(facts).and_then(|mut it| it.poll_some(1, |_| Ok(())));
        self.readers.cursors.load(CursorKind::Published).sequence < facts.sequence
            || first_read.is_err_and(|error| error.is::<HistoryMismatch>())
    }

    fn reader_after(&self, facts: &SnapshotFacts) -> Result<EventReader> {
        if facts.sequence > 0 {
            return EventReader::after(
                &self.readers,
                Cursor { sequence: facts.sequence, hash: facts.events_hash },
            );
        }
        let reader = EventReader::from_start(&self.readers)?;
        ensure!(reader.position() == 0, "the beginning of the log has been removed");
        Ok(reader)
    }

    fn files(&self) -> Result<Snapshots> {
        Ok(Snapshots::open(Disk::shared(), &self.data.join(FOLDER), self.identity)?)
    }

    /// Stores what [`Translator::save`] has returned after the command in `facts`.
    pub(super) fn save(&self, facts: &SnapshotFacts, bytes: &[u8]) -> Result<()> {
        let files = self.files()?;
        files.write(&SnapshotFacts { identity: self.identity, schema: SCHEMA, ..*facts }, bytes)?;
        files.keep(FILES_KEPT)?;
        Ok(())
    }

    /// Removes all files, so that no later start continues their session.
    pub(super) fn forget(&self) -> Result<()> {
        end_session(&self.data)?;
        let files = self.files()?;
        let remove = |sequence| fs::remove_file(files.path(sequence));
        files.list()?.into_iter().try_for_each(remove).context("cannot remove the old session")
    }

    /// Records that packets are sent during this boot, or that the log is complete on disk.
    pub(super) fn mark(&self, has_stopped: bool) -> io::Result<()> {
        let text = if has_stopped { STOPPED.to_owned() } else { this_boot().unwrap_or_default() };
        write_boot_file(&Disk, &self.data, &text)
    }
}

fn write_boot_file(storage: &dyn Storage, data: &Path, text: &str) -> io::Result<()> {
    Replacement::of(&data.join(FOLDER).join(BOOT_FILE)).public().write(storage, text)
}

fn this_boot() -> Option<String> {
    Some(platform::boot_id()).filter(|id| *id != 0).map(|id| format!("{id:032x}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_boot() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(FOLDER).join(BOOT_FILE), |disk| {
            write_boot_file(disk, data, STOPPED)
        });
    }
}
