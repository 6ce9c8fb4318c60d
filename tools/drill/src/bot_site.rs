//! The cluster against which `drill bot` runs a bot, with the bot's accounts and a market: new nodes, or the user's own.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;
use std::thread::{self, JoinHandle};
use std::time::{Duration, Instant};

use anyhow::{Context, Result, bail, ensure};
use bots::{BotOptions, Rates};
use cli_support::escaped::escaped;
use load::LoadSymbol;
use sdk::{Credentials, Rest};
use serde_json::Value;
use tokio::sync::watch;

use crate::cluster::{DrillCluster, InterruptCheck, ManagedCluster};
use crate::cluster_client::ClusterClient;
use crate::external::ExternalCluster;
use crate::listing::Listing;
use crate::node_relay::NodeRelays;
use crate::setup::Venue;

/// The accounts whose keys the bot gets on the drill's own nodes.
const DEMO_ACCOUNTS: [&str; 2] = ["demo-a", "demo-b"];
/// On a user's cluster, its accounts get this much of a quote asset, and as much value in the base asset.
const FUNDS: u64 = 10_000_000;
const SEED: u64 = 7;
/// Requests per second of the drill's market on a user's cluster.
const RATES: Rates = Rates { maker: 60, noise: 20, taker: 20 };
/// A book that does not change for this long has no market.
const QUIET_MAX: Duration = Duration::from_secs(3);
/// The time within which the drill's market maker must have filled the books.
const OPENING_TIMEOUT: Duration = Duration::from_secs(60);
const POLL_INTERVAL: Duration = Duration::from_millis(200);

pub(super) struct BotSite {
    // The fields are dropped in this order.
    /// The drill's market on a user's cluster.
    pub(super) market: Option<Market>,
    _relays: Option<NodeRelays>,
    pub(super) cluster: Box<dyn DrillCluster>,
    /// The plain, local address of each node.
    pub(super) addresses: Vec<SocketAddr>,
    /// The name and the base asset of each symbol. The bot is told the first.
    pub(super) symbols: Vec<(String, String)>,
    /// The names and the keys of the bot's two accounts.
    pub(super) accounts: Vec<(String, Credentials)>,
    /// The order with which the drill measures outages.
    pub(super) probe: LoadSymbol,
}

