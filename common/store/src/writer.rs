//! The one writer of a log.
//!
//! Frames are built in a heap buffer, each chained to the one before; this does no I/O and cannot fail.
//! `write` writes the batch with one `pwrite` per segment. `sync`, or a [`Syncer`] on another thread, makes
//! it durable. Roll-over happens in `write`: if it fails for lack of space, the batch is kept and `write`
//! can be called again. With [`Caching`] the batch also goes into the frame cache, or at first only there.
#![allow(unsafe_code)]

use std::collections::VecDeque;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::cache::{FrameCache, SegmentId};
use crate::claim::Claim;
use crate::error::Error;
use crate::frame::{FRAME_HEADER_LENGTH, FrameHeader, FrameMeta, checksum, padded};
use crate::map::MapMut;
use crate::memory::Memory;
use crate::recovery::{self, LastSegment, Recovery};
use crate::segment::{self, SEGMENT_HEADER_LENGTH};
use crate::segment::{SegmentHeader, Tail};
use crate::spare::{Spare, SpareMaker};
use crate::storage::Storage;

mod segment_file;
mod syncing;
mod write_behind;

pub use crate::options::{Backing, Caching, LogOptions, Spares};
pub use syncing::Syncer;

use segment_file::SegmentFile;
use syncing::SyncState;
use write_behind::WriteBehind;

/// Room for a batch before the buffer grows.
const BATCH_BYTES: usize = 256 << 10;

/// The last 1/N of a segment is reserved for essential writes when there is no space for another segment.
const RESERVE_PART: u64 = 4;

/// The one writer of a log.
///
/// **Invariants:** `batch[batch_written..frame_start]` holds complete frames that are not yet written, in
/// order. `tail` is the log's tail after them. `batch[frame_start..end]` is the open frame, if any. Bytes
/// after `end` are meaningless and are kept so that the buffer need not be cleared.
pub struct Writer {
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    options: LogOptions,
    payload_length_max: usize,
    batch: Vec<u8>,
    batch_written: usize,
    frame_start: usize,
    end: usize,
    /// Where in the batch a new segment begins.
    rolls: VecDeque<Roll>,
    tail: Tail,
    /// Bytes left in the segment that `tail` is in.
    room: u64,
    next_number: u64,
    epoch: u64,
    current: CurrentSegment,
    spares: SpareMaker,
    /// A spare that was taken for a roll-over that failed half-way.
    rolling: Option<Spare>,
    syncing: Arc<SyncState>,
    behind: Option<Arc<WriteBehind>>,
    /// On a write-through cache. That on a write-behind cache is in `behind`, which syncers keep alive.
    _claim: Option<Claim>,
}

struct Roll {
    at: usize,
    header: SegmentHeader,
}

/// The segment that is being written.
struct CurrentSegment {
    id: SegmentId,
    file: Arc<SegmentFile>,
    map: Option<MapMut>,
    /// The file offset of the next byte. Not maintained for a write-behind log.
    offset: u64,
}

impl CurrentSegment {
    fn put(&mut self, bytes: &[u8]) -> Result<(), Error> {
        match &self.map {
            // SAFETY: only this writer has this map, and nobody borrows the bytes of a segment.
            Some(map) => unsafe { map.write(self.offset as usize, bytes) },
            None => {
                let file = &self.file;
                let written = file.file.write_at(bytes, self.offset);
                written.map_err(Error::io("write", &file.path))?;
            }
        }
        self.offset += bytes.len() as u64;
        Ok(())
    }
}

