//! `outcry cluster --demo`: the demo's venue on several nodes of this machine. This process starts
//! them, runs the bots, and starts again whichever node has died; it takes no orders itself.

mod certificates;
mod drill_site;
mod fair_prices;
mod feed_ports;
mod fix_ports;
mod fixture;
mod mirrors;
pub(crate) mod node;
pub(crate) mod nodes;
mod settings;
mod standby_ports;
pub(crate) mod user_settings;
pub(crate) mod venue;

use std::fs::{self, DirBuilder};
use std::net::SocketAddr;
use std::os::unix::fs::DirBuilderExt;
use std::path::Path;
use std::sync::atomic::Ordering;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, ensure};
use cli_support::Signals;
use cli_support::text::shell_word;
use config::local::listen_address;
use demo_flags::generated::PriceFlags;
use drill::{ClusterClient, NodeStatus};
use exchange::arguments::{DEFAULT_SEED, Settings};
use exchange::demo;
use exchange::demo::bots::Bots;
use exchange::gateway::certificate::{BINANCE_NAMES, apply_demo_defaults};
use exchange::gateway::web_ui;
use exchange::logging::banner;
use exchange::start::stop_request::may_go_on_starting;
use markets::demo::{DemoMarket, parse_pairs};
use markets::demo_stocks::DemoStocks;
use sdk::{ReservedPort, Rest, Signal};
use toml::Table;
use tracing::{info, warn};

use crate::arguments;
pub use drill_site::start_drill_site;
use fair_prices::FairPrices;
use feed_ports::FeedPorts;
use fix_ports::FixPorts;
use nodes::Nodes;
use settings::NodeSettings;
use venue::Venue;

/// The port of node 1. It leaves 8080 to `outcry serve`.
const FIRST_PORT: &str = "8081";
/// The interval between checks of signals and nodes.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
/// How long a dead node stays down, so that the user sees the others continue without it.
const RESTART_DELAY: Duration = Duration::from_secs(3);

