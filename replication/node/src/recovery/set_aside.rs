//! Moves damaged logs that need not prevent a start into a folder of their own, for diagnosis. These are the
//! event log, which can be regenerated from the commands, and truncated logs in memory, which carry no
//! guarantee of durability.

use std::path::{Path, PathBuf};

use anyhow::{Result, anyhow};
use store::segment::{self, LogKind};
use store::{Durable, DurableFacts, Error};

use crate::shared::Shared;

/// The file that the error reports as damaged or incomplete.
fn damaged(error: &anyhow::Error) -> Option<&Path> {
    error.chain().find_map(|cause| match cause.downcast_ref()? {
        Error::Corrupt { file, .. }
        | Error::Truncated { file, .. }
        | Error::MissingSegment { file, .. } => Some(file.as_path()),
        _ => None,
    })
}

/// Is it the event log that is damaged?
pub fn is_event_log_damage(error: &anyhow::Error) -> bool {
    damaged(error).is_some_and(|file| LogKind::Events.is_segment_file(file))
}

/// The store's errors advise a restore. A restored node would vote with a log that lacks what it has acknowledged.
pub fn with_advice_for_cluster(error: anyhow::Error) -> anyhow::Error {
    let damage = error.chain().find_map(|cause| match cause.downcast_ref()? {
        Error::Corrupt { file, offset, what } => {
            Some(format!("{} is corrupt at offset {offset}: {what}", file.display()))
        }
        Error::Truncated { file, length, expected } => Some(format!(
            "{} ends at offset {length} but should have {expected} bytes",
            file.display()
        )),
        Error::MissingSegment { file, what, .. } => {
            Some(format!("{} is missing: {what}", file.display()))
        }
        _ => None,
    });
    let Some(damage) = damage else { return error };
    anyhow!(
        "{damage}; replace this node: while the other nodes run, delete everything in its data folder except \
         secret.key, and start it (see `outcry docs operate/cluster`)"
    )
}

/// Was a segment of the command log cut short?
pub(crate) fn is_truncated_command_log(error: &anyhow::Error) -> bool {
    let is_truncated =
        error.chain().any(|it| matches!(it.downcast_ref(), Some(Error::Truncated { .. })));
    is_truncated && damaged(error).is_some_and(|file| LogKind::Commands.is_segment_file(file))
}

/// Moves these logs away, and returns their new folder.
pub(crate) fn move_away(shared: &Shared, kinds: &[LogKind]) -> Result<PathBuf> {
    let (storage, data_dir) = (shared.storage.as_ref(), &shared.data_dir);
    let names = storage.list(&data_dir.log)?;
    let is_free = |name: &String| !names.contains(name);
    let name = (1..).map(|number| format!("damaged-{number}")).find(is_free).unwrap_or_default();
    let folder = data_dir.log.join(name);
    storage.create_directory(&folder)?;
    if Durable::exists(storage, &data_dir.durable)? {
        let mut durable = Durable::open(storage, &data_dir.durable, shared.identity)?;
        // This comes first: otherwise a start would report the moved segments as missing.
        let facts = DurableFacts { events_position: 0, ..*durable.facts() };
        durable.store(&facts)?;
    }
    for &kind in kinds {
        // Newest first, so that a crash in between leaves a valid log.
        for number in segment::list(storage, &data_dir.log, kind)?.into_iter().rev() {
            let from = segment::path(&data_dir.log, kind, number);
            storage.rename(&from, &segment::path(&folder, kind, number))?;
        }
    }
    storage.sync_directory(&folder)?;
    storage.sync_directory(&data_dir.log)?;
    Ok(folder)
}
