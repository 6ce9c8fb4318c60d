//! The gateway's threads, in the node's process or in a separate one. In the demo it also starts the bots.

use std::net::SocketAddr;
use std::os::fd::OwnedFd;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Weak};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

use anyhow::{Result, anyhow, ensure};
use bus::{EventReader, FeedReader, Readers, Slot};
use cli_support::text::{count, shell_word};
use config::Durability;
use gateway::Apis;
use gateway_core::options::Time;
use gateway_core::state::limits::Limits;
use gateway_core::state::link::OrderBookSource;
use gateway_core::state::{EventLogError, SharedState, ViewCore};
use gateway_core::{Gateway, Options, Role, SocketCounter, WakeSignal};
use gateway_faults::{Faults, OrderLatency, VenueNames};
use inspect::fault_hits;
use live_feed::generated_venues::GeneratedVenues;
use marketdata::CandleState;
use node::seal::Sealer;
use node::venue::VenueState;
use node_link::{EventLog, FeedLog, NodeLink, SlotLink};
use parking_lot::Mutex;
use platform::thread_names;
use protocol::command::Origin;
use sdk::Credentials;
use status::WaitStrategy;
use store::Lock;
use tokio::sync::watch;
use tracing::{info, warn};

use super::fix_ports::{self, FixAddresses};
use super::port::{FallbackThread, Port};
use super::{certificate, history_pool, web_ui};
use crate::addresses::EXCHANGE_ENV;
use crate::addresses::reachable;
use crate::demo::bots::Bots;
use crate::demo::demo_tls::{self, Ed25519Key};
use crate::logging::banner;
use crate::ready_file::hold_readiness;
use crate::run_state::RunState;
use crate::sources::is_mirrored;
use crate::start::Startup;
use crate::start::{cores, trading_hours};
use crate::threads::{joined, spawn};
use crate::views::read_models::ReadModels;
use crate::views::stored_order_books;
use crate::views::view_snapshots::ViewThread;
use crate::{demo, exchange_env};

/// A subfolder of the data folder. The gateway that holds its lock runs the demo's bots and has its address
/// in `demo.env`.
const DEMO_FOLDER: &str = "slots/demo";

/// Three times the size of an order in the ring. Its last quarter is reserved for cancels, and the node may free the
/// orders that were answered only after the next ones have come.
const RING_BYTES_PER_ORDER: u64 = 384;

/// A gateway that has joined the node and caught up with the log.
pub(crate) struct JoinedGateway {
    pub(crate) slot: Slot<()>,
    pub(crate) node: NodeLink,
    pub(crate) readers: Readers,
    /// At the end of the events that `models` has applied.
    pub(crate) reader: EventReader,
    pub(crate) models: ReadModels,
    pub(crate) state: VenueState,
    /// One for each order thread.
    pub(crate) wake_signals: Vec<Arc<WakeSignal>>,
    /// Becomes readable when a node in another process wakes the gateway.
    pub(crate) wake_pipe: Option<OwnedFd>,
}

impl JoinedGateway {
    /// Divides the read models among the gateway's threads, and gives each its link to the node.
    fn into_apis(self, start: &Startup<'_>, stopping: watch::Receiver<bool>) -> Result<Apis> {
        let JoinedGateway { slot, node, readers, reader, models, wake_signals, .. } = self;
        let ReadModels { views, fix_sessions, .. } = models;
        let (slot, position) = (Arc::new(Mutex::new(slot)), reader.position());
        // Only the view thread's reader is registered. It is the last, so it holds the log for the others too.
        let (unregistered, mut links) = (Readers { slots: None, ..readers.clone() }, Vec::new());
        for signal in wake_signals {
            let events = EventLog(EventReader::from_position(&unregistered, position)?);
            let mut link = SlotLink::new(Arc::clone(&slot), events, node.clone(), views.stamp);
            link.reports_hashes = links.is_empty();
            links.push((Box::new(link) as _, signal));
        }
        let mut options = gateway_options(start);
        let local = &start.config.local;
        if matches!(node, NodeLink::InProcess(_)) && cores::has_engine_on_order_thread(local) {
            options.engine_core = local.cores.last().copied();
        }
        let limits = Limits::after(&options, &views.rate_limits, &views.order_counts);
        let shared = SharedState::new(options, Arc::clone(&views.host), limits, node_link::now);
        let mut shared = shared.map_err(|it| anyhow!(it))?;
        shared.history =
            Some(history_pool::link(start.data(), &start.config.local.report, &node, &readers)?);
        let mut core = ViewCore::new(Arc::new(shared), views, Box::new(EventLog(reader)), position);
        core.feed_link = Some(Box::new(FeedLog(FeedReader::new(start.data()))));
        core.order_book_source = start
            .may_drop_order_books()
            .then(|| order_book_source(start.data().to_owned(), readers));
        Apis::register(Arc::new(Gateway::new(core, links, stopping)), fix_sessions)
            .map_err(|it| anyhow!(it))
    }
}

