//! Checks that drive the exchange themselves and know the result at once.

use std::fs;

use anyhow::Result;
use serde_json::{Value, json};

use crate::client::{NODES, NewOrder, Socket};
use crate::cluster::{Cluster, TIMEOUT_MS};
use crate::history::Outcome;
use crate::node::Node;
use crate::record::Ms;
use crate::verdicts::Check;

/// The symbol that the operator halts.
const HALTED: &str = "ETHUSDT";
/// The reporter has a lower priority than all other threads, so it may lag on a busy machine.
const REPORT_TIMEOUT_MS: Ms = 20_000;

/// A change through the admin API that contradicts the configuration file.
#[derive(Debug, Clone, Copy)]
pub(crate) enum Decision {
    DeletedKey,
    Freeze,
    Halt,
    RiskLimit,
}

const DECISIONS: [Decision; 4] =
    [Decision::DeletedKey, Decision::Freeze, Decision::Halt, Decision::RiskLimit];

impl Decision {
    pub(crate) fn make(self, cluster: &mut Cluster) -> Result<()> {
        let halt = format!("instruments/{HALTED}/status");
        let (method, path, body) = match self {
            Decision::DeletedKey => ("DELETE", "keys/leaked", Value::Null),
            Decision::Freeze => ("PUT", "accounts/frozen", json!({ "permissions": ["DEPOSIT"] })),
            Decision::Halt => ("PUT", halt.as_str(), json!({ "status": "HALT" })),
            Decision::RiskLimit => {
                ("PUT", "risk", json!({ "account": "limited", "orderNotionalMax": "1" }))
            }
        };
        cluster.until(&format!("{method} {path}"), |it| {
            let status = it.client.admin(it.witness, method, path, &body).status;
            // 404 and 409: an earlier attempt was executed.
            [200, 404, 409].contains(&status).then_some(())
        })
    }

    /// An order that only this decision forbids.
    fn forbidden_order(self) -> NewOrder<'static> {
        match self {
            Decision::DeletedKey => NewOrder::immediate("leaked"),
            Decision::Freeze => NewOrder::immediate("frozen"),
            Decision::Halt => NewOrder { symbol: HALTED, ..NewOrder::immediate("probe") },
            Decision::RiskLimit => NewOrder::immediate("limited"),
        }
    }
}

/// Makes all decisions, after it has seen that the orders which they forbid were possible before.
pub(crate) fn make_decisions(cluster: &mut Cluster) -> Result<()> {
    for decision in DECISIONS {
        let place = |it: &mut Cluster| it.client.place(it.witness, decision.forbidden_order()).0.id;
        cluster.until(&format!("an order before the decision {decision:?}"), place)?;
        decision.make(cluster)?;
    }
    Ok(())
}

/// Tries each forbidden order. A decision that was undone is made again, for the next check.
pub(crate) fn check_decisions(cluster: &mut Cluster, node: usize) -> Result<()> {
    for decision in DECISIONS {
        let is_accepted = cluster.until("the response to a forbidden order", |it| {
            let (_, response) = it.client.place(node, decision.forbidden_order());
            // Not -1008 or -1021, which say nothing about the decision.
            let is_forbidden = response.call.outcome == Outcome::Rejected
                && !matches!(response.code(), Some(-1008 | -1021));
            (response.is_ok() || is_forbidden).then_some(response.is_ok())
        })?;
        cluster.client.expect(Check::DecisionsLast, !is_accepted, || {
            format!("{decision:?} was undone: node {node} executed an order that it forbids")
        });
        if is_accepted {
            decision.make(cluster)?;
        }
    }
    Ok(())
}

/// Places a resting order and returns its id.
pub(crate) fn place_resting(cluster: &mut Cluster, node: usize, account: &str) -> Result<u64> {
    let place = |it: &mut Cluster| it.client.place(node, NewOrder::resting(account)).0.id;
    cluster.until(&format!("an order of {account}"), place)
}

/// Logs on with cancel on disconnect.
pub(crate) fn open_session(cluster: &mut Cluster, node: usize, account: &str) -> Result<Socket> {
    cluster.until(&format!("a session at node {node}"), |it| {
        let mut socket = it.client.connect(node).ok()?;
        socket.call("session.logon", account, json!({ "cancelOnDisconnect": true })).ok()?;
        Some(socket)
    })
}

pub(crate) fn open_orders(cluster: &Cluster, node: usize, account: &str) -> Option<u64> {
    cluster.client.admin_get(node, &format!("accounts/{account}")).body["openOrders"].as_u64()
}

pub(crate) fn cancel_orders(cluster: &mut Cluster, node: usize, account: &str) -> Result<()> {
    let path = format!("orders?account={account}");
    cluster.until(&path, |it| it.client.admin(node, "DELETE", &path, &Value::Null).ok()).map(drop)
}

