//! Read-only inspection and verification of a log folder. Also works on a live log, where the newest frames
//! may appear torn.

use std::path::{Path, PathBuf};

use crate::durable::{Durable, DurableFacts};
use crate::error::Error;
use crate::frame::Frame;
use crate::recovery::{ExpectedHeader, scan_log};
use crate::segment::{self, HeaderCheck, LogKind, Tail};
use crate::storage::{Storage, open_at_least};

/// The contents of a log folder.
#[derive(Clone, Debug)]
pub struct Inspection {
    /// The durable facts, if the folder has them.
    pub durable: Option<DurableFacts>,
    pub segments: Vec<SegmentFacts>,
    /// The spares: path and bytes.
    pub spares: Vec<(PathBuf, u64)>,
}

/// One segment file.
#[derive(Clone, Debug)]
pub struct SegmentFacts {
    pub path: PathBuf,
    /// Bytes of the file.
    pub length: u64,
    /// The segment's header, or the reason why it cannot be read.
    pub header: HeaderCheck,
}

/// Lists the contents of a log folder, without scanning the frames.
pub fn inspect(storage: &dyn Storage, directory: &Path) -> Result<Inspection, Error> {
    let durable = match Durable::exists(storage, directory)? {
        true => Some(Durable::peek(storage, directory)?),
        false => None,
    };
    let (mut segments, mut spares) = (Vec::new(), Vec::new());
    for kind in [LogKind::Commands, LogKind::Events] {
        for number in segment::list(storage, directory, kind)? {
            segments.push(segment_facts(storage, directory, kind, number)?);
        }
        let spare = directory.join(kind.spare_name());
        if let Ok((_, length)) = open_at_least(storage, &spare, false, 0) {
            spares.push((spare, length));
        }
    }
    Ok(Inspection { durable, segments, spares })
}

fn segment_facts(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    number: u64,
) -> Result<SegmentFacts, Error> {
    let path = segment::path(directory, kind, number);
    let (_, length) = open_at_least(storage, &path, false, 0)?;
    let header = match segment::open_header(storage, directory, kind, number) {
        Ok(header) => header,
        Err(Error::NewerFormat { .. }) => Err("the format is newer than this build's"),
        Err(Error::Truncated { .. }) => Err("the file is truncated"),
        Err(Error::Corrupt { what, .. }) => Err(what),
        Err(error) => return Err(error),
    };
    Ok(SegmentFacts { path, length, header })
}

/// The result of verifying an entire log.
#[derive(Debug, Default)]
pub struct Verification {
    /// The start and the end of the intact part of the log.
    pub first_position: u64,
    pub tail: Tail,
    pub segments: u64,
    pub frames: u64,
    pub records: u64,
    /// Bytes of frames.
    pub bytes: u64,
    /// The first problem found, with file and offset.
    pub problem: Option<Error>,
    /// The problem is above the durable position, so recovery would truncate the log there and continue.
    pub is_torn_tail: bool,
}

/// Scans every frame of a log and verifies every checksum.
pub fn verify(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    durable_position: u64,
) -> Result<Verification, Error> {
    verify_each(storage, directory, kind, durable_position, &mut |_| {})
}

/// Like [`verify`], and calls `on_frame` with each valid frame as soon as it is verified.
pub fn verify_each(
    storage: &dyn Storage,
    directory: &Path,
    kind: LogKind,
    durable_position: u64,
    on_frame: &mut dyn FnMut(&Frame<'_>),
) -> Result<Verification, Error> {
    let numbers = segment::list(storage, directory, kind)?;
    let expected = ExpectedHeader { kind, identity: None, schemas: None };
    let scanned = match scan_log(storage, directory, &expected, &numbers, 0, None, on_frame) {
        Ok(scanned) => scanned,
        Err(problem) => return Ok(Verification { problem: Some(problem), ..Default::default() }),
    };
    let Some(scanned) = scanned else {
        let problem =
            (durable_position > 0).then(|| segment::missing_log(directory, kind, durable_position));
        return Ok(Verification { problem, ..Default::default() });
    };
    let (position, path, offset) = (scanned.tail.position, scanned.path, scanned.offset);
    let is_torn_tail = position >= durable_position;
    let broken = scanned.broken.map(|broken| broken.into_error(position));
    let garbage = || "bytes after the last frame";
    let ends_early = || "the log ends here although more of it was durable";
    let problem = broken.or_else(|| match (is_torn_tail, scanned.garbage) {
        (true, 0) => None,
        (true, _) => Some(Error::corrupt(&path, offset, garbage())),
        (false, _) => Some(Error::corrupt(&path, offset, ends_early())),
    });
    Ok(Verification {
        first_position: scanned.first_position,
        tail: scanned.tail,
        segments: scanned.last as u64 + 1,
        frames: scanned.frames,
        records: scanned.records,
        bytes: position.saturating_sub(scanned.first_position),
        is_torn_tail: is_torn_tail && problem.is_some(),
        problem,
    })
}
