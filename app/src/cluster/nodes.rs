//! A group of nodes on this machine: their configuration, start and shutdown.

use std::fs::{self, DirBuilder};
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use drill::ClusterClient;
use rustix::process::Signal;
use toml::Table;

use super::feed_ports::FeedPorts;
use super::fix_ports::FixPorts;
use super::node::{Node, ReservedPort};
use super::venue::Venue;

const POLL_INTERVAL: Duration = Duration::from_millis(5);
/// How long a node may take until it serves.
const START_TIMEOUT: Duration = Duration::from_secs(60);
const SECRET_NAME: &str = "secret.key";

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
                let address = |other: usize| match links.get(other - 1) {
                    Some(link) if other == number => link.address.to_string(),
                    _ => dialed(number, other),
                };
                let nodes: Vec<String> = (1..=count).map(address).collect();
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
        self.all.iter_mut().try_for_each(|node| wait_for(node, &mut may_wait))
    }

    /// Begins a cluster in the first folder, and copies its secret to the others so that they can join.
    fn bootstrap(&self) -> Result<()> {
        let first = self.all.first().context("no nodes")?;
        if !first.data.join("node").exists() {
            first.begin()?;
        }
        let secret = first.data.join(SECRET_NAME);
        for node in self.all.iter().skip(1) {
            let (what, copy) =
                (|| format!("cannot make {}", node.data.display()), node.data.join(SECRET_NAME));
            if !copy.exists() {
                let made = DirBuilder::new().recursive(true).mode(0o700).create(&node.data);
                made.with_context(what)?;
                // The copy keeps the mode, so only the owner can read it.
                fs::copy(&secret, copy).with_context(what)?;
            }
        }
        Ok(())
    }

    pub(crate) fn contacts(&self) -> ClusterClient {
        let http = self.all.iter().map(Node::http).collect();
        ClusterClient { http, token: self.venue.admin_token().to_owned() }
    }

    /// Shuts all nodes down cleanly.
    pub(crate) fn stop(&mut self) -> Result<()> {
        for node in self.all.iter().filter(|node| node.id().is_some()) {
            node.signal(Signal::TERM)?;
        }
        self.all.iter_mut().try_for_each(Node::reap)
    }
}

/// Waits until a node serves.
pub(crate) fn wait_for(node: &mut Node, may_wait: &mut impl FnMut() -> Result<()>) -> Result<()> {
    let deadline = Instant::now() + START_TIMEOUT;
    while !node.is_ready()? {
        may_wait()?;
        let number = node.number;
        ensure!(
            Instant::now() < deadline,
            "node {number} does not serve: {}",
            node.recent_output()
        );
        thread::sleep(POLL_INTERVAL);
    }
    Ok(())
}
