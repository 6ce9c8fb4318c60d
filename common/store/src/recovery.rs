//! Crash recovery of a log at start-up.
//!
//! Recovery scans the segments and checks every header and the checksum chain of the frames. The scan ends at
//! the first break: zeros, a bad frame, or a segment that is missing or does not continue the previous one.
//! Below the durable position a break is corruption, and start-up fails. Above it, it is a torn tail and is
//! truncated: later segments are unlinked and the rest of the segment is zeroed, both durably, before
//! anything is appended. The frames that remain are made durable.

use std::ops::Range;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use crate::error::Error;
use crate::frame::{FRAME_HEADER_LENGTH, Frame, ParseOutcome, parse};
use crate::options::{Backing, LogOptions};
use crate::segment::{self, LogKind, SEGMENT_HEADER_LENGTH, SegmentHeader, Tail};
use crate::segment::{Identity, check_header};
use crate::storage::{Storage, StorageFile, open_at_least, write_zeros_between};

/// The chunk size for rewriting frames.
const REWRITE_BYTES: usize = 1 << 20;

/// The chunk size for reading: small enough to stay in the CPU cache until it is checked.
const PIECE_BYTES: usize = 1 << 20;

/// The result of recovering a log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recovery {
    /// Where the log ends.
    pub tail: Tail,
    /// Where the first segment begins.
    pub first_position: u64,
    pub segments: u64,
    /// Frames and records scanned (from `needed_from` on).
    pub frames: u64,
    pub records: u64,
    /// The torn tail that was truncated, if any.
    pub cut: Option<TornTail>,
}

impl Recovery {
    pub(crate) fn of_new_log(last: &LastSegment) -> Recovery {
        let first_position = last.tail.position;
        Recovery { tail: last.tail, first_position, segments: 1, frames: 0, records: 0, cut: None }
    }
}

/// Data after the last valid frame that was not durable and has been removed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TornTail {
    pub file: PathBuf,
    pub offset: u64,
    pub what: &'static str,
    /// From the first to the last byte that was not zero in this segment.
    pub bytes: u64,
    pub segments_removed: u64,
}

/// The segment in which a log ends.
pub(crate) struct LastSegment {
    pub(crate) file: Arc<dyn StorageFile>,
    pub(crate) path: PathBuf,
    pub(crate) header: SegmentHeader,
    pub(crate) tail: Tail,
    /// Where in the file the log ends.
    pub(crate) offset: u64,
    /// The epoch of the next segment.
    pub(crate) epoch: u64,
}

/// The header values that all segments of a log must have.
pub(crate) struct ExpectedHeader<'a> {
    pub(crate) kind: LogKind,
    pub(crate) identity: Option<Identity>,
    /// The schema that is written, and those that can be read.
    pub(crate) schemas: Option<(u64, &'a [u64])>,
}

impl<'a> ExpectedHeader<'a> {
    fn of(options: &'a LogOptions) -> ExpectedHeader<'a> {
        ExpectedHeader {
            kind: options.kind,
            identity: Some(options.identity),
            schemas: Some((options.schema, &options.schemas_readable)),
        }
    }

    pub(crate) fn check(&self, header: &SegmentHeader, path: &Path) -> Result<(), Error> {
        if let Some(ours) = self.identity.filter(|ours| *ours != header.identity) {
            return Err(ours.foreign(header.identity, path, 16));
        }
        let file = path.to_owned();
        match self.schemas {
            Some((ours, older)) if ours != header.schema && !older.contains(&header.schema) => {
                Err(Error::UnknownSchema { file, offset: 40, found: header.schema })
            }
            _ => Ok(()),
        }
    }
}

/// The result of scanning a log.
pub(crate) struct LogScan {
    pub(crate) tail: Tail,
    /// The position at which the scan began.
    pub(crate) first_position: u64,
    /// The log's last segment, as an index into the list of segments.
    pub(crate) last: usize,
    pub(crate) path: PathBuf,
    pub(crate) header: SegmentHeader,
    /// The offset in that segment at which the scan ended.
    pub(crate) offset: u64,
    pub(crate) frames: u64,
    pub(crate) records: u64,
    /// The number of bytes from `offset` to the last nonzero byte.
    pub(crate) garbage: u64,
    /// The break that stopped the scan, unless it reached the end of the log.
    pub(crate) broken: Option<ChainBreak>,
    /// The end offset of each scanned segment, with its index in the list.
    ends: Vec<(usize, u64)>,
}

/// A break in the chain of frames or segments.
#[derive(Clone, Debug)]
pub(crate) struct ChainBreak {
    pub(crate) file: PathBuf,
    pub(crate) offset: u64,
    pub(crate) what: &'static str,
    missing: bool,
}

impl ChainBreak {
    fn at(file: &Path, offset: u64, what: &'static str) -> Option<ChainBreak> {
        Some(ChainBreak { file: file.to_owned(), offset, what, missing: false })
    }