/// Runs the nodes until a stop signal.
pub fn demo(args: &arguments::Cluster, signals: &Signals) -> Result<()> {
    let began = Instant::now();
    let running = || may_go_on_starting(&signals.stop);
    // The error of a node would only be in its log.
    for book in &args.feed {
        live_feed::generated::expand_source(book)?;
    }
    // The nodes inherit the environment variables and `--set`, which can switch TLS, FIX and ITCH off.
    let settings = Settings { set: args.mirrors.set.clone(), ..Settings::default() };
    let mut inherited = exchange::settings::load(&settings)?;
    apply_demo_defaults(&mut inherited);
    let has_tls = inherited.local.tls.mode != tls::Mode::Off;
    let mirror_flags = mirrors::or_last(&args.mirrors, &args.data.join("node-1"));
    let mirrored = mirrors::instruments(&mirror_flags)?;
    let stocks = args.stocks.then(|| DemoStocks::shipped(&args.symbols)).transpose()?;
    ensure!(args.stocks || !args.prices.intraday, "--intraday is about stocks: add --stocks");
    ensure!(args.stocks || !args.short_sales, "--short-sales is about stocks: add --stocks");
    let is_new = !args.data.join("node-1").exists();
    let intraday = args.prices.intraday || (args.stocks && is_new && args.seed.is_none());
    let market = DemoMarket {
        stocks: stocks.map(|stocks| stocks.around_the_clock(0)),
        named: if args.stocks { Vec::new() } else { parse_pairs(&args.symbols)? },
        has_default_symbols: mirrored.is_empty() && !args.no_bots,
        prices: PriceFlags { intraday, ..args.prices },
        seed: args.seed.unwrap_or(DEFAULT_SEED),
        moves: !args.no_bots,
    };
    let (mut nodes, page_token) =
        prepare(args, client_ports(args)?, (&market, &mirrored), &inherited.local)?;
    if args.fixture.is_some() {
        for node in &mut nodes.all {
            node.settings = fixture::node_settings(args);
        }
    }
    let mut arguments = mirrors::arguments(&mirror_flags);
    arguments.extend(args.feed.iter().map(|book| format!("--feed={book}")));
    let keys_file = std::path::absolute(args.data.join(exchange::addresses::DEMO_ENV))?;
    arguments.push(format!("--ready-after={}", keys_file.display()));
    nodes.all.iter_mut().for_each(|node| node.arguments.clone_from(&arguments));
    let contacts = nodes.contacts();
    let started = nodes.start(running).and_then(|()| contacts.wait_for_all(running));
    let leader = match started {
        Err(_) if signals.stop.load(Ordering::Acquire) => return nodes.stop(),
        started => started?,
    };
    let (mut config, keys) = (nodes.venue.config()?, nodes.venue.keys()?);
    let mut monitor = ClusterMonitor::new(&nodes, leader, args.leave_dead);
    monitor.update_prices(&nodes);
    let start_bots = || {
        // They have no generated prices and no funds for a test's own symbols.
        let mut traded = config.clone();
        if args.fixture.is_some() {
            traded.venue.instruments.retain(|instrument| instrument.prices.generated().is_some());
        }
        let prices = monitor.prices.for_bots();
        Bots::start(&traded, contacts.ws(), &keys, market.seed, prices, bots::unwatched())
    };
    let mut bots = (!args.no_bots).then(start_bots).transpose()?;
    let addresses: Vec<String> = nodes.all.iter().map(|it| it.port.address.to_string()).collect();
    let mirrored_symbols =
        Vec::from_iter(mirrored.iter().map(|mirror| mirror.definition.symbol.to_string()));
    config.venue.instruments.splice(0..0, mirrored);
    let example = demo::example_instrument(&config.venue);
    let token = nodes.venue.admin_token();
    let contracts = addresses.get(leader - 1).map(|it| listed_contracts(it)).unwrap_or_default();
    let mut more = Vec::from_iter(demo::futures_variable(contracts.iter().map(String::as_str)));
    if has_tls {
        more.extend(certificates::variables(&args.data, &nodes, &addresses)?);
    }
    if has_tls || !nodes.fix.addresses.is_empty() {
        more.extend(nodes.venue.ed25519_key()?.variables(&args.data)?);
    }
    more.extend(exchange::gateway::fix_ports::variables(&nodes.fix.addresses));
    more.extend(
        nodes.feed.iter().flat_map(|it| exchange::itch_addresses::variables(&it.addresses)),
    );
    let env = demo::write_env(&args.data, &addresses, &keys, example, token, &more)?;
    let watched = if let Some(address) = args.fixture {
        fixture::run(args, address, &mut nodes, &monitor.prices, signals)
    } else {
        if let Some(first) = nodes.all.first() {
            banner!("{}", web_ui::link(first.port.address, &page_token));
        }
        announce(&nodes, leader, &mirrored_symbols, &env, began.elapsed());
        monitor.run(&mut nodes, bots.as_mut(), signals)
    };
    bots.map_or(Ok(()), Bots::stop)?;
    nodes.stop()?;
    watched?;
    info!("stopped");
    Ok(())
}

/// The symbols that a node lists on `/fapi`; none if it does not respond.
fn listed_contracts(address: &str) -> Vec<String> {
    let response = Rest::new(address).get("/fapi/v1/exchangeInfo");
    let info = response.and_then(|it| it.success()).unwrap_or_default();
    let symbols = info["symbols"].as_array().into_iter().flatten();
    symbols.filter_map(|it| Some(it["symbol"].as_str()?.to_owned())).collect()
}

/// One port for each node: those from `--listen` on, or the usual ones, or else free ones.
fn client_ports(args: &arguments::Cluster) -> Result<Vec<ReservedPort>> {
    match &args.listen {
        Some(text) => ports_from(text, args.nodes),
        None => ports_from(FIRST_PORT, args.nodes).or_else(|_| ports_from("0", args.nodes)),
    }
}

fn ports_from(text: &str, nodes: u8) -> Result<Vec<ReservedPort>> {
    let first = listen_address(text)
        .with_context(|| format!("--listen {text}: expected PORT or ADDRESS:PORT"))?;
    ensure!(
        first.ip().is_loopback(),
        "--demo listens on loopback only, not on {first}: its keys are in plain text in demo.env"
    );
    let port_of = |offset: u8| {
        let port = first.port().checked_add(if first.port() == 0 { 0 } else { offset.into() });
        let address = SocketAddr::new(
            first.ip(),
            port.context("--listen leaves no room for the ports of all nodes")?,
        );
        ReservedPort::at(address).with_context(|| {
            format!(
                "cannot listen on {address} for node {}; choose another with --listen",
                offset + 1
            )
        })
    };
    (0..nodes).map(port_of).collect()
}