fn example_symbol(state: &VenueState) -> String {
    const USUAL: &str = "BTCUSDT";
    let mut spot = state.instruments.keys().filter(|symbol| !state.contracts.contains_key(symbol));
    let usual = spot.clone().find(|symbol| symbol.as_str() == USUAL);
    usual.or(spot.next()).map_or(USUAL, |symbol| symbol.as_str()).to_lowercase()
}

fn fair_prices(gateway: Weak<Gateway>) -> bots::FairPrices {
    Arc::new(move |symbol| {
        let gateway = gateway.upgrade()?;
        let core = gateway.views();
        Some(core.views.market.by_symbol(symbol)?.price_path()?.price(core.now()))
    })
}

fn is_watched(gateway: Weak<Gateway>) -> bots::IsWatched {
    Arc::new(move |symbol, is_contract| {
        let Some(gateway) = gateway.upgrade() else { return false };
        let core = gateway.views();
        let market = &core.views.market;
        // A contract's mark follows the book of its spot symbol.
        let contract = market.contract_by_symbol(symbol).map(|(instrument, _)| instrument);
        let spot = market.by_symbol(symbol).filter(|_| !is_contract);
        contract.into_iter().chain(spot).any(|instrument| core.has_subscribers_of(instrument.id))
    })
}

fn order_book_source(data: PathBuf, readers: Readers) -> Arc<OrderBookSource> {
    Arc::new(move || match stored_order_books(&data, &readers) {
        Ok((books, sequence, reader)) => Ok((books, sequence, Box::new(EventLog(reader)) as _)),
        Err(error) => Err(EventLogError(format!("{error:#}"))),
    })
}

/// A running gateway.
pub(crate) struct GatewayThread {
    thread: JoinHandle<Result<Apis>>,
    fallback: FallbackThread,
    stop: watch::Sender<bool>,
    next_holiday_check: Instant,
    is_announced: Arc<AtomicBool>,
    connections: Arc<SocketCounter>,
    bots: Option<Bots>,
    generated_venues: Option<GeneratedVenues>,
    demo: Option<(demo::Keys, Lock)>,
    pub(crate) ed25519_key: Option<Ed25519Key>,
    /// The configured keys whose secrets are generated.
    generated_keys: Vec<Credentials>,
    /// The symbols of `/fapi`.
    contracts: Vec<String>,
    /// A spot symbol as it is written in the names of streams.
    example_symbol: String,
    /// What the venue lacks before anyone can trade.
    lacks: Option<&'static str>,
    pub(crate) address: SocketAddr,
    pub(crate) origin: Origin,
    fix_addresses: FixAddresses,
    itch_addresses: Option<itch::receiver::Addresses>,
    pub(crate) gateway: Weak<Gateway>,
    pub(crate) view_thread: ViewThread,
}

