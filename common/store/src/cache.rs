//! The frame cache: the newest frames of a log, in a ring in shared memory.
//!
//! Each new page of a segment costs the writer an allocation and every reader a page fault. The ring's pages are
//! reused, so a reader that keeps up touches no new page. A reader that has fallen behind reads the segments.
//!
//! ```text
//!   0        128          136       144     152       160       256      384
//!   | header | generation | segment | first | claimed | written | stored | the ring …
//! ```
//!
//! The frame at a position of the log begins at that position modulo the ring's size.
//!
//! **Invariants**
//! - The ring holds frames of one segment, from `first` to `written`.
//! - The segment's file is complete up to `stored`, which is the end of a frame. Only stored frames are
//!   overwritten or dropped, so a published frame that is not in the ring is in its file.
//! - Readers never hold the writer up. They copy a frame and then check that `claimed` and `generation` still
//!   allow it, as with a seqlock.
#![allow(unsafe_code)]

use std::io;
use std::sync::atomic::Ordering::{Acquire, Relaxed, Release};

use crate::claim::{Claim, Role};
use crate::frame::{FRAME_ALIGNMENT, FRAME_HEADER_LENGTH};
use crate::map::{Map, MapMut};
use crate::memory::{Memory, Words};
use crate::segment::SegmentHeader;

/// Odd while the cache is being reset.
const GENERATION: usize = 128;
const SEGMENT: usize = 136;
const FIRST: usize = 144;
/// The writer may be writing up to here.
const CLAIMED: usize = 152;
const WRITTEN: usize = 160;
const STORED: usize = 256;
/// Where the ring begins.
pub(crate) const RING_OFFSET: usize = 384;

/// Distinguishes a segment from those of other logs, and from an earlier one with the same number.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SegmentId(u64);

impl SegmentId {
    pub(crate) fn of(header: &SegmentHeader) -> SegmentId {
        SegmentId(header.number << 32 | u64::from(header.checksum))
    }
}

/// The writer's handle to the cache. Clones share the same memory, and only one writer at a time can open it.
#[derive(Clone, Debug)]
pub struct FrameCache(pub(crate) Ring<MapMut>);

impl FrameCache {
    /// Creates a cache that is private to this process. `capacity` must be a power of two.
    pub fn anonymous(capacity: usize) -> io::Result<FrameCache> {
        Ok(FrameCache(Ring::new(MapMut::anonymous(RING_OFFSET + capacity)?, capacity)))
    }

    /// Returns `None` if the cache has a writer.
    pub(crate) fn claim(&self) -> Option<Claim> {
        Claim::take(&self.0.memory, Role::Producer)
    }

    pub fn reader(&self) -> CacheReader {
        let ring = Ring::new(self.0.memory.share(), self.0.capacity);
        CacheReader { is_beside_writer: true, ..CacheReader::new(ring) }
    }
}

/// The cache mapped read-only, for any process.
#[derive(Clone, Debug)]
pub struct CacheReader {
    ring: Ring<Map>,
    prefers_files: bool,
    /// The writer is in this process, and has just computed the checksums of these frames.
    pub(crate) is_beside_writer: bool,
}

impl CacheReader {
    pub(crate) fn new(ring: Ring<Map>) -> CacheReader {
        CacheReader { ring, prefers_files: false, is_beside_writer: false }
    }

    /// For tools that check a folder: reads from the cache only the frames that the files do not have yet.
    #[must_use]
    pub fn preferring_files(self) -> CacheReader {
        CacheReader { prefers_files: true, ..self }
    }

    /// The segments are complete up to here.
    pub fn stored(&self) -> u64 {
        self.ring.stored()
    }

    /// The end of the newest frame.
    pub fn written(&self) -> u64 {
        self.ring.written()
    }

    /// As [`Ring::copy_frame`].
    #[inline]
    pub(crate) fn copy_frame(
        &self,
        segment: SegmentId,
        position: u64,
        buffer: &mut Vec<u8>,
    ) -> Option<CopiedFrame> {
        if self.prefers_files && position < self.stored() {
            return None;
        }
        self.ring.copy_frame(segment, position, buffer)
    }
}

/// A frame that was copied to the start of a buffer.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct CopiedFrame {
    pub(crate) length: usize,
    /// Changes whenever the log is truncated.
    pub(crate) generation: u64,
}

#[derive(Clone, Debug)]
pub(crate) struct Ring<M> {
    memory: M,
    capacity: usize,
}

