//! Readers: cursors over a log, in the writer's process or another.
//!
//! A reader maps segments read-only, and each call passes it a `limit`: a published cursor. It reads nothing
//! at or above the limit, even if a frame length is visible there, because in measurements a batch that was
//! read before it was published was nearly always torn. A reader that has the log's
//! [frame cache](crate::cache) reads frames from the cache when it can.
//!
//! A frame is copied before it is checked and returned, because the writer may truncate the log at any time.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;

use crate::cache::{CacheReader, CopiedFrame, SegmentId};
use crate::error::Error;
use crate::frame::{FRAME_HEADER_LENGTH, Frame, FrameHeader, FrameKind, ParseOutcome, parse};
use crate::map::Map;
use crate::memory::Words;
use crate::segment::{self, LogKind, SEGMENT_HEADER_LENGTH, SegmentHeader, Tail};
use crate::segment::{check_header, list};
use crate::storage::{Storage, open_at_least};
use crate::unmap;

/// Where a reader begins.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ReadFrom {
    /// The oldest frame that is still retained.
    Start,
    /// The frame that begins at this position.
    Position(u64),
    /// The frame with this index.
    Index(u64),
    /// The first frame of the segment that has the frame with this index. No frame is read to get there.
    SegmentOf(u64),
    /// The first frame that holds any part of this command.
    Sequence(u64),
}

/// The point from which a reader can resume: the last command whose events it has read completely, and the
/// rolling hash after it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cursor {
    pub sequence: u64,
    pub hash: u64,
}

/// A cursor over a log.
pub struct Reader {
    storage: Arc<dyn Storage>,
    directory: PathBuf,
    kind: LogKind,
    verify: bool,
    segment: Option<MappedSegment>,
    /// The end of what was read. Its checksum is known once a segment has been entered.
    tail: Tail,
    cache: Option<CacheReader>,
    /// Set if the last frame accessed came from the cache.
    copied: Option<CopiedFrame>,
    /// Begins with the last frame accessed.
    buffer: Vec<u8>,
}

/// The segment that a reader is in.
struct MappedSegment {
    map: Map,
    path: PathBuf,
    header: SegmentHeader,
    /// The file's usable size.
    size: usize,
    offset: usize,
    /// The offset of the last frame read in this segment, if any.
    last: Option<usize>,
}

impl MappedSegment {
    /// Whether there is no frame at the offset. Only called below a limit, so the bytes are fully written.
    fn is_at_end(&self) -> bool {
        let length = self.size.saturating_sub(self.offset);
        if length < FRAME_HEADER_LENGTH {
            return true;
        }
        self.length_and_checksum(self.offset).0 == 0
    }

    /// Whether the last frame read is still unchanged in the segment.
    fn still_has(&self, checksum: u32) -> bool {
        self.last.is_none_or(|last| {
            last + FRAME_HEADER_LENGTH <= self.size && self.length_and_checksum(last).1 == checksum
        })
    }

    /// The first two fields of the frame at an offset.
    fn length_and_checksum(&self, offset: usize) -> (usize, u32) {
        let word = u64::from_le(self.map.load(offset, Ordering::Acquire));
        (word as u32 as usize, (word >> 32) as u32)
    }

    /// Copies the next frame to the start of `buffer` and returns its length. If it is longer than `allowed` or
    /// than the rest of the segment, only its header counts. Without `with_payload` only the header is valid.
    #[inline(never)]
    fn copy_frame(&self, allowed: usize, with_payload: bool, buffer: &mut Vec<u8>) -> usize {
        let available = allowed.min(self.size.saturating_sub(self.offset));
        if available < FRAME_HEADER_LENGTH {
            return 0;
        }
        let (mut length, _) = self.length_and_checksum(self.offset);
        if !(FRAME_HEADER_LENGTH..=available).contains(&length) {
            length = FRAME_HEADER_LENGTH;
        }
        if buffer.len() < length {
            buffer.resize(length, 0);
        }
        let copied = if with_payload { length } else { FRAME_HEADER_LENGTH };
        self.map.load_words(self.offset, &mut buffer[..copied]);
        length
    }
}

impl Reader {
    /// Opens a cursor over the frames below `limit`.
    ///
    /// With `verify`, each frame's checksum is checked against the chain; otherwise only lengths are checked.
    /// Errors: `Vanished` if retention has removed the starting point, `NotABoundary` if no frame begins at the
    /// position.
    pub fn open(
        storage: Arc<dyn Storage>,
        directory: &Path,
        kind: LogKind,
        from: ReadFrom,
        limit: u64,
        verify: bool,
    ) -> Result<Reader, Error> {
        Reader::open_cached(None, storage, directory, kind, from, limit, verify)
    }

