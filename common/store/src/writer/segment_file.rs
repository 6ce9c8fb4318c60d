//! An open segment, written and synced by log position.

use std::path::PathBuf;
use std::sync::Arc;

use crate::error::Error;
use crate::recovery::LastSegment;
use crate::segment::SEGMENT_HEADER_LENGTH;
use crate::storage::StorageFile;

pub(super) struct SegmentFile {
    pub(super) file: Arc<dyn StorageFile>,
    pub(super) path: PathBuf,
    first_position: u64,
}

impl SegmentFile {
    pub(super) fn of(last: &LastSegment) -> Arc<SegmentFile> {
        Arc::new(SegmentFile {
            file: Arc::clone(&last.file),
            path: last.path.clone(),
            first_position: last.header.first_position,
        })
    }

    pub(super) fn write(&self, position: u64, bytes: &[u8]) -> Result<(), Error> {
        let offset = SEGMENT_HEADER_LENGTH as u64 + position - self.first_position;
        self.file.write_at(bytes, offset).map_err(Error::io("write", &self.path))
    }

    /// Syncs the whole file, or its header and the frames below a position.
    pub(super) fn sync(&self, below: Option<u64>) -> Result<(), Error> {
        let synced = match below.map(|position| position.saturating_sub(self.first_position)) {
            Some(frame_bytes) => self.file.sync_first(SEGMENT_HEADER_LENGTH as u64 + frame_bytes),
            None => self.file.sync_data(),
        };
        synced.map_err(Error::sync(&self.path))
    }
}
