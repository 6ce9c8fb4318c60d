//! Loads the configuration that the arguments name, and turns its local settings into the options of a node.

use std::thread::available_parallelism;

use anyhow::{Context, Result, ensure};
use config::local::ClusterSettings;
use config::{Config, Fused, Local};
use node::seal::random_bytes;
use node::{ClusterConfig, NodeOptions, Threads};

use crate::arguments;

/// With fewer allowed cores than this all stages share one thread.
const CORES_TO_SPLIT: usize = 4;

pub fn load(settings: &arguments::Settings) -> Result<Config> {
    load_with_names(settings, config::Names::OfFile)
}

pub fn load_with_names(settings: &arguments::Settings, names: config::Names) -> Result<Config> {
    let flags = flags_of(settings)?;
    let config =
        config::load_with_names(settings.config.as_deref(), config::environment(), &flags, names)?;
    crate::logging::set_format(config.local.log_format);
    Ok(config)
}

/// The keys and values of `--set` and `--data`.
pub fn flags_of(settings: &arguments::Settings) -> Result<Vec<(String, String)>> {
    let mut flags = Vec::new();
    for set in &settings.set {
        let (key, value) =
            set.split_once('=').with_context(|| format!("--set {set}: expected KEY=VALUE"))?;
        anyhow::ensure!(
            !key.trim().starts_with("fees."),
            "--set {set}: fees are not a local setting: use --fee, or a file with --config"
        );
        flags.push((key.trim().to_owned(), value.trim().to_owned()));
    }
    if let Some(data) = &settings.data {
        flags.push(("data.directory".to_owned(), data.display().to_string()));
    }
    Ok(flags)
}

pub fn node_options(local: &Local) -> Result<NodeOptions> {
    Ok(NodeOptions {
        data: local.data_directory.clone(),
        durability: local.durability,
        async_interval: local.async_interval,
        segment_bytes: local.segment_bytes,
        frame_bytes_max: usize::try_from(local.frame_bytes_max)?,
        uncommitted_bytes_max: local.uncommitted_bytes_max,
        snapshots_kept: local.snapshots_kept as usize,
        retention_bytes_max: local.retention_bytes_max,
        reader_behind_bytes_max: local.reader_behind_bytes_max,
        archive: local.archive,
        cluster: u128::from_le_bytes(random_bytes()?),
        cluster_config: cluster_config(local)?,
        storage: store::Disk::shared(),
        shared_memory: local.runtime_directory.clone().unwrap_or_else(platform::shared_memory),
        regenerates_events: false,
        is_simulated: false,
    })
}

/// This node's cluster configuration. `None` for a single node.
fn cluster_config(local: &Local) -> Result<Option<ClusterConfig>> {
    let ClusterSettings { node, nodes, election_timeout, encryption } = &local.cluster;
    if *node == 0 && nodes.is_empty() {
        return Ok(None);
    }
    ensure!(
        (1..=nodes.len()).contains(&usize::from(*node)),
        "cluster.node is {node}, and cluster.nodes has {} entries: it is this node's position there, \
         from 1",
        nodes.len()
    );
    let (nodes, ring_bytes) = (nodes.clone(), usize::try_from(local.ring_bytes)?);
    let (election_timeout, encryption) = (*election_timeout, *encryption);
    Ok(Some(ClusterConfig { node: *node, nodes, election_timeout, encryption, ring_bytes }))
}

pub fn threads(local: &Local) -> Threads {
    Threads {
        is_fused: is_fused(local),
        waiting: local.waiting,
        cores: if local.chooses_core { chosen_core(local) } else { local.cores.clone() },
        strict_pinning: local.strict_pinning,
        on_published: None,
        on_snapshot: None,
        times: None,
    }
}

pub(crate) fn is_fused(local: &Local) -> bool {
    match local.fused {
        Fused::Auto => available_parallelism().map_or(1, usize::from) < CORES_TO_SPLIT,
        Fused::Always => true,
        Fused::Never => false,
    }
}

/// The last allowed core, because the system prefers the first for its own work. Each node of a cluster takes another
/// one, in case they share a machine.
pub(crate) fn chosen_core(local: &Local) -> Vec<usize> {
    let skipped = usize::from(local.cluster.node.saturating_sub(1));
    let allowed = platform::cores::allowed();
    Vec::from_iter(allowed.into_iter().rev().cycle().nth(skipped))
}
