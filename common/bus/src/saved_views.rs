//! Snapshots of the views in `DIR/views`, so that a reader does not have to start at the log's first event.
//! This module does not interpret the parts of a snapshot, except for the list of its history files.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::Result;
use history_files::{FileEntry, SavedFiles, UnsyncedFiles};
use protocol::{Event, Records};
use store::snapshot::Payload;
use store::{Cursor, Disk, Error, SnapshotFacts, Snapshots};

use crate::data_dir::NodeFile;
use crate::fingerprint::{Fingerprint, LogMatch};
use crate::{DataDir, EventReader, Readers};

/// Schema ids of files with one to eight parts. Each part but the last has a length prefix.
const SCHEMAS: [u64; 8] = [
    0x4d61_726b_6574,
    0x0056_6965_7773,
    0x0056_6965_7773_0003,
    0x0056_6965_7773_0004,
    0x0056_6965_7773_0005,
    0x0056_6965_7773_0006,
    0x0056_6965_7773_0007,
    0x0056_6965_7773_0008,
];
/// Two, so that the previous file survives a crash while the newest one is being written.
const FILES_KEPT: usize = 2;

/// One snapshot file of the views.
pub struct SavedViews {
    pub facts: SnapshotFacts,
    pub bytes: Payload,
    folder: PathBuf,
}

/// The parts of a snapshot file. Files of older versions lack the last parts.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct ViewParts<'a> {
    pub market: Option<&'a [u8]>,
    pub accounts: Option<&'a [u8]>,
    pub order_counts: Option<&'a [u8]>,
    venue: Option<&'a [u8]>,
    pub order_books: Option<&'a [u8]>,
    /// Empty or missing unless there has been a FIX session.
    pub fix_sessions: Option<&'a [u8]>,
    history_files: Option<&'a [u8]>,
    /// The figures of profit and loss. Empty or missing while the event log has the whole history.
    pub performance: Option<&'a [u8]>,
}

impl<'a> ViewParts<'a> {
    pub fn of(file_schema: u64, bytes: &'a [u8]) -> ViewParts<'a> {
        let mut rest = Some(bytes);
        let mut schemas = SCHEMAS.into_iter();
        let mut next = || {
            let bytes = rest.take()?;
            if schemas.next() == Some(file_schema) {
                return Some(bytes);
            }
            let (length, bytes) = bytes.split_first_chunk()?;
            let (part, behind) =
                bytes.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?)?;
            rest = Some(behind);
            Some(part)
        };
        // In the order of the file.
        ViewParts {
            market: next(),
            accounts: next(),
            order_counts: next(),
            venue: next(),
            order_books: next(),
            fix_sessions: next(),
            history_files: next(),
            performance: next(),
        }
    }

    pub fn history_files(&self) -> Vec<FileEntry> {
        FileEntry::decode_all(self.history_files.unwrap_or_default())
    }

    /// Events that recreate the venue's configuration as of the snapshot.
    pub fn venue(&self) -> Option<Vec<Event>> {
        Records::new(self.venue?).map(|view| Event::decode(&view.ok()?).ok()).collect()
    }
}

impl SavedViews {
    /// Takes a snapshot that was read from this folder.
    pub fn new(folder: &Path, (facts, bytes): (SnapshotFacts, Payload)) -> SavedViews {
        SavedViews { facts, bytes, folder: folder.to_owned() }
    }

    /// The newest snapshot that matches this log and from which the log continues.
    pub fn newest(data: &Path, readers: &Readers) -> Option<SavedViews> {
        SavedViews::all_usable(data, readers).next()
    }

    /// All snapshots that match this log and from which the log continues, newest first.
    pub fn all_usable(data: &Path, readers: &Readers) -> impl Iterator<Item = SavedViews> {
        let matches_log = |it: &SavedViews| {
            Fingerprint::of(&it.facts).compare(readers).is_ok_and(|it| it == LogMatch::Same)
        };
        let sequences = files(data).ok().and_then(|files| files.list().ok()).unwrap_or_default();
        let all =
            sequences.into_iter().rev().filter_map(|sequence| SavedViews::after(data, sequence));
        all.filter(matches_log)
    }

    /// Opens and checks the history files that this snapshot names.
    pub fn open_files(&self) -> SavedFiles {
        SavedFiles::open(&self.folder, self.facts.identity.cluster, &self.parts().history_files())
    }

    /// Returns a reader of the events after this snapshot.
    pub fn reader(&self, readers: &Readers) -> Result<EventReader> {
        let SnapshotFacts { events_position, events_hash: hash, sequence, .. } = self.facts;
        match EventReader::from_position(readers, events_position) {
            Ok(reader) if reader.hash() == hash => Ok(reader),
            // A regenerated event log has the same events at other positions.
            _ => EventReader::after(readers, Cursor { sequence, hash }),
        }
    }

    /// Renames the newest files as long as they are damaged or do not match the log, and says what is wrong with each.
    /// They would otherwise take the place of good ones.
    pub fn set_unusable_aside(data: &Path, readers: &Readers) -> Result<Vec<String>> {
        let (files, mut problems) = (files(data)?, Vec::new());
        for sequence in files.list()?.into_iter().rev() {
            let path = files.path(sequence);
            let problem = match files.read(sequence) {
                Ok((facts, _)) => Fingerprint::of(&facts).compare(readers)?.mismatch(),
                Err(Error::Foreign { .. }) => LogMatch::OtherExchange.mismatch(),
                Err(Error::Corrupt { .. } | Error::Truncated { .. }) => Some("is damaged"),
                Err(error) => return Err(error.into()),
            };
            let Some(problem) = problem else { break };
            std::fs::rename(&path, path.with_extension("unusable"))?;
            problems.push(format!("{} {problem}", path.display()));
        }
        Ok(problems)
    }