impl Writer {
    /// Opens a log: verifies it, truncates a torn tail and makes the rest durable.
    ///
    /// The caller holds the folder's [`crate::Lock`]. On an error nothing has changed, except that a torn tail
    /// may have been truncated.
    pub fn open(
        storage: Arc<dyn Storage>,
        directory: &Path,
        options: LogOptions,
    ) -> Result<(Writer, Recovery), Error> {
        options.check()?;
        let mut claim = None;
        if let Caching::WriteThrough(cache) | Caching::WriteBehind(cache) = &options.caching {
            let already_open = || Error::AlreadyOpen { file: directory.to_owned() };
            claim = Some(cache.claim().ok_or_else(already_open)?);
        }
        storage.create_directory(directory).map_err(Error::io("create", directory))?;
        let found = recovery::recover(storage.as_ref(), directory, &options)?;
        let spares = SpareMaker::start(&storage, directory, &options)?;
        let (last, recovery) = match found {
            Some((mut last, mut recovery)) => {
                if let Caching::WriteBehind(cache) = &options.caching {
                    write_behind::restore(cache, &mut last, &mut recovery)?;
                }
                (last, recovery)
            }
            None => begin_log(storage.as_ref(), directory, &options, &spares)?,
        };
        let current = CurrentSegment::of(&last, &options)?;
        let room = options.segment_room() as usize;
        let payload_length_max =
            options.payload_length_max.min(room.saturating_sub(FRAME_HEADER_LENGTH));
        let behind = match &options.caching {
            Caching::WriteBehind(cache) => {
                claim.take().map(|claim| Arc::new(WriteBehind::new(cache.clone(), claim, &last)))
            }
            Caching::Off | Caching::WriteThrough(_) => None,
        };
        let syncing = SyncState::new(&storage, directory, &options, &last, behind.clone());
        let mut writer = Writer {
            storage,
            directory: directory.to_owned(),
            payload_length_max,
            options,
            batch: vec![0; BATCH_BYTES],
            batch_written: 0,
            frame_start: 0,
            end: 0,
            rolls: VecDeque::with_capacity(4),
            tail: last.tail,
            room: 0,
            next_number: 0,
            epoch: 0,
            current,
            spares,
            rolling: None,
            syncing: Arc::new(syncing),
            behind,
            _claim: claim,
        };
        writer.reset_cache(&last);
        writer.set_tail(&last);
        Ok((writer, recovery))
    }

