//! Serialized views, so that a restart need not read the entire log.
//!
//! ```text
//!   0        4
//!   | format | records: contents, then as many as it says |
//! ```
//! Little endian. Records are framed and checked as in [`mod@crate::record`]. There is no checksum: the code
//! that stores the bytes must protect them.

use alloc::vec::Vec;
use core::fmt;

use crate::record::{Record, RecordError, RecordView, Records, encode};

record! { 0x0380, length 8,
    /// The first record of saved views.
    pub struct Contents {
        /// Records that follow.
        pub records: u64,
    }
}

/// An error in loading saved views.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum LoadError {
    /// Another format, or fewer than four bytes.
    UnknownFormat { format: Option<u32>, expected: u32 },
    /// Offsets count from the fifth byte.
    Record(RecordError),
    /// The record at this offset, counted from the fifth byte, contradicts those before it.
    Inconsistent { offset: usize },
    /// Records are missing, or there are more than stated.
    Incomplete,
}

impl fmt::Display for LoadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LoadError::UnknownFormat { format: Some(format), expected } => {
                write!(f, "saved views: format {format}; this build reads {expected}")
            }
            LoadError::UnknownFormat { format: None, .. } => f.write_str("saved views: no format"),
            LoadError::Record(error) => write!(f, "saved views: {error}"),
            LoadError::Inconsistent { offset } => {
                write!(f, "saved views: the record at byte {offset} contradicts those before it")
            }
            LoadError::Incomplete => f.write_str("saved views: records missing or left over"),
        }
    }
}

impl core::error::Error for LoadError {}

impl From<RecordError> for LoadError {
    fn from(error: RecordError) -> LoadError {
        LoadError::Record(error)
    }
}

/// Writes views, record by record.
#[derive(Debug, Default)]
pub struct Writer {
    bytes: Vec<u8>,
    records: u64,
}

impl Writer {
    pub fn write<R: Record>(&mut self, record: &R) {
        encode(record, &mut self.bytes);
        self.records += 1;
    }

    /// Writes a record as it was read.
    pub fn copy(&mut self, view: &RecordView<'_>) {
        self.bytes.extend_from_slice(view.bytes);
        self.records += 1;
    }

    /// Returns the serialized views, marked with this format version.
    pub fn finish(mut self, format: u32) -> Vec<u8> {
        let mut header = format.to_le_bytes().to_vec();
        encode(&Contents { records: self.records }, &mut header);
        // Moving the records is several times faster than a copy into new pages.
        self.bytes.splice(..0, header);
        self.bytes
    }
}

/// Reads the output of [`Writer::finish`]. `restore` is called for each record and returns false if the
/// record contradicts those before it.
pub fn load(
    bytes: &[u8],
    expected: u32,
    mut restore: impl FnMut(&RecordView<'_>) -> Result<bool, RecordError>,
) -> Result<(), LoadError> {
    let Some((format, payload)) = bytes.split_first_chunk::<4>() else {
        return Err(LoadError::UnknownFormat { format: None, expected });
    };
    let format = u32::from_le_bytes(*format);
    if format != expected {
        return Err(LoadError::UnknownFormat { format: Some(format), expected });
    }
    let mut records = Records::new(payload);
    let contents: Contents = records.next().ok_or(LoadError::Incomplete)??.decode()?;
    let mut count = 0;
    for record in records {
        let view = record?;
        if !restore(&view)? {
            return Err(LoadError::Inconsistent { offset: view.offset });
        }
        count += 1;
    }
    if count == contents.records { Ok(()) } else { Err(LoadError::Incomplete) }
}
