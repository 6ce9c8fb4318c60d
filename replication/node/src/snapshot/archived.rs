//! The content of `DIR/archive`, and which of it belongs to the log.
//!
//! Files are matched by their frames. A restored or forked log has other segment numbers and checksums, and one
//! archive may have the files of several copies.

use std::fs::File;
use std::io::Read;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, anyhow};
use bus::{Fingerprint, LogMatch};
use store::frame::{self, ParseOutcome};
use store::segment::{self, SEGMENT_HEADER_LENGTH};
use store::{Disk, Frame, LogKind, SegmentHeader, SnapshotFacts, Storage, Tail, snapshot};

use super::archive::EXTENSION;
use crate::offline::Folder;

pub(super) struct ArchivedFiles {
    /// The newest first.
    segments: Vec<ArchivedSegment>,
    pub(super) snapshots: Vec<PathBuf>,
}

pub(super) struct ArchivedSegment {
    pub(super) path: PathBuf,
    pub(super) header: SegmentHeader,
}

/// The archived segments that lead up to the start of a log, the newest first, each with the end of its part.
pub(super) type Chain<'a> = Vec<(&'a ArchivedSegment, Tail)>;

impl ArchivedFiles {
    pub(super) fn list(archive: &Path) -> Result<ArchivedFiles> {
        let (mut segments, mut snapshots) = (Vec::new(), Vec::new());
        for name in Disk.list(archive)?.iter().filter(|it| it.ends_with(EXTENSION)) {
            let path = archive.join(name);
            if name.starts_with("snapshot-") {
                snapshots.push(path);
            } else if [LogKind::Commands, LogKind::Events]
                .iter()
                .any(|it| name.starts_with(it.name()))
            {
                let header = SegmentHeader::parse(&read(&path, SEGMENT_HEADER_LENGTH as u64)?);
                let header = header.map_err(|_| {
                    anyhow!("{} is no segment of this version: move it away", path.display())
                })?;
                segments.push(ArchivedSegment { path, header });
            }
        }
        segments.sort_by_key(|it| std::cmp::Reverse(it.header.first_position));
        Ok(ArchivedFiles { segments, snapshots })
    }

    /// Follows a log backwards from its start, and passes each file that it reads to `on_file`.
    pub(super) fn chain(
        &self,
        folder: &Folder,
        kind: LogKind,
        on_file: &mut dyn FnMut(&Path),
    ) -> Result<Chain<'_>> {
        let (mut start, mut chain) =
            (segment::first_tail(&Disk, &folder.data_dir.log, kind)?, Vec::new());
        // The command log has no hash, but its stamps have nanoseconds.
        let content = |it: &Tail| (it.position, it.sequence, it.stamp, it.hash);
        for segment in self.segments.iter().filter(|it| it.header.kind == kind) {
            if segment.may_end_at(start.position) {
                on_file(&segment.path);
                let end = segment.read_to(start.position, |_| Ok(()))?;
                if content(&end) == content(&start) {
                    chain.push((segment, end));
                    start = segment.header.tail();
                }
            }
        }
        Ok(chain)
    }

    /// Returns a segment that is older than the log and its chain, and is not continued by them.
    pub(super) fn left_over(
        &self,
        folder: &Folder,
        kind: LogKind,
        chain: &Chain<'_>,
    ) -> Result<Option<String>> {
        let own = segment::first_tail(&Disk, &folder.data_dir.log, kind)?;
        let start = chain.last().map_or(own, |it| it.0.header.tail());
        let older = self
            .segments
            .iter()
            .find(|it| it.header.kind == kind && it.header.first_position < start.position);
        Ok(older.map(|it| {
            let (file, sequence) = (it.path.display(), start.sequence);
            format!(
                "{file} does not lead to command {sequence} of this log: add the files in \
                 between, or move it away if it is of another log"
            )
        }))
    }
}

impl ArchivedSegment {
    fn may_end_at(&self, position: u64) -> bool {
        (1..self.header.segment_bytes)
            .contains(&position.saturating_sub(self.header.first_position))
    }

    /// Passes its frames below a position to `visit`, and returns the end of the last.
    pub(super) fn read_to(
        &self,
        position: u64,
        mut visit: impl FnMut(&Frame<'_>) -> Result<()>,
    ) -> Result<Tail> {
        let bytes = read(&self.path, u64::MAX)?;
        let (mut rest, mut tail) =
            (bytes.get(SEGMENT_HEADER_LENGTH..).unwrap_or_default(), self.header.tail());
        while tail.position < position
            && let ParseOutcome::Frame(header, payload) = frame::parse(rest, Some(tail.seed()))
        {
            visit(&Frame { header, position: tail.position, payload })?;
            (rest, tail) = (&rest[header.length as usize..], tail.after(&header));
        }
        Ok(tail)
    }
}

/// Reads an archived snapshot, and compares it with the log. Its id does not count: a fork shares the archive.
pub(super) fn read_snapshot(
    path: &Path,
    folder: &Folder,
) -> Result<(SnapshotFacts, Vec<u8>, LogMatch)> {
    let bytes = read(path, u64::MAX)?;
    let (facts, state) = snapshot::from_bytes(&bytes, path)?;
    let facts = SnapshotFacts { identity: folder.node.identity, ..facts };
    Ok((facts, state.to_vec(), folder.compare(Fingerprint::of(&facts))?))
}

/// Checks that each file of the archive is intact, and that the log continues them. Returns their number.
pub fn verify_archive(folder: &Folder) -> Result<usize> {
    let (files, mut checked) =
        (ArchivedFiles::list(&folder.data_dir.archive)?, std::collections::BTreeSet::new());
    for kind in [LogKind::Commands, LogKind::Events] {
        let chain = files.chain(folder, kind, &mut |it| _ = checked.insert(it.to_owned()))?;
        files.left_over(folder, kind, &chain)?.map_or(Ok(()), |it| Err(anyhow!(it)))?;
    }
    for segment in files.segments.iter().filter(|it| !checked.contains(&it.path)) {
        read(&segment.path, u64::MAX)?;
    }
    for path in &files.snapshots {
        // The archive of a restored backup may go further than its log.
        let is_other = read_snapshot(path, folder)?.2 == LogMatch::OtherHistory;
        anyhow::ensure!(
            !is_other,
            "{} is of another log, or of a part that a restore has dropped: move it away",
            path.display()
        );
    }
    Ok(files.segments.len() + files.snapshots.len())
}

fn read(path: &Path, bytes_max: u64) -> Result<Vec<u8>> {
    let mut bytes = Vec::new();
    let read = File::open(path)
        .and_then(zstd::Decoder::new)
        .and_then(|it| it.take(bytes_max).read_to_end(&mut bytes));
    read.with_context(|| {
        format!("cannot unpack {}: copy it again, or move it away", path.display())
    })?;
    Ok(bytes)
}
