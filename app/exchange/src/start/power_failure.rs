//! Keeps a single node from giving out an id twice, after a power failure has taken the end of its log.
//!
//! `DIR/unsynced` exists while clients may see ids that are not on disk. It names the machine's boot. A start that
//! finds it after a reboot makes all ids skip ahead.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};
use config::Durability;
use node::venue::VenueState;
use node::{Node, NodeHandle};
use protocol::command::{AccountName, SkipAllIds};
use protocol::rules::RULES_ID_SKIPS;
use protocol::{Command, Envelope, Stamp};
use store::{Disk, Replacement, Storage};
use tracing::warn;

use crate::demo;
use crate::start::Startup;

const FILE_NAME: &str = "unsynced";

/// Follows the id of the boot if only a simulated market can be lost.
const SYNC_MARK: &str = " sync";

fn this_boot() -> String {
    format!("{:032x}", platform::boot_id())
}

/// Adds a skip of all ids to the set-up, if the last run may have lost some. `has_new_memory`: its shared memory is gone.
pub(crate) fn skip_lost_ids(
    data: &Path,
    has_new_memory: bool,
    node: &mut Node,
    set_up: &mut Vec<Command>,
) {
    let Ok(last_run) = fs::read_to_string(data.join(FILE_NAME)) else { return };
    if !has_new_memory && last_run.starts_with(&this_boot()) {
        return;
    }
    warn!(
        "the machine or container has restarted without a clean stop of the exchange, and may have lost what was not on disk: \
         all ids skip ahead, so that none is used twice"
    );
    let complete_until =
        if last_run.contains(SYNC_MARK) { Stamp::NEVER } else { node.apply.engine().now() };
    let skip = Command::from(SkipAllIds { envelope: Envelope::INTERNAL, complete_until });
    let can_skip_first = node.apply.engine().rules() >= RULES_ID_SKIPS;
    if defines_instruments(set_up) || !can_skip_first {
        set_up.push(skip.clone());
    }
    if can_skip_first {
        node.ingest.hold_time_until_skip();
        set_up.insert(0, skip);
    }
}

/// An instrument that was lost begins its ids anew, so another skip must follow its definition.
pub(crate) fn defines_instruments(commands: &[Command]) -> bool {
    commands
        .iter()
        .any(|command| matches!(command, Command::DefineInstrument(_) | Command::DefineContract(_)))
}

/// The accounts of the simulated market. It is empty if the exchange has none, also after the set-up.
pub(crate) fn simulated_accounts(
    start: &Startup<'_>,
    state: &VenueState,
    set_up: &[Command],
) -> Vec<AccountName> {
    let has_bots = start.args.demo && !start.args.no_bots;
    let bots = demo::USERS.into_iter().filter(|(_, is_bot)| *is_bot && has_bots);
    let mut names = Vec::from_iter(bots.map(|(name, _)| name));
    let begins_mirror = set_up.iter().any(|command| matches!(command, Command::SetMirror(_)));
    if begins_mirror || !state.mirrors.is_empty() {
        names.push(pnl::MIRROR_ACCOUNT);
    }
    names.into_iter().flat_map(AccountName::new).collect()
}

/// Call it after the set-up, and before any client or market can send a command.
pub(crate) fn begin_run(start: &Startup<'_>, node: &NodeHandle, simulated: Vec<AccountName>) {
    let data = start.data();
    let durability = start.config.local.durability;
    if durability == Durability::Sync && simulated.is_empty() {
        return end_run(data);
    }
    match write(&Disk, data, durability) {
        Ok(()) => node.set_simulated_accounts(simulated),
        // A full disk must not prevent the start, at which orders can be canceled.
        Err(error) => warn!("{error:#}"),
    }
}

/// Call it when everything that clients have seen is on disk.
pub(crate) fn end_run(data: &Path) {
    let path = data.join(FILE_NAME);
    match fs::remove_file(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            warn!("cannot remove {}: {error}", path.display());
        }
        _ => {}
    }
}

fn write(storage: &dyn Storage, data: &Path, durability: Durability) -> Result<()> {
    let path = data.join(FILE_NAME);
    let mark = if durability == Durability::Sync { SYNC_MARK } else { "" };
    let written =
        Replacement::of(&path).public().write(storage, format!("{}{mark}\n", this_boot()));
    written.with_context(|| format!("cannot write {}", path.display()))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_boot() {
        let data = Path::new("/data");
        store::sim::check_replacement(&data.join(FILE_NAME), |disk| {
            write(disk, data, Durability::Sync)
        });
    }
}
