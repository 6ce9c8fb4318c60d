//! The scenarios in which an operator works on a node of the running cluster.

use std::fs;
use std::path::Path;
use std::process::Command;

use anyhow::Result;
use sdk::{Process, ReservedPort, Signal};
use serde_json::json;

use crate::branch::{Branch, NODE};
use crate::client::NewOrder;
use crate::cluster::{Cluster, Fault, RETENTION_BYTES, TIMEOUT_MS};
use crate::configuration::SEGMENT_BYTES;
use crate::probes::{SEGMENT_ORDERS, check_and_renew_report, place_many, victim_and_source};
use crate::verdicts::Check;

/// A backup is so slow that the log outgrows its limit meanwhile.
pub(crate) fn backup(cluster: &mut Cluster) -> Result<()> {
    let (node, _) = victim_and_source(cluster);
    let (folder, _) = cluster.new_folders()?;
    let (mut command, target) = (Command::new("nice"), folder.path().join("backup"));
    command
        .arg(&cluster.node(node).program)
        .arg("backup")
        .arg(&cluster.node(node).data)
        .arg(&target);
    cluster.note("backup", node);
    let mut process = Process::spawn(&mut command, &folder.path().join("output"))?;
    while process.ended().is_none() && !has_begun(folder.path()) {
        std::thread::yield_now();
    }
    process.signal(Signal::STOP);
    trade_and_snapshot(cluster, node, 3 * SEGMENT_ORDERS)?;
    process.signal(Signal::CONT);
    let status = cluster.until_done("the end of a backup", |_| process.ended())?;
    let verified = cluster.node(node).run(&["verify"], &target);
    cluster.client.expect(Check::Backup, status.success() && verified.is_ok(), || {
        format!("{} {verified:?}", process.output())
    });
    Ok(())
}

fn has_begun(parent: &Path) -> bool {
    fs::read_dir(parent).into_iter().flatten().flatten().any(|it| it.path().join("log").exists())
}

/// The snapshot lets retention run.
fn trade_and_snapshot(cluster: &mut Cluster, node: usize, orders: usize) -> Result<()> {
    place_many(cluster, node, NewOrder::immediate("filler"), orders);
    cluster.client.admin(node, "POST", "snapshot", &json!({}));
    cluster.wait(700)
}

/// The folder of a killed node gets another name. The checks of the whole run show whether anything was lost.
pub(crate) fn rename(cluster: &mut Cluster) -> Result<()> {
    let (number, _) = victim_and_source(cluster);
    cluster.inject(number, Fault::Killed)?;
    cluster.note("renamed folder", number);
    let name = format!("node-{number}-{}", cluster.client.unique());
    let node = cluster.node_mut(number);
    let renamed = node.data.with_file_name(name);
    fs::rename(&node.data, &renamed)?;
    node.data = renamed;
    Ok(())
}

/// A node gets a new machine. The old one boots once more, also while the new one is paused.
pub(crate) fn replace_machine(cluster: &mut Cluster) -> Result<()> {
    // A node connects to those with lower numbers, and nobody has the old machine's address.
    let node = if cluster.witness == 3 { 2 } else { 3 };
    cluster.make_leader(1)?;
    cluster.stop(node)?;
    cluster.note("replaced machine", node);
    let (mut old, link) =
        (Branch::new(cluster, &cluster.node(node).settings)?, ReservedPort::take()?);
    old.node.settings["cluster.nodes"][node - 1] = link.address.to_string().into();
    fs::rename(&cluster.node(node).data, &old.node.data)?;
    cluster.wipe(node)?;
    cluster.start_node(node)?;
    cluster.recover()?;

    cluster.make_leader(1)?;
    old.node.start()?;
    cluster.wait(1_500)?;
    cluster.inject(node, Fault::Paused)?;
    cluster.within(4_000, |_| old.client.get(NODE, "/readyz").ok())?;
    drop(old);
    cluster.heal(node)?;
    let trades = cluster
        .within(TIMEOUT_MS, |it| it.client.place(node, NewOrder::immediate("probe")).0.id)?;
    cluster.client.expect(Check::ReadyTrades, trades.is_some(), || {
        format!("node {node} rejects orders; /readyz: {}", cluster.client.get(node, "/readyz").body)
    });
    if trades.is_none() {
        cluster.restart(node)?;
    }
    check_and_renew_report(cluster, node)
}

/// A node runs with a higher limit until retention removes something.
pub(crate) fn change_retention(cluster: &mut Cluster) -> Result<()> {
    const SETTING: &str = "limits.retention_bytes_max";
    let (node, _) = victim_and_source(cluster);
    let [limit, ..] = cluster.shuffled([2, 3, 4].map(|it| it * RETENTION_BYTES));
    cluster.note("changed retention", node);
    cluster.node_mut(node).settings[SETTING] = limit.into();
    cluster.restart(node)?;
    let oldest = |it: &Cluster| it.node(node).segments("events").ok()?.into_iter().next();
    let before = oldest(cluster);
    cluster.until_done("retention with a new limit", |it| {
        trade_and_snapshot(it, node, SEGMENT_ORDERS).ok().filter(|()| oldest(it) != before)
    })?;
    let kept = cluster.node(node).segments("")?.len() as u64 * SEGMENT_BYTES;
    cluster.client.expect(Check::Retention, kept >= limit / 2, || {
        format!("node {node} has kept {kept} of {limit} bytes")
    });
    cluster.node_mut(node).settings[SETTING] = RETENTION_BYTES.into();
    cluster.restart(node)
}
