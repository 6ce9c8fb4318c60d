//! One history file, and its entry in the saved views.
//!
//! ```text
//!   0             8         12   16         32       40          48             56   64
//!   | "OUTCRYHI"  | format  | 0  | log id   | number | sequence  | events hash  | 0  | blocks …
//! ```
//! Little endian. Log id, sequence and events hash are the fingerprint of the first snapshot that names the file. The
//! header is zero until then. Only the saved views know where a block begins, and whose it is.
#![allow(unsafe_code)]

use std::fs;
use std::io::{self, Write};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};

use protocol::plain::Plain;
use store::map::Map;
use store::{Replacement, Storage};

/// The most bytes in one file.
pub const FILE_BYTES_MAX: usize = 16 << 20;
pub(crate) const HEADER_BYTES: usize = 64;
/// A full block has as many rows as fit into this.
pub(crate) const BLOCK_BYTES: usize = 8 << 10;
/// The chunk size for reading: small enough to stay in the CPU cache until it is checksummed.
const PIECE_BYTES: usize = 192 << 10;

const MAGIC: &[u8; 8] = b"OUTCRYHI";
const FORMAT: u32 = 1;
pub(crate) const OF_ANOTHER_LOG: &str = "belongs to another log";
const PREFIX: &str = "history-";

protocol::part! {
    /// A history file as of one snapshot.
    pub struct FileEntry {
        pub number: u64,
        /// The fingerprint in its header.
        pub sequence: u64,
        pub events_hash: u64,
        /// With the header. Later snapshots may name more of the file.
        pub length: u32,
        /// The CRC-32C of the bytes from the end of the header to `length`.
        pub checksum: u32,
    }
}

impl FileEntry {
    pub(crate) const LENGTH: usize = 32;

    pub(crate) fn header(&self, log_id: u128) -> [u8; HEADER_BYTES] {
        let mut header = [0; HEADER_BYTES];
        header[..8].copy_from_slice(MAGIC);
        header[8..12].copy_from_slice(&FORMAT.to_le_bytes());
        header[16..32].copy_from_slice(&log_id.to_le_bytes());
        header[32..40].copy_from_slice(&self.number.to_le_bytes());
        header[40..48].copy_from_slice(&self.sequence.to_le_bytes());
        header[48..56].copy_from_slice(&self.events_hash.to_le_bytes());
        header
    }

    /// Compares a file's header with this entry. The error follows the file's name in a message.
    fn check_header(&self, header: &[u8], log_id: u128) -> Result<(), &'static str> {
        let expected = self.header(log_id);
        if header == expected {
            Ok(())
        } else if header.get(..16) == expected.get(..16) {
            Err(OF_ANOTHER_LOG)
        } else {
            Err("is damaged, or of a newer version")
        }
    }

    /// The number of bytes after the header.
    pub(crate) fn body_length(&self) -> io::Result<usize> {
        let length = self.length as usize;
        if !(HEADER_BYTES..=FILE_BYTES_MAX).contains(&length) {
            return Err(invalid("has an impossible length"));
        }
        Ok(length - HEADER_BYTES)
    }

    /// Checks all bytes of the file. It is not read through a map, where a disk failure would raise a signal.
    pub(crate) fn check_file(&self, file: &fs::File, log_id: u128) -> io::Result<()> {
        let mut header = [0; HEADER_BYTES];
        file.read_exact_at(&mut header, 0)?;
        self.check_header(&header, log_id).map_err(invalid)?;
        let read_at = |piece: &mut [u8], at| file.read_exact_at(piece, HEADER_BYTES as u64 + at);
        self.copy_body(read_at, &mut io::sink())
    }

    /// Copies the bytes after the header piece by piece, and fails at the end if their checksum is wrong. The offsets of
    /// `read_at` count from the end of the header.
    pub(crate) fn copy_body(
        &self,
        read_at: impl Fn(&mut [u8], u64) -> io::Result<()>,
        out: &mut dyn Write,
    ) -> io::Result<()> {
        let length = self.body_length()?;
        let mut piece = vec![0; length.min(PIECE_BYTES)];
        let mut checksum = 0;
        for offset in (0..length).step_by(PIECE_BYTES) {
            piece.truncate(length - offset);
            read_at(&mut piece, offset as u64)?;
            checksum = crc32c::crc32c_append(checksum, &piece);
            out.write_all(&piece)?;
        }
        if checksum != self.checksum {
            return Err(invalid("is damaged"));
        }
        Ok(())
    }

    pub fn encode_all(entries: &[FileEntry]) -> Vec<u8> {
        let mut bytes = vec![0; entries.len() * FileEntry::LENGTH];
        for (entry, out) in entries.iter().zip(bytes.as_chunks_mut::<{ FileEntry::LENGTH }>().0) {
            entry.put(out);
        }
        bytes
    }

    pub fn decode_all(bytes: &[u8]) -> Vec<FileEntry> {
        bytes
            .as_chunks::<{ FileEntry::LENGTH }>()
            .0
            .iter()
            .filter_map(|entry| FileEntry::get(entry))
            .collect()
    }
}

