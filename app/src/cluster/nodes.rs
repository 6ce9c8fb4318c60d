//! A group of nodes on this machine: their configuration, start and shutdown.

use std::path::Path;

use anyhow::{Context, Result};
use drill::ClusterClient;
use sdk::cluster::{SECRET_FILE, copy_secret, peers};
use sdk::{ReservedPort, Signal};
use toml::Table;

use super::feed_ports::FeedPorts;
use super::fix_ports::FixPorts;
use super::node::Node;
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
        settings: &Table,
        links: Vec<ReservedPort>,
        dialed: impl Fn(usize, usize) -> String,
    ) -> Result<Nodes> {
        let mut all = Vec::new();
        let count = ports.len();
        let clients: Vec<String> = ports.iter().map(|port| port.address.to_string()).collect();
        for (port, number) in ports.into_iter().zip(1..) {
            let mut own = settings.clone();
            own.extend(feed.iter().map(|feed| ("itch".to_owned(), feed.section(number))));
            own.extend(fix.section(number));
            if count > 1 {
                let nodes = peers(number, &links, |other| dialed(number, other));
                let cluster_section = own.entry("cluster").or_insert_with(|| Table::new().into());
                cluster_section.as_table_mut().context("cluster is a section")?.extend([
                    ("node".to_owned(), i64::try_from(number)?.into()),
                    ("nodes".to_owned(), nodes.into()),
                    ("addresses".to_owned(), clients.clone().into()),
                ]);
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
        }
        self.all.iter_mut().for_each(Node::reap);
        Ok(())
    }
}