    /// Begins a frame, discarding any unfinished one.
    #[inline]
    pub fn begin(&mut self) -> FrameBuilder<'_> {
        self.end = self.frame_start;
        self.resume()
    }

    /// Continues the open frame, or begins one.
    #[inline]
    pub fn resume(&mut self) -> FrameBuilder<'_> {
        if self.end == self.frame_start {
            // The header is written when the frame ends.
            self.extend(FRAME_HEADER_LENGTH);
        }
        FrameBuilder { writer: self }
    }

    /// Extends the open frame by `length` bytes. The caller must write all of them.
    #[inline(always)]
    pub fn extend(&mut self, length: usize) -> &mut [u8] {
        let start = self.end;
        self.end = start + length;
        if self.end > self.batch.len() {
            self.grow();
        }
        &mut self.batch[start..self.end]
    }

    #[cold]
    fn grow(&mut self) {
        let length = self.end.max(2 * self.batch.len());
        self.batch.resize(length, 0);
    }

    /// The payload of the frame that is open; empty when none is.
    #[inline]
    pub fn open_payload(&self) -> &[u8] {
        self.batch.get(self.frame_start + FRAME_HEADER_LENGTH..self.end).unwrap_or_default()
    }

    /// Appends a complete frame to the batch and returns its end position.
    #[inline]
    pub fn append(&mut self, meta: &FrameMeta, payload: &[u8]) -> u64 {
        let mut frame = self.begin();
        frame.push(payload);
        frame.finish(meta)
    }

    /// The tail of the log with everything that was appended, written or not.
    #[inline]
    pub fn tail(&self) -> &Tail {
        &self.tail
    }

    /// Appended and not yet written.
    pub fn unwritten_bytes(&self) -> usize {
        self.frame_start - self.batch_written
    }

    /// Readers see the log up to here.
    pub fn written(&self) -> u64 {
        self.syncing.written.load(Ordering::Acquire)
    }

    /// On disk up to here, as far as this process has synced or recovered.
    pub fn durable(&self) -> u64 {
        self.syncing.durable.load(Ordering::Acquire)
    }

    /// The largest payload that a frame may have.
    pub fn payload_length_max(&self) -> usize {
        self.payload_length_max
    }

    /// Whether the next roll-over needs no waiting.
    pub fn has_spare(&self) -> bool {
        self.rolling.is_some() || self.spares.is_ready()
    }

    /// Full segments that wait to be synced, each with a file open.
    pub fn unsynced_segments(&self) -> usize {
        self.syncing.unsynced_segments()
    }

    /// True after a failure that the writer cannot survive.
    pub fn is_stopped(&self) -> bool {
        self.syncing.is_stopped()
    }

    /// Writes the batch and returns the position that may now be published to readers.
    ///
    /// `Error::NoSpace` keeps the batch: make room and call again. Other errors stop the writer.
    pub fn write(&mut self) -> Result<u64, Error> {
        self.syncing.check()?;
        self.write_batch().inspect_err(|error| self.syncing.stop_if_fatal(error))
    }

    /// Makes everything written durable and returns the durable position.
    ///
    /// An error stops the writer and must stop the node: it is never retried.
    pub fn sync(&mut self) -> Result<u64, Error> {
        self.syncing.sync(None)
    }

    /// Syncs from another thread.
    pub fn syncer(&self) -> Syncer {
        Syncer { syncing: Arc::clone(&self.syncing) }
    }

    /// Durably truncates the log after the frame that ends at `position`. Any unwritten frames are written
    /// first.
    ///
    /// The caller must first store durable facts that do not reach above `position`. Otherwise a crash during
    /// the truncation would look like corruption.
    pub fn truncate(&mut self, position: u64) -> Result<Tail, Error> {
        self.end = self.frame_start;
        self.write()?;
        if position == self.tail.position {
            return Ok(self.tail);
        }
        self.truncate_written(position).inspect_err(|error| self.syncing.stop_if_fatal(error))?;
        Ok(self.tail)
    }

    /// Whether the disk is full and only the reserved part of this segment is left.
    pub fn is_low_on_space(&self) -> bool {
        self.room < self.options.segment_room() / RESERVE_PART && self.spares.has_failed()
    }

    /// The bytes left in the segment that the next frame would go to, including frame headers.
    pub fn room(&self) -> u64 {
        self.room
    }

    /// The next frame begins a segment, even if it would fit this one. Does nothing in a segment that
    /// has no frame yet.
    pub fn roll(&mut self) {
        if self.room < self.options.segment_room() {
            self.room = 0;
        }
    }

    /// Unlinks the segments that end at or below `position`, but never the newest. Returns their number.
    pub fn retire(&mut self, position: u64) -> Result<u64, Error> {
        let (storage, directory) = (self.storage.as_ref(), &self.directory);
        recovery::retire(storage, directory, self.options.kind, position)
    }

    /// For tests: ends the writer as the death of its process would: frames that are only in the cache stay there.
    pub fn kill(self) {
        self.syncing.stop_if_fatal(&Error::Stopped);
    }

    fn set_tail(&mut self, last: &LastSegment) {
        self.tail = last.tail;
        self.next_number = last.header.number.saturating_add(1);
        self.epoch = last.epoch;
        // Frames of another schema or format begin in a segment of their own.
        let is_same = (last.header.schema, last.header.format)
            == (self.options.schema, self.options.kind.format());
        let left = last.header.segment_bytes.saturating_sub(last.offset);
        self.room = if is_same { left } else { 0 };
    }

    fn finish_frame(&mut self, meta: &FrameMeta) -> u64 {
        let unpadded = self.end - self.frame_start;
        let length = padded(unpadded);
        assert!(
            length - FRAME_HEADER_LENGTH <= self.payload_length_max,
            "a payload longer than payload_length_max"
        );
        self.extend(length - unpadded).fill(0);
        if length as u64 > self.room {
            self.plan_roll();
        }
        let mut header = FrameHeader::new(meta, length as u32, self.tail.index + 1);
        assert_eq!(self.tail.rejects(&header), None, "a frame that does not follow the last");
        let frame = &mut self.batch[self.frame_start..self.end];
        frame[..FRAME_HEADER_LENGTH].copy_from_slice(&header.to_bytes());
        header.checksum = checksum(self.tail.checksum, meta.flags, frame);
        frame[4..8].copy_from_slice(&header.checksum.to_le_bytes());
        self.tail = self.tail.after(&header);
        self.room -= length as u64;
        self.frame_start = self.end;
        self.tail.position
    }

    /// The frame being finished goes to a new segment, whose header it is chained to. The file is
    /// made when the batch is written.
    #[cold]
    fn plan_roll(&mut self) {
        let header = self.options.header(&self.tail, self.next_number, self.epoch);
        self.tail = header.tail();
        self.room = self.options.segment_room();
        self.next_number = self.next_number.saturating_add(1);
        self.rolls.push_back(Roll { at: self.frame_start, header });
    }

    fn write_batch(&mut self) -> Result<u64, Error> {
        while let Some(roll) = self.rolls.front() {
            let (at, header) = (roll.at, roll.header);
            self.write_run(at)?;
            self.roll_over(&header)?;
            self.rolls.pop_front();
        }
        self.write_run(self.frame_start)?;
        // What remains is the frame that is open, if one is.
        self.batch.copy_within(self.frame_start..self.end, 0);
        self.end -= self.frame_start;
        self.batch_written = 0;
        self.frame_start = 0;
        Ok(self.tail.position)
    }

    /// Writes the batch up to `end`, all of it within the current segment.
    fn write_run(&mut self, end: usize) -> Result<(), Error> {
        let run = &self.batch[self.batch_written..end];
        if run.is_empty() {
            return Ok(());
        }
        match &self.behind {
            Some(behind) => behind.put(self.current.id, run)?,
            None => self.current.put(run)?,
        }
        if let Caching::WriteThrough(cache) = &self.options.caching {
            write_through(cache, self.current.id, run);
        }
        self.syncing.written.fetch_add(run.len() as u64, Ordering::Release);
        self.batch_written = end;
        Ok(())
    }

    /// Writes the frames that are only in the cache to their segment.
    fn store_cached(&self) -> Result<(), Error> {
        self.behind.as_ref().map_or(Ok(()), |behind| behind.store_all())
    }

    fn reset_cache(&self, last: &LastSegment) {
        if let Some(behind) = &self.behind {
            behind.continue_at(last);
        }
        if let Caching::WriteThrough(cache) = &self.options.caching {
            cache.0.reset(SegmentId::of(&last.header), last.tail.position);
        }
    }

    fn roll_over(&mut self, header: &SegmentHeader) -> Result<(), Error> {
        self.store_cached()?;
        let spare = match self.rolling.take() {
            Some(spare) => spare,
            None => self.spares.take()?,
        };
        let spare = &*self.rolling.insert(spare);
        let (storage, directory) = (self.storage.as_ref(), &self.directory);
        let last = name_spare(storage, directory, spare, header, HeaderSync::WithTheFirstSync)?;
        self.reset_cache(&last);
        let next = CurrentSegment {
            id: SegmentId::of(header),
            file: SegmentFile::of(&last),
            map: self.rolling.take().and_then(|spare| spare.map),
            offset: last.offset,
        };
        let full = std::mem::replace(&mut self.current, next);
        self.syncing.roll_over(&self.current.file);
        self.spares.request_next(full.map);
        Ok(())
    }

    fn truncate_written(&mut self, position: u64) -> Result<(), Error> {
        self.store_cached()?;
        let (storage, directory) = (self.storage.as_ref(), &self.directory);
        let last = recovery::truncate(storage, directory, &self.options, position)?;
        self.reset_cache(&last);
        self.current = CurrentSegment::of(&last, &self.options)?;
        self.syncing.truncate(&self.current.file, position);
        let epoch = self.epoch.saturating_add(1);
        self.set_tail(&last);
        self.epoch = epoch;
        Ok(())
    }
}