impl<M: Words> Ring<M> {
    pub(crate) fn new(memory: M, capacity: usize) -> Ring<M> {
        assert!(capacity.is_power_of_two() && capacity >= FRAME_HEADER_LENGTH);
        Ring { memory, capacity }
    }

    pub(crate) fn capacity(&self) -> usize {
        self.capacity
    }

    #[inline]
    pub(crate) fn stored(&self) -> u64 {
        self.memory.load(STORED, Acquire)
    }

    #[inline]
    pub(crate) fn written(&self) -> u64 {
        self.memory.load(WRITTEN, Acquire)
    }

    /// Copies the frame that begins at `position`. Returns `None` if it is not in the ring.
    #[inline]
    pub(crate) fn copy_frame(
        &self,
        segment: SegmentId,
        position: u64,
        buffer: &mut Vec<u8>,
    ) -> Option<CopiedFrame> {
        let load = |offset| self.memory.load(offset, Acquire);
        let is_kept = || load(CLAIMED).saturating_sub(position) <= self.capacity as u64;
        let generation = load(GENERATION);
        let is_there = generation.is_multiple_of(2)
            && load(SEGMENT) == segment.0
            && position >= load(FIRST)
            && position.is_multiple_of(FRAME_ALIGNMENT as u64);
        let available = self.written().saturating_sub(position);
        if !is_there || available == 0 || !is_kept() {
            return None;
        }
        // May be garbage if the writer is overwriting it right now.
        let length = self.frame_length(position);
        if length as u64 > available.min(self.capacity as u64)
            || !length.is_multiple_of(FRAME_ALIGNMENT)
        {
            // Pairs with the fence in `put`: a reader that has seen new bytes finds the old ones in the file.
            M::fence(Acquire);
            return None;
        }
        if buffer.len() < length {
            buffer.resize(length, 0);
        }
        let (offset, before_wrap) = self.locate(position, length);
        let (head, tail) = buffer[..length].split_at_mut(before_wrap);
        self.memory.load_words(offset, head);
        self.memory.load_words(RING_OFFSET, tail);
        M::fence(Acquire);
        (is_kept() && load(GENERATION) == generation).then_some(CopiedFrame { length, generation })
    }

    /// The first field of the frame's header.
    #[inline]
    fn frame_length(&self, position: u64) -> usize {
        let [a, b, c, d, ..] = self.memory.load(self.locate(position, 0).0, Relaxed).to_ne_bytes();
        u32::from_le_bytes([a, b, c, d]) as usize
    }

    /// Returns the memory offset of a position, and how many of `length` bytes fit before the ring wraps.
    #[inline]
    fn locate(&self, position: u64, length: usize) -> (usize, usize) {
        let index = position as usize & (self.capacity - 1);
        (RING_OFFSET + index, length.min(self.capacity - index))
    }
}

impl<M: Memory> Ring<M> {
    /// Drops all frames; the next one begins at `position` in `segment`. All earlier frames must be in the files.
    pub(crate) fn reset(&self, segment: SegmentId, position: u64) {
        let resetting = self.memory.load(GENERATION, Relaxed) | 1;
        self.memory.store(GENERATION, resetting, Release);
        M::fence(Release);
        self.memory.store(SEGMENT, segment.0, Release);
        for offset in [FIRST, CLAIMED, STORED, WRITTEN] {
            self.memory.store(offset, position, Release);
        }
        self.memory.store(GENERATION, resetting.wrapping_add(1), Release);
    }

    /// Bytes that can be appended without overwriting frames that are not stored yet.
    #[inline]
    pub(crate) fn free(&self) -> usize {
        self.capacity - (self.written() - self.stored()) as usize
    }

    /// Appends complete frames, which must fit into the [free](Ring::free) space.
    #[inline]
    pub(crate) fn put(&self, frames: &[u8]) {
        assert!(frames.len() <= self.free(), "frames that are not stored would be overwritten");
        let position = self.written();
        let end = position + frames.len() as u64;
        self.memory.store(CLAIMED, end, Release);
        M::fence(Release);
        let (offset, before_wrap) = self.locate(position, frames.len());
        let (head, tail) = frames.split_at(before_wrap);
        self.memory.store_words(offset, head);
        self.memory.store_words(RING_OFFSET, tail);
        self.memory.store(WRITTEN, end, Release);
    }

    /// Marks all frames as stored, after the writer has written them to the file itself.
    #[inline]
    pub(crate) fn mark_stored(&self) {
        self.memory.store(STORED, self.written(), Release);
    }

