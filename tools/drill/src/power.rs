//! A power failure of all of the drill's own nodes. The kernel says what they had not on disk.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow};
use platform::unsynced::{self, Writes};
use store::segment::LogKind;

use crate::cluster::{InterruptCheck, ManagedCluster, NodeAction};
use crate::scratch;

/// What every report says about this fault.
pub(crate) const LIMITS: &str = "All nodes stop at once, and lose their shared memory and the pages that the kernel \
    has not written. It cannot see a disk's own cache, a torn sector, or file names and sizes that are not on disk. \
    A page that was on disk before keeps its newest bytes, and a sync that has begun completes. The outage does not \
    include a boot.";

/// With this many new pages, a log has whole commands that are not on disk.
const NEW_PAGES_MIN: usize = 3;
/// A log that is synced before each response may never have that many.
const WAIT_MAX_WITH_SYNC: Duration = Duration::from_millis(600);
const WAIT_MAX: Duration = Duration::from_secs(3);
const POLL_INTERVAL: Duration = Duration::from_millis(8);

/// Fails with the reason if this machine cannot simulate a power failure.
pub fn check_possible() -> Result<()> {
    let folder = scratch::temporary_folder()?;
    unsynced::probe(folder.path()).map_err(|error| {
        anyhow!("{error}; it needs Linux 6.5, and TMPDIR on a file system such as ext4 or XFS")
    })
}

/// Waits a moment for every command log to be ahead of its disk, and then stops the nodes. A failure just after a sync
/// would prove little. A low load does not fill a page between two syncs, so `send_orders` adds some.
pub(crate) fn wait_for_unsynced_commands(
    nodes: &mut dyn ManagedCluster,
    is_synced: bool,
    send_orders: impl Fn(),
    interrupt_check: InterruptCheck<'_>,
) -> Result<()> {
    let mut newest_segments = Vec::new();
    for node in 1..=nodes.client().count() {
        let files = files_below(&nodes.folder(node)?);
        let newest = files.into_iter().filter(|path| is_segment(path, LogKind::Commands)).max();
        newest_segments.extend(newest.and_then(|path| File::open(path).ok()));
    }
    let is_ahead = |file: &File| unsynced::new_pages(file).is_ok_and(|new| new >= NEW_PAGES_MIN);
    let began = Instant::now();
    let wait_max = if is_synced { WAIT_MAX_WITH_SYNC } else { WAIT_MAX };
    while began.elapsed() < wait_max {
        if newest_segments.iter().all(is_ahead) {
            act_on_all(nodes, NodeAction::Pause, interrupt_check)?;
            // A node may have begun a sync meanwhile.
            if newest_segments.iter().all(is_ahead) {
                break;
            }
            act_on_all(nodes, NodeAction::Resume, interrupt_check)?;
        }
        send_orders();
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}

/// Cuts the power of all nodes, and returns when they serve again.
pub(crate) fn cut(
    nodes: &mut dyn ManagedCluster,
    interrupt_check: InterruptCheck<'_>,
) -> Result<()> {
    let all = Vec::from_iter(1..=nodes.client().count());
    // A kill takes time, in which the other nodes would go on and sync.
    act_on_all(nodes, NodeAction::Pause, interrupt_check)?;
    act_on_all(nodes, NodeAction::Kill, interrupt_check)?;
    let mut files = Vec::new();
    for node in &all {
        files.extend(files_below(&nodes.folder(*node)?));
    }
    discard_unsynced(&files)?;
    act_on_all(nodes, NodeAction::Reboot, interrupt_check)?;
    act_on_all(nodes, NodeAction::ChangeBootId, interrupt_check)?;
    nodes.start_together(&all, interrupt_check)
}

fn act_on_all(
    nodes: &mut dyn ManagedCluster,
    action: NodeAction,
    interrupt_check: InterruptCheck<'_>,
) -> Result<()> {
    (1..=nodes.client().count()).try_for_each(|node| nodes.act(node, action, interrupt_check))
}

/// Leaves in these files only what a power failure would.
pub fn discard_unsynced(files: &[PathBuf]) -> Result<()> {
    let mut changed = Vec::new();
    for path in files {
        let is_log = is_segment(path, LogKind::Commands) || is_segment(path, LogKind::Events);
        let writes = if is_log { Writes::Appended } else { Writes::Anywhere };
        let failure = || format!("cannot discard the unwritten pages of {}", path.display());
        let file = File::options().read(true).write(true).open(path).with_context(failure)?;
        if unsynced::discard(&file, writes).with_context(failure)? {
            changed.push(file);
        }
    }
    // After a boot, all that is left is on disk. An earlier sync could have written pages of the other files.
    changed.iter().try_for_each(File::sync_all).context("cannot sync the nodes' files")
}

fn is_segment(path: &Path, kind: LogKind) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy();
    name.starts_with(kind.name()) && name.ends_with(".seg")
}

/// It follows no link, so it stays in the folder. A running node may delete files meanwhile.
pub fn files_below(folder: &Path) -> Vec<PathBuf> {
    let mut files = Vec::new();
    for entry in fs::read_dir(folder).into_iter().flatten().flatten() {
        match entry.file_type() {
            Ok(kind) if kind.is_dir() => files.extend(files_below(&entry.path())),
            Ok(kind) if kind.is_file() => files.push(entry.path()),
            _ => {}
        }
    }
    files
}
