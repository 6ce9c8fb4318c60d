//! Detects that the data folder or the log of a running node was deleted, moved or replaced. Writes to its open files
//! would go on succeeding, and the next start would not find them.

use std::fs;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::Ordering;

use bus::NODE_NAME;
use store::durable::DURABLE_NAME;
use store::{LogKind, segment};
use tracing::{error, info};

use super::stage::{MISSING, Requests};
use crate::shared::Shared;

pub(super) struct FolderWatch {
    /// Files that a running node never replaces, with their inodes.
    files: Vec<(PathBuf, Option<u64>)>,
    /// The number of checks in a row that have found something missing.
    failed_checks: u64,
}

impl FolderWatch {
    pub(super) fn new(shared: &Shared) -> FolderWatch {
        let files = shared
            .data
            .iter()
            .flat_map(|data| [data.join(NODE_NAME), shared.data_dir.durable.join(DURABLE_NAME)]);
        FolderWatch { files: files.map(|it| (it.clone(), inode(&it))).collect(), failed_checks: 0 }
    }

    /// Makes the node reject all requests while something is missing.
    pub(super) fn check(&mut self, shared: &Shared, requests: &Requests) {
        let file = self.files.iter().find(|(path, known)| inode(path) != *known).map(|it| &it.0);
        let missing = file.or_else(|| lacks_segments(shared).then_some(&shared.data_dir.log));
        shared.flags.is_data_missing.store(missing.is_some(), Ordering::Relaxed);
        let Some(path) = missing else {
            if std::mem::take(&mut self.failed_checks) > 0 {
                requests.disk.fetch_and(!MISSING, Ordering::Relaxed);
                info!("the data is back");
            }
            return;
        };
        requests.disk.fetch_or(MISSING, Ordering::Relaxed);
        self.failed_checks += 1;
        match self.failed_checks {
            1 => error!(
                "{} was deleted or moved: requests get -1008, and /readyz says what to do",
                path.display()
            ),
            // The requests in flight are done by now. A log in memory begins again at this snapshot.
            2 if file.is_none() && shared.data_dir.in_memory => {
                shared.flags.needs_live_snapshot.store(true, Ordering::Relaxed)
            }
            _ => {}
        }
    }
}

fn inode(path: &Path) -> Option<u64> {
    fs::metadata(path).ok().map(|it| it.ino())
}

fn lacks_segments(shared: &Shared) -> bool {
    let log = &shared.data_dir.log;
    // Listing also fails without file descriptors.
    segment::list(shared.storage.as_ref(), log, LogKind::Commands)
        .map_or_else(|_| !log.exists(), |it| it.is_empty())
}
