//! A standby beside the cluster. It has faults of its own during the scenarios, and takes over at the end.

use anyhow::{Context, Result, ensure};
use sdk::Signal;
use serde_json::json;

use crate::branch::{Branch, NODE};
use crate::client::{NODES, NewOrder};
use crate::cluster::Cluster;
use crate::configuration::{FIX_PORT, STANDBY_PORT};
use crate::node::Node;
use crate::probes::last_sequence;
use crate::verdicts::Check;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Fault {
    Paused,
    Killed,
}

pub(crate) struct Standby {
    branch: Branch,
    fault: Option<Fault>,
    /// The last command of the cluster, once the standby has taken over.
    last_command: Option<u64>,
}

impl Standby {
    pub(crate) fn start(cluster: &mut Cluster) -> Result<Standby> {
        let addresses = NODES.map(|node| cluster.node(node).settings[STANDBY_PORT].clone());
        let settings = json!({
            "standby.of": addresses,
            // The comparison at the end replays from a snapshot before the promotion.
            "limits.snapshots_kept": 100,
            // A history database ends at the first fetched snapshot.
            "report.enabled": false,
        });
        let mut branch = Branch::new(cluster, &settings)?;
        // `promote` rejects a standby that lacks a service of its primary.
        branch.node.settings[FIX_PORT] = json!("127.0.0.1:0");
        branch.node.settings["fanout.url"] =
            cluster.node(cluster.witness).settings["fanout.url"].clone();
        branch.node.wipe(&cluster.node(cluster.witness).data)?;
        branch.node.start()?;
        let mut standby = Standby { branch, fault: None, last_command: None };
        standby.recover(cluster)?;
        Ok(standby)
    }

    /// Pauses or kills the standby before half of the scenarios.
    pub(crate) fn inject_fault(&mut self, cluster: &mut Cluster) {
        [self.fault, ..] = cluster.shuffled([None, None, Some(Fault::Paused), Some(Fault::Killed)]);
        match self.fault {
            None => {}
            Some(Fault::Paused) => {
                cluster.note("paused standby", 0);
                self.branch.node.signal(Signal::STOP);
            }
            Some(Fault::Killed) => {
                cluster.note("killed standby", 0);
                self.branch.node.kill();
            }
        }
    }

    /// Ends its fault, and waits until it has all that the cluster has now.
    pub(crate) fn recover(&mut self, cluster: &mut Cluster) -> Result<()> {
        match self.fault.take() {
            None => {}
            Some(Fault::Paused) => self.branch.node.signal(Signal::CONT),
            Some(Fault::Killed) => self.branch.node.start()?,
        }
        let sequence = last_sequence(cluster, cluster.witness)?;
        let mut status = json!(null);
        let caught_up = cluster.until("the standby", |_| {
            status = self.branch.client.admin_get(NODE, "standby").body;
            let is_following = status["standbys"][0]["state"] == "following";
            (is_following && status["sequence"].as_u64() >= Some(sequence)).then_some(())
        });
        cluster.client.expect(Check::StandbyFollows, caught_up.is_ok(), || {
            format!("it lacks command {sequence}: {status}; {}", self.branch.node.exit_message())
        });
        let panic = self.branch.node.panic();
        cluster
            .client
            .expect(Check::NoCrash, panic.is_none(), || format!("the standby: {panic:?}"));
        caught_up
    }

    /// A planned switchover. The cluster is fenced afterwards.
    pub(crate) fn take_over(&mut self, cluster: &mut Cluster) -> Result<()> {
        self.recover(cluster)?;
        let promotion = cluster.until("the promotion", |_| {
            self.branch.client.admin(NODE, "POST", "standby/promote", &json!({})).ok()
        })?;
        ensure!(promotion["idGap"] == 0, "the switchover reports a loss: {promotion}");
        self.branch.place(cluster, NewOrder::immediate("probe"))?;
        for node in NODES {
            cluster.until("a node to be fenced", |cluster| {
                (cluster.client.admin_get(node, "standby").body["role"] == "fenced").then_some(())
            })?;
        }
        self.last_command = promotion["lastCommand"].as_u64();
        self.branch.stop(cluster)
    }

    /// Compares the state and the events of both sites at the switchover.
    pub(crate) fn compare(&self, cluster: &Cluster) -> Result<()> {
        let last_command = self.last_command.context("the standby has not taken over")?;
        self.branch.node.tool(&["verify"])?;
        let hashes = |node: &Node| node.hashes_at(last_command);
        let expected = hashes(cluster.node(cluster.witness))?;
        let found = hashes(&self.branch.node)?;
        cluster.client.expect(Check::Switchover, found == expected, || {
            format!("the standby has {found}, and the cluster has {expected}")
        });
        Ok(())
    }

    /// Keeps its files, for a run that has failed.
    pub(crate) fn keep_folder(&mut self) {
        self.branch.keep_folder();
    }
}