impl Drop for Writer {
    fn drop(&mut self) {
        // Errors are harmless: cached frames were never reported as durable, and the next writer restores them.
        if !self.is_stopped() {
            let _ = self.store_cached();
        }
    }
}

/// Caches frames that are in their segment already.
fn write_through(cache: &FrameCache, segment: SegmentId, frames: &[u8]) {
    let ring = &cache.0;
    if frames.len() > ring.capacity() {
        return ring.reset(segment, ring.written() + frames.len() as u64);
    }
    ring.put(frames);
    ring.mark_stored();
}

impl CurrentSegment {
    fn of(last: &LastSegment, options: &LogOptions) -> Result<CurrentSegment, Error> {
        let map = options.writes_into_map().then(|| last.file.map_mut()).transpose();
        let map = map.map_err(Error::io("map", &last.path))?;
        let (id, file) = (SegmentId::of(&last.header), SegmentFile::of(last));
        Ok(CurrentSegment { id, file, map, offset: last.offset })
    }
}

/// The point at which a new segment's header is synced.
#[derive(Clone, Copy, PartialEq, Eq)]
enum HeaderSync {
    /// Before the file is renamed, because there is no earlier segment to fall back to.
    AtOnce,
    /// Together with the segment's first synced frame.
    WithTheFirstSync,
}

