//! Writes frames from the [cache](crate::cache) into their segment, later and in large pieces.
#![allow(unsafe_code)]

use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use super::segment_file::SegmentFile;
use crate::cache::{FrameCache, SegmentId};
use crate::claim::Claim;
use crate::error::Error;
use crate::frame::{ParseOutcome, parse};
use crate::recovery::{LastSegment, Recovery};

/// The chunk size for writing. A writer that finds the cache full waits for one chunk.
const PIECE_BYTES: usize = 512 << 10;

/// Shared by the log's writer and whoever syncs the log.
pub(super) struct WriteBehind {
    cache: FrameCache,
    _claim: Claim,
    /// The segment of the cached frames. Locked while frames are stored, and while the cache is reset.
    target: Mutex<Arc<SegmentFile>>,
}

impl WriteBehind {
    /// [`WriteBehind::continue_at`] must follow.
    pub(super) fn new(cache: FrameCache, claim: Claim, last: &LastSegment) -> WriteBehind {
        WriteBehind { cache, _claim: claim, target: Mutex::new(SegmentFile::of(last)) }
    }

    /// Continues the log at `last`. All cached frames must have been stored.
    pub(super) fn continue_at(&self, last: &LastSegment) {
        let mut target = self.lock();
        *target = SegmentFile::of(last);
        self.cache.0.reset(SegmentId::of(&last.header), last.tail.position);
    }

    /// Caches complete frames of this segment. After an error none of them counts as written.
    #[inline]
    pub(super) fn put(&self, segment: SegmentId, frames: &[u8]) -> Result<(), Error> {
        let ring = &self.cache.0;
        if frames.len() > ring.free() {
            let end = ring.written() + frames.len() as u64;
            self.store_up_to(end - ring.capacity() as u64)?;
            if frames.len() > ring.capacity() {
                let target = self.lock();
                target.write(ring.written(), frames)?;
                ring.reset(segment, end);
                return Ok(());
            }
        }
        ring.put(frames);
        Ok(())
    }

    pub(super) fn store_all(&self) -> Result<(), Error> {
        self.store_up_to(self.cache.0.written())
    }

    /// Stores the cached frames below `position`, and maybe some more.
    pub(super) fn store_up_to(&self, position: u64) -> Result<(), Error> {
        let ring = &self.cache.0;
        loop {
            let target = self.lock();
            if ring.stored() >= position.min(ring.written()) {
                return Ok(());
            }
            // SAFETY: the claim excludes other writers, and this one moves `stored` only with `target` locked.
            unsafe { ring.store(PIECE_BYTES, |position, bytes| target.write(position, bytes)) }?;
        }
    }

    fn lock(&self) -> MutexGuard<'_, Arc<SegmentFile>> {
        self.target.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Completes a log with the frames that a killed writer has left in the cache: readers may have seen them.
///
/// Each frame must continue the checksum chain, so a cache from a diverged log adds nothing.
pub(super) fn restore(
    cache: &FrameCache,
    last: &mut LastSegment,
    recovery: &mut Recovery,
) -> Result<(), Error> {
    // These files have less than was stored: they are an older copy, or were damaged.
    if last.tail.position < cache.0.stored() {
        return Ok(());
    }
    let (segment, target, from) = (SegmentId::of(&last.header), SegmentFile::of(last), last.tail);
    let (mut frames, mut buffer) = (Vec::new(), Vec::new());
    while let Some(copied) = cache.0.copy_frame(segment, last.tail.position, &mut buffer) {
        let frame = &buffer[..copied.length];
        let ParseOutcome::Frame(header, _) = parse(frame, Some(last.tail.seed())) else { break };
        frames.extend_from_slice(frame);
        last.tail = last.tail.after(&header);
        recovery.frames += 1;
        recovery.records += u64::from(header.count);
    }
    if !frames.is_empty() {
        target.write(from.position, &frames)?;
        last.file.sync_data().map_err(Error::sync(&last.path))?;
        last.offset += frames.len() as u64;
        recovery.tail = last.tail;
    }
    Ok(())
}