impl GatewayThread {
    pub(crate) fn open(
        start: &Startup<'_>,
        run: &RunState,
        mut port: Port,
        mut joined: JoinedGateway,
        sealer: &Sealer,
    ) -> Result<GatewayThread> {
        let (state, wake_pipe) = (std::mem::take(&mut joined.state), joined.wake_pipe.take());
        let views = &joined.models.views;
        let (options, host) = (gateway_options(start), Arc::clone(&views.host));
        let may_run_demo = start.demo.is_some() && options.role != Role::Streams;
        let demo = match may_run_demo.then(|| Lock::acquire(&start.data().join(DEMO_FOLDER))) {
            None | Some(Err(store::Error::Locked { .. })) => None,
            Some(lock) => Some((demo::keys(&state, sealer)?, lock?)),
        };
        let ed25519_key = Some(Ed25519Key::of(sealer)?).filter(|it| it.is_in(&state));
        let lacks = match (state.instruments.is_empty(), views.accounts.keys.is_empty()) {
            (true, _) => Some("symbols"),
            (_, true) => Some("API keys"),
            _ => None,
        };
        let fix = std::mem::take(&mut port.fix);
        let extra_ports = std::mem::take(&mut port.extra);
        let mut fix_addresses = FixAddresses::new();
        for (role, listener) in &fix {
            let address = listener.local_addr()?;
            fix_addresses
                .push((*role, if start.demo.is_some() { reachable(address) } else { address }));
        }
        let (stop, stopping) = watch::channel(false);
        port.set_host(gateway_options(start), &host);
        let origin = joined.slot.origin();
        let apis = joined.into_apis(start, stopping)?;
        let is_announced = hold_readiness(start.args, &apis.gateway);
        let faults = start.config.local.injects_faults.then(|| fault_injection(start, &apis));
        let faults = faults.transpose()?;
        let connections = Arc::clone(&apis.gateway.scheduler.sockets);
        let (listener, fallback) = port.open()?;
        let mut address = listener.local_addr()?;
        if start.demo.is_some() {
            address = reachable(address);
        }
        let gateway = Arc::downgrade(&apis.gateway);
        let queue = Arc::downgrade(&apis.gateway.views().queue);
        let view_thread = ViewThread { queue, fix: Arc::downgrade(&apis.fix) };
        let heartbeat = host.heartbeat.load(Ordering::Relaxed);
        let thread = spawn(thread_names::ORDERS, move || {
            gateway::server::run(&apis, faults, listener, extra_ports, fix, wake_pipe)?;
            Ok(apis)
        })?;
        // The banner names the engine's thread, which changes when a polling loop begins.
        while options.waiting != WaitStrategy::Park
            && host.heartbeat.load(Ordering::Relaxed) == heartbeat
            && !thread.is_finished()
        {
            std::thread::sleep(Duration::from_millis(1));
        }
        let bots = match (&start.demo, &demo) {
            (Some(venue), Some((keys, _))) if start.runs_bots() && !run.is_standby => {
                let mut venue = venue.clone();
                let trades_mirrors =
                    start.sources.as_ref().is_some_and(|it| it.requested.mirror_bots);
                venue.venue.instruments.retain(|it| trades_mirrors || !is_mirrored(it));
                venue
                    .venue
                    .remove_contracts(|it| !state.contracts.contains_key(&it.definition.symbol));
                let ws = vec![format!("ws://{address}")];
                let prices = fair_prices(gateway.clone());
                let is_watched = is_watched(gateway.clone());
                Some(Bots::start(&venue, ws, keys, start.args.seed(), prices, is_watched)?)
            }
            _ => None,
        };
        if let Some(gateway) = gateway.upgrade() {
            gateway_admin::generated_markets::wait_for_books(&gateway);
            if let Some(steering) = gateway.host.steering
                && let Ok(core) = gateway.current_views()
            {
                steering.follow(&core.views.market);
            }
        }
        Ok(GatewayThread {
            next_holiday_check: Instant::now(),
            is_announced,
            thread,
            fallback,
            stop,
            connections,
            bots,
            generated_venues: start.generated_venues.clone(),
            demo,
            ed25519_key,
            generated_keys: exchange_env::generated_keys(&start.config, sealer)?,
            contracts: state.contracts.values().map(|it| it.name.to_string()).collect(),
            example_symbol: example_symbol(&state),
            lacks,
            address,
            origin,
            fix_addresses,
            itch_addresses: run.itch.as_ref().map(|(_, addresses)| addresses.clone()),
            gateway,
            view_thread,
        })
    }

    /// Lets `/readyz` succeed. Call it when the keys are written.
    pub(crate) fn set_ready(&self) {
        self.is_announced.store(true, Ordering::Release);
    }

    /// The addresses of the FIX ports, and the demo's sender, as in `demo.env`.
    pub(crate) fn fix_variables(&self) -> Vec<(String, String)> {
        let mut variables = fix_ports::variables(std::slice::from_ref(&self.fix_addresses));
        let sender = self.demo.as_ref().and_then(|(keys, _)| keys.fix_sender.clone());
        variables.extend(sender.map(|sender| ("FIX_SENDER_A".to_owned(), sender)));
        variables
    }

