//! A snapshot that is arriving from another node or a primary. Its parts go straight into `DIR/fetched.new`, which is
//! removed unless it is complete, intact and wanted. Nothing else in the folder changes before the next start.

use std::fs;
use std::io;
use std::path::{Path, PathBuf};

use anyhow::{Context, Result, ensure};
use bus::DataDir;
use store::{Replacement, Storage, UnfinishedFile};
use tracing::info;

use super::received_snapshot::{NAME, ReceivedSnapshot};

const MEGABYTE: u64 = 1_000_000;

pub(crate) struct IncomingSnapshot<'a> {
    file: UnfinishedFile<'a>,
    path: PathBuf,
    length: u64,
    /// Names the sender in the log.
    sender: String,
}

/// What a complete and intact snapshot contains.
pub(crate) struct Contents {
    /// The index of its last frame.
    pub(crate) index: u64,
    /// Whether the sender has left out history files, because they are damaged there.
    pub(crate) lacks_history_files: bool,
}

impl<'a> IncomingSnapshot<'a> {
    /// `length` is that of the whole transfer.
    pub(crate) fn begin(
        storage: &'a dyn Storage,
        data: &Path,
        sender: String,
        length: u64,
    ) -> Result<IncomingSnapshot<'a>> {
        let path = data.join(NAME);
        let file = Replacement::of(&path).begin(storage).with_context(|| cannot_write(&path))?;
        Ok(IncomingSnapshot { file, path, length, sender })
    }

    pub(crate) fn append(&mut self, part: &[u8]) -> Result<()> {
        let missing = self.length - self.received();
        ensure!(part.len() as u64 <= missing, "{} has sent more than its snapshot", self.sender);
        let before = self.tenths();
        self.file.append(part).with_context(|| cannot_write(&self.path))?;
        if self.tenths() > before {
            info!("a snapshot of {}: {} %", self.sender, self.tenths() * 10);
        }
        Ok(())
    }

    fn tenths(&self) -> u64 {
        self.received() * 10 / self.length.max(1)
    }

    pub(crate) fn received(&self) -> u64 {
        self.file.length()
    }

    pub(crate) fn is_complete(&self) -> bool {
        self.received() == self.length
    }

    /// Reads all of a complete snapshot, and syncs it. `between_files` keeps the links alive meanwhile, and its error
    /// ends the check.
    pub(crate) fn check(&self, mut between_files: impl FnMut() -> Result<()>) -> Result<Contents> {
        let snapshot = ReceivedSnapshot::read(self.file.file(), &self.path)?;
        for file in &snapshot.history_files {
            between_files()?;
            file.check().with_context(|| {
                let number = file.entry().number;
                format!("the snapshot of {} is unusable: history file {number}", self.sender)
            })?;
        }
        self.file.file().sync_data().with_context(|| cannot_write(&self.path))?;
        let lacks_history_files = snapshot.lacks_history_files();
        Ok(Contents { index: snapshot.facts.index, lacks_history_files })
    }

    /// Keeps a checked snapshot for the next start.
    pub(crate) fn save(self) -> Result<()> {
        self.file.finish().with_context(|| cannot_write(&self.path))
    }
}

fn cannot_write(path: &Path) -> String {
    format!("cannot write {}", path.display())
}

/// The free space that a snapshot of this length needs. It is stored, and then unpacked in place of the log and the views.
pub(crate) fn space_for(storage: &dyn Storage, data_dir: &DataDir, length: u64) -> Result<u64> {
    let mut freed = 0;
    if !data_dir.in_memory {
        let segments = store::inspect(storage, &data_dir.log)?.segments;
        freed += segments.iter().map(|segment| segment.length).sum::<u64>();
    }
    let views = fs::read_dir(&data_dir.views).into_iter().flatten().flatten();
    freed += views.filter_map(|file| file.metadata().ok()).map(|file| file.len()).sum::<u64>();
    Ok(length.saturating_add(length.saturating_sub(freed)))
}

/// Fails unless the disk of this data folder has that many free bytes.
pub(crate) fn check_space(storage: &dyn Storage, data: &Path, bytes: u64) -> io::Result<()> {
    if storage.free_bytes(data).is_none_or(|free| free >= bytes) {
        return Ok(());
    }
    let text = format!(
        "the disk of {} needs {} MB of free space: make room, and it goes on within a minute",
        data.display(),
        bytes.div_ceil(MEGABYTE)
    );
    Err(io::Error::new(io::ErrorKind::StorageFull, text))
}

/// Whether a transfer has failed for lack of space.
pub(crate) fn is_disk_full(error: &anyhow::Error) -> bool {
    let kind = error.downcast_ref().map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded))
}
