//! `log/sent-N`: the ends of the last batches that a node has sent to a standby. After retention, they still prove that
//! the standby's log was a part of this one. A backup omits them, so a restored primary proves nothing.
//!
//! ```text
//!   0            8         16
//!   | "OUTCRYSP" | version | position | stamp | position | stamp | …      u64 each; the oldest is overwritten
//! ```
//! The files are never synced, and errors are ignored: without its point, a standby only keeps its old commands.

use std::fs::{self, File};
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

use super::messages::LogPoint;

const ENTRY_BYTES: usize = 16;
const HEADER: &[u8; ENTRY_BYTES] = b"OUTCRYSP\x01\0\0\0\0\0\0\0";
/// More batches than are sent before a silent link is closed.
const POINTS_MAX: usize = 1_024;
/// A standby's id selects one of this many files.
const FILES: u64 = 64;

pub(super) struct SentPoints {
    file: Option<File>,
    count: usize,
}

fn path(log: &Path, number: u64) -> PathBuf {
    log.join(format!("sent-{number}"))
}

fn entry(point: LogPoint) -> Vec<u8> {
    [point.position.to_le_bytes(), point.stamp.to_le_bytes()].concat()
}

impl SentPoints {
    pub(super) fn open(log: &Path, standby: u64) -> SentPoints {
        let mut options = File::options();
        options.write(true).create(true).truncate(false).mode(0o600);
        let file = options.open(path(log, standby % FILES)).ok();
        SentPoints { file: file.filter(|file| file.write_all_at(HEADER, 0).is_ok()), count: 0 }
    }

    pub(super) fn record(&mut self, point: LogPoint) {
        let offset = (1 + self.count % POINTS_MAX) * ENTRY_BYTES;
        self.count += 1;
        if let Some(file) = &self.file {
            let _ = file.write_all_at(&entry(point), offset as u64);
        }
    }
}

pub(super) fn was_sent(log: &Path, point: LogPoint) -> bool {
    let wanted = entry(point);
    (0..FILES).flat_map(|number| fs::read(path(log, number))).any(|bytes| {
        let entries = bytes.strip_prefix(HEADER).unwrap_or_default();
        entries.chunks(ENTRY_BYTES).any(|entry| entry == wanted)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_the_last_points_of_this_log_are_known() {
        let folder = tempfile::tempdir().unwrap();
        let point = |position, stamp| LogPoint { position, stamp, ..LogPoint::default() };
        let mut sent = SentPoints::open(folder.path(), 70);
        (1..=2_000).for_each(|position| sent.record(point(position, 5)));
        for (position, stamp, expected) in
            [(2_000, 5, true), (977, 5, true), (976, 5, false), (2_000, 6, false)]
        {
            assert_eq!(was_sent(folder.path(), point(position, stamp)), expected, "{position}");
        }
    }
}
