//! The fan-out's access to the node: where reading begins, which node publishes, and what is durable.

use std::path::PathBuf;
use std::sync::Arc;

use anyhow::{Context, Result, ensure};
use binance_streams::Relay;
use bus::{EventReader, Readers};
use cli_support::escaped::Escaped;
use config::Durability;
use config::local::{FanoutSettings, Local};
use fanout::{Exchange, Fanout, FanoutMetrics, StartPoint};
use feed::shell::net::{NetOptions, tls_config};
use gateway_core::{Host, Options};
use marketdata::Market;
use node::NodeHandle;
use node::offline::{Folder, load};
use node::venue::VenueState;
use protocol::{SECOND_NS, Sequence, Stamp};
use replication::NodeId;
use store::{CursorKind, SnapshotFacts};
use tracing::warn;

use crate::views::read_models::{self, ReadModels};

/// The minimum warm-up before publishing. A snapshot has the books, but neither their recent changes nor
/// trades. Streams send changes at least this often, and some of them remember trades for longer.
const WARM_UP_NS: u64 = 10 * SECOND_NS;

/// Reads `[fanout]`. `None` if nothing is published.
///
/// Errors: the file of certificates is invalid.
pub(crate) fn options(settings: &FanoutSettings) -> Result<Option<fanout::Options>> {
    let Some(address) = settings.address.clone() else { return Ok(None) };
    let net = NetOptions { proxy: None, certificates: settings.certificates.clone() };
    Ok(Some(fanout::Options {
        address,
        tls: tls_config(&net).context("[fanout]")?,
        has_certificates: settings.certificates.is_some(),
        stream: settings.stream.clone(),
        subject: settings.subject.clone(),
        topics: settings.topics.clone(),
        stream_bytes_max: settings.stream_bytes_max,
        stream_replicas: settings.stream_replicas,
    }))
}

/// The log of this process.
pub(crate) struct FanoutSource {
    data: PathBuf,
    readers: Readers,
    node: NodeHandle,
    host: Arc<Host>,
    options: Options,
    replay_bytes_max: u64,
    /// Reading has to begin this long before the next event to publish.
    warm_up_ns: u64,
    is_in_memory: bool,
    log_id: String,
}

/// Starts the thread that publishes.
pub(crate) fn start(
    local: &Local,
    options: fanout::Options,
    (readers, node, host): (Readers, NodeHandle, Arc<Host>),
    metrics: Arc<FanoutMetrics>,
) -> Result<Fanout> {
    let data = local.data_directory.clone();
    let log_id = format!("{:032x}", Folder::open(&data)?.node.identity.cluster);
    let history = local.gateway.history.without_trade_lists();
    let memory_ns = local.fanout.topics.iter().map(|topic| Relay::lookback_ns(topic)).max();
    let log = FanoutSource {
        data,
        readers,
        node,
        host,
        options: Options { history, ..local.gateway.clone() },
        replay_bytes_max: local.replay_bytes_max,
        warm_up_ns: WARM_UP_NS + memory_ns.unwrap_or(0),
        is_in_memory: local.durability == Durability::Memory,
        log_id,
    };
    Fanout::start(Box::new(log), options, metrics).context("cannot start a thread")
}

impl Exchange for FanoutSource {
    fn log_id(&self) -> String {
        self.log_id.clone()
    }

    fn publishes(&self) -> bool {
        let own = Some(NodeId(u32::from(self.readers.node)));
        self.node.cluster_view().is_none_or(|view| view.status.leadership.leader == own)
    }

    fn begin(&self, sequence: u64) -> Result<StartPoint, String> {
        self.open(sequence).map_err(|error| format!("{error:#}"))
    }

    fn durability_mark(&self) -> u64 {
        self.readers.cursors.position(CursorKind::Appended)
    }

    fn is_durable(&self, mark: u64) -> bool {
        let position = |kind| self.readers.cursors.position(kind);
        // `EventsDurable` advances with each snapshot, including that of a clean stop.
        self.is_in_memory
            || position(CursorKind::Durable) >= mark
            || position(CursorKind::EventsDurable) >= position(CursorKind::Published)
    }

