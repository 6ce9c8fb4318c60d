//! Three nodes on loopback and the faults that can be injected into them.
//!
//! One thread injects all faults. Whenever it waits, it restarts nodes that have ended and runs the
//! background faults, which so overlap with the scenario.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use drill::{FakeClock, Links, Rule};
use protocol::random::Random;
use sdk::cluster::{copy_secret, leader, peers};
use sdk::{ReservedPort, Signal};
use serde_json::json;
use tempfile::TempDir;
use test_support::nats::Nats;

use crate::client::{Client, Health, NODES, NewOrder};
use crate::configuration::{FIX_PORT, STANDBY_PORT};
use crate::history::Span;
use crate::node::Node;
use crate::record::{Ms, Record, seconds};
use crate::verdicts::Check;

const POLL: Duration = Duration::from_millis(50);
/// The timeout for everything that must happen eventually. It allows for a busy machine.
pub(crate) const TIMEOUT_MS: Ms = 30_000;
/// Small, so that a few thousand orders make retention remove segments.
pub(crate) const RETENTION_BYTES: u64 = 512 << 10;
pub(crate) const NO_FULL_DISK: &str = "the full disk: it needs `unshare --map-root-user --mount`";
const BACKGROUND_FAULTS_MAX: usize = 2;

pub(crate) struct Setup {
    pub(crate) seed: u64,
    pub(crate) program: PathBuf,
    /// Switches on retention, clocks that can be set, and a standby.
    pub(crate) has_faults: bool,
    pub(crate) interrupted: Arc<AtomicBool>,
}

/// A fault of one node that lasts until it is healed.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Fault {
    Killed,
    Paused,
    Isolated,
    /// Nothing that it sends arrives.
    Mute,
    /// Its links have this delay in each direction.
    Slow(Duration),
}

/// The kinds of background faults that a scenario allows. Each level includes those before it.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Background {
    None,
    Delays,
    NoRestarts,
    All,
}

#[derive(Clone, Copy)]
struct Active {
    fault: Fault,
    since: Ms,
    /// The end of a background fault.
    until: Option<Ms>,
}

pub(crate) struct Cluster {
    pub(crate) client: Client,
    /// Makes the random choices of the scenarios.
    random: Random,
    /// The node that archives its whole log. Its disk is never wiped or damaged.
    pub(crate) witness: usize,
    // Processes end before their links and folders do.
    nodes: Vec<Node>,
    pub(crate) nats: Option<Nats>,
    links: Links,
    faults: [Option<Active>; 3],
    background: Background,
    /// Nodes that background faults may hit.
    exposed: Vec<usize>,
    background_random: Random,
    next_background: Ms,
    /// Nodes that have ended by themselves so far.
    pub(crate) crashes: u64,
    counts: BTreeMap<&'static str, u64>,
    left_out: Vec<&'static str>,
    interrupted: Arc<AtomicBool>,
    _ports: Vec<ReservedPort>,
    memory: TempDir,
    folder: TempDir,
}

impl Cluster {
    pub(crate) fn start(setup: &Setup) -> Result<Cluster> {
        let mut cluster = Cluster::configure(setup)?;
        match cluster.begin() {
            Ok(()) => Ok(cluster),
            Err(error) => {
                let folder = cluster.keep_folder();
                Err(error.context(format!("no cluster came up; see {}", folder.display())))
            }
        }
    }