/// In a healthy cluster, the end of a session cancels its account's orders.
pub(crate) fn check_disconnect(cluster: &mut Cluster, node: usize) -> Result<()> {
    let session = open_session(cluster, node, "session")?;
    place_resting(cluster, node, "session")?;
    drop(session);
    let is_empty = |it: &mut Cluster| open_orders(it, node, "session").filter(|open| *open == 0);
    let is_canceled = cluster.within(TIMEOUT_MS, is_empty)?.is_some();
    cluster.client.expect(Check::DisconnectCancels, is_canceled, || {
        format!("the order is still open after a disconnect from node {node}")
    });
    Ok(())
}

/// Queries a node's report database, and returns the rows as CSV without the header.
pub(crate) fn query_report(cluster: &Cluster, node: usize, sql: &str) -> Result<Vec<String>> {
    let url = cluster.node(node).database_url();
    let csv = cluster.node(node).tool(&[
        "report",
        "--csv",
        "--database",
        &url,
        "--sql",
        sql,
        "--data",
    ])?;
    Ok(csv.lines().skip(1).map(str::to_owned).collect())
}

/// Checks that a new order reaches the node's report, and returns true if it does. With `may_end` the node
/// may have received a snapshot, so it is enough that `/readyz` names the report.
pub(crate) fn check_report(cluster: &mut Cluster, node: usize, may_end: bool) -> Result<bool> {
    let place = |it: &mut Cluster| it.client.place(node, NewOrder::immediate("probe")).0.id;
    let id = cluster.until("an order for the report", place)?;
    let sql = format!("SELECT order_id FROM orders WHERE order_id = {id}");
    // A report that has just started may be named for a moment.
    let named_counts_from = cluster.client.now() + 3_000;
    let follows = cluster.within(REPORT_TIMEOUT_MS, |it| {
        if query_report(it, node, &sql).is_ok_and(|rows| !rows.is_empty()) {
            return Some(true);
        }
        it.wait(400).ok()?;
        let problems = it.client.get(node, "/readyz").body["problems"].to_string();
        (may_end && problems.contains("report") && it.client.now() > named_counts_from)
            .then_some(false)
    })?;
    cluster.client.expect(Check::Report, follows.is_some(), || {
        let state = cluster.client.get(node, "/readyz").body;
        format!("the report of node {node} lacks order {id}; /readyz: {state}")
    });
    Ok(follows == Some(true))
}

/// The two nodes that are not the witness.
pub(crate) fn victim_and_source(cluster: &mut Cluster) -> (usize, usize) {
    let next = |node: usize| node % NODES.len() + 1;
    cluster.shuffled([next(cluster.witness), next(next(cluster.witness))]).into()
}

pub(crate) fn place_many(cluster: &Cluster, node: usize, order: NewOrder<'_>, count: usize) {
    if let Ok(mut socket) = cluster.client.connect(node) {
        socket.place_many(order, count);
    }
}

/// A report that cannot continue is started over, or it would hold back retention for the rest of the run.
pub(crate) fn check_and_renew_report(cluster: &mut Cluster, node: usize) -> Result<()> {
    if check_report(cluster, node, true)? {
        return Ok(());
    }
    cluster.stop(node)?;
    let Node { data, database, .. } = cluster.node(node);
    if data.join("reporters").exists() {
        fs::remove_dir_all(data.join("reporters"))?;
    }
    let files = ["db", "db-wal", "db-shm"].map(|it| database.with_extension(it));
    files.iter().filter(|it| it.exists()).try_for_each(fs::remove_file)?;
    cluster.start_node(node)
}

pub(crate) fn last_sequence(cluster: &mut Cluster, node: usize) -> Result<u64> {
    cluster.until("the end of the log", |it| {
        it.client.admin_get(node, "state").body["sequence"].as_u64()
    })
}

/// Trades and takes snapshots until retention has removed this command on `source` and the witness.
pub(crate) fn remove_log_up_to(cluster: &mut Cluster, source: usize, sequence: u64) -> Result<()> {
    let nodes = [source, cluster.witness];
    let is_removed = |it: &Cluster| {
        nodes.iter().all(|node| it.node(*node).first_sequence() > Some(sequence + 1))
    };
    cluster.until_done("retention, which a report that has ended holds back", |it| {
        if is_removed(it) {
            return Some(());
        }
        place_many(it, source, NewOrder::immediate("filler"), 2 * SEGMENT_ORDERS);
        for node in nodes {
            it.client.admin(node, "POST", "snapshot", &json!({}));
        }
        it.wait(700).ok().filter(|()| is_removed(it))
    })
}

/// These fill one segment of the command log.
pub(crate) const SEGMENT_ORDERS: usize = 470;
