//! The nodes of both sites, and what an operator does to them.

use std::fs::{self, File};
use std::os::unix::fs::FileExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result, ensure};
use drill::{FakeClock, Links, Rule};
use sdk::cluster::leader;
use sdk::{ReservedPort, Signal};
use serde_json::{Value, json};
use tempfile::TempDir;
use test_support::nats::Nats;

use crate::client::{Client, NewOrder};
use crate::cluster::{RETENTION_BYTES, Setup, TIMEOUT_MS};
use crate::configuration::{FIX_PORT, STANDBY_PORT};
use crate::log::number_after;
use crate::node::Node;
use crate::record::Record;
use crate::verdicts::Check;

pub(super) const FIRST_SITE: [usize; 3] = [1, 2, 3];
pub(super) const SECOND_SITE: usize = 4;
const POLL_INTERVAL: Duration = Duration::from_millis(20);
const PAUSE: Duration = Duration::from_secs(1);
const SEGMENT_HEADER_BYTES: u64 = 4_096;
const MIRROR: [&str; 2] = ["--mirror", "generated-a:SOLUSDT"];

pub(super) struct Machines {
    pub(super) client: Client,
    // Processes end before their links and folders do.
    nodes: Vec<Node>,
    pub(super) nats: Option<Nats>,
    links: Links,
    /// Counts the replacements of a secret in the primary's file.
    secret_number: u32,
    interrupted: Arc<AtomicBool>,
    _ports: Vec<ReservedPort>,
    _memory: TempDir,
    folder: TempDir,
}

impl Machines {
    pub(super) fn start(setup: &Setup) -> Result<Machines> {
        let temporary =
            |parent: &Path| tempfile::Builder::new().prefix("outcry-soak-").tempdir_in(parent);
        let folder = temporary(&std::env::temp_dir())?;
        let memory = temporary("/dev/shm".as_ref())?;
        let ports: Vec<ReservedPort> =
            (0..15).map(|_| ReservedPort::take()).collect::<Result<_, _>>()?;
        let addresses = Vec::from_iter(ports.iter().map(|port| port.address));
        let [public, fix, standby, raft] =
            [0..4, 4..8, 8..12, 12..15].map(|range| &addresses[range]);
        let store = folder.path().join("nats");
        let start_nats = |program: PathBuf| Nats::start(&program, folder.path(), Some(&store), &[]);
        let nats = Nats::program().map(start_nats).transpose()?;
        let mut nodes = Vec::new();
        for number in 1..=SECOND_SITE {
            let mut node = Node::new(number, &setup.program, folder.path(), memory.path());
            fs::create_dir(&node.runtime)?;
            node.flags = MIRROR.map(str::to_owned).to_vec();
            node.venue = key_with_secret(0);
            node.settings = json!({
                "server.listen": public[number - 1].to_string(),
                FIX_PORT: fix[number - 1].to_string(),
                STANDBY_PORT: standby[number - 1].to_string(),
                "limits.retention_bytes_max": RETENTION_BYTES,
                // A rejoin moves it away with the log that it belongs to.
                "report.url": "",
                // Long enough that a power failure takes acknowledged orders.
                "log.async_interval_ms": 500,
                "fanout.url": nats.as_ref().map_or(String::new(), |nats| format!("nats://{}", nats.address())),
            });
            if number != SECOND_SITE {
                node.settings["cluster.node"] = number.into();
                node.settings["cluster.nodes"] = raft.iter().map(ToString::to_string).collect();
            }
            nodes.push(node);
        }
        let record = Record::create(&folder.path().join("record.jsonl"))?;
        let mut machines = Machines {
            client: Client::new(public.to_vec(), fix.to_vec(), record),
            nodes,
            nats,
            links: Links::open(standby)?,
            secret_number: 0,
            interrupted: Arc::clone(&setup.interrupted),
            _ports: ports,
            _memory: memory,
            folder,
        };
        match machines.begin() {
            Ok(()) => Ok(machines),
            Err(error) => Err(error.context(format!("see {}", machines.keep_folder().display()))),
        }
    }