    /// The keys of the demo's accounts A and B.
    pub(crate) fn user_keys(&self) -> Option<[Credentials; 2]> {
        self.demo.as_ref().map(|(keys, _)| [keys.a.clone(), keys.b.clone()])
    }

    /// Prints the banner and writes `demo.env`. `has_new_keys`: this start generated the demo's keys.
    pub(crate) fn announce(&self, start: &Startup<'_>, has_new_keys: bool) -> Result<()> {
        let address = self.address;
        let local = &start.config.local;
        if let (Some(_), Some(token), Role::All) =
            (&start.demo, &start.page_token, local.gateway.role)
        {
            banner!("{}", web_ui::link(address, token));
        }
        banner!("outcry {} serves on http://{address}", env!("CARGO_PKG_VERSION"));
        let admin =
            if start.admin_token.get().is_some() { "/admin/v1" } else { " off (admin.token)" };
        let lines = [
            (Role::Api, format!("REST           http://{address}/api/v3")),
            (Role::Api, format!("WebSocket API  ws://{address}/ws-api/v3")),
            (Role::Streams, format!("streams        ws://{address}/ws  ws://{address}/stream")),
            (
                Role::Streams,
                format!(
                    "over HTTP      http://{address}/stream/sse?streams={}@trade",
                    self.example_symbol
                ),
            ),
            (Role::All, format!("page           http://{address}/")),
            (Role::Api, format!("admin API      http://{address}{admin}")),
        ];
        for (_, line) in lines.iter().filter(|it| [it.0, Role::All].contains(&local.gateway.role)) {
            banner!("  {line}");
        }
        if !self.contracts.is_empty() && local.gateway.role != Role::Streams {
            banner!("  futures        http://{address}/fapi/v1  ws://{address}/ws-fapi/v1");
        }
        if !local.feed.sources.is_empty() && local.gateway.role != Role::Streams {
            let sources = local.feed.sources.join(", ");
            banner!("  other venues   http://{address}/feed/v1/status follows {sources}");
        }
        if let Some(gateway) = self.gateway.upgrade() {
            let sources = gateway_core::price_source::of_all(&gateway.views().views);
            if !sources.is_empty() {
                banner!("  prices         {}", pnl::text::price_sources(sources.iter()));
            }
        }
        fix_ports::announce(&self.fix_addresses);
        if start.has_tls() {
            let only = local.tls.mode == tls::Mode::Only;
            let rule = if only { ", required from other machines" } else { "" };
            let ca = certificate::ca_file(local).map(|it| format!("; CA in {}", it.display()));
            banner!(
                "  TLS            https:// and wss:// on the same port{rule}{}",
                ca.unwrap_or_default()
            );
        }
        let durability = format!("{:?}", local.durability).to_lowercase();
        banner!("  durability     {durability}, data in {}", start.data().display());
        if let Some(notice) = cli_support::build_profile::NOTICE {
            banner!("  build          {notice}");
        }
        if !local.listen.ip().is_loopback() {
            banner!(
                "  remote         other machines can reach it: trading and user data need keys"
            );
        }
        if let Some(lacks) = self.lacks {
            banner!("  no {lacks:<12}so nobody can trade yet: {}", advice_to_trade(start));
        }
        if let Some(latency) = start.args.latency {
            banner!("  latency        orders and cancels take {} ms", latency.as_millis());
        }
        for (name, rule) in &start.config.fault_rules {
            banner!("  fault rule     {name}: {}", rule.summary());
        }
        if let Some((keys, _)) = &self.demo {
            self.announce_demo(start, keys, has_new_keys)?;
        } else if start.demo.is_none() && local.gateway.role != Role::Streams {
            // A full disk must not prevent the start.
            self.announce_exchange(start).unwrap_or_else(|error| warn!("{error:#}"));
        }
        if let Some(gateway) = self.gateway.upgrade() {
            let core = gateway.views();
            trading_hours::announce(start, &core.views, core.now());
        }
        Ok(())
    }

    fn announce_exchange(&self, start: &Startup<'_>) -> Result<()> {
        let mut more = exchange_env::key_variables(&self.generated_keys);
        more.extend(self.protocol_variables(start)?);
        let path = exchange_env::write(start, self.address, &more)?;
        let secrets = if self.generated_keys.is_empty() { "" } else { " and generated secrets" };
        banner!(
            "  in a shell     set -a; . {}; set +a    # addresses{secrets}",
            shell_word(&path.to_string_lossy())
        );
        Ok(())
    }

