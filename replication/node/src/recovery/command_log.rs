//! Opens the command log at start-up, for a single node or for a cluster member.

use std::sync::Arc;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use bus::DataDir;
use protocol::command::{Envelope, GatewayJoined, Origin};
use protocol::rules::LEADER_SLOT;
use replication::{
    ClockReading, Cluster, ClusterOptions, CommandLogOptions, CommandLogSyncer, Durability,
    Encryption, LinkKey, Replication, SingleNode, StandbyLog,
};
use store::Tail;
use store::recovery::Recovery;
use store::segment::{self, Identity, LogKind};

use super::files::{self, OpenedFolder};
use crate::cluster::config::ClusterConfig;
use crate::cluster::encryption;
use crate::cluster::links::Links;
use crate::options::NodeOptions;
use crate::seal::random_bytes;
use crate::shared::Shared;

/// How long a new cluster checks for nodes of an existing one. They dial every half second.
const DISCOVERY_TIMEOUT: Duration = Duration::from_millis(1_200);

/// Every node must be able to store every frame, so a batch fits the smallest segment that may be configured.
const CLUSTER_BATCH_BYTES_MAX: usize =
    (64 << 10) - segment::SEGMENT_HEADER_LENGTH - store::frame::FRAME_HEADER_LENGTH;

/// A log that was opened and does not run yet.
pub(crate) enum CommandLog {
    SingleNode(Box<SingleNode>),
    Cluster(Box<Cluster>),
}

impl CommandLog {
    /// `start` is where a new log begins, and the point from which an existing log must be present.
    pub(crate) fn open(
        shared: &Shared,
        options: &NodeOptions,
        start: Tail,
        now: ClockReading,
    ) -> Result<(CommandLog, Recovery)> {
        let (storage, data_dir) = (Arc::clone(&shared.storage), &shared.data_dir);
        let cache = Some(shared.command_cache.clone());
        let log = CommandLogOptions { cache, ..log_options(options, shared.identity, start) };
        let Some(config) = &options.cluster_config else {
            let (single_node, found) =
                SingleNode::open(storage, &data_dir.log, &data_dir.durable, &log, now)?;
            return Ok((CommandLog::SingleNode(Box::new(single_node)), found));
        };
        let options = cluster_options(config, log)?;
        let (cluster, found) =
            Cluster::open(&storage, &data_dir.log, &data_dir.durable, &options, now)?;
        Ok((CommandLog::Cluster(Box::new(cluster)), found))
    }

    pub(crate) fn log_syncer(&self) -> Result<CommandLogSyncer> {
        Ok(match self {
            CommandLog::SingleNode(single_node) => single_node.log_syncer(),
            CommandLog::Cluster(cluster) => cluster.log_syncer()?,
        })
    }

    /// Returns the committed position. The command `events_sequence` has events, so it is committed.
    pub(crate) fn committed(&mut self, events_sequence: u64) -> Result<u64> {
        Ok(match self {
            CommandLog::SingleNode(single_node) => single_node.status().committed.position,
            CommandLog::Cluster(cluster) => {
                cluster.trust_events(events_sequence)?;
                cluster.status().committed.position
            }
        })
    }

    /// `recorded_from` is the value of the clock's method of that name.
    pub(crate) fn into_replication(
        self,
        recorded_from: Option<u64>,
        is_standby: bool,
    ) -> Box<dyn Replication> {
        match self {
            CommandLog::SingleNode(single_node) if is_standby => {
                Box::new(StandbyLog::new(*single_node))
            }
            CommandLog::SingleNode(mut single_node) => {
                recorded_from.into_iter().for_each(|from| single_node.follow_recording(from));
                single_node
            }
            CommandLog::Cluster(cluster) => cluster,
        }
    }
}

fn log_options(options: &NodeOptions, identity: Identity, start: Tail) -> CommandLogOptions {
    CommandLogOptions {
        identity,
        boot_id: platform::boot_id(),
        durability: options.durability,
        async_interval: options.async_interval,
        segment_bytes: options.segment_bytes,
        payload_length_max: options.payload_length_max(),
        uncommitted_bytes_max: options.uncommitted_bytes_max,
        flush_thread: !options.is_simulated,
        start,
        needed_from: start.position,
        cache: None,
    }
}

fn cluster_options(config: &ClusterConfig, log: CommandLogOptions) -> Result<ClusterOptions> {
    ensure!(
        log.boot_id != 0 || log.durability == Durability::Sync,
        "this system provides no boot id: a node of a cluster needs durability sync"
    );
    let random = u64::from_le_bytes(random_bytes()?);
    let payload_length_max = log.payload_length_max.min(CLUSTER_BATCH_BYTES_MAX);
    let mut options = ClusterOptions::new(CommandLogOptions { payload_length_max, ..log }, random);
    options.proposal_queue_bytes_max = 2 * config.ring_bytes;
    options.first_command = Some(leader_join(options.log.identity.node.try_into()?));
    Ok(options)
}

/// Makes a data folder, new or old, the first node of a new cluster. Its entire log counts as committed.
pub fn begin_cluster(options: &NodeOptions, key: LinkKey, now: ClockReading) -> Result<()> {
    let config =
        options.cluster_config.as_ref().context("set cluster.node and cluster.nodes first")?;
    let _lock = store::Lock::acquire_soon(&options.data)?;
    ensure!(
        !Links::open(config, key, 0)?.finds_existing_cluster(DISCOVERY_TIMEOUT)?,
        "another node of the configuration runs and belongs to a cluster: stop it first, or join it \
         with an empty folder"
    );
    let storage = &options.storage;
    let OpenedFolder { mut file, runtime: _runtime, .. } = files::open(storage.as_ref(), options)?;
    let data_dir = DataDir::of(&options.data, &file);
    storage.create_directory(&data_dir.log)?;
    let start = segment::first_tail(storage.as_ref(), &data_dir.log, LogKind::Commands)?;
    let log = log_options(options, file.identity, start);
    let cluster = cluster_options(config, log)?;
    // All other nodes join with empty folders, so none of them depends on plain links.
    let policy = match config.encryption {
        Encryption::Auto => Encryption::Required,
        policy => policy,
    };
    encryption::record(&options.data, policy)?;
    Cluster::begin(storage, &data_dir.log, &data_dir.durable, &cluster, now)?;
    if !file.in_cluster {
        file.in_cluster = true;
        file.write(storage.as_ref(), &options.data)?;
    }
    Ok(())
}

/// The first command of a leader. It suspends the mirrors, so that no order trades with the books that the
/// previous leader left.
fn leader_join(node: u8) -> Vec<u8> {
    let origin = Origin { node, slot: LEADER_SLOT, ..Origin::default() };
    let join = GatewayJoined { envelope: Envelope { origin, ..Envelope::INTERNAL }, nonce: 0 };
    let mut record = Vec::new();
    protocol::record::encode(&join, &mut record);
    record
}
