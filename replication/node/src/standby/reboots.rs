//! Whether a reboot may have taken acknowledged commands from a log. The list of losses must then say that it may be
//! incomplete.
//!
//! A start after such a reboot leaves `DIR/rebooted`, because nothing else shows it afterwards. The file has the time of
//! that start, in nanoseconds since 1970.

use std::fs;
use std::io::{self, ErrorKind};
use std::path::Path;

use anyhow::{Context, Result};
use bus::runtime_folder;
use protocol::Stamp;
use store::{Durable, Replacement, Storage};

use crate::offline::Folder;

pub(super) const NAME: &str = "rebooted";

pub(crate) fn record(storage: &dyn Storage, data: &Path, now: Stamp) -> io::Result<()> {
    Replacement::of(&data.join(NAME)).public().write(storage, format!("{}\n", now.0))
}

/// Whether the node has started after such a reboot since this time.
pub(super) fn is_recorded_since(data: &Path, since: Stamp) -> Result<bool> {
    let path = data.join(NAME);
    match fs::read_to_string(&path) {
        Err(error) if error.kind() == ErrorKind::NotFound => Ok(false),
        read => {
            let text = read.with_context(|| format!("cannot read {}", path.display()))?;
            Ok(text.trim().parse().ok().is_none_or(|time| Stamp(time) >= since))
        }
    }
}

/// Whether there may have been such a reboot since the node last ran. It must be stopped.
pub(super) fn may_have_cut_log(data: &Path, folder: &Folder) -> Result<bool> {
    Ok(!has_stopped_cleanly(folder)? && !has_kept_its_memory(data, folder)?)
}

/// A clean stop ends with a snapshot of the last command.
fn has_stopped_cleanly(folder: &Folder) -> Result<bool> {
    let last = folder.last_tail(store::LogKind::Commands)?.sequence;
    Ok(folder.snapshots.list()?.last() == Some(&last))
}

/// A killed node leaves its runtime folder behind. A reboot removes that, unless it is in the data folder.
fn has_kept_its_memory(data: &Path, folder: &Folder) -> Result<bool> {
    let Some(runtime) = runtime_folder(data, &folder.node) else { return Ok(false) };
    let facts = Durable::peek(folder.storage.as_ref(), &folder.data_dir.durable)?;
    Ok(!runtime.starts_with(data) || facts.boot_id == platform::boot_id())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_time() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(NAME), |disk| record(disk, data, Stamp(7)));
    }
}