    /// The snapshot that was taken after this command, if there is one.
    pub fn after(data: &Path, sequence: u64) -> Option<SavedViews> {
        let files = files(data).ok()?;
        let saved = SavedViews::new(files.directory(), files.read(sequence).ok()?);
        SCHEMAS.contains(&saved.facts.schema).then_some(saved)
    }

    /// Saves the market, accounts, order counts, order-by-order books, FIX sessions and figures of profit and loss as of
    /// the command in `facts`.
    pub fn write(
        data: &Path,
        facts: &SnapshotFacts,
        [market, accounts, order_counts, order_books, fix_sessions, performance]: [Vec<u8>; 6],
        venue: &[Event],
        history: Option<&UnsyncedFiles>,
    ) -> Result<()> {
        let mut venue_bytes = Vec::new();
        venue.iter().for_each(|event| event.encode(&mut venue_bytes));
        let entries = history.map(|history| history.sync(facts)).transpose()?;
        let entries = FileEntry::encode_all(&entries.unwrap_or_default());
        let parts = [
            market,
            accounts,
            order_counts,
            venue_bytes,
            order_books,
            fix_sessions,
            entries,
            performance,
        ];
        let last = parts.len() - 1;
        let lengths = parts.each_ref().map(|part| (part.len() as u64).to_le_bytes());
        let mut pieces: Vec<&[u8]> = Vec::new();
        for (index, part) in parts.iter().enumerate() {
            if index < last {
                pieces.push(&lengths[index]);
            }
            pieces.push(part);
        }
        let (schema, files) = (SCHEMAS[last], files(data)?);
        files.write_parts(&SnapshotFacts { schema, ..*facts }, &pieces)?;
        files.keep(FILES_KEPT)?;
        match history {
            Some(history) => SavedViews::remove_unused_files(data, history.next_number),
            None => Ok(()),
        }
    }

    /// Removes the history files below a number that no snapshot names. A running node may use those from that number
    /// on.
    pub fn remove_unused_files(data: &Path, below: u64) -> Result<()> {
        let files = files(data)?;
        let mut listed = Vec::new();
        for sequence in files.list()? {
            // Snapshots of earlier versions are large, and name no files.
            if files.facts(sequence).is_ok_and(|facts| SCHEMAS[..6].contains(&facts.schema)) {
                continue;
            }
            match files.read(sequence) {
                Ok((facts, bytes)) if SCHEMAS.contains(&facts.schema) => {
                    listed.extend(ViewParts::of(facts.schema, &bytes).history_files());
                }
                // A newer version's files, or those of another log, are left to their owner.
                Ok(_) | Err(Error::Foreign { .. }) => return Ok(()),
                Err(Error::Corrupt { .. } | Error::Truncated { .. }) => {}
                Err(error) => return Err(error.into()),
            }
        }
        Ok(history_files::remove_unlisted(files.directory(), &listed, below)?)
    }

    pub fn parts(&self) -> ViewParts<'_> {
        ViewParts::of(self.facts.schema, &self.bytes)
    }
}

fn files(data: &Path) -> Result<Snapshots> {
    let file = NodeFile::read(&Disk, data)?;
    Ok(Snapshots::open(Arc::new(Disk), &DataDir::of(data, &file).views, file.identity)?)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn files_of_every_version_fall_into_their_parts() {
        let check = |schema, bytes: &[u8], expected: &[&str]| {
            let ViewParts {
                market,
                accounts,
                order_counts,
                venue,
                order_books,
                fix_sessions,
                history_files,
                performance,
            } = ViewParts::of(schema, bytes);
            let expected = std::array::from_fn(|at| expected.get(at).map(|it| it.as_bytes()));
            assert_eq!(
                [
                    market,
                    accounts,
                    order_counts,
                    venue,
                    order_books,
                    fix_sessions,
                    history_files,
                    performance
                ],
                expected
            );
        };
        let counted = |parts: &str| parts.replace('1', "\x01\0\0\0\0\0\0\0").into_bytes();
        check(0x4d61_726b_6574, b"m", &["m"]);
        check(0x0056_6965_7773, &counted("1ma"), &["m", "a"]);
        check(0x0056_6965_7773_0003, &counted("1m1ac"), &["m", "a", "c"]);
        check(0x0056_6965_7773_0004, &counted("1m1a1cv"), &["m", "a", "c", "v"]);
        check(0x0056_6965_7773_0004, &counted("1m1"), &["m"]);
        check(0x0056_6965_7773_0005, &counted("1m1a1c1vo"), &["m", "a", "c", "v", "o"]);
        check(0x0056_6965_7773_0006, &counted("1m1a1c1v1of"), &["m", "a", "c", "v", "o", "f"]);
        let parts = ["m", "a", "c", "v", "o", "f", "h"];
        check(0x0056_6965_7773_0007, &counted("1m1a1c1v1o1fh"), &parts);
        let parts = ["m", "a", "c", "v", "o", "f", "h", "p"];
        check(0x0056_6965_7773_0008, &counted("1m1a1c1v1o1f1hp"), &parts);
    }
}
