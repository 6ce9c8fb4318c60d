//! A user's own cluster. A file lists the nodes' addresses and the commands that kill and start them.
//!
//! ```toml
//! token = "…"                # of the admin API
//! symbol = "BTCUSDT"         # or a list
//! contract = "LTCUSDT.P"     # optional
//!
//! [[node]]
//! http = "http://10.0.0.1:8080"
//! fix = "10.0.0.1:9000"      # optional
//! logs = "…"                 # copies a backup of its data folder into the working directory
//! kill = "ssh host1 systemctl kill -s KILL outcry"
//! start = "ssh host1 systemctl start outcry"
//!
//! [itch]                     # optional
//! groups = ["239.255.1.1:9100"]
//! interface = "10.0.0.9"
//! requests = ["10.0.0.1:9101"]
//! snapshots = ["10.0.0.1:9102"]
//! ```

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::str::FromStr;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, bail, ensure};
use cli_support::open;
use itch::receiver::Addresses;
use load::LoadSymbol;
use load::fix_client::FixAddress;
use sdk::{Credentials, Endpoint, Rest};
use toml::{Table, Value};

use crate::cluster::{
    DrillCluster, Feed, FixPorts, InterruptCheck, ManagedCluster, NodeAction, wait_until,
};
use crate::cluster_client::{ClusterClient, NodeStatus};
use crate::fault::{Fault, FaultPlan, Faults, choose_possible};
use crate::listing::Listing;
use crate::setup::Venue;

const FILE_BYTES_MAX: u64 = 64 << 20;
/// The poll interval and the timeout for a node that is starting.
const POLL_INTERVAL: Duration = Duration::from_millis(50);
const TIMEOUT: Duration = Duration::from_secs(120);
/// A fault must show within this time, which allows for a long election timeout.
const EFFECT_TIMEOUT: Duration = Duration::from_secs(10);
/// A copy has the commands whose events are in the files, and a node writes those a moment later.
const COPY_DELAY: Duration = Duration::from_secs(1);
/// The keys of a node besides its address: `logs`, and a command for each action on it.
const COMMANDS: [&str; 9] =
    ["logs", "kill", "start", "stop", "freeze", "thaw", "cut", "mend", "wipe"];

pub(super) struct ExternalCluster {
    file: PathBuf,
    client: ClusterClient,
    symbols: Vec<String>,
    contract: Option<String>,
    /// The commands of each node, by name.
    commands: Vec<Table>,
    venue: Venue,
    /// The API key that was created for this drill in each account.
    keys: BTreeMap<String, String>,
    /// The folder to which the logs of all nodes are copied.
    folder: PathBuf,
    feed: Option<Addresses>,
    fix: Option<FixPorts>,
}

/// The commands that a fault needs, or `None` if it cannot be injected from outside.
const fn needed(fault: Fault) -> Option<&'static [&'static str]> {
    Some(match fault {
        Fault::Kill | Fault::Follower => &["kill", "start"],
        Fault::Pause => &["freeze", "thaw"],
        Fault::Partition | Fault::LongPartition => &["cut", "mend"],
        Fault::WipedDisk => &["kill", "wipe", "start"],
        Fault::Transfer => &[],
        Fault::RollingRestart => &["stop", "start"],
        Fault::OneWay | Fault::Delay | Fault::Clock | Fault::Encryption | Fault::Power => {
            return None;
        }
    })
}

impl ExternalCluster {
    /// Reads the file. `folder` is the drill's own.
    pub(super) fn read(file: &Path, folder: &Path) -> Result<ExternalCluster> {
        let shown = file.display();
        let text = open::text(file, FILE_BYTES_MAX).with_context(|| shown.to_string())?;
        let all = parse(&text).with_context(|| shown.to_string())?;
        let mut cluster = ExternalCluster::of(&all, folder).with_context(|| shown.to_string())?;
        file.clone_into(&mut cluster.file);
        Ok(cluster)
    }

    /// The requested faults that the cluster of this file has the commands for.
    pub(super) fn choose_faults(file: &Path, requested: &[Faults]) -> Result<FaultPlan> {
        let cluster = ExternalCluster::read(file, Path::new("."))?;
        choose_possible(requested, |fault| {
            cluster.check(fault).err().map(|error| format!("{error:#}"))
        })
    }