    /// Passes the oldest unstored frames and their position to `write`: `bytes` of them, rounded up to the end of
    /// a frame, or all if there are fewer. Returns the new `stored`.
    ///
    /// # Safety
    ///
    /// The ring must have one writer, and nothing else may move `stored` during the call: no other call of this, no
    /// [reset](Ring::reset) and no [`Ring::mark_stored`].
    pub(crate) unsafe fn store<E>(
        &self,
        bytes: usize,
        mut write: impl FnMut(u64, &[u8]) -> Result<(), E>,
    ) -> Result<u64, E> {
        let (from, written) = (self.stored(), self.written());
        let mut end = from;
        while end < written && end - from < bytes as u64 {
            end = written.min(end + self.frame_length(end).max(FRAME_HEADER_LENGTH) as u64);
        }
        let length = (end - from) as usize;
        let (offset, before_wrap) = self.locate(from, length);
        let wrapped = (from + before_wrap as u64, RING_OFFSET, length - before_wrap);
        for (position, offset, length) in [(from, offset, before_wrap), wrapped] {
            if length > 0 {
                // SAFETY: `put` overwrites only stored frames, and the caller keeps `stored` below these.
                unsafe { self.memory.read(offset, length, |bytes| write(position, bytes)) }?;
            }
        }
        self.memory.store(STORED, end, Release);
        Ok(end)
    }
}

#[cfg(all(test, loom))]
mod model_tests {
    use std::convert::Infallible;

    use super::*;
    use crate::memory::model::{Model, check};

    /// The ring holds one frame, so the second overwrites the first.
    const FRAME: usize = FRAME_HEADER_LENGTH;
    const FIRST_SEGMENT: SegmentId = SegmentId(1);

    fn frame(fill: u8) -> Vec<u8> {
        let mut frame = vec![fill; FRAME];
        frame[..4].copy_from_slice(&(FRAME as u32).to_le_bytes());
        frame
    }

    /// A ring that holds `frame(1)`, and the segment's empty file.
    fn ring_and_file() -> (Ring<Model>, Model) {
        let ring = Ring::new(Model::new(RING_OFFSET + FRAME), FRAME);
        ring.reset(FIRST_SEGMENT, 0);
        ring.put(&frame(1));
        (ring, Model::new(2 * FRAME))
    }

    fn store(ring: &Ring<Model>, file: &Model) {
        let write = |position: u64, bytes: &[u8]| {
            file.write(position as usize, bytes);
            Ok::<(), Infallible>(())
        };
        // SAFETY: the model panics at a conflict.
        unsafe { ring.store(FRAME, write) }.unwrap();
    }

    /// Loom panics if the file is read before its write is visible.
    fn assert_first_frame_is_whole(ring: &Ring<Model>, file: &Model) {
        let mut buffer = Vec::new();
        match ring.copy_frame(FIRST_SEGMENT, 0, &mut buffer) {
            Some(copied) => assert_eq!(buffer[..copied.length], frame(1)),
            None => file.read(0, FRAME, |bytes| assert_eq!(bytes, frame(1))),
        }
    }

    #[test]
    fn a_frame_that_is_being_overwritten_is_whole_in_the_ring_or_in_its_file() {
        check(|| {
            let (ring, file) = ring_and_file();
            let (theirs, their_file) = (ring.clone(), file.clone());
            let writer = loom::thread::spawn(move || {
                store(&theirs, &their_file);
                theirs.put(&frame(2));
            });
            assert_first_frame_is_whole(&ring, &file);
            writer.join().unwrap();
        });
    }

    #[test]
    fn a_reset_never_gives_a_reader_the_frame_of_another_segment() {
        check(|| {
            let (ring, file) = ring_and_file();
            let (theirs, their_file) = (ring.clone(), file.clone());
            let writer = loom::thread::spawn(move || {
                store(&theirs, &their_file);
                theirs.reset(SegmentId(2), 0);
                theirs.put(&frame(2));
            });
            assert_first_frame_is_whole(&ring, &file);
            writer.join().unwrap();
        });
    }

    #[test]
    fn the_writer_overwrites_nothing_that_another_thread_is_still_storing() {
        check(|| {
            let (ring, file) = ring_and_file();
            let (theirs, their_file) = (ring.clone(), file.clone());
            let background = loom::thread::spawn(move || {
                store(&theirs, &their_file);
                store(&theirs, &their_file);
            });
            if ring.free() >= FRAME {
                ring.put(&frame(2));
            }
            background.join().unwrap();
            store(&ring, &file);
            let expected = &[frame(1), frame(2)].concat()[..ring.written() as usize];
            file.read(0, expected.len(), |bytes| assert_eq!(bytes, expected));
        });
    }
}
