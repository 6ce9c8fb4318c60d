//! A group of nodes on this machine: their configuration, start and shutdown.

use std::fs::File;
use std::path::Path;

use anyhow::{Context, Result};
use drill::ClusterClient;
use sdk::cluster::{SECRET_FILE, copy_secret, peers};
use sdk::{ReservedPort, Signal};

use super::feed_ports::FeedPorts;
use super::fix_ports::FixPorts;
use super::node::Node;
use super::settings::NodeSettings;
use super::venue::Venue;

pub(crate) struct Nodes {
    pub(crate) all: Vec<Node>,
    pub(crate) venue: Venue,
    /// `None` if they have no ITCH feed.
    pub(crate) feed: Option<FeedPorts>,
    pub(crate) fix: FixPorts,
    /// The ports on which they listen for each other.
    _links: Vec<ReservedPort>,
}

impl Nodes {
    /// Writes the configurations of nodes that serve clients on `ports` into `folder`. `links` are the ports on
    /// which they listen for each other, and `dialed` returns the address at which one node dials another.
    pub(crate) fn new(
        folder: &Path,
        (ports, feed, fix): (Vec<ReservedPort>, Option<FeedPorts>, FixPorts),
        venue: Venue,
        settings: &NodeSettings,
        links: Vec<ReservedPort>,
        dialed: impl Fn(usize, usize) -> String,
    ) -> Result<Nodes> {
        let mut all = Vec::new();
        let count = ports.len();
        let clients: Vec<String> = ports.iter().map(|port| port.address.to_string()).collect();
        for (port, number) in ports.into_iter().zip(1..=count) {
            let mut own = settings.clone();
            if let Some(FeedPorts { addresses, .. }) = &feed {
                let groups = Vec::from_iter(addresses.groups.iter().map(ToString::to_string));
                own.set("itch", "groups", groups);
                own.set("itch", "requests", addresses.requests[number - 1].to_string());
                own.set("itch", "snapshots", addresses.snapshots[number - 1].to_string());
            }
            for (role, address) in fix.addresses.get(number - 1).into_iter().flatten() {
                own.set("fix", role.as_str(), address.to_string());
            }
            if count > 1 {
                own.set("cluster", "node", i64::try_from(number)?);
                own.set("cluster", "nodes", peers(number, &links, |other| dialed(number, other)));
                own.set("cluster", "addresses", clients.clone());
            }
            all.push(Node::new(folder, number, port, &venue, own)?);
        }
        Ok(Nodes { all, venue, feed, fix, _links: links })
    }

    /// Starts all nodes and waits until each serves. The first start bootstraps the cluster. An error of
    /// `may_wait` ends the wait.
    pub(crate) fn start(&mut self, mut may_wait: impl FnMut() -> Result<()>) -> Result<()> {
        if self.all.len() > 1 {
            self.bootstrap()?;
        }
        self.all.iter_mut().try_for_each(Node::start)?;
        self.all.iter_mut().try_for_each(|node| node.wait_until_ready(&mut may_wait))
    }

    /// Begins a cluster in the first folder, and copies its secret to the others so that they can join.
    fn bootstrap(&self) -> Result<()> {
        let first = self.all.first().context("no nodes")?;
        if !first.data.join("node").exists() {
            first.begin()?;
        }
        for node in self.all.iter().skip(1).filter(|it| !it.data.join(SECRET_FILE).exists()) {
            copy_secret(&first.data, &node.data)
                .with_context(|| format!("cannot make {}", node.data.display()))?;
            // A drill may cut the power long before the kernel writes the copy.
            File::open(node.data.join(SECRET_FILE))?.sync_all()?;
        }
        Ok(())
    }

    pub(crate) fn contacts(&self) -> ClusterClient {
        let http = self.all.iter().map(Node::http).collect();
        ClusterClient { http, token: self.venue.admin_token().to_owned() }
    }

    /// Shuts all nodes down cleanly.
    pub(crate) fn stop(&mut self) -> Result<()> {
        for node in self.all.iter_mut().filter(|node| node.id().is_some()) {
            node.signal(Signal::TERM)?;
            // It may be frozen.
            node.signal(Signal::CONT)?;
        }
        self.all.iter_mut().for_each(Node::reap);
        Ok(())
    }
}
