//! The interface to the nodes of a drill, whether the drill or the user started them.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result};
use itch::receiver::Addresses;
use load::LoadSymbol;
use load::fix_client::FixAddress;
use replication::Encryption;
use sdk::Credentials;

use crate::cluster_client::ClusterClient;
use crate::links::{Links, Rule};
use crate::options::MirrorFlags;

/// An action on one node.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum NodeAction {
    /// kill -9.
    Kill,
    /// Returns when the node serves.
    Start,
    /// Returns when it has stopped cleanly.
    Stop,
    Pause,
    Resume,
    /// Sets the rules for what it sends to the others, and for what they send to it.
    SetLinks(Rule, Rule),
    /// Restores its links.
    HealLinks,
    /// Deletes all data of a stopped node except `secret.key`.
    Wipe,
    /// Deletes the shared memory of a stopped node, as a reboot of its machine does.
    Reboot,
    /// Gives it a new boot id from its next start on, by which it notices a reboot.
    ChangeBootId,
    /// Sets its wall clock this many seconds ahead of the right time.
    SetClock(i64),
    /// Sets `cluster.encryption` for its next start.
    SetEncryption(Encryption),
    /// Runs `standby rejoin` on a stopped node, which from its next start on is a standby of that other node.
    Rejoin {
        of: usize,
    },
}

/// Called while waiting. An error ends the wait.
pub type InterruptCheck<'a> = &'a mut dyn FnMut() -> Result<()>;

/// Polls until `is_done`. Returns false if the time is up before that.
pub(crate) fn wait_until(
    timeout: Duration,
    mut interrupt_check: impl FnMut() -> Result<()>,
    mut is_done: impl FnMut() -> Result<bool>,
) -> Result<bool> {
    let began = Instant::now();
    while !is_done()? {
        interrupt_check()?;
        if began.elapsed() >= timeout {
            return Ok(false);
        }
        thread::sleep(Duration::from_millis(10));
    }
    Ok(true)
}

/// The addresses of a cluster's feed, or the reason why it cannot be checked.
pub type Feed = Result<Addresses, String>;

/// The FIX ports for order entry.
#[derive(Debug, Clone)]
pub struct FixPorts {
    /// By node.
    pub addresses: Vec<FixAddress>,
    /// `fix.comp_id`, if it is not the default.
    pub comp_id: Option<String>,
}

pub trait DrillCluster {
    fn client(&self) -> &ClusterClient;

    /// Returns the keys of `count` accounts with ample funds.
    fn credentials(&mut self, count: usize) -> Result<Vec<Credentials>>;

    /// The symbols to trade; at least one. The checks of the feed and of FIX use the first.
    fn symbols(&self) -> Result<Vec<LoadSymbol>>;

    /// The contract to trade, as the admin API names it, or the reason why futures cannot be checked.
    fn contract(&self) -> Result<String, String>;

    fn feed(&self) -> Feed;

    /// `None` unless every node has one.
    fn fix_ports(&self) -> Option<FixPorts>;

    /// `None` for a user's own cluster.
    fn managed(&mut self) -> Option<&mut dyn ManagedCluster>;

    /// The file that describes a user's own cluster.
    fn file(&self) -> Option<&Path> {
        None
    }

    /// Performs the action on the node with this number.
    fn act(
        &mut self,
        node: usize,
        action: NodeAction,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()>;

    /// Returns a locally readable data folder for each node. The nodes get no more requests afterwards.
    fn folders(&mut self) -> Result<Vec<PathBuf>>;

    /// The same for node 1 alone, which saves a user's cluster the other copies.
    fn first_folder(&mut self) -> Result<PathBuf> {
        self.folders()?.into_iter().next().context("no nodes")
    }
}

/// Nodes that were started for the drill.
pub trait ManagedCluster: DrillCluster {
    /// The addresses at which the nodes serve clients.
    fn addresses(&self) -> Vec<SocketAddr>;

    /// [`Layout::settings`], without the values that are secret.
    fn shown_settings(&self) -> Vec<String>;

    /// The trading that a power failure can lose with the nodes' durability. `Duration::MAX` if it has no limit.
    fn power_loss_max(&self) -> Result<Duration>;

    /// The key of an account.
    fn key_of(&self, account: &str) -> Result<Credentials>;

    /// The name and the base asset of each symbol that has a market, the mirrored ones first.
    fn bot_symbols(&self) -> &[(String, String)];

    /// Starts nodes that cannot serve without each other, and returns when all do.
    fn start_together(
        &mut self,
        nodes: &[usize],
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()>;

    /// The proxies between the nodes.
    fn links(&self) -> &Links;

    /// The proxies between the primary's nodes and the standby, if there is one.
    fn standby_links(&self) -> Option<&Links>;

    /// The data folder of the node with this number.
    fn folder(&self, node: usize) -> Result<PathBuf>;

    /// Runs `standby rejoin` on a copy of a stopped node's folder, and returns the copy.
    fn rejoin_copy(&self, node: usize, of: usize) -> Result<PathBuf>;

    /// Starts bots that trade until the nodes stop. Returns when each node has a price for their symbols.
    fn start_bots(&mut self, seed: u64, interrupt_check: InterruptCheck<'_>) -> Result<()>;
}

/// The nodes that a drill needs.
#[derive(Debug, Clone, Default)]
pub struct Layout<'a> {
    pub folder: PathBuf,
    /// The folder for their shared memory.
    pub shared: PathBuf,
    pub count: usize,
    /// Whether the symbols are stocks.
    pub stocks: bool,
    /// A configuration file whose instruments replace those of the demo.
    pub config: Option<&'a Path>,
    /// Whether the accounts of a user's bot may sell stocks short.
    pub has_short_sales: bool,
    /// Whether stocks or configured instruments get generated prices and books.
    pub has_market: bool,
    /// The number of symbols that the traders use.
    pub symbols: usize,
    /// The path of libfaketime, if their clocks are to be set.
    pub faketime: Option<&'a Path>,
    /// Whether they send the ITCH feed, if this machine has multicast.
    pub has_feed: bool,
    /// Whether they have FIX ports for order entry.
    pub has_fix: bool,
    /// Whether one more node is their standby.
    pub has_standby: bool,
    /// The mirrors of each node; empty for none.
    pub mirrors: &'a [MirrorFlags],
    /// The values of `--feed`.
    pub feed_books: &'a [String],
    /// The user's settings for every node, as `KEY=VALUE`.
    pub settings: &'a [String],
}

/// Starts nodes for a drill.
pub type StartNodes<'a> =
    &'a dyn Fn(Layout<'_>, InterruptCheck<'_>) -> Result<Box<dyn ManagedCluster>>;
