//! The subject, time and place of a drill. Every report has them, so that it can be filed.

use std::time::Duration;

use anyhow::Result;
use cli_support::build_profile;
use cli_support::escaped::escaped;
use cli_support::text::count;
use html_page::Fact;
use protocol::date::second_text;
use serde::Serialize;
use serde_json::{Value, json};

use crate::cluster::DrillCluster;
use crate::cluster_client::ClusterClient;
use crate::traders::Load;

const VERSION: &str = env!("CARGO_PKG_VERSION");

#[derive(Debug, Clone, Default)]
pub(crate) struct Conditions {
    /// The start of the drill, in UTC.
    pub(crate) date: String,
    /// The machine on which the drill ran.
    pub(crate) machine: String,
    /// Set if the nodes are those of `--cluster`, which may run elsewhere.
    pub(crate) cluster: Option<ClusterName>,
    pub(crate) nodes: Vec<NodeSettings>,
    /// Those of `--set`, without secrets.
    pub(crate) settings: Vec<String>,
    /// The number of busy loops that competed for the CPU.
    pub(crate) busy_loops: u32,
    /// The trading that a power failure can lose. It is zero for `--cluster`, whose power is never cut.
    pub(crate) power_loss_max: Duration,
}

/// What tells a user's cluster from others. It has none of the file's commands, because they may contain secrets.
#[derive(Debug, Clone, Serialize)]
pub(crate) struct ClusterName {
    pub(crate) file: String,
    /// By node.
    pub(crate) addresses: Vec<String>,
}

/// What a node says about itself.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct NodeSettings {
    pub(crate) version: String,
    pub(crate) is_development_build: bool,
    pub(crate) durability: String,
    pub(crate) is_polling: bool,
    /// Only a node of a cluster has these two.
    pub(crate) election_timeout_ms: Option<u64>,
    pub(crate) encryption: Option<String>,
}

impl Conditions {
    /// Asks the nodes, which must all be up.
    pub(crate) fn of(cluster: &mut dyn DrillCluster) -> Result<Conditions> {
        let client = cluster.client();
        let nodes = (1..=client.count()).map(|node| NodeSettings::ask(client, node));
        let nodes = nodes.collect::<Result<_>>()?;
        let name = cluster.file().map(|file| ClusterName {
            file: escaped(&file.to_string_lossy()),
            addresses: client.http.iter().map(|address| escaped(address)).collect(),
        });
        let settings = cluster.managed().map(|own| own.shown_settings());
        let power_loss_max = cluster.managed().map(|own| own.power_loss_max()).transpose()?;
        Ok(Conditions {
            date: second_text(sdk::unix_ms() / 1_000) + "Z",
            machine: platform::machine::description(),
            cluster: name,
            nodes,
            settings: settings.unwrap_or_default(),
            busy_loops: 0,
            power_loss_max: power_loss_max.unwrap_or_default(),
        })
    }

    /// Whether every node promises to lose nothing in a power failure.
    pub(crate) fn is_synced(&self) -> bool {
        self.nodes.iter().all(|node| node.durability == "sync")
    }

    /// `load` is that of the drill's own traders, if it has any.
    pub(crate) fn facts(&self, load: Option<&Load>) -> Vec<Fact> {
        let machine = if self.cluster.is_some() { "Machine of the traders" } else { "Machine" };
        let mut facts = vec![
            Fact::new("Date", &self.date),
            Fact::new("Version", &format!("outcry {VERSION}")),
            Fact::new(machine, &self.machine),
            Fact::new("Nodes", &self.nodes_text()),
        ];
        facts.extend(build_profile::NOTICE.map(|notice| Fact::new("Build", notice)));
        if self.cluster.is_some() {
            facts.insert(0, Fact::new("Cluster", &self.cluster_text()));
        } else {
            let given = self.settings.join(" ");
            facts.push(Fact::new(
                "Changed settings",
                if given.is_empty() { "none" } else { &given },
            ));
        }
        if let Some(Load { requested, reached, symbols, .. }) = load {
            let symbols = count(*symbols, "symbol");
            let text =
                format!("{reached} orders a second reached, {requested} requested, on {symbols}");
            facts.push(Fact::new("Load", &text));
        }
        if self.busy_loops > 0 {
            facts.push(Fact::new(
                "Competing for the CPU",
                &count(self.busy_loops as usize, "busy loop"),
            ));
        }
        facts
    }

    pub(crate) fn cluster_text(&self) -> String {
        match &self.cluster {
            Some(ClusterName { file, addresses }) => format!("{} ({file})", addresses.join(", ")),
            None => format!("{} on this machine", count(self.nodes.len(), "temporary node")),
        }
    }

    fn nodes_text(&self) -> String {
        let place = if self.cluster.is_some() { "of a running cluster" } else { "on this machine" };
        let mut groups = Vec::new();
        let mut last = 0;
        for equal in self.nodes.chunk_by(|node, next| node == next) {
            let first = last + 1;
            last += equal.len();
            let settings = equal[0].text();
            groups.push(match equal.len() {
                count if count == self.nodes.len() => settings,
                1 => format!("node {first} has {settings}"),
                _ => format!("nodes {first} to {last} have {settings}"),
            });
        }
        format!("{} {place}: {}", self.nodes.len(), groups.join("; "))
    }

    pub(crate) fn json(&self) -> Value {
        let has_slow_node = self.nodes.iter().any(|node| node.is_development_build);
        json!({
            "date": self.date,
            "version": VERSION,
            "build": if has_slow_node { "development" } else { build_profile::NAME },
            "machine": self.machine,
            "isExternalCluster": self.cluster.is_some(),
            "cluster": self.cluster,
            "nodes": self.nodes,
            "changedSettings": self.settings,
            "busyLoops": self.busy_loops,
        })
    }
}

impl NodeSettings {
    fn ask(client: &ClusterClient, node: usize) -> Result<NodeSettings> {
        let state = client.admin(node, "GET", "state", &Value::Null)?;
        // A single node and a standby reject this request.
        let cluster = client.admin(node, "GET", "cluster", &Value::Null).unwrap_or_default();
        let text = |value: &Value| value.as_str().map(escaped);
        Ok(NodeSettings {
            version: text(&state["version"]).unwrap_or_else(|| "unknown".to_owned()),
            is_development_build: state["build"] == "development",
            durability: text(&state["durability"]).unwrap_or_else(|| "unknown".to_owned()),
            is_polling: state["isPolling"] == true,
            election_timeout_ms: cluster["electionTimeoutMs"].as_u64(),
            encryption: text(&cluster["encryption"]),
        })
    }

    fn text(&self) -> String {
        let mut text = format!("outcry {}, durability {}", self.version, self.durability);
        if self.is_polling {
            text += ", --low-latency";
        }
        if let Some(timeout_ms) = self.election_timeout_ms {
            text += &format!(", election timeout {timeout_ms} ms");
        }
        if let Some(encryption) = &self.encryption {
            text += &format!(", encryption {encryption}");
        }
        if self.is_development_build {
            text += ", started without `--release` as a development build";
        }
        text
    }
}