    fn configure(setup: &Setup) -> Result<Cluster> {
        let temporary = |parent: &Path| {
            let made = tempfile::Builder::new().prefix("outcry-soak-").tempdir_in(parent);
            made.with_context(|| format!("cannot make a folder in {}", parent.display()))
        };
        let (folder, memory) = (temporary(&std::env::temp_dir())?, temporary("/dev/shm".as_ref())?);
        let ports: Vec<ReservedPort> =
            (0..12).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
        let addresses: Vec<_> = ports.iter().map(|it| it.address).collect();
        let (public, private) = (&addresses[..3], &addresses[3..6]);
        let help = Command::new(&setup.program).args(["serve", "--help"]).output()?.stdout;
        let fix = if String::from_utf8_lossy(&help).contains("--futures") {
            &addresses[6..9]
        } else {
            &[]
        };
        let links = Links::open(private)?;
        let store = folder.path().join("nats");
        let nats = Nats::program()
            .map(|it| Nats::start(&it, folder.path(), Some(&store), &[]))
            .transpose()?;
        let mut random = Random::lane(setup.seed, 0);
        let witness = random.pick(&NODES);
        let mut nodes = Vec::new();
        for number in NODES {
            let mut node = Node::new(number, &setup.program, folder.path(), memory.path());
            if let Some(library) = FakeClock::library().ok().filter(|_| setup.has_faults) {
                node.clock = Some(FakeClock::new(&library, &node.config.with_extension("time"))?);
            }
            let peers = peers(number, &ports[3..6], |peer| links.proxy_address(number, peer));
            node.settings = json!({
                "server.listen": public[number - 1].to_string(),
                "cluster.node": number,
                "cluster.nodes": peers,
                "limits.retention_bytes_max": if setup.has_faults { RETENTION_BYTES } else { 0 },
                "log.archive": if number == witness { "must" } else { "off" },
                "fanout.url": nats.as_ref().map_or(String::new(), |it| format!("nats://{}", it.address())),
            });
            if let Some(address) = fix.get(number - 1) {
                node.settings[FIX_PORT] = address.to_string().into();
            }
            if setup.has_faults {
                node.settings[STANDBY_PORT] = addresses[8 + number].to_string().into();
            }
            nodes.push(node);
        }
        let record = Record::create(&folder.path().join("record.jsonl"))?;
        Ok(Cluster {
            client: Client::new(public.to_vec(), fix.to_vec(), record),
            random,
            witness,
            nodes,
            left_out: Vec::from_iter(nats.is_none().then_some("the fan-out: install nats-server")),
            nats,
            links,
            faults: [None; 3],
            background: Background::None,
            exposed: Vec::new(),
            background_random: Random::lane(setup.seed, 1),
            next_background: 0,
            crashes: 0,
            counts: BTreeMap::new(),
            interrupted: Arc::clone(&setup.interrupted),
            _ports: ports,
            memory,
            folder,
        })
    }

    /// Follows docs/operate/cluster-setup.md.
    fn begin(&mut self) -> Result<()> {
        let first = self.node(1);
        fs::create_dir(&first.runtime)?;
        first.configured(&["cluster", "begin"])?;
        copy_secret(&first.data, self.folder.path())?;
        for node in NODES {
            if node > 1 {
                self.wipe(node)?;
            }
            self.start_node(node)?;
            self.wait_ready(node)?;
        }
        Ok(())
    }

    pub(crate) fn node(&self, number: usize) -> &Node {
        &self.nodes[number - 1]
    }

    pub(crate) fn node_mut(&mut self, number: usize) -> &mut Node {
        &mut self.nodes[number - 1]
    }

    /// The items in a random order, which the seed decides.
    pub(crate) fn shuffled<T, const N: usize>(&mut self, mut items: [T; N]) -> [T; N] {
        for last in (1..N).rev() {
            items.swap(last, self.random.place(last + 1));
        }
        items
    }

    /// False if this machine lacks what the check needs.
    pub(crate) fn can_check(&self, check: Check) -> bool {
        match check {
            Check::FanOut => self.nats.is_some(),
            Check::FullDisk => !self.left_out.contains(&NO_FULL_DISK),
            _ => true,
        }
    }

    /// New folders on disk and in memory, for processes beside the nodes.
    pub(crate) fn new_folders(&self) -> Result<(TempDir, TempDir)> {
        Ok((tempfile::tempdir_in(&self.folder)?, tempfile::tempdir_in(&self.memory)?))
    }

    /// Notes a fault in the record, and counts it for the summary.
    pub(crate) fn note(&mut self, what: &'static str, node: usize) {
        self.client.record.write("fault", node, &json!(what));
        *self.counts.entry(what).or_default() += 1;
    }

    pub(crate) fn leave_out(&mut self, what: &'static str) {
        self.left_out.extend(Some(what).filter(|it| !self.left_out.contains(it)));
    }

    pub(crate) fn summary(&self) -> String {
        let counts = Vec::from_iter(self.counts.iter().map(|(what, it)| format!("{what}: {it}")));
        let left_out: String = self.left_out.iter().map(|it| format!("left out: {it}\n")).collect();
        format!("in {}: {}\n{left_out}", seconds(self.client.now()), counts.join(", "))
    }

    pub(crate) fn keep_folder(&mut self) -> PathBuf {
        self.folder.disable_cleanup(true);
        self.folder.path().to_owned()
    }

    pub(crate) fn wipe(&self, node: usize) -> Result<()> {
        self.node(node).wipe(self.folder.path())
    }

    pub(crate) fn start_node(&mut self, node: usize) -> Result<()> {
        self.node_mut(node).start()?;
        self.publish_faults();
        Ok(())
    }

    /// SIGKILL. The node stays down until it is started.
    pub(crate) fn kill(&mut self, number: usize) {
        let node = &mut self.nodes[number - 1];
        if node.id().is_some() {
            let has_ended = node.exit_status().is_some();
            node.kill();
            self.note_end(number, has_ended.then(|| "ended by itself".to_owned()));
        }
    }