    fn begin(&mut self) -> Result<()> {
        self.node(1).configured(&["cluster", "begin"])?;
        for number in 2..=SECOND_SITE {
            self.node(number).wipe(&self.node(1).data)?;
        }
        for number in FIRST_SITE {
            self.start_node(number)?;
        }
        self.follow(SECOND_SITE, &FIRST_SITE)
    }

    pub(super) fn node(&self, number: usize) -> &Node {
        &self.nodes[number - 1]
    }

    pub(super) fn keep_folder(&mut self) -> PathBuf {
        self.folder.disable_cleanup(true);
        self.folder.path().to_owned()
    }

    /// Repeats `attempt` until it returns a value. `None` after the timeout.
    pub(super) fn within<T>(&self, mut attempt: impl FnMut() -> Option<T>) -> Result<Option<T>> {
        let deadline = self.client.now() + TIMEOUT_MS;
        loop {
            ensure!(!self.interrupted.load(Ordering::Acquire), "interrupted");
            let value = attempt();
            if value.is_some() || self.client.now() > deadline {
                return Ok(value);
            }
            thread::sleep(POLL_INTERVAL);
        }
    }

    fn until<T>(&self, node: usize, what: &str, attempt: impl FnMut() -> Option<T>) -> Result<T> {
        self.within(attempt)?.with_context(|| {
            let state = self.client.get(node, "/readyz").body;
            format!("node {node} does not {what}: {state}; {}", self.node(node).exit_message())
        })
    }

    fn start_node(&mut self, number: usize) -> Result<()> {
        self.nodes[number - 1].start()?;
        self.until(number, "get ready", || self.client.get(number, "/readyz").ok()).map(drop)
    }

    pub(super) fn kill(&mut self, number: usize) {
        let panic = self.node(number).panic();
        self.client.expect(Check::NoCrash, panic.is_none(), || format!("node {number}: {panic:?}"));
        self.nodes[number - 1].kill();
    }

    fn stop(&mut self, number: usize) {
        let node = &mut self.nodes[number - 1];
        node.signal(Signal::TERM);
        let deadline = self.client.now() + TIMEOUT_MS;
        while node.id().is_some() && node.exit_status().is_none() && self.client.now() < deadline {
            thread::sleep(POLL_INTERVAL);
        }
        self.kill(number);
    }

    pub(super) fn while_paused<T>(&mut self, number: usize, act: impl FnOnce() -> T) -> T {
        self.nodes[number - 1].signal(Signal::STOP);
        let outcome = act();
        thread::sleep(PAUSE);
        self.nodes[number - 1].signal(Signal::CONT);
        outcome
    }

    pub(super) fn reboot(&self, number: usize) -> Result<()> {
        let runtime = &self.node(number).runtime;
        fs::remove_dir_all(runtime)?;
        Ok(fs::create_dir(runtime)?)
    }

    /// Zeroes the command log beyond the position that is known to be on disk.
    pub(super) fn lose_unsynced(&self, number: usize) -> Result<()> {
        let node = self.node(number);
        let listing = node.tool(&["inspect"])?;
        let position_in = |line| number_after("position", line);
        let durable =
            listing.lines().find(|line| line.starts_with("durable:")).and_then(position_in);
        let newest =
            listing.lines().rfind(|line| line.starts_with("commands-")).and_then(position_in);
        let (durable, first) =
            durable.zip(newest).context("`outcry inspect` printed no positions")?;
        let path = node.segments("commands")?.pop().context("there is no segment")?;
        let file = File::options().write(true).open(path)?;
        let from = SEGMENT_HEADER_BYTES + durable.saturating_sub(first);
        let zeros = vec![0; file.metadata()?.len().saturating_sub(from) as usize];
        Ok(file.write_all_at(&zeros, from)?)
    }

    pub(super) fn cut(&self, standby: usize) {
        self.links.set(standby, Rule::Held, Rule::Held);
    }

