//! Fault injection in one gateway: adding and removing its rules and lanes.

use std::net::Ipv4Addr;
use std::path::PathBuf;
use std::sync::atomic::{AtomicU32, AtomicU64, Ordering};
use std::sync::{Arc, OnceLock, Weak};

use gateway_core::wire::listener::Peer;
use parking_lot::Mutex;
use tokio::net::TcpListener;
use tokio::sync::watch;
use tokio::task::JoinHandle;
use tokio::time::Instant;

use crate::connection::Connection;
use crate::hits::HitFile;
use crate::lane::{FixPort, LANES_MAX, Lane, Record, WantedFixPorts};
use crate::latency::OrderLatency;
use crate::rule::check::{VenueNames, check_name};
use crate::rule::target::Target;
use crate::rule::types::{Action, Api, Cut, Rule, Via};
use crate::rule_set::{Entry, RULES_MAX};
use crate::state::{Client, State};

/// Each `lag` rule keeps a copy of the read models.
const LAG_RULES_MAX: usize = 8;
/// HTTP connections are numbered by their port. This keeps the numbers of other connections apart from them.
const SOCKET_NUMBERS_FROM: u64 = 1_000_000;

/// The sockets on which a lane listens.
#[derive(Debug)]
pub struct LaneListeners {
    pub http: TcpListener,
    pub fix: Vec<(FixPort, TcpListener)>,
}

/// Serves a lane's ports until the receiver turns true. The number is the lane's.
pub type ServeLane = Box<
    dyn Fn(Arc<Faults>, LaneListeners, u32, watch::Receiver<bool>) -> JoinHandle<()> + Send + Sync,
>;

/// The settings of fault injection.
#[derive(Debug)]
pub struct Settings {
    pub seed: u64,
    /// The rules of the configuration, with their names.
    pub rules: Vec<(String, Rule)>,
    /// What the configuration defines, which may not be in the log yet.
    pub configured: VenueNames,
    /// The older and the current file of hits.
    pub hit_files: [PathBuf; 2],
    pub is_lockstep: bool,
    pub latency: Option<OrderLatency>,
}

/// The rules and lanes of one gateway.
pub struct Faults {
    pub(crate) state: Arc<State>,
    lanes: Mutex<Vec<(Arc<Lane>, JoinHandle<()>)>>,
    lanes_opened: AtomicU32,
    /// With the FIX ports that each lane has.
    serve_lane: OnceLock<(ServeLane, Vec<FixPort>)>,
    connections: Mutex<Vec<Weak<Connection>>>,
    connections_opened: AtomicU64,
}

async fn listen(port: u16) -> Result<(TcpListener, u16), String> {
    let cannot_listen =
        |error| format!("cannot listen on port {port}: {error}; choose another port, or 0 for any");
    let listener = TcpListener::bind((Ipv4Addr::LOCALHOST, port)).await.map_err(cannot_listen)?;
    let port = listener.local_addr().map_err(cannot_listen)?.port();
    Ok((listener, port))
}

impl Faults {
    /// Errors: a rule of the configuration is invalid, or no thread can be started.
    pub fn new(
        spot: Arc<binance_api::Api>,
        futures: Arc<binance_api::Api>,
        settings: Settings,
    ) -> Result<Arc<Faults>, String> {
        let Settings { seed, rules, configured, hit_files, is_lockstep, latency } = settings;
        let file =
            HitFile::start(hit_files).map_err(|error| format!("cannot start a thread: {error}"))?;
        let faults = Faults {
            state: Arc::new(State::new((spot, futures), seed, is_lockstep, latency, file)),
            lanes: Mutex::default(),
            lanes_opened: AtomicU32::new(0),
            serve_lane: OnceLock::new(),
            connections: Mutex::default(),
            connections_opened: AtomicU64::new(SOCKET_NUMBERS_FROM),
        };
        for (name, rule) in rules {
            let added = faults.put_rule(&name, rule, configured.clone());
            added.map_err(|error| format!("[[fault]] {name}: {error}"))?;
        }
        Ok(Arc::new(faults))
    }

    /// Sets how the ports of lanes are served, and which FIX ports they have.
    pub fn serve_lanes_with(&self, serve: ServeLane, fix: Vec<FixPort>) {
        self.serve_lane.get_or_init(|| (serve, fix));
    }

    /// Returns the names of the rules that have not ended.
    pub fn active_rules(&self) -> Vec<String> {
        let (rules, now) = (self.state.rules(), Instant::now());
        rules.entries.iter().filter(|it| !it.has_ended(now)).map(|it| it.name.clone()).collect()
    }

