//! The proof that derived data belongs to a log. Snapshots, saved views, the history database and the archive each
//! have a fingerprint, which is compared with the log before they are used.

use std::sync::Arc;

use anyhow::Result;
use protocol::hash::RollingHash;
use protocol::record::Records;
use store::{CursorKind, Error, LogKind, ReadFrom, Reader, SnapshotFacts};

use crate::events::begins_after;
use crate::readers::Readers;

/// Identifies a log up to one command. The id alone would not: a copy or a restored backup keeps it, and then gets
/// other commands.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Fingerprint {
    pub log_id: u128,
    pub sequence: u64,
    /// The hash of all events up to that command.
    pub hash: u64,
}

/// The result of comparing a fingerprint with a log.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LogMatch {
    Same,
    /// The log has another id.
    OtherExchange,
    /// The log has other events up to that command.
    OtherHistory,
    /// The log ends before that command.
    Ahead,
    /// The event log does not have that command, usually because retention has removed it.
    Unknown,
}

impl LogMatch {
    /// Describes a mismatch. The text follows the name of the derived data.
    pub fn mismatch(self) -> Option<&'static str> {
        match self {
            LogMatch::Same | LogMatch::Unknown => None,
            LogMatch::OtherExchange => Some("belongs to another exchange"),
            LogMatch::OtherHistory => {
                Some("has other commands than this log, as after a restore or a copy")
            }
            LogMatch::Ahead => Some("has commands that this log lacks, as after a restore"),
        }
    }
}

impl Fingerprint {
    pub fn of(snapshot: &SnapshotFacts) -> Fingerprint {
        Fingerprint {
            log_id: snapshot.identity.cluster,
            sequence: snapshot.sequence,
            hash: snapshot.events_hash,
        }
    }

    /// The fingerprint of the published events up to a command. `None` if retention has removed that command.
    pub(crate) fn at(
        readers: &Readers,
        log_id: u128,
        sequence: u64,
    ) -> Result<Option<Fingerprint>> {
        Ok(hash_at(readers, sequence)?.map(|(hash, _)| Fingerprint { log_id, sequence, hash }))
    }

    /// Compares it with the published events. This reads the frame headers of up to one segment.
    pub fn compare(self, readers: &Readers) -> Result<LogMatch> {
        let first =
            open(readers, ReadFrom::Start, readers.cursors.position(CursorKind::Published))?;
        if first.segment().is_some_and(|it| it.identity.cluster != self.log_id) {
            return Ok(LogMatch::OtherExchange);
        }
        Ok(match hash_at(readers, self.sequence)? {
            None => LogMatch::Unknown,
            // A resent command has no events, so the last commands may be only in the command log.
            Some((hash, _)) if hash == self.hash => LogMatch::Same,
            Some((_, true)) => LogMatch::OtherHistory,
            Some((_, false)) => LogMatch::Ahead,
        })
    }
}

fn open(readers: &Readers, from: ReadFrom, limit: u64) -> Result<Reader, Error> {
    let cache = readers.event_cache.clone();
    let storage = Arc::clone(&readers.storage);
    Reader::open_cached(cache, storage, &readers.log, LogKind::Events, from, limit, false)
}

/// The result of [`hash_after`] for the published events, or `None` if they begin after the command.
fn hash_at(readers: &Readers, sequence: u64) -> Result<Option<(u64, bool)>> {
    let limit = readers.cursors.position(CursorKind::Published);
    let first = open(readers, ReadFrom::Start, limit)?;
    if sequence < first.tail().last_begun() {
        return Ok(None);
    }
    let reader = match open(readers, ReadFrom::Sequence(sequence), limit) {
        // The log begins inside that command, or just after it.
        Err(Error::Vanished { .. }) => first,
        reader => reader?,
    };
    hash_after(reader, sequence, limit).map(Some)
}

/// Reads on to the end of a command, or to the limit. Returns the hash there, and whether it has reached the command.
fn hash_after(mut reader: Reader, sequence: u64, limit: u64) -> Result<(u64, bool)> {
    loop {
        let before = *reader.tail();
        if before.sequence == sequence && before.ends_command {
            return Ok((before.hash, true));
        }
        let Some(frame) = reader.next(limit)? else { return Ok((before.hash, false)) };
        for view in Records::new(frame.payload) {
            let view = view?;
            if begins_after(&view, sequence)? {
                let mut hash = RollingHash(before.hash);
                hash.add(&frame.payload[..view.offset]);
                return Ok((hash.0, true));
            }
        }
    }
}
