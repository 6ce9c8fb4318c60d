//! `DIR/fetched`: a snapshot that a cluster member or a standby has received, because its log was too far behind.
//!
//! ```text
//!   0                  512              1024
//!   | log/promises     | log/durable    | a snapshot file      of the other node, in their own formats
//! ```
//! With history, these bytes follow "OUTCRYFH", a length (u64), and the file of `DIR/views` that belongs to the
//! snapshot. The history files that it names come last, each as its entry and its bytes after the header.
//!
//! The file gets its name when it is complete and checked, and is removed once the node has started from it. An
//! interrupted start begins again with it.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use bus::ViewParts;
use engine::Engine;
use history_files::ReceivedFile;
use protocol::{COMMAND_SCHEMA, EVENT_SCHEMA};
use store::facts_file::{self, FACTS_LENGTH};
use store::segment::{self, LogKind};
use store::snapshot::{Payload, SNAPSHOT_HEADER_LENGTH};
use store::writer::{Backing, LogOptions, Spares};
use store::{
    ClusterFacts, Durable, DurableFacts, HardStateFacts, HardStateFile, Replacement, SnapshotFacts,
    Storage, StorageFile, Writer, snapshot,
};
use tracing::info;

use crate::options::NodeOptions;
use crate::shared::Shared;

pub(super) const NAME: &str = "fetched";
pub(super) const WITH_HISTORY: &[u8; 8] = b"OUTCRYFH";
/// The magic number and the length before the views.
const HISTORY_PREFIX_BYTES: usize = 16;
/// An installation logs its progress after this many history files, which are about a gigabyte.
const FILES_PER_REPORT: usize = 64;

/// The parsed content of the file. Its snapshots are mapped, and the bodies of its history files are not read yet.
pub(super) struct ReceivedSnapshot<'a> {
    hard_state: HardStateFacts,
    members: ClusterFacts,
    pub(super) facts: SnapshotFacts,
    state: Payload,
    views: Option<(SnapshotFacts, Payload)>,
    pub(super) history_files: Vec<ReceivedFile<'a>>,
}

impl<'a> ReceivedSnapshot<'a> {
    /// `path` names the file in error messages.
    pub(super) fn read(file: &'a dyn StorageFile, path: &Path) -> Result<ReceivedSnapshot<'a>> {
        let damaged = |offset: u64| {
            format!("{} at offset {offset}: it is damaged, or of a newer version", path.display())
        };
        let mut prefix = [0; HISTORY_PREFIX_BYTES];
        file.read_at(&mut prefix, 0).with_context(|| damaged(0))?;
        let mut offset = 0;
        let mut views = None;
        if prefix.starts_with(WITH_HISTORY) {
            offset = HISTORY_PREFIX_BYTES as u64;
            views = Some(read_snapshot(file, &mut offset, path)?);
        }
        let (hard_state, durable) = read_slots(file, offset).with_context(|| damaged(offset))?;
        offset += 2 * FACTS_LENGTH as u64;
        let (facts, state) = read_snapshot(file, &mut offset, path)?;
        ensure!(
            Engine::reads_state(facts.schema) && facts.rules_version <= engine::RULES_VERSION,
            "the other nodes run a newer version: start this one with theirs"
        );
        let length = file.length()?;
        let mut history_files = Vec::new();
        while offset < length {
            let history_file = ReceivedFile::at(file, offset).with_context(|| damaged(offset))?;
            ensure!(history_file.end <= length, damaged(offset));
            offset = history_file.end;
            history_files.push(history_file);
        }
        let members = durable.cluster.unwrap_or_default();
        Ok(ReceivedSnapshot { hard_state, members, facts, state, views, history_files })
    }

    /// Whether the sender has left out history files, because they are damaged there.
    pub(super) fn lacks_history_files(&self) -> bool {
        let Some((facts, views)) = &self.views else { return false };
        ViewParts::of(facts.schema, views).history_files().len() > self.history_files.len()
    }
}

/// Reads the snapshot at `offset`, and moves that to its end.
fn read_snapshot(
    file: &dyn StorageFile,
    offset: &mut u64,
    path: &Path,
) -> Result<(SnapshotFacts, Payload)> {
    let (facts, payload) = snapshot::read_within(file, *offset, path)?;
    *offset += (SNAPSHOT_HEADER_LENGTH + payload.len()) as u64;
    Ok((facts, payload))
}

fn read_slots(file: &dyn StorageFile, offset: u64) -> Option<(HardStateFacts, DurableFacts)> {
    let mut slots = [[0; FACTS_LENGTH]; 2];
    file.read_at(slots.as_flattened_mut(), offset).ok()?;
    let [hard_state, durable] = &slots;
    Some((facts_file::from_bytes(hard_state)?, facts_file::from_bytes(durable)?))
}

fn path_in(storage: &dyn Storage, data: &Path) -> Result<Option<PathBuf>> {
    let is_there = storage.list(data)?.iter().any(|name| name == NAME);
    Ok(is_there.then(|| data.join(NAME)))
}

/// Removes what has arrived of a transfer that will not go on.
pub(crate) fn remove_unfinished(storage: &dyn Storage, data: &Path) {
    Replacement::of(&data.join(NAME)).remove_unfinished(storage);
}

/// If there is a received snapshot, resets the folder so that its logs begin after it. This is idempotent,
/// and is repeated at each start until [`remove`] is called.
pub(crate) fn install(shared: &Shared, options: &NodeOptions) -> Result<()> {
    let (storage, data_dir) = (&shared.storage, &shared.data_dir);
    if !options.is_simulated {
        remove_unfinished(storage.as_ref(), &options.data);
    }
    let Some(path) = path_in(storage.as_ref(), &options.data)? else { return Ok(()) };
    let file = storage.open(&path, false)?;
    let ReceivedSnapshot { hard_state, members, facts, state, views, history_files } =
        ReceivedSnapshot::read(file.as_ref(), &path)?;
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
    snapshots.write(&SnapshotFacts { identity: shared.identity, ..facts }, &state)?;
    if let Some((facts, views)) = views {
        let facts = SnapshotFacts { identity: shared.identity, term, ..facts };
        replace_views(shared, &facts, &views, &history_files)
            .with_context(|| format!("cannot install the history of {}", path.display()))?;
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

fn replace_views(
    shared: &Shared,
    facts: &SnapshotFacts,
    views: &[u8],
    history_files: &[ReceivedFile<'_>],
) -> Result<()> {
    let folder = &shared.data_dir.views;
    let snapshots = shared.snapshots_in(folder)?;
    // The old views are of no use without their log, and the new ones need their space.
    snapshots.remove(&snapshots.list()?)?;
    history_files::remove_unlisted(folder, &[], u64::MAX)?;
    for (index, file) in history_files.iter().enumerate() {
        if index % FILES_PER_REPORT == 0 {
            info!(
                "the snapshot's history is installed: file {} of {}",
                index + 1,
                history_files.len()
            );
        }
        file.install(shared.storage.as_ref(), folder, shared.identity.cluster)?;
    }
    Ok(snapshots.write(facts, views)?)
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