fn invalid(what: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, what)
}

/// Says why a file cannot be used. The text follows the file's name.
pub(crate) fn reason(error: &io::Error) -> String {
    match error.kind() {
        io::ErrorKind::NotFound => "is missing".to_owned(),
        io::ErrorKind::UnexpectedEof => "is cut short".to_owned(),
        io::ErrorKind::InvalidData => error.to_string(),
        _ => format!("cannot be read: {error}"),
    }
}

/// Writes a file into the folder of the log with this id, durably. It replaces a file of the same number.
pub(crate) fn write_file(
    storage: &dyn Storage,
    folder: &Path,
    log_id: u128,
    entry: &FileEntry,
    write_body: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    let path = path_of(folder, entry.number);
    Replacement::of(&path).through("history.new").write_with(storage, |file| {
        file.write_all(&entry.header(log_id))?;
        write_body(file)
    })
}

pub(crate) fn path_of(folder: &Path, number: u64) -> PathBuf {
    folder.join(format!("{PREFIX}{number:020}"))
}

/// The numbers of the history files in a folder.
pub(crate) fn numbers_in(folder: &Path) -> io::Result<Vec<u64>> {
    let mut numbers = Vec::new();
    for entry in fs::read_dir(folder)? {
        let name = entry?.file_name();
        let digits = name.to_str().and_then(|name| name.strip_prefix(PREFIX));
        numbers.extend(digits.and_then(|digits| digits.parse::<u64>().ok()));
    }
    Ok(numbers)
}

/// A mapped file. It is shared by its blocks, and is unmapped with the last of them.
pub(crate) struct HistoryFile {
    pub(crate) number: u64,
    /// It covers the greatest length that the file may reach.
    map: Map,
    handle: fs::File,
    /// A block in it has failed its check. The file then stays, so that a backup fails and the next start repairs it.
    is_damaged: AtomicBool,
    state: Mutex<FileState>,
}

pub(crate) struct FileState {
    /// The file as it is now. Its fingerprint is valid if `has_header` is set.
    pub(crate) entry: FileEntry,
    pub(crate) has_header: bool,
    /// The length up to which it is on the disk.
    pub(crate) synced: u32,
    /// It could not be synced, or was damaged at the start, so its blocks must move to another file.
    pub(crate) has_failed: bool,
    /// Set while no snapshot names the file. It is then removed with its last block.
    pub(crate) temporary_path: Option<PathBuf>,
}

impl HistoryFile {
    pub(crate) fn map(file: &fs::File, state: FileState) -> io::Result<HistoryFile> {
        let map = Map::of_growing(file, FILE_BYTES_MAX)?;
        Ok(HistoryFile {
            number: state.entry.number,
            map,
            handle: file.try_clone()?,
            is_damaged: AtomicBool::new(false),
            state: Mutex::new(state),
        })
    }

    /// The bytes must have been written.
    #[inline]
    pub(crate) fn bytes(&self, offset: u32, length: u32) -> &[u8] {
        // SAFETY: this crate asks only for blocks that it has read and checked. A file's one writer appends after
        // them, and a copy replaces the file instead of its bytes.
        unsafe { self.map.bytes(offset as usize, length as usize) }.unwrap_or_default()
    }

    /// Whether these bytes have this checksum. They are not read through the map, because a disk failure or a truncated
    /// file would then raise a signal.
    pub(crate) fn check(&self, offset: u32, length: u32, checksum: u32) -> bool {
        let mut buffer = [0; BLOCK_BYTES];
        let bytes = &mut buffer[..length as usize];
        self.handle.read_exact_at(bytes, offset.into()).is_ok() && crc32c::crc32c(bytes) == checksum
    }

    pub(crate) fn set_damaged(&self) {
        self.is_damaged.store(true, Ordering::Relaxed);
    }

    pub(crate) fn is_damaged(&self) -> bool {
        self.is_damaged.load(Ordering::Relaxed)
    }

    pub(crate) fn state(&self) -> MutexGuard<'_, FileState> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for HistoryFile {
    fn drop(&mut self) {
        if let Some(path) = self.state().temporary_path.take() {
            // If this fails, the next snapshot removes the file.
            let _ = fs::remove_file(path);
        }
    }
}