    /// Adds a rule, or replaces the one with this name. `names` exist in addition to those of the log.
    pub(crate) fn put_rule(
        &self,
        name: &str,
        mut rule: Rule,
        mut names: VenueNames,
    ) -> Result<(), String> {
        check_name(name)?;
        {
            let core = self.state.gateway.views();
            names.accounts.extend(core.views.accounts.iter().map(|it| it.name.to_string()));
            names.symbols.extend(core.views.market.instruments().map(|it| it.symbol().to_owned()));
            let contracts = core.views.market.contracts();
            names
                .contracts
                .extend(contracts.map(|it| (it.0.symbol().into(), it.1.symbol().into())));
        }
        rule.resolve_names(&names)?;
        if let Some(lane) = rule.lane.as_ref().filter(|it| self.lane(it).is_none()) {
            return Err(format!(
                "the rule can never match, because there is no lane {lane:?}: add it with POST lanes"
            ));
        }
        let is_unknown = |it: &&String| *it == name || self.state.rules().get(it).is_none();
        if let Some(since) = rule.since.as_ref().filter(is_unknown) {
            return Err(format!("`since`: there is no other rule {since:?}; add it first"));
        }
        self.check_room(name, &rule)?;
        self.remove_rules(|it| it.name == name);
        let (action, on) = (rule.action.clone(), rule.on.clone());
        let id = self.state.rules().add(name, rule, Instant::now());
        match action {
            Action::Lag(by) => {
                self.add_stale_views(id, u64::try_from(by.as_nanos()).unwrap_or(u64::MAX))
            }
            Action::Cut { .. } if on.contains(&Target::Connect) => {
                self.cut_sockets(id, on.len() == 1)
            }
            Action::Shutdown { .. } => self.announce_stop(id),
            Action::Expire => self.expire_listen_keys(id),
            _ => {}
        }
        self.rules_changed();
        Ok(())
    }

    fn check_room(&self, name: &str, rule: &Rule) -> Result<(), String> {
        let rules = self.state.rules();
        let others = || rules.entries.iter().filter(|it| it.name != name);
        let is_lag = |rule: &Rule| matches!(rule.action, Action::Lag(_));
        if others().count() >= RULES_MAX {
            return Err(format!(
                "there are {RULES_MAX} rules, which is the limit: delete those that have ended"
            ));
        }
        if is_lag(rule) && others().filter(|it| is_lag(&it.rule)).count() >= LAG_RULES_MAX {
            return Err(format!(
                "there are {LAG_RULES_MAX} lag rules, which is the limit: delete one"
            ));
        }
        Ok(())
    }

    fn add_stale_views(&self, id: u64, lag_ns: u64) {
        // The copy must not begin inside a command. If the log cannot be read, the gateway stops.
        if let Ok(core) = self.state.gateway.current_views() {
            core.stale_views.lock().add(id, lag_ns, &core.views);
        }
    }

    /// Applies a `cut` rule to the open sockets. With `is_all`, the rule has nothing else to do.
    fn cut_sockets(&self, id: u64, is_all: bool) {
        let at = self.state.position();
        self.open_connections().iter().for_each(|it| it.apply_cut_rule(id, at));
        let mut rules = self.state.rules();
        rules.entries.iter_mut().filter(|it| it.id == id).for_each(|it| it.is_spent = is_all);
    }

    /// Applies a `shutdown` rule to the open sockets.
    fn announce_stop(&self, id: u64) {
        let at = self.state.position();
        self.open_connections().iter().for_each(|open| open.apply_shutdown_rule(id, at));
        if let Some(entry) = self.state.rules().entries.iter_mut().find(|entry| entry.id == id) {
            entry.is_spent = true;
        }
    }

    /// Applies an `expire` rule to the open sockets.
    fn expire_listen_keys(&self, id: u64) {
        let at = self.state.position();
        // Sockets may share a key, so all are matched before any key ends.
        let connections = self.open_connections();
        let keys: Vec<String> =
            connections.iter().flat_map(|it| it.apply_expire_rule(id, at)).collect();
        keys.iter().for_each(|key| {
            self.state.futures.streams.users.lock().expire_listen_key(key, at.time)
        });
        let mut rules = self.state.rules();
        rules.entries.iter_mut().filter(|it| it.id == id).for_each(|it| it.is_spent = true);
    }

    /// Removes rules, and returns them.
    pub(crate) fn remove_rules(&self, is_meant: impl Fn(&Entry) -> bool) -> Vec<Entry> {
        let removed: Vec<Entry> =
            self.state.rules().entries.extract_if(.., |it| is_meant(it)).collect();
        removed.iter().for_each(|it| self.state.gateway.views().stale_views.lock().remove(it.id));
        self.rules_changed();
        removed
    }

