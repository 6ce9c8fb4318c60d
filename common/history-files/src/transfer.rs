//! History files in a snapshot transfer. Each is sent as its entry, followed by its bytes after the header. Neither end
//! holds a whole file in memory.

use std::fs::File;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};

use protocol::plain::Plain;
use store::{Storage, StorageFile};

use crate::file::{FileEntry, HEADER_BYTES, path_of, reason, write_file};

/// A file to send. It stays readable if the running node removes it.
pub struct OutgoingFile {
    entry: FileEntry,
    path: PathBuf,
    handle: File,
}

impl OutgoingFile {
    /// The error is the system's own, and does not name the file.
    pub fn open(folder: &Path, entry: FileEntry) -> io::Result<OutgoingFile> {
        let path = path_of(folder, entry.number);
        let handle = File::open(&path)?;
        Ok(OutgoingFile { entry, path, handle })
    }

    /// Reads the whole file. The error names it, and says what is wrong.
    pub fn check(&self, log_id: u128) -> Result<(), String> {
        let checked = self.entry.check_file(&self.handle, log_id);
        checked.map_err(|error| format!("{} {}", self.path.display(), reason(&error)))
    }

    /// The bytes that are sent before the body.
    pub fn encoded_entry(&self) -> Vec<u8> {
        FileEntry::encode_all(&[self.entry])
    }

    pub fn body_length(&self) -> u64 {
        u64::from(self.entry.length).saturating_sub(HEADER_BYTES as u64)
    }

    /// Fills `bytes` from this offset of the body.
    pub fn read_body(&self, bytes: &mut [u8], offset: u64) -> io::Result<()> {
        self.handle.read_exact_at(bytes, HEADER_BYTES as u64 + offset)
    }
}

/// A history file within the file of a transfer.
pub struct ReceivedFile<'a> {
    entry: FileEntry,
    transfer: &'a dyn StorageFile,
    body_offset: u64,
    /// The offset in the transfer at which the next file begins.
    pub end: u64,
}

impl<'a> ReceivedFile<'a> {
    /// Reads only the entry at this offset.
    pub fn at(transfer: &'a dyn StorageFile, offset: u64) -> io::Result<ReceivedFile<'a>> {
        let mut bytes = [0; FileEntry::LENGTH];
        transfer.read_at(&mut bytes, offset)?;
        let entry = FileEntry::get(&bytes).ok_or(io::ErrorKind::InvalidData)?;
        let body_offset = offset + FileEntry::LENGTH as u64;
        let end = body_offset + entry.body_length()? as u64;
        Ok(ReceivedFile { entry, transfer, body_offset, end })
    }

    pub fn entry(&self) -> FileEntry {
        self.entry
    }

    /// Reads the body, and fails if it is damaged.
    pub fn check(&self) -> io::Result<()> {
        self.copy_body(&mut io::sink())
    }

    /// Writes the file into the folder of the log with this id, durably, unless it is damaged.
    pub fn install(&self, storage: &dyn Storage, folder: &Path, log_id: u128) -> io::Result<()> {
        write_file(storage, folder, log_id, &self.entry, |out| self.copy_body(out))
    }

    fn copy_body(&self, out: &mut dyn Write) -> io::Result<()> {
        let read_at = |piece: &mut [u8], at| self.transfer.read_at(piece, self.body_offset + at);
        self.entry.copy_body(read_at, out)
    }
}