    /// The addresses of TLS, FIX and ITCH.
    fn protocol_variables(&self, start: &Startup<'_>) -> Result<Vec<(String, String)>> {
        let mut variables = Vec::new();
        if start.has_tls() {
            let ca = certificate::ca_file(&start.config.local);
            variables.extend(demo_tls::variables(
                &[reachable(self.address).to_string()],
                ca.as_deref(),
            )?);
        }
        let fix = self.fix_addresses.iter().map(|(role, address)| (*role, reachable(*address)));
        variables.extend(fix_ports::variables(&[fix.collect()]));
        if let Some(addresses) = &self.itch_addresses {
            variables.extend(crate::itch_addresses::variables(addresses));
        }
        Ok(variables)
    }

    fn announce_demo(
        &self,
        start: &Startup<'_>,
        keys: &demo::Keys,
        has_new_keys: bool,
    ) -> Result<()> {
        let address = self.address.to_string();
        let token = start.admin_token.get().map_or("", String::as_str);
        let example = start
            .demo
            .iter()
            .chain([&start.config])
            .find_map(|config| demo::example_instrument(&config.venue));
        let (addresses, mut more) = (std::slice::from_ref(&address), Vec::new());
        more.extend(demo::futures_variable(self.contracts.iter().map(String::as_str)));
        more.extend(self.protocol_variables(start)?);
        if let Some(key) = self.ed25519_key.as_ref().filter(|_| start.has_ed25519_key()) {
            more.extend(key.variables(start.data())?);
        }
        // It would name the address of an earlier start without the demo.
        let _ = std::fs::remove_file(start.data().join(EXCHANGE_ENV));
        let path = demo::write_env(start.data(), addresses, keys, example, token, &more)?;
        banner!("  demo           keys and addresses in {}", path.display());
        banner!("  in a shell     set -a; . {}; set +a", shell_word(&path.to_string_lossy()));
        if has_new_keys {
            for (name, pair) in [("A", &keys.a), ("B", &keys.b)] {
                banner!("    account {name}    key {}  secret {}", pair.key, pair.secret);
            }
        }
        banner!(
            "  your bot       outcry exec --data {} -- COMMAND",
            shell_word(&start.data().to_string_lossy())
        );
        Ok(())
    }

    /// The end of a demo's banner.
    pub(crate) fn announce_clients(&self) {
        if self.demo.is_some() {
            banner!("  ccxt           and other clients without exec: outcry docs start/clients");
        }
    }

    /// Must be called periodically. Fails if the gateway has ended; [`GatewayThread::stop`] returns the reason.
    pub(crate) fn supervise(&mut self) -> Result<()> {
        self.check_holidays();
        ensure!(!self.thread.is_finished(), "the gateway failed");
        let Some(gateway) = self.gateway.upgrade() else { return Ok(()) };
        if let Some(bots) = &mut self.bots {
            let subscribers = gateway.views().subscriber_count() as u64;
            bots.adjust_rate(
                self.connections.all(),
                self.connections.open().saturating_sub(subscribers),
            );
        }
        if let Some(venues) = &mut self.generated_venues {
            venues.follow_views(&gateway.views().views.market);
        }
        if let Some(steering) = gateway.host.steering {
            steering.follow(&gateway.views().views.market);
        }
        Ok(())
    }

    fn check_holidays(&mut self) {
        if Instant::now() < self.next_holiday_check {
            return;
        }
        self.next_holiday_check += Duration::from_hours(24);
        if let Some(gateway) = self.gateway.upgrade() {
            let core = gateway.views();
            trading_hours::warn_of_missing_holidays(&core.views, core.now());
        }
    }

    /// Replaces the history of a mirrored symbol.
    pub(crate) fn set_past(&self, symbol: &str, past: CandleState) {
        if let Some(gateway) = self.gateway.upgrade() {
            gateway.views().set_past(symbol, past);
        }
    }

    pub(crate) fn stop_bots(&mut self) -> Result<()> {
        self.bots.take().map_or(Ok(()), Bots::stop)
    }