    fn of(all: &Table, folder: &Path) -> Result<ExternalCluster> {
        check_keys(all, &["token", "symbol", "contract", "node", "itch", "fix_comp_id"])?;
        let nodes = all.get("node").and_then(Value::as_array).context("there is no [[node]]")?;
        let (mut http, mut commands) = (Vec::new(), Vec::new());
        for (node, number) in nodes.iter().zip(1..) {
            let node = node.as_table().context("a [[node]] is a table")?;
            let known = [&["http", "fix"], &COMMANDS[..]].concat();
            check_keys(node, &known).with_context(|| format!("node {number}"))?;
            let base = text(node, "http").with_context(|| format!("node {number}"))?;
            // A password in an address would get into reports.
            let is_url = base.starts_with("http")
                && !base.contains('@')
                && Endpoint::parse(&base.replacen("http", "ws", 1)).is_ok();
            ensure!(is_url, "node {number}: http is http://HOST:PORT or https://HOST:PORT");
            text(node, "logs").with_context(|| format!("node {number}"))?;
            http.push(base.trim_end_matches('/').to_owned());
            commands.push(node.clone());
        }
        let token = text(all, "token")?.to_owned();
        let symbols = symbols(all)?;
        let client = ClusterClient { http, token };
        let ws = client.ws();
        let (first, ws) = (client.http.first(), ws.first());
        let (first, ws) = first.zip(ws).context("there is no [[node]]")?;
        let venue = Venue::new(first, ws, &client.token);
        let feed = all.get("itch").map(feed_addresses).transpose().context("[itch]")?;
        let fix = fix_ports(all, &commands)?;
        let contract = all.contains_key("contract").then(|| text(all, "contract")).transpose()?;
        let contract = contract.map(str::to_owned);
        Ok(ExternalCluster {
            file: PathBuf::new(),
            client,
            symbols,
            contract,
            commands,
            venue,
            keys: BTreeMap::new(),
            folder: folder.to_owned(),
            feed,
            fix,
        })
    }

    /// Fails if the cluster is too small for the fault, or if a node lacks a command for it.
    fn check(&self, fault: Fault) -> Result<()> {
        let needed =
            needed(fault).context("it works only on nodes of the drill, without --cluster")?;
        let nodes_min = fault.nodes_min();
        ensure!(self.client.count() >= nodes_min, "it needs at least {nodes_min} nodes");
        for (node, number) in self.commands.iter().zip(1..) {
            for name in needed {
                text(node, name).with_context(|| format!("node {number}"))?;
            }
        }
        Ok(())
    }

    /// The symbols of the file, in its order.
    pub(super) fn listings(&self) -> Result<Vec<Listing>> {
        self.symbols.iter().map(|symbol| self.venue.listing(symbol)).collect()
    }

    /// An account with ample funds, and a key that lasts until the drill ends.
    pub(super) fn add_account(&mut self, name: &str) -> Result<Credentials> {
        let (_, assets) = self.venue.symbols(&self.symbols)?;
        let credentials = self.venue.account(name, &assets)?;
        self.keys.insert(name.to_owned(), credentials.key.clone());
        Ok(credentials)
    }

    /// The same for a user's bot, with this amount of each asset.
    pub(super) fn add_bot_account(
        &mut self,
        name: &str,
        funds: &BTreeMap<String, String>,
    ) -> Result<Credentials> {
        let credentials = self.venue.bot_account(name, funds)?;
        self.keys.insert(name.to_owned(), credentials.key.clone());
        Ok(credentials)
    }

    fn remove_keys_and_orders(&mut self) -> Result<()> {
        for (account, key) in std::mem::take(&mut self.keys) {
            self.venue.remove_key(&key)?;
            self.venue.cancel_orders(&account)?;
        }
        Ok(())
    }

    /// Copies the data of the first nodes, which keep running. Then it removes what it can of the drill.
    fn copy_folders(&mut self, count: usize) -> Result<Vec<PathBuf>> {
        thread::sleep(COPY_DELAY);
        let mut folders = Vec::new();
        for number in 1..=count {
            let folder = self.folder.join(format!("node-{number}"));
            fs::create_dir_all(&folder)?;
            self.run(number, "logs", &folder)?;
            folders.push(folder);
        }
        // Only now, so that the copies show which orders a bot has left open.
        self.remove_keys_and_orders()?;
        Ok(folders)
    }