    fn rules_changed(&self) {
        let covers = self.state.latency.is_some()
            || self.state.rules().entries.iter().any(|it| it.rule.lane.is_none());
        if !self.state.covers_main_port.swap(covers, Ordering::Relaxed) && covers {
            // These connections must notice the change, even if they are idle.
            self.open_connections().iter().for_each(|it| it.wake());
        }
        self.state.changed.notify_waiters();
    }

    pub(crate) fn lanes(&self) -> Vec<Arc<Lane>> {
        self.lanes.lock().iter().map(|it| Arc::clone(&it.0)).collect()
    }

    pub(crate) fn lane(&self, name: &str) -> Option<Arc<Lane>> {
        self.lanes().into_iter().find(|it| it.name == name)
    }

    /// Opens a lane on loopback. Port 0 means any free port.
    pub(crate) async fn add_lane(
        self: &Arc<Faults>,
        name: &str,
        port: u16,
        wanted_fix: WantedFixPorts,
        records: bool,
    ) -> Result<Arc<Lane>, String> {
        check_name(name)?;
        let (serve, fix_kinds) =
            self.serve_lane.get().ok_or("the exchange is starting: try again")?;
        let mut fix_kinds = fix_kinds.clone();
        fix_kinds.retain(|kind| wanted_fix.includes(*kind));
        if wanted_fix != WantedFixPorts::Any && fix_kinds.is_empty() {
            return Err(
                "this gateway has no FIX port: set fix.order_entry, or remove `fixPort` and `orderEntryPort`".into()
            );
        }
        let (http, port) = listen(port).await?;
        let (mut fix, mut fix_ports) = (Vec::new(), Vec::new());
        for kind in fix_kinds {
            let (listener, port) = listen(wanted_fix.port_of(kind)?).await?;
            fix.push((kind, listener));
            fix_ports.push((kind, port));
        }
        let mut lanes = self.lanes.lock();
        if lanes.iter().any(|it| it.0.name == name) {
            return Err(format!("lane {name} exists: choose another name, or delete it"));
        }
        if lanes.len() >= LANES_MAX {
            return Err(format!("there are {LANES_MAX} lanes, which is the limit: delete one"));
        }
        let number = self.lanes_opened.fetch_add(1, Ordering::Relaxed).wrapping_add(1);
        let (stop, stopping) = watch::channel(false);
        let record = records.then(Record::default);
        let lane = Arc::new(Lane { name: name.to_owned(), number, port, fix_ports, record, stop });
        lanes.push((
            Arc::clone(&lane),
            serve(Arc::clone(self), LaneListeners { http, fix }, number, stopping),
        ));
        Ok(lane)
    }

    /// Closes a lane with its connections, and removes its rules. Returns `false` if there is no such lane.
    pub(crate) async fn remove_lane(&self, name: &str) -> bool {
        let removed = self.lanes.lock().extract_if(.., |it| it.0.name == name).next();
        let Some((lane, task)) = removed else { return false };
        self.remove_rules(|it| it.rule.lane.as_deref() == Some(name));
        lane.stop.send_replace(true);
        for connection in self.open_connections() {
            if connection.client.lane.as_ref().is_some_and(|it| it.number == lane.number) {
                connection.send(Vec::new(), Some(Cut::Close(1001)), None);
            }
        }
        // The port is free when its task has ended.
        let _ = task.await;
        true
    }

    /// Stops accepting connections on all lanes, because the exchange stops.
    pub fn stop_lanes(&self) {
        self.lanes().iter().for_each(|it| _ = it.stop.send_replace(true));
    }

    pub(crate) fn client(&self, peer: &Peer, via: Via, is_long_lived: bool) -> Client {
        let lane =
            peer.lane.and_then(|number| self.lanes().into_iter().find(|it| it.number == number));
        let connection = match is_long_lived {
            true => self.connections_opened.fetch_add(1, Ordering::Relaxed) + 1,
            false => peer.number,
        };
        Client { lane, connection, via, api: Api::Spot, is_sbe: false }
    }

    pub(crate) fn add_connection(&self, client: Client) -> Arc<Connection> {
        let connection = Arc::new(Connection::new(Arc::clone(&self.state), client));
        let mut connections = self.connections.lock();
        if connections.len() == connections.capacity() {
            connections.retain(|it| it.strong_count() > 0);
        }
        connections.push(Arc::downgrade(&connection));
        connection
    }

    fn open_connections(&self) -> Vec<Arc<Connection>> {
        self.connections
            .lock()
            .iter()
            .filter_map(Weak::upgrade)
            .filter(|it| !it.is_closed())
            .collect()
    }
}
