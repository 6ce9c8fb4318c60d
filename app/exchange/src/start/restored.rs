//! Keeps an exchange that continues a backup from giving out the ids of the orders and trades that came after it.
//!
//! A backup has the file `DIR/restored`, with the time of its last command. The first start skips ids, and removes it.
//! The skip grows with the backup's age, so that a second restore also passes the ids of the first one.
//!
//! A fenced exchange refuses the skip. It keeps the file, and starts again when its fence is lifted.

use std::fs;
use std::io::ErrorKind;
use std::path::Path;

use anyhow::{Context, Result, ensure};
use bus::{Slot, Waker};
use node::{Node, NodeFile, NodeOptions, RunningNode, venue};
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

/// Call it after the set-up of a single node. Returns true if the folder stays marked, because its skip was refused.
pub(crate) fn unmark_unless_fenced(data: &Path, node: &RunningNode) -> bool {
    // Unlike the site's role, the cursors have a new fence before any event that follows it.
    if node.cursors().fence().is_some() {
        return data.join(FILE_NAME).exists();
    }
    unmark(data);
    false
}

/// Call it when the engine has accepted the skip.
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
    if node.apply.engine().epochs().fence.is_some() {
        info!("the backup is of a fenced exchange: all ids skip ahead when its fence is lifted");
    } else {
        info!("the exchange continues a backup: all ids skip ahead, so that none is used twice");
    }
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
    let is_fenced = node.apply.engine().epochs().fence.is_some();
    let mut commands = Vec::new();
    if !is_fenced && add_skips(data, &mut node, &mut commands) {
        let (mut slot, ring) =
            Slot::new(venue::SLOT, RING_BYTES, &node.readers(), Waker::default())?;
        slot.join_once();
        node.ingest.attach(ring);
        venue::set_up(slot, recovered.sequence, &commands, || node.poll().map(drop))?;
        node.drain()?;
    }
    node.close()?;
    ensure!(
        !is_fenced,
        "this backup is of a fenced exchange, whose ids cannot skip ahead. If the site that took over is lost for good, \
         serve this folder without the cluster settings, run `outcry standby promote --force`, stop it, and repeat \
         this command"
    );
    Ok(())
}