    /// Whether the node shows the fault. `before` is its status before the command, which took `usual`.
    fn wait_for_effect(
        &self,
        node: usize,
        action: NodeAction,
        before: Option<&NodeStatus>,
        usual: Duration,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<bool> {
        if action == NodeAction::Wipe {
            // A folder without a log cannot be copied, or its copy lacks this file.
            let copy = tempfile::tempdir_in(&self.folder)?;
            return Ok(
                self.run(node, "logs", copy.path()).is_err() || !copy.path().join("node").exists()
            );
        }
        let status = |node| self.client.status_at_distance(node, usual);
        let has_effect = || match action {
            // A service manager may have started it again already, and its count of sockets then begins anew.
            NodeAction::Kill | NodeAction::Stop => status(node)
                .is_none_or(|now| before.is_some_and(|before| now.sockets.1 < before.sockets.1)),
            NodeAction::Pause => status(node).is_none(),
            NodeAction::SetLinks(..) => {
                let others = (1..=self.client.count()).filter(|other| *other != node);
                let mut statuses = others.filter_map(status);
                statuses.any(|status| status.leader != Some(node))
            }
            _ => true,
        };
        wait_until(EFFECT_TIMEOUT, interrupt_check, || Ok(has_effect()))
    }

    /// Runs one of a node's commands in the shell, in a folder of this drill.
    fn run(&self, number: usize, name: &str, folder: &Path) -> Result<()> {
        let node = number.checked_sub(1).and_then(|it| self.commands.get(it));
        let command = text(node.context("no such node")?, name)?;
        let mut shell = Command::new("sh");
        let shell = shell.args(["-c", command]).current_dir(folder).stdin(Stdio::null());
        // Its output is captured, so that it does not mix with the report.
        let ended = shell.output().context("cannot start sh")?;
        let stderr = String::from_utf8_lossy(&ended.stderr);
        // The command itself may have a password.
        ensure!(
            ended.status.success(),
            "`{name}` of node {number} has failed: {}: {}",
            ended.status,
            stderr.trim_end()
        );
        Ok(())
    }
}

impl Drop for ExternalCluster {
    /// A drill that has failed leaves no working key either, if node 1 still responds.
    fn drop(&mut self) {
        let _ = self.remove_keys_and_orders();
    }
}

/// The parser's own text would quote the line, which may have the token.
fn parse(text: &str) -> Result<Table> {
    text.parse().map_err(|error: toml::de::Error| {
        let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
        anyhow!("line {}: {}", before.matches('\n').count() + 1, error.message())
    })
}

fn text<'t>(table: &'t Table, name: &str) -> Result<&'t str> {
    table.get(name).and_then(Value::as_str).with_context(|| format!("there is no text `{name}`"))
}

/// `symbol` is one name, or a list.
fn symbols(all: &Table) -> Result<Vec<String>> {
    let Some(list) = all.get("symbol").and_then(Value::as_array).filter(|list| !list.is_empty())
    else {
        return Ok(vec![text(all, "symbol")?.to_owned()]);
    };
    let names: Option<_> = list.iter().map(|name| name.as_str().map(str::to_owned)).collect();
    names.context("`symbol` must be a text, or a list of texts")
}

fn feed_addresses(section: &Value) -> Result<Addresses> {
    let section = section.as_table().context("it must be a table")?;
    check_keys(section, &["groups", "interface", "requests", "snapshots"])?;
    let interface = text(section, "interface")?.parse().ok();
    let addresses = Addresses {
        groups: address_list(section, "groups")?,
        interface: interface.context("`interface` must be an IPv4 address of this machine")?,
        requests: address_list(section, "requests")?,
        snapshots: address_list(section, "snapshots")?,
    };
    let Addresses { groups, .. } = &addresses;
    let are_lines = groups.len() <= 2 && groups.iter().all(|it| it.ip().is_multicast());
    ensure!(are_lines, "`groups` must be one or two multicast addresses");
    Ok(addresses)
}

/// Reads the FIX ports, which all nodes or none have. A node that is reached by HTTPS is reached by TLS.
fn fix_ports(all: &Table, nodes: &[Table]) -> Result<Option<FixPorts>> {
    if !nodes.iter().any(|node| node.contains_key("fix")) {
        return Ok(None);
    }
    let address = |(node, number): (&Table, usize)| {
        let is_tls = text(node, "http")?.starts_with("https://");
        let address = text(node, "fix").ok().and_then(|it| FixAddress::parse(it, is_tls));
        address.with_context(|| {
            format!("node {number}: `fix` must be \"HOST:PORT\", for all nodes or none")
        })
    };
    let addresses = nodes.iter().zip(1..).map(address).collect::<Result<_>>()?;
    let comp_id = all.contains_key("fix_comp_id").then(|| text(all, "fix_comp_id")).transpose()?;
    Ok(Some(FixPorts { addresses, comp_id: comp_id.map(str::to_owned) }))
}

fn address_list<T: FromStr>(table: &Table, name: &str) -> Result<Vec<T>> {
    let list = table.get(name).and_then(Value::as_array).filter(|list| !list.is_empty());
    let parsed = list.and_then(|list| list.iter().map(|it| it.as_str()?.parse().ok()).collect());
    parsed.with_context(|| format!("`{name}` must be a list of \"ADDRESS:PORT\""))
}