impl BotSite {
    /// `mirror_timeout` is the time that the mirrors have to get their books, if there are any.
    pub(super) fn of_own_nodes(
        mut nodes: Box<dyn ManagedCluster>,
        mirror_timeout: Option<Duration>,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<BotSite> {
        let client = nodes.client().clone();
        if let Some(timeout) = mirror_timeout {
            wait_for_mirrors(&client, |_| true, timeout, interrupt_check)?;
        }
        nodes.start_bots(SEED, interrupt_check)?;
        let account = |name: &str| Ok((name.to_owned(), nodes.key_of(name)?));
        let accounts = DEMO_ACCOUNTS.into_iter().map(account).collect::<Result<_>>()?;
        let probed = nodes.symbols()?.into_iter().next().context("the drill has no symbol")?;
        Ok(BotSite {
            market: None,
            _relays: None,
            addresses: nodes.addresses(),
            symbols: nodes.bot_symbols().to_vec(),
            accounts,
            probe: Venue::of_node(&client, 1).listing(&probed.symbol)?.for_probes(),
            cluster: nodes,
        })
    }

    /// The bot's accounts are new, and named after `drill`, so that each run begins with the same balances.
    pub(super) fn of_external(
        mut cluster: ExternalCluster,
        drill: &str,
        mirror_timeout: Duration,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<BotSite> {
        let client = cluster.client().clone();
        let venue = Venue::of_node(&client, 1);
        let symbols = cluster.symbols()?;
        let is_traded = |name: &str| symbols.iter().any(|symbol| symbol.symbol == name);
        wait_for_mirrors(&client, is_traded, mirror_timeout, interrupt_check)?;
        venue.check_open(&symbols)?;
        let listings = cluster.listings()?;
        let funds = funds_of(&listings);
        let mut accounts = Vec::new();
        for letter in ["a", "b"] {
            let name = format!("{drill}-{letter}");
            let credentials = cluster.add_bot_account(&name, &funds)?;
            accounts.push((name, credentials));
        }
        let quiet = without_market(&venue, listings.clone(), QUIET_MAX, interrupt_check)?;
        let market = if quiet.is_empty() {
            None
        } else {
            Some(start_market(&mut cluster, &venue, quiet, interrupt_check)?)
        };
        let relays = NodeRelays::open(&client.ws())?;
        let symbol_and_base = |listing: &Listing| (listing.symbol.clone(), listing.base.clone());
        Ok(BotSite {
            market,
            addresses: relays.addresses.clone(),
            _relays: Some(relays),
            cluster: Box::new(cluster),
            symbols: listings.iter().map(symbol_and_base).collect(),
            accounts,
            probe: listings.first().context("the cluster has no symbol")?.for_probes(),
        })
    }
}

/// The demo's bots on a thread of their own. They have stopped when this is dropped.
pub(super) struct Market {
    stop: watch::Sender<bool>,
    thread: Option<JoinHandle<()>>,
}

impl Market {
    fn start(options: BotOptions) -> Result<Market> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let (stop, is_stopped) = watch::channel(false);
        // Their messages are dropped, because they would be about the drill's own faults.
        let trade = move || _ = runtime.block_on(bots::run(options, is_stopped, |_| {}));
        let thread = thread::Builder::new().name("market".to_owned()).spawn(trade)?;
        Ok(Market { stop, thread: Some(thread) })
    }
}

impl Drop for Market {
    fn drop(&mut self) {
        self.stop.send_replace(true);
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn funds_of(listings: &[Listing]) -> BTreeMap<String, String> {
    let mut funds = BTreeMap::new();
    for listing in listings {
        funds.entry(listing.base.clone()).or_insert(listing.quantity_worth(FUNDS).to_string());
        funds.insert(listing.quote.clone(), FUNDS.to_string());
    }
    funds
}

/// Waits until the wanted mirrors follow their sources on each node. A bot would otherwise be judged on an empty book.
fn wait_for_mirrors(
    client: &ClusterClient,
    is_wanted: impl Fn(&str) -> bool,
    timeout: Duration,
    interrupt_check: InterruptCheck<'_>,
) -> Result<()> {
    let deadline = Instant::now() + timeout;
    let is_withdrawn = |mirror: &&Value| {
        mirror["state"] != "following" && mirror["symbol"].as_str().is_some_and(&is_wanted)
    };
    for (http, node) in client.http.iter().zip(1..) {
        loop {
            let response = Rest::new(http).get("/feed/v1/mirror");
            // A node without mirrors responds with an error, which is no list.
            let mirrors = response.with_context(|| format!("cannot reach {http}"))?.json()?;
            let Some(mirror) = mirrors.as_array().into_iter().flatten().find(is_withdrawn) else {
                break;
            };
            interrupt_check()?;
            if Instant::now() >= deadline {
                let [symbol, source, reason] = ["symbol", "source", "reason"]
                    .map(|field| escaped(mirror[field].as_str().unwrap_or_default()));
                bail!(
                    "the bot was not started: after {} s, the mirror {symbol} has no book from {source} on node \
                     {node} ({reason}). Check the feed with `outcry feed`, or wait longer with --patience",
                    timeout.as_secs()
                );
            }
            thread::sleep(POLL_INTERVAL);
        }
    }
    Ok(())
}

/// The symbols that have no market within this time. A market has bids and asks, and its book changes.
fn without_market(
    venue: &Venue,
    mut quiet: Vec<Listing>,
    timeout: Duration,
    interrupt_check: InterruptCheck<'_>,
) -> Result<Vec<Listing>> {
    let deadline = Instant::now() + timeout;
    let mut first_updates = BTreeMap::new();
    while !quiet.is_empty() && Instant::now() < deadline {
        interrupt_check()?;
        for listing in std::mem::take(&mut quiet) {
            let symbol = sdk::encoded(&listing.symbol);
            let book = venue.get(&format!("/api/v3/depth?symbol={symbol}&limit=1"))?;
            let update = book["lastUpdateId"].as_u64();
            let has_changed = *first_updates.entry(symbol).or_insert(update) != update;
            if !(has_changed && book["bids"][0].is_array() && book["asks"][0].is_array()) {
                quiet.push(listing);
            }
        }
        thread::sleep(POLL_INTERVAL);
    }
    Ok(quiet)
}

/// Starts the demo's bots around the average price of these symbols, and returns when they have a market.
fn start_market(
    cluster: &mut ExternalCluster,
    venue: &Venue,
    listings: Vec<Listing>,
    interrupt_check: InterruptCheck<'_>,
) -> Result<Market> {
    let options = BotOptions {
        ws: cluster.client().ws(),
        symbols: listings.iter().map(Listing::for_market_maker).collect(),
        contracts: Vec::new(),
        fair_prices: Arc::new(|_| None),
        maker: cluster.add_account("drill-maker")?,
        noise: cluster.add_account("drill-noise")?,
        taker: cluster.add_account("drill-taker")?,
        seed: SEED,
        rates: RATES,
        slowdown: Arc::new(AtomicU64::new(1)),
        is_watched: bots::unwatched(),
        deep_levels: bots::DEEP_LEVELS_MAX,
        opened: None,
    };
    let market = Market::start(options)?;
    let quiet = without_market(venue, listings, OPENING_TIMEOUT, interrupt_check)?;
    let names = Vec::from_iter(quiet.iter().map(|listing| listing.symbol.as_str()));
    ensure!(
        names.is_empty(),
        "nobody trades {}, and the drill's market maker cannot quote it: name another `symbol` in the cluster's file",
        names.join(", ")
    );
    Ok(market)
}
