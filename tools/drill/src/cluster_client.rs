//! A client of the nodes' admin API that queries their status and finds the leader.

use std::collections::BTreeMap;
use std::thread;
use std::time::{Duration, Instant};

use anyhow::{Context, Result, anyhow, ensure};
use protocol::Price;
use replication::Encryption;
use sdk::{Rest, cluster};
use serde_json::{Value, json};

const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Requests for a price count against the rate limit of the user's bot, so they are rarer.
const PRICE_INTERVAL: Duration = Duration::from_millis(200);
/// The time within which all nodes must be up.
const START_TIMEOUT: Duration = Duration::from_secs(60);
/// The timeout of a status request. A paused node never responds.
const STATUS_TIMEOUT: Duration = Duration::from_millis(500);
/// The same for a node that should be up, but may be overloaded.
const BUSY_STATUS_TIMEOUT: Duration = Duration::from_secs(3);

/// The timeout of other requests, which go to nodes that are up. A leader transfer may take seconds.
const REQUEST_TIMEOUT: Duration = Duration::from_secs(15);

/// The cluster status that one node reports.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct NodeStatus {
    pub role: String,
    pub leader: Option<usize>,
    pub term: u64,
    pub has_quorum: bool,
    pub applied: u64,
    /// The voting members that it is connected to, including itself.
    pub voters: usize,
    /// Open connections, and all connections since its start. Both include the one of this request.
    pub sockets: (u64, u64),
    /// A node that a user has requested to be killed.
    pub doomed: Option<usize>,
    pub encryption: Encryption,
    /// For each other node to which it has a link: whether the link is encrypted.
    pub links: BTreeMap<usize, bool>,
}

impl NodeStatus {
    pub(crate) fn of(response: &Value) -> Option<NodeStatus> {
        let members = response.get("members")?.as_array()?;
        let own = response.get("node")?;
        // A node that is still starting does not report these counts.
        let count = |name: &str| response.get(name).and_then(Value::as_u64).unwrap_or(0);
        let is_linked = |it: &&Value| it["node"] == *own || it["link"] == "up";
        let voters = members.iter().filter(|it| it["isVoter"] == true).filter(is_linked).count();
        let link = |it: &Value| Some((it["node"].as_u64()? as usize, it["isEncrypted"].as_bool()?));
        let encryption =
            Encryption::ALL.into_iter().find(|it| response["encryption"] == it.as_str());
        Some(NodeStatus {
            encryption: encryption.unwrap_or_default(),
            links: members.iter().filter_map(link).collect(),
            role: response.get("role")?.as_str()?.to_owned(),
            leader: cluster::leader([response]),
            term: response.get("term")?.as_u64()?,
            has_quorum: response.get("hasQuorum")?.as_bool()?,
            applied: response.get("applied")?.as_u64()?,
            voters,
            sockets: (count("sockets"), count("socketsEver")),
            doomed: response.get("doomed").and_then(Value::as_u64).map(|it| it as usize),
        })
    }

    /// The status of a single node that is not in a cluster.
    fn of_single_node(response: &Value) -> Option<NodeStatus> {
        Some(NodeStatus {
            role: "alone".to_owned(),
            leader: Some(1),
            has_quorum: true,
            applied: response.get("sequence")?.as_u64()?,
            voters: 1,
            ..NodeStatus::default()
        })
    }
}

/// The addresses of the nodes, and the token of their admin API.
#[derive(Debug, Clone)]
pub struct ClusterClient {
    /// `http://host:port` of each node.
    pub http: Vec<String>,
    pub token: String,
}

impl ClusterClient {
    pub fn count(&self) -> usize {
        self.http.len()
    }

    pub fn ws(&self) -> Vec<String> {
        self.http.iter().map(|http| http.replacen("http", "ws", 1)).collect()
    }

    /// The status of the node with this number, or `None` if it does not respond.
    pub fn status(&self, number: usize) -> Option<NodeStatus> {
        self.status_within(number, STATUS_TIMEOUT)
    }

    /// The same for a node that should be up, but may be overloaded or far away.
    pub(crate) fn patient_status(&self, number: usize) -> Option<NodeStatus> {
        self.status_within(number, BUSY_STATUS_TIMEOUT)
    }

    /// The same for a node whose status usually takes this long.
    pub(crate) fn status_at_distance(&self, number: usize, usual: Duration) -> Option<NodeStatus> {
        self.status_within(number, STATUS_TIMEOUT + usual)
    }

    /// How long the status of a node takes. Zero if it does not respond.
    pub(crate) fn status_time(&self, number: usize) -> Duration {
        let began = Instant::now();
        self.patient_status(number).map_or(Duration::ZERO, |_| began.elapsed())
    }