    /// SIGTERM. The node stays down until it is started.
    pub(crate) fn stop(&mut self, node: usize) -> Result<()> {
        self.note("stop", node);
        self.node_mut(node).signal(Signal::TERM);
        let deadline = self.client.now() + TIMEOUT_MS;
        let status = loop {
            if let Some(status) = self.node_mut(node).exit_status() {
                break status;
            }
            ensure!(self.client.now() < deadline, "node {node} does not stop on SIGTERM");
            thread::sleep(POLL);
        };
        self.note_end(node, (!status.success()).then(|| format!("stopped with {status}")));
        Ok(())
    }

    pub(crate) fn restart(&mut self, node: usize) -> Result<()> {
        self.stop(node)?;
        self.start_node(node)?;
        self.wait_ready(node)
    }

    /// Checks a process that has ended for crashes.
    fn note_end(&mut self, number: usize, problem: Option<String>) {
        let node = self.node(number);
        let problem = problem.or_else(|| node.panic().map(|_| "panicked".to_owned()));
        self.client.expect(Check::NoCrash, problem.is_none(), || {
            format!("node {number} {}: {}", problem.as_deref().unwrap_or(""), node.exit_message())
        });
        self.crashes += u64::from(problem.is_some());
        self.publish_faults();
    }

    /// Injects a fault that lasts until [`Cluster::heal`].
    pub(crate) fn inject(&mut self, node: usize, fault: Fault) -> Result<()> {
        self.heal(node)?;
        let name = match fault {
            Fault::Killed => "kill",
            Fault::Paused => "pause",
            Fault::Isolated => "partition",
            Fault::Mute => "one-way partition",
            Fault::Slow(_) => "delay",
        };
        self.note(name, node);
        self.faults[node - 1] = Some(Active { fault, since: self.client.now(), until: None });
        match fault {
            Fault::Killed => self.kill(node),
            Fault::Paused => self.node_mut(node).signal(Signal::STOP),
            _ => {}
        }
        self.publish_faults();
        Ok(())
    }

    pub(crate) fn heal(&mut self, node: usize) -> Result<()> {
        let Some(Active { fault, since, .. }) = self.faults[node - 1].take() else { return Ok(()) };
        self.client.record.write("healed", node, &json!(format!("{fault:?}")));
        match fault {
            Fault::Killed => self.start_node(node)?,
            Fault::Paused => {
                self.node_mut(node).signal(Signal::CONT);
                let pause = Span { node, from: since, to: self.client.now() };
                self.client.history().pauses.push(pause);
            }
            _ => {}
        }
        self.publish_faults();
        Ok(())
    }

    /// Applies the faults to the links, and publishes them to the workload.
    fn publish_faults(&self) {
        let fault = |node: usize| self.faults[node - 1].map(|it| it.fault);
        for (from, to) in NODES.into_iter().flat_map(|from| NODES.map(|to| (from, to))) {
            let rule = match (fault(from), fault(to)) {
                (Some(Fault::Isolated | Fault::Mute), _) | (_, Some(Fault::Isolated)) => Rule::Held,
                (Some(Fault::Slow(by)), _) | (_, Some(Fault::Slow(by))) => Rule::Delayed(by),
                _ => Rule::Passes,
            };
            self.links.set_direction(from, to, rule);
        }
        self.client.set_health(NODES.map(|node| match (self.node(node).id(), fault(node)) {
            (None, _) | (_, Some(Fault::Paused)) => Health::Away,
            (_, Some(_)) => Health::Lagging,
            (_, None) => Health::Good,
        }));
    }

    /// Heals the background faults, and allows new ones of this level on these nodes.
    pub(crate) fn set_background(&mut self, level: Background, exposed: &[usize]) -> Result<()> {
        (self.background, self.exposed) = (level, exposed.to_vec());
        self.heal_background(Ms::MAX)
    }

    fn heal_background(&mut self, now: Ms) -> Result<()> {
        for node in NODES {
            if self.faults[node - 1].and_then(|it| it.until).is_some_and(|until| until <= now) {
                self.heal(node)?;
            }
        }
        Ok(())
    }