    pub(crate) fn into_error(self, position: u64) -> Error {
        let ChainBreak { file, offset, what, missing } = self;
        if missing {
            Error::MissingSegment { file, position, what }
        } else {
            Error::Corrupt { file, offset, what }
        }
    }
}

/// Called with every valid frame of a scan, in order.
pub(crate) type FrameCallback<'a> = &'a mut dyn FnMut(&Frame<'_>);

/// Scans the segments `numbers[start..]`, up to position `until` if one is given.
pub(crate) fn scan_log(
    storage: &dyn Storage,
    directory: &Path,
    expected: &ExpectedHeader<'_>,
    numbers: &[u64],
    start: usize,
    until: Option<u64>,
    on_frame: FrameCallback<'_>,
) -> Result<Option<LogScan>, Error> {
    let mut walked: Option<LogScan> = None;
    for (at, &number) in numbers.iter().enumerate().skip(start) {
        let path = segment::path(directory, expected.kind, number);
        if let Some(scan) = &mut walked
            && scan.header.number.checked_add(1) != Some(number)
        {
            scan.broken = gap(directory, expected.kind, scan.header.number);
            break;
        }
        let mut pieces = ChunkReader::open(storage, path.clone())?;
        let (length, bytes) = (pieces.size as u64, pieces.bytes_at(0, SEGMENT_HEADER_LENGTH)?);
        let header = match check_header(bytes, length, &path, expected.kind, number)? {
            Ok(header) => header,
            Err(what) => match &mut walked {
                Some(scan) => {
                    scan.broken = ChainBreak::at(&path, 0, what);
                    break;
                }
                None => return Err(Error::corrupt(&path, 0, what)),
            },
        };
        expected.check(&header, &path)?;
        if let Some(scan) = &mut walked
            && !header.follows(&scan.tail)
        {
            let what = "the next segment does not follow: frames are missing or were changed";
            scan.broken = ChainBreak::at(&scan.path, scan.offset, what);
            break;
        }
        let stop = scan_segment(pieces, header, at, until, &mut walked, on_frame)?;
        if stop {
            break;
        }
    }
    Ok(walked)
}

fn gap(directory: &Path, kind: LogKind, before: u64) -> Option<ChainBreak> {
    let file = segment::path(directory, kind, before.saturating_add(1));
    let what = "there is a later segment but not this one";
    Some(ChainBreak { file, offset: 0, what, missing: true })
}

/// Reads a segment file in chunks.
struct ChunkReader {
    file: Arc<dyn StorageFile>,
    path: PathBuf,
    size: usize,
    piece: Vec<u8>,
    /// Where in the file the piece begins.
    start: usize,
}

impl ChunkReader {
    fn open(storage: &dyn Storage, path: PathBuf) -> Result<ChunkReader, Error> {
        let (file, length) = open_at_least(storage, &path, false, SEGMENT_HEADER_LENGTH)?;
        let size = usize::try_from(length).map_err(|_| Error::Options {
            what: "a segment file is larger than this machine's memory",
        })?;
        Ok(ChunkReader { file, path, size, piece: Vec::new(), start: 0 })
    }

    /// Ignores the bytes of the file from `size` on.
    fn end_at(&mut self, size: usize) {
        self.size = self.size.min(size);
        self.piece.truncate(self.size.saturating_sub(self.start));
    }

    /// Returns bytes from `offset` on: at least `least` of them, or all that remain.
    fn bytes_at(&mut self, offset: usize, least: usize) -> Result<&[u8], Error> {
        let left = self.size.saturating_sub(offset);
        let there = (self.start + self.piece.len()).saturating_sub(offset);
        if there < least.min(left) {
            self.piece.resize(least.max(PIECE_BYTES).min(left), 0);
            let read = self.file.read_at(&mut self.piece, offset as u64);
            read.map_err(Error::io("read", &self.path))?;
            self.start = offset;
        }
        Ok(self.piece.get(offset - self.start..).unwrap_or_default())
    }

    /// Returns bytes from `offset` on that include the complete frame there, if there is one.
    fn frame_at(&mut self, offset: usize) -> Result<&[u8], Error> {
        let head = self.bytes_at(offset, FRAME_HEADER_LENGTH)?;
        let length = head.first_chunk().map_or(0, |length| u32::from_le_bytes(*length));
        self.bytes_at(offset, length as usize)
    }

    /// Returns the number of bytes from `offset` to the last nonzero byte.
    fn not_zero(&mut self, offset: usize) -> Result<u64, Error> {
        let (mut at, mut end) = (offset, offset);
        while at < self.size {
            let bytes = self.bytes_at(at, 1)?;
            end = last_not_zero(bytes).map_or(end, |last| at + last + 1);
            at += bytes.len();
        }
        Ok((end - offset) as u64)
    }
}

/// Scans the frames of one segment. Returns true if the scan of the log ends in it.
fn scan_segment(
    mut pieces: ChunkReader,
    header: SegmentHeader,
    at: usize,
    until: Option<u64>,
    walked: &mut Option<LogScan>,
    on_frame: FrameCallback<'_>,
) -> Result<bool, Error> {
    let size = usize::try_from(header.segment_bytes).unwrap_or(usize::MAX);
    pieces.end_at(size);
    let (first_position, mut frames, mut records, mut ends) = match walked.take() {
        Some(scan) => (scan.first_position, scan.frames, scan.records, scan.ends),
        None => (header.first_position, 0, 0, Vec::new()),
    };
    let (mut tail, mut offset, mut broken) = (header.tail(), SEGMENT_HEADER_LENGTH, None);
    while until != Some(tail.position) {
        let rest = pieces.frame_at(offset)?;
        let (frame, payload) = match parse(rest, Some(tail.seed())) {
            ParseOutcome::Frame(frame, payload) => (frame, payload),
            ParseOutcome::End => break,
            ParseOutcome::Bad(what) => {
                broken = ChainBreak::at(&pieces.path, offset as u64, what);
                break;
            }
        };
        if let Some(what) = tail.rejects(&frame) {
            broken = ChainBreak::at(&pieces.path, offset as u64, what);
            break;
        }
        on_frame(&Frame { header: frame, position: tail.position, payload });
        tail = tail.after(&frame);
        offset = offset.saturating_add(frame.length as usize);
        frames += 1;
        records += u64::from(frame.count);
    }
    ends.push((at, tail.position));
    let stop = broken.is_some() || until == Some(tail.position);
    let garbage = pieces.not_zero(offset)?;
    let offset = offset as u64;
    *walked = Some(LogScan {
        tail,
        first_position,
        last: at,
        path: pieces.path,
        header,
        offset,
        frames,
        records,
        garbage,
        broken,
        ends,
    });
    Ok(stop)
}

/// Returns the index of the last nonzero byte.
fn last_not_zero(bytes: &[u8]) -> Option<usize> {
    const BLOCK: usize = 4096;
    let is_zero = |block: &[u8]| block == &[0; BLOCK][..block.len()];
    let last = bytes.chunks(BLOCK).rposition(|block| !is_zero(block))?;
    let inside = bytes.chunks(BLOCK).nth(last)?.iter().rposition(|&byte| byte != 0)?;
    Some(last * BLOCK + inside)
}

/// Makes a log ready for appending. Returns `None` if the log does not exist yet.
pub(crate) fn recover(
    storage: &dyn Storage,
    directory: &Path,
    options: &LogOptions,
) -> Result<Option<(LastSegment, Recovery)>, Error> {
    let numbers = segment::list(storage, directory, options.kind)?;
    let Some(&first) = numbers.first() else {
        if options.durable_position > options.start.position {
            return Err(segment::missing_log(directory, options.kind, options.durable_position));
        }
        return Ok(None);
    };
    let expected = ExpectedHeader::of(options);
    let (start, first_position) =
        first_needed(storage, directory, &expected, &numbers, options.needed_from)?;
    if first_position > options.needed_from.max(options.start.position) {
        let file = segment::path(directory, options.kind, first.saturating_sub(1));
        let what = "the log begins above what the newest snapshot needs";
        return Err(Error::MissingSegment { file, position: options.needed_from, what });
    }
    let scan = scan_log(storage, directory, &expected, &numbers, start, None, &mut |_| {})?;
    let Some(scan) = scan else { return Ok(None) };
    if scan.tail.position < options.durable_position {
        return Err(below_durable(scan));
    }
    let cut = truncate_tail(storage, directory, options.kind, &numbers, &scan)?;
    make_durable(storage, directory, options, &numbers, &scan)?;
    let recovery = Recovery {
        tail: scan.tail,
        first_position,
        segments: scan.last as u64 + 1,
        frames: scan.frames,
        records: scan.records,
        cut,
    };
    let epoch = scan.header.epoch.saturating_add(u64::from(recovery.cut.is_some()));
    Ok(Some((open_last(storage, scan, epoch)?, recovery)))
}

fn below_durable(scan: LogScan) -> Error {
    let position = scan.tail.position;
    let what = "the log ends here although more of it was durable: frames or segments are missing";
    let end = ChainBreak { file: scan.path, offset: scan.offset, what, missing: false };
    scan.broken.unwrap_or(end).into_error(position)
}

/// Checks the headers up to the segment that contains `position`. Returns that segment's index in the list
/// and the first position of the log.
fn first_needed(
    storage: &dyn Storage,
    directory: &Path,
    expected: &ExpectedHeader<'_>,
    numbers: &[u64],
    position: u64,
) -> Result<(usize, u64), Error> {
    let (mut start, mut first_position, mut before) = (0, 0, None);
    for (at, &number) in numbers.iter().enumerate() {
        let path = segment::path(directory, expected.kind, number);
        let header = match segment::open_header(storage, directory, expected.kind, number)? {
            Ok(header) => header,
            // The scan decides whether this is corruption or a torn tail.
            Err(_) if at > 0 => break,
            Err(what) => return Err(Error::corrupt(&path, 0, what)),
        };
        expected.check(&header, &path)?;
        if at == 0 {
            first_position = header.first_position;
        }
        if header.first_position > position
            || before.is_some_and(|before: u64| before.checked_add(1) != Some(number))
        {
            break;
        }
        (start, before) = (at, Some(number));
    }
    Ok((start, first_position))
}

/// Durably removes everything after the end of the scan.
fn truncate_tail(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    numbers: &[u64],
    scan: &LogScan,
) -> Result<Option<TornTail>, Error> {
    let later = numbers.get(scan.last.saturating_add(1)..).unwrap_or_default();
    if later.is_empty() && scan.garbage == 0 {
        return Ok(None);
    }
    // Highest first, each durably, so that a crash in between leaves no gap.
    for &number in later.iter().rev() {
        unlink(storage, directory, kind, number)?;
    }
    zero_tail(storage, scan)?;
    let what = scan.broken.as_ref().map_or("bytes after the last frame", |broken| broken.what);
    Ok(Some(TornTail {
        file: scan.path.clone(),
        offset: scan.offset,
        what,
        bytes: scan.garbage,
        segments_removed: later.len() as u64,
    }))
}

fn unlink(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    number: u64,
) -> Result<(), Error> {
    let path = segment::path(directory, kind, number);
    storage.unlink(&path).map_err(Error::io("remove", &path))?;
    storage.sync_directory(directory).map_err(Error::sync(directory))
}

/// Zeroes the nonzero bytes after the last frame, and at least the length of one frame header.
fn zero_tail(storage: &dyn Storage, scan: &LogScan) -> Result<(), Error> {
    let length = scan.garbage.max(FRAME_HEADER_LENGTH as u64);
    let end = scan.offset.saturating_add(length).min(scan.header.segment_bytes);
    let file = storage.open(&scan.path, true).map_err(Error::io("open", &scan.path))?;
    let zeroed = write_zeros_between(file.as_ref(), scan.offset, end);
    zeroed.map_err(Error::io("write", &scan.path))?;
    file.sync_data().map_err(Error::sync(&scan.path))
}

/// Syncs data that a crashed process may have written without syncing. The command log is rewritten first,
/// because after a failed sync the kernel may treat its pages as clean.
fn make_durable(
    storage: &dyn Storage,
    directory: &Path,
    options: &LogOptions,
    numbers: &[u64],
    scan: &LogScan,
) -> Result<(), Error> {
    if options.backing == Backing::Mapped {
        return Ok(());
    }
    let mut begin = scan.first_position;
    for &(at, end) in &scan.ends {
        let first = std::mem::replace(&mut begin, end);
        let Some(&number) = numbers.get(at) else { continue };
        if end >= options.durable_position {
            let path = segment::path(directory, options.kind, number);
            let file = storage.open(&path, true).map_err(Error::io("open", &path))?;
            if options.kind == LogKind::Commands {
                let unsynced = options.durable_position.max(first) - first..end - first;
                rewrite(file.as_ref(), unsynced).map_err(Error::io("write", &path))?;
            }
            file.sync_data().map_err(Error::sync(&path))?;
        }
    }
    storage.sync_directory(directory).map_err(Error::sync(directory))
}

/// Rewrites this byte range of a segment unchanged.
fn rewrite(file: &dyn StorageFile, frames: Range<u64>) -> std::io::Result<()> {
    let mut bytes = vec![0; REWRITE_BYTES];
    let mut from = frames.start;
    while from < frames.end {
        let length = (frames.end - from).min(REWRITE_BYTES as u64);
        let part = bytes.get_mut(..length as usize).unwrap_or_default();
        let offset = SEGMENT_HEADER_LENGTH as u64 + from;
        file.read_at(part, offset)?;
        file.write_at(part, offset)?;
        from += length;
    }
    Ok(())
}

fn open_last(storage: &dyn Storage, scan: LogScan, epoch: u64) -> Result<LastSegment, Error> {
    let LogScan { tail, path, header, offset, .. } = scan;
    let file = storage.open(&path, true).map_err(Error::io("open", &path))?;
    Ok(LastSegment { file, path, header, tail, offset, epoch })
}

/// Truncates a log after the frame that ends at `position`.
pub(crate) fn truncate(
    storage: &dyn Storage,
    directory: &Path,
    options: &LogOptions,
    position: u64,
) -> Result<LastSegment, Error> {
    let numbers = segment::list(storage, directory, options.kind)?;
    let expected = ExpectedHeader::of(options);
    let (start, first_position) = first_needed(storage, directory, &expected, &numbers, position)?;
    if position < first_position {
        return Err(Error::NotABoundary { position });
    }
    let scan =
        scan_log(storage, directory, &expected, &numbers, start, Some(position), &mut |_| {})?;
    let scan = scan.ok_or(Error::NotABoundary { position })?;
    if scan.tail.position != position {
        return Err(Error::NotABoundary { position });
    }
    truncate_tail(storage, directory, options.kind, &numbers, &scan)?;
    let epoch = scan.header.epoch;
    open_last(storage, scan, epoch)
}

/// Unlinks the segments that end at or below `position`, but never the newest. Returns their number.
///
/// The caller must ensure that no snapshot, reader or voter needs them. Any thread may call this.
pub fn retire(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    position: u64,
) -> Result<u64, Error> {
    let numbers = segment::list(storage, directory, kind)?;
    let mut retired = 0;
    for pair in numbers.windows(2) {
        let &[number, next] = pair else { break };
        // A segment ends where the next begins.
        let Ok(header) = segment::open_header(storage, directory, kind, next)? else {
            break;
        };
        if header.first_position > position {
            break;
        }
        make_first(storage, directory, kind, next)?;
        // Lowest first, each durably, so that a crash in between leaves no gap.
        unlink(storage, directory, kind, number)?;
        retired += 1;
    }
    Ok(retired)
}

/// Prepares a segment to become the log's first. Its header and name must be on disk before the previous
/// segment is removed.
fn make_first(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    number: u64,
) -> Result<(), Error> {
    let path = segment::path(directory, kind, number);
    let file = storage.open(&path, true).map_err(Error::io("open", &path))?;
    file.sync_data().map_err(Error::sync(&path))?;
    storage.sync_directory(directory).map_err(Error::sync(directory))
}
