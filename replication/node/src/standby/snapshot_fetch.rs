//! On the standby: one attempt to replace its log with a snapshot of the primary.

use std::sync::atomic::Ordering;

use anyhow::{Context, Result, ensure};
use store::segment::{LogKind, first_tail};
use tracing::warn;

use super::site::Site;
use crate::cluster::incoming_snapshot::{IncomingSnapshot, check_space, space_for};
use crate::copy::copy_commands;
use crate::offline::Folder;

pub(super) struct SnapshotFetch<'a> {
    site: &'a Site,
    /// Begun by the first part.
    incoming: Option<IncomingSnapshot<'a>>,
}

impl<'a> SnapshotFetch<'a> {
    pub(super) fn new(site: &'a Site) -> SnapshotFetch<'a> {
        SnapshotFetch { site, incoming: None }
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
        Ok(check_space(self.site.readers.storage.as_ref(), &self.site.data, bytes)?)
    }

    /// Stores a part. Returns the snapshot after the last one.
    pub(super) fn add_part(
        &mut self,
        source: &str,
        total_bytes: u64,
        part: &[u8],
    ) -> Result<Option<IncomingSnapshot<'a>>> {
        let incoming = match self.incoming.take() {
            Some(incoming) => incoming,
            None => self.begin(source, total_bytes)?,
        };
        self.incoming.insert(incoming).append(part)?;
        Ok(self.incoming.take_if(|incoming| incoming.is_complete()))
    }

    fn begin(&self, source: &str, total_bytes: u64) -> Result<IncomingSnapshot<'a>> {
        let site = self.site;
        let storage = site.readers.storage.as_ref();
        let needed_bytes = space_for(storage, &site.snapshots.data_dir, total_bytes)?;
        self.check_space(needed_bytes).context("its snapshot does not fit")?;
        IncomingSnapshot::begin(storage, &site.data, source.to_owned(), total_bytes)
    }

    /// Checks a complete snapshot, and keeps it. The site then needs a restart. `keep_alive` is called meanwhile.
    pub(super) fn finish(
        &self,
        snapshot: IncomingSnapshot<'_>,
        mut keep_alive: impl FnMut(),
    ) -> Result<()> {
        let contents = snapshot.check(|| {
            ensure!(!self.site.is_stopped(), "this node is stopping");
            keep_alive();
            Ok(())
        })?;
        // The lock keeps a promotion out, whose log the next start would replace with this snapshot.
        let mut inbox = self.site.flags().inbox.lock();
        ensure!(!inbox.is_closed, "this node no longer follows");
        ensure!(contents.index > inbox.end.index, "its snapshot is older than this standby's log");
        snapshot.save()?;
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
