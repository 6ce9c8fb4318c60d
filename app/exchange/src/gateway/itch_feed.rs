//! The ITCH feed inside `serve`: its sockets, the demo's defaults, and its access to the node.

use std::net::{Ipv4Addr, SocketAddr};
use std::path::{Path, PathBuf};

use anyhow::{Result, ensure};
use config::Durability;
use itch::publisher::{Exchange, Handle, Log, Options, Publisher, Sockets, StartPoint};
use itch::receiver::Addresses;
use node::NodeHandle;
use node::offline::Folder;
use replication::NodeId;
use status::SiteRole;
use tracing::warn;

use crate::itch_addresses;
use crate::logging::banner;
use crate::pipeline::Pipeline;
use crate::snapshot_state::{snapshot, translator_of};
use crate::start::Startup;
use crate::views::read_models::begins_at;

/// A feed whose ports are bound.
pub(crate) struct PreparedItch {
    sockets: Sockets,
    pub(crate) handle: Handle,
}

impl PreparedItch {
    /// `None` if the feed is off.
    pub(crate) fn bind(start: &Startup<'_>) -> Result<Option<PreparedItch>> {
        let (config, options) = (&start.config, &start.config.local.itch);
        let is_demo = start.demo.is_some() && start.has_gateway && config.local.demo_extras.itch;
        let sockets = if is_demo && !config.is_given("itch.groups") {
            bind_for_demo(start)?
        } else if options.groups.is_empty() {
            ensure!(
                options.requests.is_none() && options.snapshots.is_none(),
                "itch.requests and itch.snapshots need the feed: set itch.groups, such as 239.255.77.1:9100"
            );
            ensure!(
                options.xdp_interface.is_none(),
                "itch.xdp_interface needs the feed: set itch.groups, such as 239.255.77.1:9100"
            );
            None
        } else {
            Some(Sockets::bind(options.clone())?)
        };
        Ok(sockets.map(|sockets| PreparedItch { sockets, handle: Handle::default() }))
    }

    pub(crate) fn addresses(&self) -> Addresses {
        self.sockets.addresses()
    }

    pub(crate) fn start(self, start: &Startup<'_>, pipeline: &Pipeline) -> Result<Publisher> {
        let readers = &pipeline.readers;
        let node = pipeline.running.handle();
        let data = start.data().to_path_buf();
        let log = Log {
            identity: Folder::open(&data)?.node.identity,
            readers: readers.named("ITCH feed"),
            exchange: Box::new(Node { data: data.clone(), node, id: NodeId(readers.node.into()) }),
            data,
            is_new: pipeline.recovered_sequence == 0,
            is_replicated: !start.is_single_node(),
            is_synced: start.config.local.durability == Durability::Sync,
            is_standby: pipeline.run.is_standby,
        };
        Publisher::start(self.sockets, &self.handle, log, start.config.local.gateway.tls.clone())
    }
}

/// Takes the ports of the last start again, or else free ones. Without multicast the demo runs without the feed.
fn bind_for_demo(start: &Startup<'_>) -> Result<Option<Sockets>> {
    let given = &start.config.local.itch;
    let with = |Addresses { groups, requests, snapshots, .. }: Addresses| {
        let or = |key: &str, given: Option<SocketAddr>, own: &[SocketAddr]| {
            if start.config.is_given(key) { given } else { own.first().copied() }
        };
        let (requests, snapshots) = (
            or("itch.requests", given.requests, &requests),
            or("itch.snapshots", given.snapshots, &snapshots),
        );
        Sockets::bind(Options { groups, requests, snapshots, ..given.clone() })
    };
    if !has_multicast(given.interface) {
        return Ok(None);
    }
    let free = itch_addresses::of_demo();
    let Some(last) = itch_addresses::of_last_demo(start.data()) else {
        return with(free).map(Some);
    };
    with(last.clone()).or_else(|_| with(Addresses { groups: last.groups, ..free })).map(Some)
}

/// Whether a demo can have the feed. It warns if not.
pub fn has_multicast(interface: Ipv4Addr) -> bool {
    let joined = itch_addresses::of_demo().groups.iter().try_for_each(|it| {
        itch::publisher::open_line(*it, interface, 0)?;
        itch::receiver::join(*it, interface).map(drop)
    });
    joined
        .inspect_err(|error| warn!("the ITCH feed is off: no multicast on {interface}: {error}"))
        .is_ok()
}

/// Prints the feed's line of the banner.
pub(crate) fn announce(addresses: &Addresses, data: &Path, is_demo: bool) {
    let groups: Vec<_> = addresses.groups.iter().map(ToString::to_string).collect();
    let mut line = groups.join(" and ");
    addresses.requests.iter().for_each(|it| line += &format!(", requests on {it}"));
    addresses.snapshots.iter().for_each(|it| line += &format!(", snapshots on {it}"));
    match is_demo {
        true => banner!("  ITCH feed      outcry itch listen --data {}", data.display()),
        false => banner!("  ITCH feed      {line}"),
    }
}

struct Node {
    data: PathBuf,
    node: NodeHandle,
    id: NodeId,
}

impl Exchange for Node {
    fn is_leader(&self) -> bool {
        self.node.site_role() == SiteRole::Primary
            && self
                .node
                .cluster_view()
                .is_none_or(|view| view.status.leadership.leader == Some(self.id))
    }

    fn start_point(&self, is_newest: bool) -> Result<StartPoint> {
        let folder = Folder::open(&self.data)?;
        let begins_at = begins_at(&folder)?;
        if begins_at == 0 && !is_newest {
            return Ok(StartPoint::default());
        }
        let found = snapshot(&folder, if is_newest { u64::MAX } else { begins_at }, begins_at)?;
        Ok(found.map_or_else(StartPoint::default, |(facts, engine)| StartPoint {
            translator: translator_of(&engine),
            facts,
        }))
    }
}
