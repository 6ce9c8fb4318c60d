//! The files of the runtime folder: their names and sizes, and the check of their header when they are mapped.
//!
//! ```text
//!   0              8        12     16                   32                   48        128
//!   | magic        | format | 0    | log id             | boot id            | zeros    |
//! ```

use std::path::Path;
use std::sync::Arc;

use crate::bytes::Fields;
use crate::cache::RING_OFFSET;
use crate::error::Error;
use crate::map::{Map, MapMut};
use crate::storage::{Disk, Storage, StorageFile};
use crate::times::TIMES_BYTES;

/// The spacing of cursors and slots: two cache lines, because the CPU fetches lines in pairs.
pub const LINE: usize = 128;
/// Reader slots.
pub const READER_SLOTS: usize = 64;

pub(super) const CURSORS_FILE: SharedFile =
    SharedFile { name: "cursors", magic: *b"OUTCRYRC", format: 1, bytes: 4096 };
pub(super) const READERS_FILE: SharedFile =
    SharedFile { name: "readers", magic: *b"OUTCRYRR", format: 1, bytes: 12_288 };
/// Format 2 has the same layout as 1. It locks out older external producers, which ignore the frame cache.
pub(super) const CONTROL_BLOCK_FILE: SharedFile =
    SharedFile { name: "board", magic: *b"OUTCRYRB", format: 2, bytes: 4096 };
pub(super) const TIMES_FILE: SharedFile = SharedFile {
    name: "times",
    magic: *b"OUTCRYRT",
    format: 1,
    bytes: LINE + STAGES * TIMES_BYTES,
};
/// About 30 ms of commands at the specified peak.
pub(super) const COMMANDS_FILE: SharedFile =
    SharedFile { name: "commands", magic: *b"OUTCRYRF", format: 1, bytes: RING_OFFSET + (1 << 20) };
/// About 70 ms of events at the specified peak: a sync may take that long without holding up the writer.
pub(super) const EVENTS_FILE: SharedFile =
    SharedFile { name: "events", magic: *b"OUTCRYRF", format: 1, bytes: RING_OFFSET + (8 << 20) };
/// The number of stages whose times are recorded.
pub(super) const STAGES: usize = 3;
const _: () = assert!(READERS_FILE.bytes >= LINE * (READER_SLOTS + 1));

/// A file of the folder.
#[derive(Clone, Copy)]
pub(super) struct SharedFile {
    pub(super) name: &'static str,
    pub(super) magic: [u8; 8],
    pub(super) format: u32,
    pub(super) bytes: usize,
}

impl SharedFile {
    pub(super) fn map(self, directory: &Path) -> Result<Map, Error> {
        let path = directory.join(self.name);
        self.open(&path, false)?.map().map_err(Error::io("map", &path))
    }

    pub(super) fn map_mut(self, directory: &Path) -> Result<MapMut, Error> {
        let path = directory.join(self.name);
        self.open(&path, true)?.map_mut().map_err(Error::io("map", &path))
    }

    fn open(self, path: &Path, write: bool) -> Result<Arc<dyn StorageFile>, Error> {
        let rejected = |what| Err(Error::SharedFile { file: path.to_owned(), what });
        let file = Disk.open(path, write).map_err(Error::io("open", path))?;
        if file.length().map_err(Error::io("look at", path))? < self.bytes as u64 {
            return rejected("was cut short");
        }
        let mut bytes = [0; LINE];
        file.read_at(&mut bytes, 0).map_err(Error::io("read", path))?;
        let mut fields = Fields::new(&bytes);
        if fields.take() != Some(self.magic) {
            return rejected("is not an outcry file");
        }
        if fields.u32() != Some(self.format) {
            return rejected("was made by another version of outcry");
        }
        Ok(file)
    }
}