    pub(super) fn leader_of(&self, site: &[usize]) -> Result<usize> {
        if let [only] = site {
            return Ok(*only);
        }
        self.until(site[0], "have a leader", || {
            let statuses = Vec::from_iter(
                site.iter().map(|node| self.client.admin_get(*node, "cluster").body),
            );
            leader(statuses.iter().filter(|status| status["role"] == "leader"))
        })
    }

    fn follow(&mut self, standby: usize, primary: &[usize]) -> Result<()> {
        let addresses = primary.iter().map(|node| self.links.proxy_address(standby, *node));
        self.nodes[standby - 1].settings["standby.of"] = addresses.collect();
        self.nodes[standby - 1].start()?;
        self.wait_for_standby(standby, primary[0])
    }

    pub(super) fn start_standby(&mut self, standby: usize, primary: usize) -> Result<()> {
        let node = &mut self.nodes[standby - 1];
        node.venue = key_with_secret(self.secret_number);
        if let Some(settings) = node.settings.as_object_mut() {
            settings.retain(|name, _| !name.starts_with("cluster."));
        }
        self.follow(standby, &[primary])
    }

    pub(super) fn wait_for_standby(&self, standby: usize, primary: usize) -> Result<()> {
        let status = |node| self.client.admin_get(node, "standby").body;
        let sequence = self.until(primary, "respond", || status(primary)["sequence"].as_u64())?;
        self.until(standby, "follow", || {
            let status = status(standby);
            let is_following = status["standbys"][0]["state"] == "following";
            (is_following && status["sequence"].as_u64() >= Some(sequence)).then_some(())
        })
    }

    pub(super) fn promote(&self, node: usize, force: bool) -> Result<Value> {
        let request = json!({ "force": force });
        let promotion = self.until(node, "take over", || {
            self.client.admin(node, "POST", "standby/promote", &request).ok()
        })?;
        self.until(node, "get ready", || self.client.get(node, "/readyz").ok())?;
        Ok(promotion)
    }

    pub(super) fn check_fenced(&self, site: &[usize]) -> Result<()> {
        for &node in site {
            let is_fenced = || self.client.admin_get(node, "standby").body["role"] == "fenced";
            self.until(node, "get fenced", || is_fenced().then_some(()))?;
            let order = self.client.place(node, NewOrder::immediate("probe")).1;
            let price = self.client.get(node, "/api/v3/ticker/price?symbol=BTCUSDT");
            self.client.expect(Check::SitesFence, !order.is_ok() && !price.is_ok(), || {
                format!("node {node} is fenced, and responds {} and {}", order.body, price.body)
            });
        }
        Ok(())
    }

    /// Stops the old site, and returns the `lost.json` of its leader.
    pub(super) fn rejoin(
        &mut self,
        site: &[usize],
        leader: usize,
        primary: usize,
    ) -> Result<Value> {
        site.iter().for_each(|node| self.stop(*node));
        self.links.heal();
        let node = self.node(leader);
        node.tool(&["standby", "rejoin", "--of", &self.links.proxy_address(leader, primary)])?;
        Ok(serde_json::from_slice(&fs::read(node.data.join("lost.json"))?)?)
    }

    pub(super) fn back_up(&self, number: usize) {
        let node = self.node(number);
        let copy = self.folder.path().join("backup");
        let _ = fs::remove_dir_all(&copy);
        let verified = node
            .run(&["backup", &node.data.to_string_lossy()], &copy)
            .and_then(|_| node.run(&["verify"], &copy));
        self.client.expect(Check::SitesBackup, verified.is_ok(), || format!("{verified:?}"));
    }

    /// Both kinds of copy must know this order, which the stopped node has acknowledged last.
    pub(super) fn check_copies(&self, number: usize, order: &str) {
        let node = self.node(number);
        let data = node.data.to_string_lossy();
        let copy = self.folder.path().join("copy");
        for words in [&["backup", &data][..], &["fork", &data, "--out"]] {
            let _ = fs::remove_dir_all(&copy);
            let explained = node
                .run(words, &copy)
                .and_then(|_| node.run(&["explain", &format!("id:{order}"), "--data"], &copy));
            self.client.expect(Check::SitesCopies, explained.is_ok(), || {
                format!("{words:?}: {explained:?}")
            });
        }
    }