/// Writes a spare's header and renames it to a segment.
fn name_spare(
    storage: &dyn Storage,
    directory: &Path,
    spare: &Spare,
    header: &SegmentHeader,
    durably: HeaderSync,
) -> Result<LastSegment, Error> {
    let from = directory.join(header.kind.spare_name());
    let path = segment::path(directory, header.kind, header.number);
    let bytes = header.to_bytes();
    match &spare.map {
        Some(map) => map.store_words(0, &bytes),
        None => spare.file.write_at(&bytes, 0).map_err(Error::io("write", &from))?,
    }
    if durably == HeaderSync::AtOnce {
        spare.file.sync_data().map_err(Error::sync(&from))?;
    }
    storage.rename(&from, &path).map_err(Error::io("rename", &from))?;
    if durably == HeaderSync::AtOnce {
        storage.sync_directory(directory).map_err(Error::sync(directory))?;
    }
    let file = Arc::clone(&spare.file);
    let (tail, offset, epoch) = (header.tail(), SEGMENT_HEADER_LENGTH as u64, header.epoch);
    Ok(LastSegment { file, path, header: *header, tail, offset, epoch })
}

/// Makes the first segment of a log.
fn begin_log(
    storage: &dyn Storage,
    directory: &Path,
    options: &LogOptions,
    spares: &SpareMaker,
) -> Result<(LastSegment, Recovery), Error> {
    let header = options.header(&options.start, 1, 1);
    let spare = spares.take()?;
    let last = name_spare(storage, directory, &spare, &header, HeaderSync::AtOnce)?;
    spares.request_next(None);
    let recovery = Recovery::of_new_log(&last);
    Ok((last, recovery))
}

/// A frame being built at the end of the batch.
pub struct FrameBuilder<'a> {
    writer: &'a mut Writer,
}

impl FrameBuilder<'_> {
    /// Appends one record (or part of one) to the payload; the caller pads records to 16.
    #[inline]
    pub fn push(&mut self, bytes: &[u8]) {
        self.writer.extend(bytes.len()).copy_from_slice(bytes);
    }

    /// Ends the frame and returns its end position. The payload is padded to 16 bytes.
    #[inline]
    pub fn finish(self, meta: &FrameMeta) -> u64 {
        self.writer.finish_frame(meta)
    }
}
