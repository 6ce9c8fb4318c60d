//! Replaces the logs of a data folder on which no node is running.

use std::path::Path;

use anyhow::{Result, ensure};
use bus::{DataDir, NodeFile};
use engine::Engine;
use store::segment::{Identity, LogKind, SEGMENT_BYTES};
use store::{Disk, Durable, DurableFacts, Lock, SnapshotFacts, Snapshots};
use tracing::info;

use crate::copy::{CopyRange, TERM, copy_as, create_log};
use crate::offline::Folder;
use crate::snapshot::files::state;
use crate::swap::{BEFORE_REPAIR_NAME, StagingFolder, Swap};

/// Makes a folder that is in no cluster, such as a restored backup, the folder of this node. Every frame is
/// tied to the node's number, so the logs are rewritten.
pub fn renumber(data: &Path, node: u32) -> Result<()> {
    if !NodeFile::exists(data) {
        return Ok(());
    }
    let _lock = Lock::acquire_soon(data)?;
    Swap::RENUMBER.run(data, |new| {
        let file = NodeFile::read(&Disk, data)?;
        if file.in_cluster || file.identity.node == node {
            return Ok(());
        }
        info!("the logs of node {} are rewritten for node {node}", file.identity.node);
        let part = CopyRange { has_key: false, ..CopyRange::up_to(u64::MAX) };
        let identity = Identity { node, ..file.identity };
        copy_as(&Folder::open(data)?, data, part, new, identity, |_| Ok(())).map(drop)
    })
}

/// Starts empty logs after a snapshot that `make` derives from the folder, which then is in no cluster.
/// The old parts move to [`BEFORE_REPAIR_NAME`]. `add_views` may add files to the new data folder that it
/// is given.
pub fn restart_from_snapshot(
    data: &Path,
    make: impl FnOnce(&Folder) -> Result<(SnapshotFacts, Engine)>,
    add_views: impl FnOnce(&Path, &SnapshotFacts, &Engine) -> Result<()>,
) -> Result<()> {
    let _lock = Lock::acquire_soon(data)?;
    Swap::REPAIR.run(data, |new| {
        let old = data.join(BEFORE_REPAIR_NAME);
        let folder = Folder::open(data)?;
        let (facts, engine) = make(&folder)?;
        ensure!(
            !old.exists(),
            "{} is left from an earlier repair: move it away first",
            old.display()
        );
        let (schema, state_hash, stamp) =
            (engine.state_schema(), engine.state_hash(), engine.now().0);
        let facts = SnapshotFacts { schema, state_hash, stamp, term: TERM, ..facts };
        let staging = StagingFolder::begin(new)?;
        let file = NodeFile { memory_log: None, in_cluster: false, ..folder.node.clone() };
        fill(&staging.0, &file, &facts, &engine)?;
        add_views(&staging.0, &facts, &engine)?;
        staging.finish(new)
    })
}

fn fill(into: &Path, file: &NodeFile, facts: &SnapshotFacts, engine: &Engine) -> Result<()> {
    let (data_dir, identity) = (DataDir::of(into, file), file.identity);
    for (kind, start) in
        [(LogKind::Commands, facts.commands_tail()), (LogKind::Events, facts.events_tail())]
    {
        create_log(&data_dir.log, (kind, identity), SEGMENT_BYTES, start)?.sync()?;
    }
    Snapshots::open(Disk::shared(), &data_dir.snapshots, identity)?.write(facts, &state(engine))?;
    let durable = DurableFacts::at(identity, &facts.commands_tail(), &facts.events_tail());
    Durable::create(&Disk, &data_dir.durable, &durable)?;
    file.write(&Disk, into)
}