    /// Restarts the standby with a wrong clock, then without its mirror, and then as it was.
    pub(super) fn check_differences(
        &mut self,
        standby: usize,
        primary: usize,
        clock_offset_s: i64,
    ) -> Result<()> {
        match FakeClock::library() {
            Ok(library) => {
                let clock = FakeClock::new(&library, &self.folder.path().join("time"))?;
                clock.set(clock_offset_s)?;
                self.nodes[standby - 1].clock = Some(clock);
                self.restart_standby(standby, primary)?;
                if self.nodes[standby - 1].id().is_some_and(platform::faketime::is_loaded_in) {
                    self.expect_difference(standby, "wrong clock")?;
                } else {
                    println!(
                        "left out: the standby's wrong clock: it needs a dynamically linked binary"
                    );
                }
                self.nodes[standby - 1].clock = None;
            }
            Err(error) => println!("left out: the standby's wrong clock: {error}"),
        }
        let flags = std::mem::take(&mut self.nodes[standby - 1].flags);
        // The folder remembers its mirror.
        fs::remove_file(self.node(standby).data.join("mirrors.json"))?;
        self.restart_standby(standby, primary)?;
        self.expect_difference(standby, "--mirror")?;
        self.nodes[standby - 1].flags = flags;
        self.restart_standby(standby, primary)
    }

    fn restart_standby(&mut self, standby: usize, primary: usize) -> Result<()> {
        self.stop(standby);
        self.nodes[standby - 1].start()?;
        self.wait_for_standby(standby, primary)
    }

    fn expect_difference(&mut self, standby: usize, name: &str) -> Result<()> {
        let response = self.client.admin(standby, "POST", "standby/promote", &json!({}));
        let is_rejected = !response.is_ok() && response.body.to_string().contains(name);
        self.client.expect(Check::SitesDifferences, is_rejected, || {
            format!("{name}: promote responds {}", response.body)
        });
        ensure!(!response.is_ok(), "the standby was promoted in spite of its difference");
        Ok(())
    }

    /// Changes the file of the primary's nodes, and not that of the standby.
    pub(super) fn replace_secret(&mut self, site: &[usize]) -> Result<()> {
        self.secret_number += 1;
        site.iter().try_for_each(|node| self.restart_with_current_secret(*node))?;
        self.until(site[0], "take the new secret", || {
            self.accepts_secret(site[0], self.secret_number).then_some(())
        })
    }

    pub(super) fn restart_with_current_secret(&mut self, number: usize) -> Result<()> {
        let venue = key_with_secret(self.secret_number);
        if self.node(number).venue == venue {
            return Ok(());
        }
        self.stop(number);
        self.nodes[number - 1].venue = venue;
        self.start_node(number)
    }

    pub(super) fn check_secret(&self, node: usize) {
        let accepted = Vec::from_iter(
            (0..=self.secret_number).filter(|number| self.accepts_secret(node, *number)),
        );
        self.client.expect(Check::SitesConfiguration, accepted == [self.secret_number], || {
            format!(
                "node {node} accepts the secrets {accepted:?}, and the newest is {}",
                self.secret_number
            )
        });
    }

    fn accepts_secret(&self, node: usize, number: u32) -> bool {
        let credentials = sdk::Credentials::new("replaced", format!("secret-{number}"));
        let address = self.node(node).settings["server.listen"].as_str().unwrap_or_default();
        let rest = sdk::Rest::new(&format!("http://{address}"));
        rest.signed(&credentials, "GET", "/api/v3/account", &[])
            .is_ok_and(|response| response.status == 200)
    }
}

fn key_with_secret(number: u32) -> String {
    format!(
        "\n[[account]]\nname = \"replaced\"\n[[account.key]]\nkey = \"replaced\"\nkind = \"hmac\"\nsecret = \"secret-{number}\"\n"
    )
}
