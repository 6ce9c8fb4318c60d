//! An exchange beside the cluster, for the actions of an operator that begin another history.

use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use anyhow::{Context, Result, bail, ensure};
use sdk::{ReservedPort, Signal};
use serde_json::{Value, json};
use tempfile::TempDir;

use crate::client::{Client, NewOrder, SYMBOL};
use crate::cluster::{Cluster, TIMEOUT_MS};
use crate::configuration::{FIX_PORT, STANDBY_PORT, merge};
use crate::history::Order;
use crate::node::Node;
use crate::record::Record;

/// The number by which a branch's client knows its node.
pub(crate) const NODE: usize = 1;

pub(crate) struct Branch {
    pub(crate) node: Node,
    /// It has a history of its own.
    pub(crate) client: Client,
    _port: ReservedPort,
    _memory: TempDir,
    folder: TempDir,
}

impl Branch {
    /// It has no data folder yet.
    pub(crate) fn new(cluster: &Cluster, settings: &Value) -> Result<Branch> {
        let ((folder, memory), port) = (cluster.new_folders()?, ReservedPort::take()?);
        let mut node = Node::new(NODE, &cluster.node(1).program, folder.path(), memory.path());
        fs::create_dir(&node.runtime)?;
        node.settings = settings.clone();
        merge(
            &mut node.settings,
            &json!({ "server.listen": port.address.to_string(), FIX_PORT: "", STANDBY_PORT: "" }),
        );
        let record = Record::create(&folder.path().join("record.jsonl"))?;
        let client = Client::new(vec![port.address], Vec::new(), record);
        Ok(Branch { node, client, _port: port, _memory: memory, folder })
    }

    pub(crate) fn keep_folder(&mut self) {
        self.folder.disable_cleanup(true);
    }

    /// Restores a new backup of `source`, which may be running.
    pub(crate) fn restore_from(&self, source: &Node) -> Result<()> {
        self.back_up(source)?;
        self.restore()
    }

    pub(crate) fn backup(&self) -> PathBuf {
        self.folder.path().join("backup")
    }

    pub(crate) fn back_up(&self, source: &Node) -> Result<()> {
        remove(&self.backup())?;
        source.run(&["backup", &source.data.to_string_lossy()], &self.backup()).map(drop)
    }

    /// Replaces its data folder with the last backup.
    pub(crate) fn restore(&self) -> Result<()> {
        remove(&self.node.data)?;
        self.node.run(&["restore", &self.backup().to_string_lossy()], &self.node.data).map(drop)
    }

    pub(crate) fn start(&mut self, cluster: &mut Cluster) -> Result<()> {
        self.node.start()?;
        self.wait_ready(cluster)
    }

    pub(crate) fn wait_ready(&mut self, cluster: &mut Cluster) -> Result<()> {
        let is_ready = cluster.within(TIMEOUT_MS, |_| match self.node.exit_status() {
            Some(_) => Some(false),
            None => self.client.get(NODE, "/readyz").ok().map(|_| true),
        })?;
        if is_ready != Some(true) {
            bail!("the exchange is not ready: {}", self.node.exit_message());
        }
        Ok(())
    }

    pub(crate) fn stop(&mut self, cluster: &mut Cluster) -> Result<()> {
        self.node.signal(Signal::TERM);
        let status = cluster.until("an exchange to stop", |_| self.node.exit_status())?;
        ensure!(
            status.success(),
            "the exchange stopped with {status}: {}",
            self.node.exit_message()
        );
        Ok(())
    }

    /// Places an order, with as many attempts as a busy machine needs.
    pub(crate) fn place(&self, cluster: &mut Cluster, new: NewOrder<'_>) -> Result<Order> {
        let mut last = Value::Null;
        let order = cluster.within(TIMEOUT_MS, |_| {
            let (order, response) = self.client.place(NODE, new);
            last = response.body;
            order.id.map(|_| order)
        })?;
        order.with_context(|| format!("an order got {last}"))
    }

    /// The client order ids of an account's open orders.
    pub(crate) fn open_orders(&self, cluster: &mut Cluster, account: &str) -> Result<Vec<String>> {
        let parameters = json!({ "symbol": SYMBOL });
        let orders = cluster.until("the open orders", |_| {
            self.client.signed(NODE, ("GET", "/api/v3/openOrders"), account, &parameters).ok()
        })?;
        Ok(texts(&orders, "clientOrderId"))
    }
}

/// One field of each item of a list.
pub(crate) fn texts(list: &Value, field: &str) -> Vec<String> {
    list.as_array()
        .into_iter()
        .flatten()
        .filter_map(|it| it[field].as_str().map(str::to_owned))
        .collect()
}

pub(crate) fn copy_folder(from: &Path, to: &Path) -> Result<()> {
    let status = Command::new("cp").arg("-a").arg(from).arg(to).status()?;
    ensure!(status.success(), "cannot copy {}", from.display());
    Ok(())
}

fn remove(folder: &Path) -> Result<()> {
    if folder.exists() {
        fs::remove_dir_all(folder)?;
    }
    Ok(())
}