    /// Like `open`, with the log's frame cache. The cache is required to follow a write-behind log. In the
    /// writer's process, the frames that come from it are not verified.
    pub fn open_cached(
        cache: Option<CacheReader>,
        storage: Arc<dyn Storage>,
        directory: &Path,
        kind: LogKind,
        from: ReadFrom,
        limit: u64,
        verify: bool,
    ) -> Result<Reader, Error> {
        let mut reader = Reader {
            storage,
            directory: directory.to_owned(),
            kind,
            verify,
            segment: None,
            tail: Tail::default(),
            cache,
            copied: None,
            buffer: Vec::new(),
        };
        match from {
            ReadFrom::Start => reader.go_to_start()?,
            ReadFrom::Position(position) => reader.go_to_position(position, limit)?,
            ReadFrom::Index(index) => reader.go_to_index(index, limit)?,
            ReadFrom::SegmentOf(index) => reader.go_to_segment_of(index, limit)?,
            ReadFrom::Sequence(sequence) => reader.go_to_sequence(sequence, limit)?,
        }
        Ok(reader)
    }

    /// Stops verifying checksums. From here on frames come from a running writer and are not read back from
    /// disk.
    pub fn follow(&mut self) {
        self.verify = false;
    }

    /// Where the next frame begins.
    #[inline]
    pub fn position(&self) -> u64 {
        self.tail.position
    }

    /// The tail of what was read: position, index, sequence, hash.
    #[inline]
    pub fn tail(&self) -> &Tail {
        &self.tail
    }

    /// The header of the segment that the reader is in.
    pub fn segment(&self) -> Option<&SegmentHeader> {
        self.segment.as_ref().map(|segment| &segment.header)
    }