fn check_keys(table: &Table, known: &[&str]) -> Result<()> {
    match table.keys().find(|key| !known.contains(&key.as_str())) {
        Some(key) => bail!("unknown key `{key}`; allowed: {}", known.join(", ")),
        None => Ok(()),
    }
}

impl DrillCluster for ExternalCluster {
    fn client(&self) -> &ClusterClient {
        &self.client
    }

    fn credentials(&mut self, count: usize) -> Result<Vec<Credentials>> {
        (0..count).map(|trader| self.add_account(&format!("drill-{trader}"))).collect()
    }

    fn symbols(&self) -> Result<Vec<LoadSymbol>> {
        let (found, _) = self.venue.symbols(&self.symbols)?;
        for name in &self.symbols {
            let is_found = found.iter().any(|symbol| symbol.symbol == *name);
            ensure!(is_found, "the cluster has no symbol {name}: correct `symbol` in its file");
        }
        Ok(found)
    }

    fn contract(&self) -> Result<String, String> {
        let reason = "the cluster's file names no contract: add `contract` to it";
        self.contract.clone().ok_or_else(|| reason.to_owned())
    }

    fn feed(&self) -> Feed {
        let reason = "the cluster's file names no feed: add an [itch] section to it";
        self.feed.clone().ok_or_else(|| reason.to_owned())
    }

    fn fix_ports(&self) -> Option<FixPorts> {
        self.fix.clone()
    }

    fn managed(&mut self) -> Option<&mut dyn ManagedCluster> {
        None
    }

    fn file(&self) -> Option<&Path> {
        Some(&self.file)
    }

    fn act(
        &mut self,
        node: usize,
        action: NodeAction,
        interrupt_check: InterruptCheck<'_>,
    ) -> Result<()> {
        let name = match action {
            NodeAction::Kill => "kill",
            NodeAction::Start => "start",
            NodeAction::Stop => "stop",
            NodeAction::Pause => "freeze",
            NodeAction::Resume => "thaw",
            NodeAction::SetLinks(..) => "cut",
            NodeAction::HealLinks => "mend",
            NodeAction::Wipe => "wipe",
            // `check` has rejected the faults that need the others.
            _ => bail!("{action:?} is possible only on the drill's own nodes"),
        };
        let asked_at = Instant::now();
        // A node that is to come back may not respond, and waiting for it would prolong the fault.
        let ends_fault =
            matches!(action, NodeAction::Start | NodeAction::Resume | NodeAction::HealLinks);
        let before = if ends_fault { None } else { self.client.patient_status(node) };
        let usual = before.as_ref().map_or(Duration::ZERO, |_| asked_at.elapsed());
        self.run(node, name, &self.folder)?;
        let has_effect =
            self.wait_for_effect(node, action, before.as_ref(), usual, interrupt_check)?;
        ensure!(
            has_effect,
            "`{name}` of node {node} has succeeded, but it had no effect, so the drill would prove nothing: \
             correct that command"
        );
        let (base, deadline) = (&self.client.http[node - 1], Instant::now() + TIMEOUT);
        let is_ready = || Rest::new(base).with_timeout(TIMEOUT).get("/readyz");
        while action == NodeAction::Start && !is_ready().is_ok_and(|it| it.status == 200) {
            interrupt_check()?;
            ensure!(Instant::now() < deadline, "node {node} was started and does not serve");
            thread::sleep(POLL_INTERVAL);
        }
        Ok(())
    }

    fn folders(&mut self) -> Result<Vec<PathBuf>> {
        self.copy_folders(self.client.count())
    }

