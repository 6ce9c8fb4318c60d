//! `DIR/fetched`: a snapshot that a cluster member or a standby has received, because its log was too far behind.
//!
//! ```text
//!   0                  512              1024
//!   | log/promises     | log/durable    | a snapshot file      of the other node, in their own formats
//! ```
//! With history, these bytes follow "OUTCRYFH", a length (u64), and the file of `DIR/views` that belongs to the
//! snapshot. The history files that it names come last, each as its entry and its bytes after the header.
//!
//! The file is written atomically, and is removed once the node has started from it. An interrupted start
//! begins again with it.

use std::io;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use bus::{DataDir, SavedViews, ViewParts};
use engine::Engine;
use history_files::{FileEntry, SavedFiles};
use protocol::{COMMAND_SCHEMA, EVENT_SCHEMA};
use store::facts_file::{self, FACTS_LENGTH};
use store::segment::{self, LogKind};
use store::writer::{Backing, LogOptions, Spares};
use store::{
    ClusterFacts, Durable, DurableFacts, HardStateFacts, HardStateFile, Replacement, SnapshotFacts,
    Snapshots, Storage, Writer, snapshot,
};

use tracing::warn;

use crate::options::NodeOptions;
use crate::shared::Shared;

const NAME: &str = "fetched";

const WITH_HISTORY: &[u8; 8] = b"OUTCRYFH";

/// The bytes to send to another node: the newest valid snapshot, and the cluster's membership. Empty if
/// there is no snapshot.
pub(crate) fn export(storage: &Arc<dyn Storage>, data_dir: &DataDir) -> Result<Vec<u8>> {
    Ok(export_snapshot(storage, data_dir, u64::MAX, |_| true)?.unwrap_or_default())
}

/// As [`export`], with the history of orders, trades and candles. `None` if no snapshot that reaches
/// `first_index` has its history yet.
pub(crate) fn export_with_history(
    storage: &Arc<dyn Storage>,
    data_dir: &DataDir,
    first_index: u64,
) -> Result<Option<Vec<u8>>> {
    let identity = Durable::peek(storage.as_ref(), &data_dir.durable)?.identity;
    let views = Snapshots::open(Arc::clone(storage), &data_dir.views, identity)?;
    let newest = views.newest_good(u64::MAX, |facts| facts.index + 1 >= first_index)?;
    let Some((facts, history)) = newest.good else { return Ok(None) };
    let is_same =
        |it: &SnapshotFacts| (it.sequence, it.events_hash) == (facts.sequence, facts.events_hash);
    Ok(export_snapshot(storage, data_dir, facts.sequence, is_same)?.map(|rest| {
        let files = SavedViews::new(&data_dir.views, (facts, history.clone())).open_files();
        files.problems.iter().for_each(|problem| warn!("not sent: {problem}"));
        let history = snapshot::to_bytes(&facts, &history);
        let length = (history.len() as u64).to_le_bytes();
        let entries =
            Vec::from_iter(files.contents().map(|(entry, _)| FileEntry::encode_all(&[entry])));
        let mut parts = vec![&WITH_HISTORY[..], &length, &history, &rest];
        for (entry, (_, body)) in entries.iter().zip(files.contents()) {
            parts.extend([entry, body]);
        }
        parts.concat()
    }))
}

fn export_snapshot(
    storage: &Arc<dyn Storage>,
    data_dir: &DataDir,
    last: u64,
    wanted: impl Fn(&SnapshotFacts) -> bool,
) -> Result<Option<Vec<u8>>> {
    let durable = Durable::peek(storage.as_ref(), &data_dir.durable)?;
    let hard_state = match durable.cluster {
        Some(_) => HardStateFile::peek(storage.as_ref(), &data_dir.durable)?,
        None => HardStateFacts { identity: durable.identity, ..HardStateFacts::default() },
    };
    let snapshots = Snapshots::open(Arc::clone(storage), &data_dir.snapshots, hard_state.identity)?;
    Ok(snapshots.newest_good(last, wanted)?.good.map(|(facts, state)| {
        let slots = [facts_file::to_bytes(&hard_state), facts_file::to_bytes(&durable)].concat();
        [slots, snapshot::to_bytes(&facts, &state)].concat()
    }))
}

/// Splits the history off, if there is one.
fn split_history(bytes: &[u8]) -> Option<(&[u8], &[u8])> {
    let (length, rest) = bytes.strip_prefix(WITH_HISTORY)?.split_first_chunk()?;
    rest.split_at_checked(usize::try_from(u64::from_le_bytes(*length)).ok()?)
}