    /// The next frame that ends at or below `limit`, a published cursor.
    ///
    /// Errors: `Vanished` if retention has removed the next segment. `LogTruncated` if frames that were read are
    /// no longer in the log; discard everything after its `last_common` and reopen the reader.
    #[inline]
    pub fn next(&mut self, limit: u64) -> Result<Option<Frame<'_>>, Error> {
        if !self.is_below(limit)? {
            return Ok(None);
        }
        let position = self.tail.position;
        let header = self.peek(limit, true)?;
        self.advance(&header);
        let payload =
            self.buffer.get(FRAME_HEADER_LENGTH..header.length as usize).unwrap_or_default();
        Ok(Some(Frame { header, position, payload }))
    }

    /// Whether there is a frame to read below the limit. Fails with `LogTruncated` if the reader is past it.
    #[inline]
    fn is_below(&self, limit: u64) -> Result<bool, Error> {
        if self.tail.position > limit {
            return Err(self.truncated_at(limit));
        }
        Ok(self.tail.position < limit)
    }

    /// Returns the header of the next frame, which must exist because the reader is below the limit.
    #[inline]
    fn peek(&mut self, limit: u64, with_payload: bool) -> Result<FrameHeader, Error> {
        self.locate_next()?;
        let (tail, Some(segment)) = (self.tail, &self.segment) else {
            return Err(self.replaced());
        };
        let allowed = usize::try_from(limit.saturating_sub(tail.position)).unwrap_or(usize::MAX);
        let length = match self.copied {
            Some(copied) => allowed.min(copied.length),
            None => segment.copy_frame(allowed, with_payload, &mut self.buffer),
        };
        let bytes = &self.buffer[..length];
        let is_trusted = self.copied.is_some()
            && self.cache.as_ref().is_some_and(|cache| cache.is_beside_writer);
        let what = match parse(bytes, (self.verify && !is_trusted).then_some(tail.seed())) {
            ParseOutcome::Frame(header, _) => match tail.rejects(&header) {
                None => return Ok(header),
                Some(what) => what,
            },
            ParseOutcome::End => "there is no frame although the cursor is above",
            ParseOutcome::Bad(what) => what,
        };
        Err(Error::corrupt(&segment.path, segment.offset as u64, what))
    }

    /// Finds the next frame: in the cache, in this segment or in a later one.
    #[inline]
    fn locate_next(&mut self) -> Result<(), Error> {
        let generation = self.copied.map(|it| it.generation);
        while !self.copy_from_cache() && self.segment.as_ref().is_none_or(MappedSegment::is_at_end)
        {
            self.enter_next()?;
        }
        // In every other case the last frame read has reached its file.
        if self.copied.is_some_and(|it| Some(it.generation) == generation) {
            return Ok(());
        }
        match &self.segment {
            Some(segment) if segment.still_has(self.tail.checksum) => Ok(()),
            _ => {
                self.copied = None;
                Err(self.replaced())
            }
        }
    }

    #[inline]
    fn copy_from_cache(&mut self) -> bool {
        self.copied =
            self.cache.as_ref().zip(self.segment.as_ref()).and_then(|(cache, segment)| {
                cache.copy_frame(
                    SegmentId::of(&segment.header),
                    self.tail.position,
                    &mut self.buffer,
                )
            });
        self.copied.is_some()
    }

    /// Advances past the frame at the offset.
    #[inline]
    fn advance(&mut self, header: &FrameHeader) {
        self.tail = self.tail.after(header);
        let Some(segment) = &mut self.segment else { return };
        segment.last = Some(segment.offset);
        segment.offset = segment.offset.saturating_add(header.length as usize);
    }

    fn go_to_start(&mut self) -> Result<(), Error> {
        match self.numbers()?.first() {
            Some(&first) => self.enter(first),
            None => Ok(()),
        }
    }

    fn go_to_position(&mut self, position: u64, limit: u64) -> Result<(), Error> {
        self.enter_last(|header| header.first_position <= position)?;
        while self.tail.position < position && self.is_below(limit)? {
            let header = self.peek(limit, self.verify)?;
            self.advance(&header);
        }
        match self.tail.position == position {
            true => Ok(()),
            false if position > limit => Err(self.truncated_at(limit)),
            false => Err(Error::NotABoundary { position }),
        }
    }

    fn go_to_segment_of(&mut self, index: u64, limit: u64) -> Result<(), Error> {
        self.enter_last(|header| {
            header.first_position <= limit && header.first_index <= index.max(1)
        })
    }

    /// Seeks to the frame with this index, or to the limit if the frame is beyond it.
    fn go_to_index(&mut self, index: u64, limit: u64) -> Result<(), Error> {
        self.go_to_segment_of(index, limit)?;
        while self.tail.index.saturating_add(1) < index && self.is_below(limit)? {
            let header = self.peek(limit, self.verify)?;
            self.advance(&header);
        }
        Ok(())
    }

    fn go_to_sequence(&mut self, sequence: u64, limit: u64) -> Result<(), Error> {
        self.enter_before(sequence.max(1), limit)?;
        while self.is_below(limit)? {
            let header = self.peek(limit, self.verify)?;
            if reaches(&header, sequence) {
                break;
            }
            self.advance(&header);
        }
        Ok(())
    }

    /// Enters the last segment below the limit that has no part of the command before its first frame.
    fn enter_before(&mut self, sequence: u64, limit: u64) -> Result<(), Error> {
        self.enter_last(|header| {
            let is_clean = header.first_sequence == sequence && header.starts_command;
            header.first_position <= limit && (header.first_sequence < sequence || is_clean)
        })
    }

    /// Enters the last segment that is `wanted`. If there is none, the log is empty or retention has removed it.
    fn enter_last(&mut self, wanted: impl Fn(&SegmentHeader) -> bool) -> Result<(), Error> {
        if let Some(header) = self.find(wanted)? {
            return self.enter(header.number);
        }
        match self.first_header()? {
            Some(first) => Err(vanished(&first)),
            None => Ok(()),
        }
    }

    fn numbers(&self) -> Result<Vec<u64>, Error> {
        list(self.storage.as_ref(), &self.directory, self.kind)
    }

    /// Returns the last segment for which `wanted` is true. It must be true for all earlier segments too.
    fn find(
        &self,
        wanted: impl Fn(&SegmentHeader) -> bool,
    ) -> Result<Option<SegmentHeader>, Error> {
        let numbers = self.numbers()?;
        let (mut low, mut high, mut best) = (0, numbers.len(), None);
        while low < high {
            let middle = low.midpoint(high);
            let Some(&number) = numbers.get(middle) else { break };
            let header = self.header(number)?;
            // A missing segment was just removed by retention, so the wanted one is later.
            if header.is_none_or(|header| wanted(&header)) {
                best = header.or(best);
                low = middle.saturating_add(1);
            } else {
                high = middle;
            }
        }
        Ok(best)
    }

    /// A segment's header; `None` when there is no such segment.
    fn header(&self, number: u64) -> Result<Option<SegmentHeader>, Error> {
        match segment::read_header(self.storage.as_ref(), &self.directory, self.kind, number) {
            Ok(header) => Ok(Some(header)),
            Err(error) if error.is_not_found() => Ok(None),
            Err(error) => Err(error),
        }
    }

    fn first_header(&self) -> Result<Option<SegmentHeader>, Error> {
        match self.numbers()?.first() {
            Some(&first) => self.header(first),
            None => Ok(None),
        }
    }

    /// Enters the next segment, which must exist because the reader is below the limit.
    #[cold]
    fn enter_next(&mut self) -> Result<(), Error> {
        let Some(segment) = &self.segment else { return self.enter_first() };
        let (tail, ours) = (self.tail, segment.header);
        let broken = Error::corrupt(
            &segment.path,
            segment.offset as u64,
            "the segment ends here although the next one begins elsewhere",
        );
        self.enter(ours.number.saturating_add(1))?;
        if self.segment.as_ref().is_some_and(|next| next.header.follows(&tail)) {
            return Ok(());
        }
        // Either frames of this segment were damaged, or the log was truncated and has diverged.
        let same = self.header(ours.number)?.is_some_and(|now| now.checksum == ours.checksum);
        let elsewhere = self.tail.position != tail.position;
        if same && elsewhere { Err(broken) } else { Err(self.replaced()) }
    }

    fn enter_first(&mut self) -> Result<(), Error> {
        self.go_to_start()?;
        match self.segment {
            Some(_) => Ok(()),
            None => self.missing(1),
        }
    }

    /// Maps a segment and seeks to its first frame.
    fn enter(&mut self, number: u64) -> Result<(), Error> {
        let path = segment::path(&self.directory, self.kind, number);
        let opened = open_at_least(self.storage.as_ref(), &path, false, SEGMENT_HEADER_LENGTH);
        let (file, length) = match opened {
            Err(error) if error.is_not_found() => return self.missing(number),
            opened => opened?,
        };
        let map = file.map().map_err(Error::io("map", &path))?;
        let mut bytes = [0; SEGMENT_HEADER_LENGTH];
        file.read_at(&mut bytes, 0).map_err(Error::io("read", &path))?;
        let header = check_header(&bytes, length, &path, self.kind, number)?;
        let header = header.map_err(|what| Error::corrupt(&path, 0, what))?;
        let size = usize::try_from(header.segment_bytes).unwrap_or(0).min(map.length());
        let offset = SEGMENT_HEADER_LENGTH;
        self.tail = header.tail();
        let entered = MappedSegment { map, path, header, size, offset, last: None };
        if let Some(left) = self.segment.replace(entered) {
            unmap::release(left.map);
        }
        Ok(())
    }

    /// Returns the error for a segment that should exist but does not.
    fn missing(&self, number: u64) -> Result<(), Error> {
        let position = self.tail.position;
        match self.first_header()? {
            Some(first) if first.first_position > position => Err(vanished(&first)),
            _ => Err(Error::MissingSegment {
                file: segment::path(&self.directory, self.kind, number),
                position,
                what: "the cursor is above it",
            }),
        }
    }

    /// Returns the error for a log that now ends at `limit`, below what was read.
    #[cold]
    fn truncated_at(&self, limit: u64) -> Error {
        let (storage, directory) = (Arc::clone(&self.storage), &self.directory);
        let (cache, from) = (self.cache.clone(), ReadFrom::Position(limit));
        match Reader::open_cached(cache, storage, directory, self.kind, from, limit, false) {
            Ok(reader) => Error::LogTruncated { last_common: reader.tail.sequence },
            Err(_) => self.replaced(),
        }
    }

    /// Returns the error for frames that were replaced after they were read. The point of divergence is unknown.
    #[cold]
    fn replaced(&self) -> Error {
        let first = self.first_header().ok().flatten();
        let last_common = first.map_or(0, |first| first.first_sequence.saturating_sub(1));
        Error::LogTruncated { last_common }
    }
}

/// Returns the error for a log that now begins at `first`. A partly removed command counts as removed.
fn vanished(first: &SegmentHeader) -> Error {
    let first_sequence = first.first_sequence.saturating_add(u64::from(!first.starts_command));
    Error::Vanished { first_available: first.first_position, first_sequence }
}

/// Whether a frame holds part of this command or of a later one.
fn reaches(header: &FrameHeader, sequence: u64) -> bool {
    let ends = header.flags.ends_command() || header.kind != FrameKind::Events;
    // A frame that ends inside a command holds part of the command after `last_sequence`.
    header.last_sequence.saturating_add(u64::from(!ends)) >= sequence
}
