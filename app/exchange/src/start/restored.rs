//! Keeps an exchange that continues a backup from giving out the ids of the orders and trades that came after it.
//!
//! A backup has the file `DIR/restored`, with the time of its last command. The first start skips ids, and removes it.
//! The skip grows with the backup's age, so that a second restore also passes the ids of the first one.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result};
use bus::{Slot, Waker};
use node::{Node, NodeFile, NodeOptions, venue};
use protocol::command::{SetRules, SkipAllIds};
use protocol::{Command, Envelope, Stamp};
use replication::SystemClock;
use store::{Disk, Replacement};
use tracing::{info, warn};

use super::power_failure::defines_instruments;

const FILE_NAME: &str = "restored";

/// The engine skips 10,000 further ids for each such unit of age, which is a million for each second.
const AGE_UNIT_NS: u64 = 10_000_000;

const RING_BYTES: usize = 1 << 16;

/// Marks a new copy of a data folder, whose commands are complete up to this time.
pub fn mark(copy: &Path, complete_until: Stamp) -> Result<()> {
    let path = copy.join(FILE_NAME);
    let written = Replacement::of(&path).public().write(&Disk, format!("{}\n", complete_until.0));
    written.with_context(|| format!("cannot write {}", path.display()))
}

/// Call it when the skip is in the log.
pub(crate) fn unmark(data: &Path) {
    let path = data.join(FILE_NAME);
    match fs::remove_file(&path) {
        Err(error) if error.kind() != ErrorKind::NotFound => {
            warn!("cannot remove {}: {error}", path.display());
        }
        _ => {}
    }
}

/// `None` unless the folder is marked.
pub(crate) fn skip_command(data: &Path) -> Option<Command> {
    let text = match fs::read_to_string(data.join(FILE_NAME)) {
        Err(error) if error.kind() == ErrorKind::NotFound => return None,
        // Ids must skip even if the time is lost.
        read => read.unwrap_or_default(),
    };
    let complete_until = Stamp(text.trim().parse().unwrap_or(0));
    let age = node_link::now().0.saturating_sub(complete_until.0) / AGE_UNIT_NS;
    // It wraps after 497 days, and then still differs from that of a recent restore.
    let envelope = Envelope { request: age as u32, ..Envelope::INTERNAL };
    Some(SkipAllIds { envelope, complete_until }.into())
}

/// Adds the skip to the set-up of a single node. Returns false if the folder needs none.
pub(crate) fn add_skips(data: &Path, node: &mut Node, set_up: &mut Vec<Command>) -> bool {
    let rules = node.apply.engine().rules();
    let has_commands = node.apply.engine().last_sequence().0 > 0;
    let Some(skip) = skip_command(data).filter(|_| has_commands) else { return false };
    info!("the exchange continues a backup: all ids skip ahead, so that none is used twice");
    if defines_instruments(set_up) {
        set_up.push(skip.clone());
    }
    set_up.insert(0, skip);
    if rules < engine::RULES_VERSION {
        let newest = SetRules { envelope: Envelope::INTERNAL, rules: engine::RULES_VERSION };
        set_up.insert(0, newest.into());
    }
    node.ingest.hold_time_until_skip();
    true
}

/// For `cluster begin`. A cluster's first tick could end an auction, so the folder skips its ids as a single node. It
/// stays marked, for the instruments that the cluster's first start defines.
pub fn skip_ids_before_cluster(options: &NodeOptions) -> Result<()> {
    let data = &options.data;
    if skip_command(data).is_none()
        || !NodeFile::exists(data)
        || NodeFile::read(&Disk, data)?.in_cluster
    {
        return Ok(());
    }
    // The saved views are older than the snapshots of this run, and need the log in between.
    let alone = NodeOptions {
        cluster_config: None,
        retention_bytes_max: 0,
        snapshots_kept: options.snapshots_kept + 2,
        ..options.clone()
    };
    let (mut node, recovered) = Node::open(&alone, Box::new(SystemClock::default()))?;
    let mut commands = Vec::new();
    if add_skips(data, &mut node, &mut commands) {
        let (mut slot, ring) =
            Slot::new(venue::SLOT, RING_BYTES, &node.readers(), Waker::default())?;
        slot.join_once();
        node.ingest.attach(ring);
        venue::set_up(slot, recovered.sequence, &commands, || node.poll().map(drop))?;
        node.drain()?;
    }
    node.close()
}