/// Prepares the nodes in a folder, reusing its earlier keys. Returns them and the web UI token.
fn prepare(
    args: &arguments::Cluster,
    ports: Vec<ReservedPort>,
    (market, mirrored): (&DemoMarket, &[config::Instrument]),
    local: &config::Local,
) -> Result<(Nodes, String)> {
    let folder = args.data.as_path();
    let made = DirBuilder::new().recursive(true).mode(0o700).create(folder);
    made.with_context(|| format!("cannot make {}", folder.display()))?;
    ::node::ignore_in_git(folder);
    let before = folder.join("node-1.toml");
    let mut venue = if before.exists() {
        Venue::of_file(&before)?.continued(market)?
    } else {
        Venue::demo(market)?
    };
    if args.short_sales && before.exists() {
        ensure!(venue.config()?.venue.has_short_seller(), markets::demo_account::BEGUN_WITH_SHARES);
    } else if args.short_sales {
        venue.allow_short_sales()?;
    }
    venue.add_market(market, !folder.join("node-1").exists())?;
    venue.make_room_for(mirrored);
    if args.fixture.is_some() {
        let text = args.config.as_ref().map(fs::read_to_string).transpose()?;
        venue.override_with(&text.unwrap_or_default().parse::<Table>()?)?;
    }
    let page_token = venue.generate_page_token()?;
    let has_tls = local.tls.mode != tls::Mode::Off;
    let has_fix = local.demo_extras.fix;
    if has_tls || has_fix {
        venue.add_ed25519_key()?;
    }
    let links: Vec<ReservedPort> =
        ports.iter().map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
    let addresses: Vec<String> = links.iter().map(|it| it.address.to_string()).collect();
    let dialed = |_, to: usize| addresses.get(to - 1).cloned().unwrap_or_default();
    let mut settings = NodeSettings::default();
    settings.set("limits", "retention_bytes_max", i64::from(demo::RETENTION_BYTES));
    settings.set("cluster", "kills", args.fixture.is_none());
    settings.set("faults", "enabled", true);
    settings.set("server", "request_log", true);
    settings.set("tls", "mode", if has_tls { "both" } else { "off" });
    settings.set("tls", "names", BINANCE_NAMES.to_vec());
    let feed = if local.demo_extras.itch { FeedPorts::take(folder, ports.len())? } else { None };
    let fix = FixPorts::take(folder, if has_fix { ports.len() } else { 0 })?;
    Ok((Nodes::new(folder, (ports, feed, fix), venue, &settings, links, dialed)?, page_token))
}

fn announce(nodes: &Nodes, leader: usize, mirrored: &[String], env: &Path, took: Duration) {
    let count = nodes.all.len();
    banner!("outcry: {count} nodes serve one exchange, after {} ms", took.as_millis());
    for node in &nodes.all {
        let role = if node.number == leader { "  leads" } else { "" };
        let id = node.id().unwrap_or_default();
        banner!("  node {}    {}  process {id}{role}", node.number, node.http());
    }
    let folder = env.parent().unwrap_or(env).display();
    let victim = nodes.all.get(leader - 1).and_then(node::Node::id).unwrap_or_default();
    let other = if leader == 1 && count > 1 { 2 } else { 1 };
    match mirrored {
        [] => banner!("  prices    generated"),
        _ => banner!("  prices    mirrored ({}); the others are generated", mirrored.join(", ")),
    }
    banner!("  keys      set -a; . {}; set +a", shell_word(&env.to_string_lossy()));
    if let Some(notice) = cli_support::build_profile::NOTICE {
        banner!("  build     {notice}");
    }
    banner!("  now kill the one that leads, and see the others trade on:");
    banner!("            kill -9 {victim}");
    banner!(
        "            curl -H \"Authorization: Bearer $ADMIN_TOKEN\" $BASE_HTTP_{other}/admin/v1/cluster"
    );
    banner!("  logs      tail -f {folder}/node-*.log");
    banner!("  Ctrl-C ends all");
}