    fn inject_background(&mut self, now: Ms) -> Result<()> {
        let random = &mut self.background_random;
        let kinds = match self.background {
            Background::None => return Ok(()),
            Background::Delays => 1,
            Background::NoRestarts => 5,
            Background::All => 7,
        };
        let (kind, node) =
            (random.between(1, kinds), self.exposed.get(random.place(self.exposed.len())).copied());
        let (delay_ms, length_ms) = (random.between(10, 50), random.between(200, 1_500));
        self.next_background = now + random.between(400, 1_600) as Ms;
        let active = self.faults.iter().flatten().filter(|it| it.until.is_some()).count();
        let node =
            node.filter(|it| self.faults[it - 1].is_none() && active < BACKGROUND_FAULTS_MAX);
        let Some(node) = node else { return Ok(()) };
        let fault = match kind {
            1 => Fault::Slow(Duration::from_millis(delay_ms)),
            2 => Fault::Paused,
            3 => Fault::Isolated,
            4 => Fault::Mute,
            5 => {
                self.request_leadership(node);
                return Ok(());
            }
            _ => Fault::Killed,
        };
        self.inject(node, fault)?;
        self.faults[node - 1].iter_mut().for_each(|it| it.until = Some(now + length_ms as Ms));
        Ok(())
    }

    /// One step of waiting.
    fn poll(&mut self) -> Result<()> {
        ensure!(!self.interrupted.load(Ordering::Acquire), "interrupted");
        thread::sleep(POLL);
        for node in NODES {
            if let Some(status) = self.node_mut(node).exit_status() {
                self.note_end(node, Some(format!("ended with {status}")));
                self.start_node(node)?;
            }
        }
        let now = self.client.now();
        self.heal_background(now)?;
        if now >= self.next_background { self.inject_background(now) } else { Ok(()) }
    }

    pub(crate) fn wait(&mut self, length: Ms) -> Result<()> {
        self.wait_till(self.client.now() + length)
    }

    pub(crate) fn wait_till(&mut self, end: Ms) -> Result<()> {
        while self.client.now() < end {
            self.poll()?;
        }
        Ok(())
    }

    /// Repeats `attempt` until it returns a value, for at most `limit`.
    pub(crate) fn within<T>(
        &mut self,
        limit: Ms,
        mut attempt: impl FnMut(&mut Cluster) -> Option<T>,
    ) -> Result<Option<T>> {
        let deadline = self.client.now() + limit;
        loop {
            let value = attempt(self);
            if value.is_some() || self.client.now() > deadline {
                return Ok(value);
            }
            self.poll()?;
        }
    }

    /// Like [`Cluster::within`], but a timeout fails the run.
    pub(crate) fn until<T>(
        &mut self,
        what: &str,
        attempt: impl FnMut(&mut Cluster) -> Option<T>,
    ) -> Result<T> {
        self.within(TIMEOUT_MS, attempt)?.with_context(|| {
            let states = NODES.map(|node| self.client.get(node, "/readyz").body.to_string());
            format!("waited {} for {what}; /readyz: {}", seconds(TIMEOUT_MS), states.join(" "))
        })
    }

    /// Waits for the work of threads that have a low priority, which a busy machine delays much more.
    pub(crate) fn until_done<T>(
        &mut self,
        what: &str,
        mut attempt: impl FnMut(&mut Cluster) -> Option<T>,
    ) -> Result<T> {
        self.within(4 * TIMEOUT_MS, &mut attempt)?.map_or_else(|| self.until(what, attempt), Ok)
    }

    pub(crate) fn wait_ready(&mut self, node: usize) -> Result<()> {
        let what = format!("node {node} to be ready");
        self.until(&what, |it| it.client.get(node, "/readyz").ok()).map(drop)
    }

    /// Heals all faults, and waits until each node is ready and has executed an order.
    pub(crate) fn recover(&mut self) -> Result<()> {
        self.set_background(Background::None, &[])?;
        NODES.into_iter().try_for_each(|node| self.heal(node))?;
        for node in NODES {
            self.wait_ready(node)?;
            let place = |it: &mut Cluster| it.client.place(node, NewOrder::immediate("probe")).0.id;
            self.until(&format!("node {node} to accept an order"), place)?;
        }
        self.client.add_verdict(Check::Recovers, None);
        Ok(())
    }

    /// The leader, among the nodes that respond.
    pub(crate) fn leader(&self) -> Option<usize> {
        let away = self.client.nodes_with(Health::Away);
        let statuses = NODES.into_iter().filter(|it| !away.contains(it));
        let statuses =
            Vec::from_iter(statuses.map(|node| self.client.admin_get(node, "cluster").body));
        leader(statuses.iter().filter(|it| it["role"] == "leader"))
    }

    /// True if the node leads already.
    fn request_leadership(&mut self, node: usize) -> bool {
        let Some(leader) = self.leader() else { return false };
        let request = json!({ "node": node });
        if leader != node && self.client.admin(leader, "POST", "cluster/leader", &request).is_ok() {
            self.note("leader transfer", node);
        }
        leader == node
    }

    pub(crate) fn make_leader(&mut self, node: usize) -> Result<()> {
        self.until(&format!("node {node} to lead"), |it| it.request_leadership(node).then_some(()))
    }
}