/// The parsed content of the file.
struct ReceivedSnapshot<'a> {
    hard_state: HardStateFacts,
    members: ClusterFacts,
    facts: SnapshotFacts,
    state: &'a [u8],
    history: Option<(SnapshotFacts, &'a [u8])>,
    history_files: Vec<(FileEntry, &'a [u8])>,
}

impl<'a> ReceivedSnapshot<'a> {
    /// `path` names the file in error messages.
    fn read(bytes: &'a [u8], path: &Path) -> Result<ReceivedSnapshot<'a>> {
        let (history, bytes) = match split_history(bytes) {
            Some((history, rest)) => (Some(snapshot::from_bytes(history, path)?), rest),
            None => (None, bytes),
        };
        let slots = bytes.split_first_chunk::<FACTS_LENGTH>().and_then(|(hard_state, rest)| {
            let (durable, rest) = rest.split_first_chunk::<FACTS_LENGTH>()?;
            Some((
                facts_file::from_bytes(hard_state)?,
                facts_file::from_bytes::<DurableFacts>(durable)?,
                rest,
            ))
        });
        let (hard_state, durable, rest) = slots.with_context(|| {
            format!("{} at offset 0: it is damaged, or of a newer version", path.display())
        })?;
        let (facts, state) = snapshot::from_bytes(rest, path)?;
        let files = rest.get(snapshot::SNAPSHOT_HEADER_LENGTH + state.len()..).unwrap_or_default();
        let history_files = FileEntry::split_files(files)
            .with_context(|| format!("{}: a history file in it is damaged", path.display()))?;
        ensure!(
            Engine::reads_state(facts.schema) && facts.rules_version <= engine::RULES_VERSION,
            "the other nodes run a newer version: start this one with theirs"
        );
        Ok(ReceivedSnapshot {
            hard_state,
            members: durable.cluster.unwrap_or_default(),
            facts,
            state,
            history,
            history_files,
        })
    }
}

/// The position from which the command log continues an exported snapshot.
pub(crate) fn commands_position(bytes: &[u8]) -> Result<u64> {
    Ok(ReceivedSnapshot::read(bytes, Path::new(NAME))?.facts.commands_position)
}

/// Whether the sender has left out history files, because they are damaged there.
pub(crate) fn lacks_history_files(bytes: &[u8]) -> bool {
    let Ok(received) = ReceivedSnapshot::read(bytes, Path::new(NAME)) else { return false };
    let Some((facts, views)) = received.history else { return false };
    ViewParts::of(facts.schema, views).history_files().len() > received.history_files.len()
}

/// Saves a received snapshot for the next start. Fails if it is damaged. Returns false if it is too old for
/// a log that begins at `first_index`.
pub(crate) fn save(
    storage: &dyn Storage,
    data: &Path,
    bytes: &[u8],
    first_index: u64,
) -> Result<bool> {
    let path = data.join(NAME);
    if ReceivedSnapshot::read(bytes, &path)?.facts.index + 1 < first_index {
        return Ok(false);
    }
    storage.create_directory(data)?;
    let written = Replacement::of(&path).write(storage, bytes);
    written.with_context(|| format!("cannot write {}", path.display()))?;
    Ok(true)
}

/// Whether [`save`] has failed for lack of space.
pub(crate) fn is_disk_full(error: &anyhow::Error) -> bool {
    let kind = error.downcast_ref().map(io::Error::kind);
    matches!(kind, Some(io::ErrorKind::StorageFull | io::ErrorKind::QuotaExceeded))
}

fn path_in(storage: &dyn Storage, data: &Path) -> Result<Option<PathBuf>> {
    let is_there = storage.list(data)?.iter().any(|name| name == NAME);
    Ok(is_there.then(|| data.join(NAME)))
}

/// If there is a received snapshot, resets the folder so that its logs begin after it. This is idempotent,
/// and is repeated at each start until [`remove`] is called.
pub(crate) fn install(shared: &Shared, options: &NodeOptions) -> Result<()> {
    let (storage, data_dir) = (&shared.storage, &shared.data_dir);
    let Some(path) = path_in(storage.as_ref(), &options.data)? else { return Ok(()) };
    let file = storage.open(&path, false)?;
    let mut bytes = vec![0; usize::try_from(file.length()?)?];
    file.read_at(&mut bytes, 0)?;
    let ReceivedSnapshot { hard_state, members, facts, state, history, history_files } =
        ReceivedSnapshot::read(&bytes, &path)?;
    ensure!(
        facts.identity.cluster == shared.identity.cluster,
        "{} is of another cluster: remove it",
        path.display()
    );
    let in_cluster = options.cluster_config.is_some();
    let term = if in_cluster { facts.term } else { crate::copy::TERM };
    let facts = SnapshotFacts { term, ..facts };
    storage.create_directory(&data_dir.log)?;
    for kind in [LogKind::Commands, LogKind::Events] {
        // Newest first, so that a crash in between leaves a valid log.
        for number in segment::list(storage.as_ref(), &data_dir.log, kind)?.into_iter().rev() {
            storage.unlink(&segment::path(&data_dir.log, kind, number))?;
        }
    }
    let snapshots = shared.snapshots_in(&data_dir.snapshots)?;
    snapshots.write(&SnapshotFacts { identity: shared.identity, ..facts }, state)?;
    if let Some((facts, history)) = history {
        let views = shared.snapshots_in(&data_dir.views)?;
        // The old snapshots are of no use without their log, and their history files may be replaced.
        views.remove(&views.list()?)?;
        if !history_files.is_empty() {
            let log_id = shared.identity.cluster;
            SavedFiles::write_copies(storage.as_ref(), &data_dir.views, log_id, history_files)?;
        }
        views.write(&SnapshotFacts { identity: shared.identity, term, ..facts }, history)?;
    }
    if in_cluster {
        adopt_history(shared, &hard_state)?;
    }
    begin_logs(shared, options, &facts)?;
    let committed = ClusterFacts {
        committed_index: facts.index,
        committed_position: facts.commands_position,
        ..members
    };
    let durable = DurableFacts {
        cluster: in_cluster.then_some(committed),
        ..DurableFacts::at(shared.identity, &facts.commands_tail(), &facts.events_tail())
    };
    Ok(Durable::open_or_create(storage.as_ref(), &data_dir.durable, &durable)?.store(&durable)?)
}

/// Adopts the other node's history. A node of another history rejoins under a new member id.
fn adopt_history(shared: &Shared, theirs: &HardStateFacts) -> Result<()> {
    let (storage, directory) = (shared.storage.as_ref(), &shared.data_dir.durable);
    let fresh = HardStateFacts { identity: shared.identity, ..HardStateFacts::default() };
    let mut hard_state = HardStateFile::open_or_create(storage, directory, &fresh)?;
    // The snapshot ends after this node's log, so it has every committed frame that the node has acknowledged. The
    // node therefore keeps its vote, which the majority may need.
    if hard_state.facts().history == theirs.history {
        return Ok(());
    }
    let facts = HardStateFacts {
        boot_id: 0,
        is_durable: false,
        history: theirs.history,
        founder: theirs.founder,
        founded_index: theirs.founded_index,
        former_history: theirs.former_history,
        is_beginning: false,
        ..*hard_state.facts()
    };
    Ok(hard_state.store(&facts)?)
}

/// Creates both logs, empty, at the end of the snapshot.
fn begin_logs(shared: &Shared, options: &NodeOptions, facts: &SnapshotFacts) -> Result<()> {
    for (kind, schema, start) in [
        (LogKind::Commands, COMMAND_SCHEMA, facts.commands_tail()),
        (LogKind::Events, EVENT_SCHEMA, facts.events_tail()),
    ] {
        let mut log = LogOptions::new(kind, shared.identity, schema);
        log.segment_bytes = options.segment_bytes;
        log.backing = if shared.data_dir.in_memory { Backing::Mapped } else { Backing::File };
        log.spares = Spares::Inline;
        log.start = start;
        Writer::open(Arc::clone(&shared.storage), &shared.data_dir.log, log)?;
    }
    Ok(())
}

/// Removes the file once the node has started from it.
pub(crate) fn remove(storage: &dyn Storage, data: &Path) -> Result<()> {
    if let Some(path) = path_in(storage, data)? {
        storage.unlink(&path)?;
        storage.sync_directory(data)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_power_cut_leaves_the_old_or_the_new_snapshot() {
        let data = Path::new("/data");
        let facts =
            SnapshotFacts { schema: Engine::new().state_schema(), ..SnapshotFacts::default() };
        let mut bytes = facts_file::to_bytes(&HardStateFacts::default()).to_vec();
        bytes.extend(facts_file::to_bytes(&DurableFacts::default()));
        bytes.extend(snapshot::to_bytes(&facts, &[7; 100]));
        store::sim::check_replacement(&data.join(NAME), |disk| save(disk, data, &bytes, 0));
    }
}