    fn first_folder(&mut self) -> Result<PathBuf> {
        self.copy_folders(1)?.pop().context("no nodes")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[track_caller]
    fn rejected(file: &str, faults: &[Fault], expected: &str) {
        let cluster = parse(file)
            .and_then(|table| ExternalCluster::of(&table, Path::new(".")))
            .and_then(|cluster| faults.iter().try_for_each(|fault| cluster.check(*fault)));
        let error = format!("{:#}", cluster.unwrap_err());
        assert!(error.contains(expected) && !error.contains("s3cret"), "{error}");
    }

    #[test]
    fn a_file_says_what_it_lacks_before_anything_is_done() {
        let head = "token = \"t\"\nsymbol = \"BTCUSDT\"\n";
        let node = "[[node]]\nhttp = \"http://127.0.0.1:1\"\nlogs = \"true\"\n";
        rejected(head, &[], "there is no [[node]]");
        rejected(&format!("a = 1\n{head}{node}"), &[], "unknown key `a`; allowed: token, symbol");
        rejected(&format!("{head}{node}kil = \"x\""), &[], "node 1: unknown key `kil`");
        rejected(&format!("{head}{node}"), &[Fault::Kill], "node 1: there is no text `kill`");
        rejected(&format!("{head}{node}"), &[Fault::Delay], "only on nodes of the drill");
        rejected(&format!("{head}{node}"), &[Fault::Power], "only on nodes of the drill");
        let complete = format!("{head}{node}kill = \"false\"\nstart = \"true\"");
        rejected(&complete, &[Fault::WipedDisk], "it needs at least 3 nodes");
        let complete = format!("{head}{}", format!("{}\n", &complete[head.len()..]).repeat(3));
        rejected(&complete, &[Fault::WipedDisk], "node 1: there is no text `wipe`");
        let cluster = ExternalCluster::of(&complete.parse().unwrap(), Path::new(".")).unwrap();
        for fault in [Fault::Kill, Fault::Follower, Fault::Transfer] {
            cluster.check(fault).unwrap();
        }
        assert!(cluster.run(1, "kill", Path::new(".")).is_err(), "a command that fails is told");
        cluster.run(1, "start", Path::new(".")).unwrap();
    }

    #[test]
    fn no_error_quotes_a_secret_of_the_file() {
        rejected("symbol = 'X'\ntoken = 's3cret", &[], "line 2: ");
        let file = "token = 't'\nsymbol = 'X'\n[[node]]\nhttp = 'http://127.0.0.1:1'\nlogs = 'false s3cret'";
        rejected(&file.replace("//", "//me:s3cret@"), &[], "node 1: http is http://HOST:PORT");
        let cluster = ExternalCluster::of(&parse(file).unwrap(), Path::new(".")).unwrap();
        let error = cluster.run(1, "logs", Path::new(".")).unwrap_err().to_string();
        assert!(
            error.starts_with("`logs` of node 1 has failed") && !error.contains("s3cret"),
            "{error}"
        );
    }

    #[test]
    fn all_nodes_or_none_have_a_fix_port() {
        let file = |first: &str, second: &str| {
            let node = "[[node]]\nhttp = 'http://127.0.0.1:1'\nlogs = 'true'";
            format!("token = 't'\nsymbol = 'X'\n{node}\n{first}\n{node}\n{second}")
        };
        let ports = |file: String| {
            ExternalCluster::of(&file.parse().unwrap(), Path::new(".")).unwrap().fix_ports()
        };
        let port = "fix = '127.0.0.1:2'";
        assert!(ports(file("", "")).is_none());
        assert_eq!(ports(file(port, port)).unwrap().addresses.len(), 2);
        for other in ["", "fix = '127.0.0.1'", "fix = 2"] {
            rejected(&file(port, other), &[], "node 2: `fix` must be \"HOST:PORT\"");
        }
    }

    #[test]
    fn futures_are_checked_only_if_the_file_names_a_contract() {
        let file =
            "token = 't'\nsymbol = 'X'\nnode = [{ http = 'http://127.0.0.1:1', logs = 'true' }]\n";
        let contract = |file: &str| {
            ExternalCluster::of(&file.parse().unwrap(), Path::new(".")).unwrap().contract()
        };
        assert!(contract(file).unwrap_err().contains("add `contract`"));
        assert_eq!(contract(&format!("{file}contract = 'Y'")).unwrap(), "Y");
        rejected(&format!("{file}contract = 1"), &[], "there is no text `contract`");
    }

    #[test]
    fn the_feed_is_checked_only_if_the_file_names_it() {
        let head =
            "token = 't'\nsymbol = 'X'\nnode = [{ http = 'http://127.0.0.1:1', logs = 'true' }]\n";
        let itch = "[itch]\ngroups = ['239.255.1.1:1']\ninterface = '127.0.0.1'\n\
                    requests = ['127.0.0.1:2']\nsnapshots = ['127.0.0.1:3']";
        let feed = |file: &str| {
            ExternalCluster::of(&file.parse().unwrap(), Path::new(".")).unwrap().feed()
        };
        assert!(feed(head).unwrap_err().contains("add an [itch] section"));
        let file = format!("{head}{itch}");
        assert_eq!(feed(&file).unwrap().requests[0].port(), 2);
        rejected(
            &file.replace("239.", "127."),
            &[],
            "[itch]: `groups` must be one or two multicast",
        );
        rejected(&file.replace(":2'", "'"), &[], "[itch]: `requests` must be a list");
    }
}