    /// Announces the stop, calls `hand_over`, and serves until the clients have left. Without a time for that, it does
    /// nothing.
    pub(crate) fn give_notice(&self, hand_over: impl FnOnce()) {
        let Some(gateway) = self.gateway.upgrade() else { return };
        let time = gateway.notice_time();
        // A gateway that waits for the disk may hold its locks.
        if time.is_zero() || gateway.host.node.is_stalled() {
            return;
        }
        let deadline = Instant::now() + time;
        info!("stopping: clients have {} ms to move to another node", time.as_millis());
        gateway.announce_stop();
        hand_over();
        if let left @ 1.. = gateway.wait_for_clients(deadline) {
            info!("closing {} that stayed", count(left, "connection"));
        }
    }

    /// Stops accepting requests and completes those in flight. Returns the gateway, whose views are still valid.
    pub(crate) fn stop(self) -> Result<Apis> {
        drop(self.fallback);
        self.stop.send_replace(true);
        joined(self.thread)
    }
}

/// The next step for an exchange without symbols or keys. A node of a cluster rejects `--demo`.
fn advice_to_trade(start: &Startup<'_>) -> String {
    const EXAMPLE: &str = "`outcry docs operate/cluster-setup` has an example";
    const TABLES: &str = "[[instrument]] and [[account]] with a key";
    match (&start.args.settings.config, start.config.local.cluster.node) {
        (None, 0) => "start with --demo, or with --config FILE".to_owned(),
        (Some(file), 0) => {
            format!("{} needs {TABLES}; see `outcry docs example.toml`", file.display())
        }
        (None, _) => format!("start every node with --config FILE; {EXAMPLE}"),
        (Some(_), _) => format!("the file of every node needs {TABLES}; {EXAMPLE}"),
    }
}

fn demo_folder(start: &Startup<'_>) -> Option<String> {
    let data = std::path::absolute(start.data()).ok()?;
    let folder = if start.args.demo {
        &data
    } else if start.config.local.gateway.kills_nodes {
        // It is a node of `cluster --demo`, whose folder holds those of all nodes.
        data.parent()?
    } else {
        return None;
    };
    Some(folder.to_str()?.to_owned())
}

pub(crate) fn gateway_options(start: &Startup<'_>) -> Options {
    let local = &start.config.local;
    let admin_token = start.admin_token.get().cloned();
    let web_ui_token = start.page_token.clone();
    let mut options = Options { admin_token, web_ui_token, ..local.gateway.clone() };
    options.waiting = local.waiting;
    // A backtest lists them at its end.
    options.warns_of_problems = start.embedding.is_none();
    options.demo_folder = demo_folder(start);
    let instruments = &start.config.venue.instruments;
    let is_configured = instruments.iter().any(|wanted| wanted.prices.generated().is_some());
    options.plays_generated_markets =
        options.time == Time::Machine && (!start.args.no_bots || is_configured);
    if local.durability == Durability::Sync || local.cluster.node > 0 {
        // Responses wait for a disk or for other nodes, so allow as many requests in flight as possible.
        // The rest must wait in their sockets, because a full ring would reject them.
        let ring_orders = (local.ring_bytes / RING_BYTES_PER_ORDER) as usize;
        options.in_flight_max = options.pending_max.min(ring_orders);
    }
    options
}

fn fault_injection(start: &Startup<'_>, apis: &Apis) -> Result<Arc<Faults>> {
    let venue = &start.config.venue;
    let spot = venue.instruments.iter().filter(|it| it.contract.is_none());
    let names_of_contract = |it: &config::Instrument| {
        Some((it.definition.symbol.to_string(), it.contract.as_ref()?.name.to_string()))
    };
    let configured = VenueNames {
        accounts: venue.accounts.iter().map(|it| it.name.to_string()).collect(),
        symbols: spot.map(|it| it.definition.symbol.to_string()).collect(),
        contracts: venue.instruments.iter().filter_map(names_of_contract).collect(),
    };
    let may_move_clock = start.embedding.as_ref().is_none_or(|it| !it.moves_clock);
    let latency = start.args.latency.filter(|it| !it.is_zero());
    let settings = gateway_faults::Settings {
        seed: start.config.local.fault_seed,
        rules: start.config.fault_rules.clone(),
        configured,
        hit_files: fault_hits::paths(start.data()),
        is_lockstep: start.is_lockstep() && may_move_clock,
        latency: latency.map(|it| OrderLatency::new(it, may_move_clock)),
    };
    Faults::new(Arc::clone(&apis.spot), Arc::clone(&apis.futures), settings)
        .map_err(|it| anyhow!(it))
}
