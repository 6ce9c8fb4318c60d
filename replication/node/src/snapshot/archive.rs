//! `DIR/archive`: zstd files of the segments that retention has removed, and of snapshots to replay them
//! from.

use std::fs::File;
use std::io::{self, Write};
use std::path::{Path, PathBuf};

use anyhow::{Context, Result};
use bus::DataDir;
use store::segment::{self, LogKind};
use store::{Disk, Replacement, SegmentHeader, Storage};
use tracing::warn;

/// The fastest of the usual levels: it has to keep up with the exchange.
const LEVEL: i32 = 1;
pub(super) const EXTENSION: &str = "zst";

/// Whether segments are archived before they are removed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Archive {
    /// A segment that cannot be archived is kept.
    Must,
    /// A segment that cannot be archived is removed anyway.
    May,
    Off,
}

impl Archive {
    /// Archives the segments that end at or below a position, and the snapshot that follows them. Returns the
    /// position below which segments may be removed.
    pub(crate) fn archive_below(
        self,
        data_dir: &DataDir,
        kind: LogKind,
        below: u64,
        snapshot: &Path,
    ) -> Result<u64> {
        if self == Archive::Off {
            return Ok(below);
        }
        let name = Path::new(snapshot.file_name().unwrap_or_default()).with_extension(EXTENSION);
        let mut snapshot =
            Some((snapshot.to_owned(), data_dir.archive.join(name))).filter(|it| !it.1.exists());
        let mut archived = 0;
        for next in segment::list(&Disk, &data_dir.log, kind)?.into_iter().skip(1) {
            let next = segment::open_header(&Disk, &data_dir.log, kind, next)?.ok();
            let Some(next) = next.filter(|it| it.first_position <= below) else { break };
            let mut files = snapshot.take().into_iter().chain([before(data_dir, &next)]);
            if let Err(error) = files.try_for_each(|(plain, packed)| pack(&Disk, &plain, &packed)) {
                let (then, below) = match self {
                    Archive::Must => {
                        ("the log grows until that works (log.archive = must)", archived)
                    }
                    _ => ("old segments go all the same (log.archive = may)", below),
                };
                warn!("{error:#}; {then}");
                return Ok(below);
            }
            archived = next.first_position;
        }
        Ok(archived)
    }
}

/// The paths of the segment before `next`, in the log and in the archive. The archive's name includes the
/// checksum of the last frame, because a regenerated log gives the same numbers to different segments.
fn before(data_dir: &DataDir, next: &SegmentHeader) -> (PathBuf, PathBuf) {
    let name = next.kind.file_name(next.number.saturating_sub(1));
    let packed = format!("{name}.{:08x}.{EXTENSION}", next.previous_checksum);
    (data_dir.log.join(name), data_dir.archive.join(packed))
}

fn pack(storage: &dyn Storage, plain: &Path, packed: &Path) -> Result<()> {
    let written = replace(storage, packed, |file| {
        let mut encoder = zstd::Encoder::new(file, LEVEL)?;
        encoder.include_checksum(true)?;
        io::copy(&mut File::open(plain)?, &mut encoder)?;
        encoder.finish().map(drop)
    });
    written.with_context(|| format!("cannot write {}", packed.display()))
}

pub(super) fn unpack(storage: &dyn Storage, packed: &Path, plain: &Path) -> Result<()> {
    let written =
        replace(storage, plain, |file| zstd::stream::copy_decode(File::open(packed)?, file));
    written.with_context(|| {
        format!("cannot unpack {}; what came back before it stays", packed.display())
    })
}

/// Replaces a file, and makes its folder if that is missing.
fn replace(
    storage: &dyn Storage,
    path: &Path,
    write: impl FnOnce(&mut dyn Write) -> io::Result<()>,
) -> io::Result<()> {
    storage.create_directory(path.parent().unwrap_or(Path::new(".")))?;
    Replacement::of(path).through("archive.new").write_with(storage, write)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_segment() {
        let source = tempfile::NamedTempFile::new().unwrap();
        zstd::stream::copy_encode(&[7; 20_000][..], source.as_file(), LEVEL).unwrap();
        let path = Path::new("/data/segment");
        store::sim::check_replacement(path, |disk| pack(disk, source.path(), path));
        store::sim::check_replacement(path, |disk| unpack(disk, source.path(), path));
    }
}