    fn status_within(&self, number: usize, timeout: Duration) -> Option<NodeStatus> {
        let node = self.node(number).ok()?.with_timeout(timeout);
        let get = |path| node.admin("GET", path, &Value::Null).ok()?.success().ok();
        match self.count() {
            1 => NodeStatus::of_single_node(&get("state")?),
            _ => NodeStatus::of(&get("cluster")?),
        }
    }

    pub fn is_ready(&self, number: usize) -> bool {
        let Ok(node) = self.node(number) else { return false };
        node.with_timeout(REQUEST_TIMEOUT)
            .get("/readyz")
            .is_ok_and(|response| response.status == 200)
    }

    /// The time of the newest command that a node has executed, in milliseconds since 1970.
    pub(crate) fn log_time_ms(&self, number: usize) -> Result<u64> {
        let stamp = self.admin(number, "GET", "state", &Value::Null)?["stamp"].as_u64();
        stamp.with_context(|| format!("node {number} reports no log time"))
    }

    /// The election term of a node that is up. A single node has none.
    pub(crate) fn term(&self, number: usize) -> Result<u64> {
        if self.count() == 1 {
            return Ok(0);
        }
        let status = self.admin(number, "GET", "cluster", &Value::Null)?;
        status["term"].as_u64().with_context(|| format!("node {number} reports no term"))
    }

    pub fn admin(&self, number: usize, method: &str, path: &str, body: &Value) -> Result<Value> {
        let response =
            self.node(number)?.with_timeout(REQUEST_TIMEOUT).admin(method, path, body)?;
        response.success().map_err(|error| anyhow!("{method} /admin/v1/{path}: {error}"))
    }

    fn node(&self, number: usize) -> Result<Rest> {
        let http = self.http.get(number.wrapping_sub(1)).context("no such node")?;
        Ok(Rest::new(http).with_token(&self.token))
    }

    /// The leader and the status of each node, if all nodes are up and agree on the leader.
    fn complete_cluster(&self) -> Option<(usize, Vec<NodeStatus>)> {
        let count = self.count();
        let statuses = (1..=count).map(|number| self.patient_status(number));
        let statuses: Vec<NodeStatus> = statuses.collect::<Option<_>>()?;
        let leader = statuses.first()?.leader?;
        let is_complete = |it: &NodeStatus| {
            it.has_quorum && it.voters == count && it.leader == Some(leader) && it.role != "learner"
        };
        statuses.iter().all(is_complete).then_some((leader, statuses))
    }

    /// Waits until all nodes are up and agree on the leader. An error from `interrupt_check` ends the wait.
    pub fn wait_for_all(&self, interrupt_check: impl FnMut() -> Result<()>) -> Result<usize> {
        self.wait_for_statuses(interrupt_check).map(|(leader, _)| leader)
    }

    /// As [`ClusterClient::wait_for_all`], and also returns the status of each node.
    pub(crate) fn wait_for_statuses(
        &self,
        mut interrupt_check: impl FnMut() -> Result<()>,
    ) -> Result<(usize, Vec<NodeStatus>)> {
        let deadline = Instant::now() + START_TIMEOUT;
        loop {
            if let Some(cluster) = self.complete_cluster() {
                return Ok(cluster);
            }
            interrupt_check()?;
            let statuses: Vec<_> = (1..=self.count()).map(|it| self.status(it)).collect();
            ensure!(Instant::now() < deadline, "the nodes do not form a cluster: {statuses:?}");
            thread::sleep(POLL_INTERVAL);
        }
    }

    /// Waits until each node has a price for this symbol of spot, or of futures.
    pub fn wait_for_price(
        &self,
        symbol: &str,
        is_contract: bool,
        mut interrupt_check: impl FnMut() -> Result<()>,
    ) -> Result<()> {
        let api = if is_contract { "fapi/v1" } else { "api/v3" };
        let path = format!("/{api}/ticker/price?symbol={symbol}");
        let deadline = Instant::now() + START_TIMEOUT;
        for number in 1..=self.count() {
            let node = self.node(number)?.with_timeout(REQUEST_TIMEOUT);
            let price = || {
                let ticker = node.get(&path).ok()?.success().ok()?;
                Price::parse(ticker["price"].as_str()?).ok()
            };
            while price().is_none_or(|price| price.is_zero()) {
                interrupt_check()?;
                ensure!(Instant::now() < deadline, "node {number} gets no trade in {symbol}");
                thread::sleep(PRICE_INTERVAL);
            }
        }
        Ok(())
    }

    /// Requests a leadership transfer.
    pub fn hand_over(&self, from: usize, to: usize) -> Result<()> {
        self.admin(from, "POST", "cluster/leader", &json!({ "node": to })).map(drop)
    }
}
