//! The history files that one snapshot names: to load, verify and copy them.

use std::collections::BTreeMap;
use std::fs::{self, File};
use std::io;
use std::path::Path;
use std::sync::Arc;

use store::Storage;

use crate::file::{
    FileEntry, FileState, HEADER_BYTES, HistoryFile, OF_ANOTHER_LOG, numbers_in, path_of, reason,
    write_file,
};

/// The files of a snapshot. They stay readable if a running node removes them.
#[derive(Default)]
pub struct SavedFiles {
    files: BTreeMap<u64, (FileEntry, Arc<HistoryFile>)>,
    /// One line for each file that is missing or damaged.
    pub problems: Vec<String>,
}

impl SavedFiles {
    /// Opens the files, and checks all of their bytes.
    pub fn open(folder: &Path, log_id: u128, entries: &[FileEntry]) -> SavedFiles {
        let mut saved = SavedFiles::default();
        for entry in entries {
            let path = path_of(folder, entry.number);
            let checked = File::open(&path).and_then(|file| entry.check_file(&file, log_id));
            let Err(error) = checked.and_then(|()| saved.add(&path, entry, false)) else {
                continue;
            };
            let reason = reason(&error);
            saved.problems.push(format!("{} {reason}", path.display()));
            if reason != OF_ANOTHER_LOG && entry.body_length().is_ok() {
                // If it can be opened at all, the checksums of its blocks show which of them are intact.
                let _ = saved.add(&path, entry, true);
            }
        }
        saved
    }

    fn add(&mut self, path: &Path, entry: &FileEntry, is_damaged: bool) -> io::Result<()> {
        let state = FileState {
            entry: *entry,
            has_header: true,
            synced: entry.length,
            has_failed: is_damaged,
            temporary_path: None,
        };
        let file = HistoryFile::map(&File::open(path)?, state)?;
        self.files.insert(entry.number, (*entry, Arc::new(file)));
        Ok(())
    }

    /// Returns a file if it should have these bytes.
    pub(crate) fn with_bytes(&self, number: u64, end: u64) -> Option<&Arc<HistoryFile>> {
        let (entry, file) = self.files.get(&number)?;
        (end <= entry.length.into()).then_some(file)
    }

    /// Returns each intact file's entry, and its bytes after the header.
    pub fn contents(&self) -> impl Iterator<Item = (FileEntry, &[u8])> {
        let header = HEADER_BYTES as u32;
        let files = self.files.values().filter(|(_, file)| !file.state().has_failed);
        files.map(move |(entry, file)| (*entry, file.bytes(header, entry.length - header)))
    }

    /// Writes copies of files into the folder of the log with this id, durably. They replace files of the same number.
    pub fn write_copies<'a>(
        storage: &dyn Storage,
        folder: &Path,
        log_id: u128,
        contents: impl IntoIterator<Item = (FileEntry, &'a [u8])>,
    ) -> io::Result<()> {
        for (entry, body) in contents {
            write_file(storage, folder, log_id, &entry, |file| file.write_all(body))?;
        }
        Ok(())
    }
}

/// Removes the history files below a number that are not listed.
pub fn remove_unlisted(folder: &Path, listed: &[FileEntry], below: u64) -> io::Result<()> {
    for number in numbers_in(folder)? {
        if number < below && listed.iter().all(|entry| entry.number != number) {
            match fs::remove_file(path_of(folder, number)) {
                Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
                _ => {}
            }
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_copy() {
        let folder = Path::new("/views");
        let entry = FileEntry { number: 1, sequence: 2, events_hash: 3, length: 4, checksum: 5 };
        store::sim::check_replacement(&path_of(folder, 1), |disk| {
            SavedFiles::write_copies(disk, folder, 7, [(entry, &[9; 2000][..])])
        });
    }
}