    fn log(&self, text: &str) {
        warn!("fan-out: {}", Escaped(text));
    }
}

impl FanoutSource {
    /// Opens the log at its beginning, or at a snapshot if the beginning is removed or too far back.
    fn open(&self, sequence: u64) -> Result<StartPoint> {
        let folder = Folder::open(&self.data)?;
        let begins_at = read_models::begins_at(&folder)?;
        let ends_at = self.readers.cursors.position(CursorKind::Published);
        let is_short = ends_at <= self.replay_bytes_max;
        let mut snapshots = Vec::new();
        if begins_at > 0 || !is_short {
            let listed = folder.snapshots.list()?.into_iter();
            // A damaged snapshot is skipped: `outcry verify` reports it.
            let facts = listed.filter_map(|it| Some(folder.snapshots.read(it).ok()?.0));
            snapshots.extend(facts.filter(|it| it.events_position >= begins_at));
        }
        let Some(facts) = nearest(&snapshots, sequence, self.warm_up_ns, begins_at == 0) else {
            ensure!(
                begins_at == 0,
                "it begins at position {begins_at} and no snapshot reaches it: `outcry verify` says \
                 what is there"
            );
            let market = Market::new(self.options.history);
            let reader = EventReader::from_start(&self.readers)?;
            return Ok(StartPoint { market, sequence: Sequence::NONE, stamp: Stamp(0), reader });
        };
        let (facts, bytes) = folder.snapshots.read(facts.sequence)?;
        let mut models = ReadModels::new(&self.options, Arc::clone(&self.host));
        read_models::restore(&load(&facts, &bytes)?, &mut models, &mut VenueState::default());
        let reader = EventReader::from_position(&self.readers, facts.events_position)?;
        let (sequence, stamp) = (Sequence(facts.sequence), Stamp(facts.stamp));
        Ok(StartPoint { market: models.views.market, sequence, stamp, reader })
    }
}

/// The newest snapshot that is well before the end of this command. If there is none: `None` if the log
/// has its beginning, or else the snapshot that omits the least. `snapshots` must be in ascending order.
fn nearest(
    snapshots: &[SnapshotFacts],
    sequence: u64,
    warm_up_ns: u64,
    is_complete: bool,
) -> Option<&SnapshotFacts> {
    let before = snapshots.iter().rfind(|it| it.sequence <= sequence);
    let warmed_up = before.and_then(|newest| {
        snapshots.iter().rfind(|it| it.stamp.saturating_add(warm_up_ns) <= newest.stamp)
    });
    match is_complete {
        true => warmed_up,
        false => warmed_up.or(before).or(snapshots.first()),
    }
}

#[cfg(test)]
mod tests {
    use store::segment::Identity;

    use super::*;

    #[test]
    fn reading_begins_where_nothing_is_left_out() {
        let snapshot = |sequence, second: u64| SnapshotFacts {
            identity: Identity { cluster: 1, node: 1 },
            schema: 0,
            rules_version: 1,
            sequence,
            index: 0,
            term: 0,
            commands_position: 0,
            events_position: 0,
            events_hash: 0,
            state_hash: 0,
            stamp: second * SECOND_NS,
        };
        let snapshots = [snapshot(100, 0), snapshot(200, 300), snapshot(300, 301)];
        let begins = |sequence, is_complete| {
            nearest(&snapshots, sequence, WARM_UP_NS, is_complete).map(|facts| facts.sequence)
        };
        // Two snapshots in quick succession: the older one is just as close to the books' last changes.
        assert_eq!((begins(1_000, true), begins(1_000, false)), (Some(100), Some(100)));
        assert_eq!((begins(200, true), begins(200, false)), (Some(100), Some(100)));
        assert_eq!((begins(150, true), begins(150, false)), (None, Some(100)));
        assert_eq!((begins(50, true), begins(50, false)), (None, Some(100)));
        assert_eq!(nearest(&[], 50, WARM_UP_NS, true), None);
    }
}
