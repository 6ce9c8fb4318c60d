//! On the standby: one attempt to replace its log with a snapshot of the primary.

use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use store::segment::{LogKind, first_tail};
use tracing::{info, warn};

use super::site::Site;
use crate::cluster::received_snapshot;
use crate::copy::copy_commands;
use crate::offline::Folder;

const MEGABYTE: u64 = 1_000_000;

pub(super) struct SnapshotFetch<'a> {
    site: &'a Site,
    bytes: Vec<u8>,
}

impl<'a> SnapshotFetch<'a> {
    pub(super) fn new(site: &'a Site) -> SnapshotFetch<'a> {
        SnapshotFetch { site, bytes: Vec::new() }
    }

    /// For a log that the primary does not recognize. It lacks the newest of these commands if it was restored.
    pub(super) fn keep_commands(&self) -> Result<()> {
        let data = &self.site.data;
        let last = self.site.flags().inbox.lock().end.sequence;
        let kept = data.join(format!("before-snapshot-{last}"));
        let folder = Folder::open(data)?;
        let start = first_tail(folder.storage.as_ref(), &folder.data_dir.log, LogKind::Commands)?;
        if last == start.sequence || kept.exists() {
            return Ok(());
        }
        copy_commands(&folder, data, &kept, |bytes| self.check_space(bytes)).context(
            "a snapshot must replace this standby's commands, which the primary may lack, and they cannot be kept",
        )?;
        warn!(
            "{} has this standby's old commands. Delete it, unless the primary was restored from a backup meanwhile",
            kept.display()
        );
        Ok(())
    }

    fn check_space(&self, bytes: u64) -> Result<()> {
        let data = &self.site.data;
        ensure!(
            self.site.readers.storage.free_bytes(data).is_none_or(|free| free >= bytes),
            "the disk of {} needs {} MB of free space: make room, and it goes on within a minute",
            data.display(),
            bytes.div_ceil(MEGABYTE)
        );
        Ok(())
    }

    /// The snapshot is stored, and is then unpacked in place of the log.
    fn space_for(&self, snapshot_bytes: u64) -> Result<u64> {
        let data_dir = &self.site.snapshots.data_dir;
        let segments = store::inspect(self.site.readers.storage.as_ref(), &data_dir.log)?.segments;
        let log_bytes = segments.iter().map(|segment| segment.length).sum();
        let freed = if data_dir.in_memory { 0 } else { log_bytes };
        Ok(snapshot_bytes.saturating_add(snapshot_bytes.saturating_sub(freed)))
    }

    /// After the last part, the site needs a restart.
    pub(super) fn add_part(&mut self, source: &str, total_bytes: u64, part: &[u8]) -> Result<()> {
        if self.bytes.is_empty() {
            self.check_space(self.space_for(total_bytes)?).context("its snapshot does not fit")?;
        }
        let tenths = |bytes: &[u8]| bytes.len() as u64 * 10 / total_bytes.max(1);
        let before = tenths(&self.bytes);
        self.bytes.extend_from_slice(part);
        if tenths(&self.bytes) > before {
            info!("a snapshot of {source}: {} %", tenths(&self.bytes) * 10);
        }
        if (self.bytes.len() as u64) < total_bytes {
            return Ok(());
        }
        // The lock keeps a promotion out, whose log the next start would replace with this snapshot.
        let mut inbox = self.site.flags().inbox.lock();
        ensure!(!inbox.is_closed, "this node no longer follows");
        let storage = self.site.readers.storage.as_ref();
        let is_newer =
            received_snapshot::save(storage, &self.site.data, &self.bytes, inbox.end.index + 2)?;
        ensure!(is_newer, "its snapshot is older than this standby's log");
        inbox.is_closed = true;
        self.site.has_new_snapshot.store(true, Ordering::Release);
        Ok(())
    }
}

impl Drop for SnapshotFetch<'_> {
    fn drop(&mut self) {
        let pause = &mut self.site.progress.lock().fetch_pause;
        pause.begin();
    }
}