/// Watches for node exits and leader changes, and logs them.
struct ClusterMonitor {
    contacts: ClusterClient,
    leader: usize,
    leave_dead: bool,
    /// For each node: when its process exited, if it is down.
    down_since: Vec<Option<Instant>>,
    /// The number of status requests that nodes have responded to, each on a connection of its own.
    status_requests: u64,
    prices: FairPrices,
    prices_due: Instant,
}

impl ClusterMonitor {
    fn new(nodes: &Nodes, leader: usize, leave_dead: bool) -> ClusterMonitor {
        let (contacts, down_since) = (nodes.contacts(), vec![None; nodes.all.len()]);
        ClusterMonitor {
            contacts,
            leader,
            leave_dead,
            down_since,
            status_requests: 0,
            prices: FairPrices::default(),
            prices_due: Instant::now(),
        }
    }

    fn run(
        mut self,
        nodes: &mut Nodes,
        mut bots: Option<&mut Bots>,
        signals: &Signals,
    ) -> Result<()> {
        while !signals.stop.load(Ordering::Acquire) {
            self.check_processes(nodes)?;
            let statuses = self.statuses();
            self.kill_doomed(&statuses, nodes)?;
            if let Some(bots) = &mut bots {
                self.check_clients(&statuses, bots);
            }
            self.check_leader(statuses);
            self.update_prices(nodes);
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    fn update_prices(&mut self, nodes: &Nodes) {
        let leader = nodes.all.get(self.leader - 1);
        if let Some(leader) = leader.filter(|_| Instant::now() >= self.prices_due) {
            let has_responded = self.prices.update(&leader.http(), nodes.venue.admin_token());
            self.status_requests += u64::from(has_responded);
            self.prices_due = Instant::now() + fair_prices::UPDATE_INTERVAL;
        }
    }

    fn check_processes(&mut self, nodes: &mut Nodes) -> Result<()> {
        for (node, down_since) in nodes.all.iter_mut().zip(&mut self.down_since) {
            let number = node.number;
            if let Some(status) = node.ended() {
                *down_since = Some(Instant::now());
                let then = if self.leave_dead { "" } else { "; it starts again in 3 s" };
                warn!("node {number} is gone ({status}){then}");
            }
            if !self.leave_dead && down_since.is_some_and(|since| since.elapsed() >= RESTART_DELAY)
            {
                *down_since = None;
                node.start()?;
                info!("node {number} starts: process {}", node.id().unwrap_or(0));
            }
        }
        Ok(())
    }

    fn statuses(&self) -> Vec<NodeStatus> {
        let running =
            self.down_since.iter().zip(1..).filter(|(down_since, _)| down_since.is_none());
        running.filter_map(|(_, number)| self.contacts.status(number)).collect()
    }

    /// Kills the nodes that the Kill button of the web UI has selected, through any node.
    fn kill_doomed(&self, statuses: &[NodeStatus], nodes: &mut Nodes) -> Result<()> {
        for number in statuses.iter().filter_map(|it| it.doomed) {
            let node = nodes.all.get_mut(number.wrapping_sub(1));
            if let Some(node) = node.filter(|node| node.id().is_some()) {
                node.signal(Signal::KILL)?;
            }
        }
        Ok(())
    }

    /// Slows the bots down while this process is the only other client of the nodes.
    fn check_clients(&mut self, statuses: &[NodeStatus], bots: &mut Bots) {
        let requests = statuses.len() as u64;
        self.status_requests += requests;
        let open = statuses.iter().map(|it| it.sockets.0).sum::<u64>();
        let ever = statuses.iter().map(|it| it.sockets.1).sum::<u64>();
        bots.adjust_rate(ever.wrapping_sub(self.status_requests), open.saturating_sub(requests));
    }

    fn check_leader(&mut self, statuses: Vec<NodeStatus>) {
        let newest = statuses.into_iter().filter(|it| it.has_quorum).max_by_key(|it| it.term);
        if let Some(NodeStatus { leader: Some(leader), term, .. }) = newest
            && leader != self.leader
        {
            self.leader = leader;
            info!("node {leader} leads, term {term}");
        }
    }
}
