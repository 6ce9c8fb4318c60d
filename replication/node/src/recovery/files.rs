//! Opens or creates a data folder at start-up.

use std::path::Path;
use std::sync::Arc;

use anyhow::{Context, Result, bail, ensure};
use bus::{NODE_NAME, NodeFile};
use replication::Durability;
use store::runtime::RuntimeOptions;
use store::segment::Identity;
use store::{Lock, Runtime, Storage, leftovers};
use tracing::warn;

use crate::options::NodeOptions;

/// An opened or newly created data folder.
pub(crate) struct OpenedFolder {
    pub(crate) file: NodeFile,
    pub(crate) runtime: Option<Arc<Runtime>>,
    pub(crate) is_new: bool,
    /// Held on a log in shared memory, which the lock of the data folder does not cover.
    pub(crate) log_lock: Option<Lock>,
}

/// Reads the node's file, or makes it in an empty folder; finds or makes the runtime folder.
pub(crate) fn open(storage: &dyn Storage, options: &NodeOptions) -> Result<OpenedFolder> {
    let data = &options.data;
    crate::swap::check_whole(data)?;
    storage.create_directory(data).with_context(|| format!("cannot make {}", data.display()))?;
    if storage.list(data)?.iter().any(|name| name == NODE_NAME) {
        let mut file = NodeFile::read(storage, data)?;
        check_durability(&file, options)?;
        check_node_number(&file, options)?;
        if file.names_log_of_another(data) {
            warn!(
                "{} is a copy, and the log in memory belongs to the original: it starts a log \
                 of its own from its newest snapshot",
                data.display()
            );
            file.memory_log = Some(std::path::absolute(data.join("log"))?);
            file.write(storage, data)?;
            leftovers::release_log(data);
        }
        let log_lock = claim_memory_log(&file, data)?;
        let runtime = open_runtime(options, file.identity, file.node_in_cluster())?;
        if file.shared_memory != options.shared_memory {
            file.shared_memory = options.shared_memory.clone();
            file.write(storage, data)?;
        }
        return Ok(OpenedFolder { file, runtime, is_new: false, log_lock });
    }
    let log = data.join("log");
    if storage.list(&log).is_ok_and(|names| !names.is_empty()) {
        bail!(
            "{} has segments but {} is missing: {}",
            log.display(),
            data.join(NODE_NAME).display(),
            options.recovery_advice()
        );
    }
    let in_cluster = options.cluster_config.is_some();
    let node = options.cluster_config.as_ref().map_or(1, |config| u32::from(config.node));
    let identity = Identity { cluster: options.cluster, node };
    let runtime = open_runtime(options, identity, in_cluster.then_some(node))?;
    let memory_log = match options.durability {
        Durability::Memory => {
            let log = runtime.as_ref().map_or(log, |runtime| runtime.log_directory());
            ensure!(
                !Lock::is_held(&log),
                "the node of a deleted folder still writes {}: stop it first",
                log.display()
            );
            // Left by an emptied folder that had the same node number.
            for name in storage.list(&log).unwrap_or_default() {
                storage.unlink(&log.join(name))?;
            }
            Some(std::path::absolute(log)?)
        }
        Durability::Async | Durability::Sync => None,
    };
    let shared_memory = options.shared_memory.clone();
    let file = NodeFile { identity, memory_log, shared_memory, in_cluster };
    file.write(storage, data).with_context(|| format!("cannot make {}", data.display()))?;
    let log_lock = claim_memory_log(&file, data)?;
    Ok(OpenedFolder { file, runtime, is_new: true, log_lock })
}

fn claim_memory_log(file: &NodeFile, data: &Path) -> Result<Option<Lock>> {
    let Some(home) = file.memory_home() else { return Ok(None) };
    let lock = Lock::acquire_soon(&home.join("log"))?;
    leftovers::claim_log(home, data)
        .with_context(|| format!("cannot write into {}", home.display()))?;
    Ok(Some(lock))
}

fn check_durability(file: &NodeFile, options: &NodeOptions) -> Result<()> {
    let (is, wanted) = match (&file.memory_log, options.durability) {
        (Some(_), Durability::Async | Durability::Sync) => ("in memory", "memory"),
        (None, Durability::Memory) => ("on disk", "async or sync"),
        _ => return Ok(()),
    };
    bail!(
        "the logs of {} lie {is}: start it with durability {wanted}, or use another folder",
        options.data.display()
    );
}

/// Checks that the folder belongs to the configured node.
fn check_node_number(file: &NodeFile, options: &NodeOptions) -> Result<()> {
    let (data, written) = (options.data.display(), file.identity.node);
    let Some(config) = &options.cluster_config else {
        ensure!(!file.in_cluster, "{data} is of node {written} of a cluster: {CONFIGURE}");
        return Ok(());
    };
    ensure!(
        written == u32::from(config.node),
        "{data} was written by node {written}, and the configuration says cluster.node = {}: correct \
         that. If this is a backup from which a whole cluster is to begin, run `outcry cluster begin`",
        config.node
    );
    Ok(())
}

const CONFIGURE: &str = "set cluster.node and cluster.nodes as on the other nodes";

fn open_runtime(
    options: &NodeOptions,
    identity: Identity,
    node_in_cluster: Option<u32>,
) -> Result<Option<Arc<Runtime>>> {
    if options.is_simulated {
        return Ok(None);
    }
    let mut runtime = RuntimeOptions::new(&options.data, identity.cluster);
    runtime.shared_memory = options.shared_memory.clone();
    runtime.node = node_in_cluster;
    if options.durability == Durability::Memory {
        // Both logs, each with a spare.
        runtime.bytes_needed += 4 * options.segment_bytes;
    }
    Ok(Some(Arc::new(Runtime::open(&runtime)?)))
}
