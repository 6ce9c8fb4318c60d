//! The end of a run: it verifies the data folders, and compares the log with the history, the reports
//! and the fan-out.

use anyhow::{Context, Result};

use crate::checks;
use crate::client::NODES;
use crate::cluster::Cluster;
use crate::log::{Log, number_after};
use crate::nats::{self, stored_trades};
use crate::probes;
use crate::verdicts::Check;

/// Lets reports, user streams and the fan-out catch up with the last order.
pub(crate) fn running_nodes(cluster: &mut Cluster) -> Result<()> {
    for clock in NODES.into_iter().filter_map(|node| cluster.node(node).clock.as_ref()) {
        clock.set(0)?;
    }
    cluster.recover()?;
    for node in NODES {
        probes::check_decisions(cluster, node)?;
        probes::check_report(cluster, node, false)?;
    }
    cluster.until("the fan-out to publish all events", |it| {
        let metrics = it.client.get(it.leader()?, "/metrics").ok()?;
        let lag = |line| number_after("outcry_fanout_behind_commands", line);
        // A quiet log still gets ten ticks a second.
        (metrics.as_str()?.lines().find_map(lag) < Some(30)).then_some(())
    })?;
    cluster.wait(2_000)
}

pub(crate) fn folders(cluster: &mut Cluster) -> Result<()> {
    // A clean stop would take a snapshot, and a replay cannot end before the oldest snapshot.
    NODES.into_iter().for_each(|node| cluster.kill(node));
    let mut ends = Vec::new();
    for node in NODES {
        let verified = cluster.node(node).tool(&["verify"]);
        let end = verified.as_ref().ok().and_then(|text| {
            number_after("sequence", text.lines().find(|it| it.starts_with("replay:"))?)
        });
        cluster.client.expect(Check::FoldersIntact, end.is_some(), || format!("{verified:?}"));
        ends.extend(end);
    }
    if let Some(end) = ends.iter().min().filter(|_| ends.len() == NODES.len()) {
        compare_events(cluster, *end)?;
    }
    let log = complete_log(cluster)?;
    let verdicts = checks::check(&cluster.client.history(), &log);
    for (check, failure) in verdicts {
        cluster.client.add_verdict(check, failure.as_deref());
    }
    NODES.into_iter().for_each(|node| compare_report(cluster, node, &log));
    compare_fan_out(cluster, &log)
}

/// The events hash covers the entire log, including the part that a node received as a snapshot.
fn compare_events(cluster: &Cluster, end: u64) -> Result<()> {
    let expected = cluster.node(cluster.witness).hashes_at(end)?;
    for node in NODES.into_iter().filter(|it| *it != cluster.witness) {
        let found = cluster.node(node).hashes_at(end)?;
        cluster.client.expect(Check::EventsEqual, found == expected, || {
            format!("node {node} has {found}, and node {} has {expected}", cluster.witness)
        });
    }
    Ok(())
}

fn complete_log(cluster: &Cluster) -> Result<Log> {
    let witness = cluster.node(cluster.witness);
    if witness.data.join("archive").exists() {
        witness.tool(&["unarchive"])?;
    }
    let story = witness.tool(&["replay", "--story"]);
    let story = story.with_context(|| format!("node {} lacks the complete log", witness.number))?;
    Ok(Log::parse(&story))
}

/// Each row must be an order of the log. The witness's report must also have no gap; the others may have
/// started over.
fn compare_report(cluster: &Cluster, node: usize, log: &Log) {
    let sql = "SELECT order_id, client_order_id FROM orders ORDER BY order_id";
    let rows = match probes::query_report(cluster, node, sql) {
        Ok(rows) => rows,
        Err(error) => return cluster.client.require(Check::Report, Err(error)),
    };
    let is_right = |(row, count): &(&String, u64)| {
        let (id, name) = row.split_once(',').unwrap_or_default();
        let id = id.parse().unwrap_or(0);
        let is_logged = log.orders.get(&id).is_some_and(|it| it.name == name);
        is_logged && (node != cluster.witness || id == *count)
    };
    let wrong = rows.iter().zip(1..).find(|it| !is_right(it));
    cluster.client.expect(Check::Report, wrong.is_none(), || {
        format!("the report of node {node} differs from the log; row and its number: {wrong:?}")
    });
}

/// Trades may be missing only where a node has reported that retention removed them unpublished.
fn compare_fan_out(cluster: &Cluster, log: &Log) -> Result<()> {
    let (Some(nats), Some(&last)) = (&cluster.nats, log.trades.last()) else { return Ok(()) };
    let trades =
        stored_trades(nats.address(), last, nats::TIMEOUT).context("cannot read the fan-out")?;
    let admits_gap = |line: &&str| line.contains("fan-out") && line.contains("retention_bytes_max");
    let admitted = |node: usize| cluster.node(node).output().lines().filter(admits_gap).count();
    let mut gaps_allowed: usize = NODES.into_iter().map(admitted).sum();
    let mut previous = 0;
    for id in trades {
        let is_gap = id > previous + 1;
        let holds = id > previous && (!is_gap || gaps_allowed > 0);
        gaps_allowed = gaps_allowed.saturating_sub(usize::from(is_gap));
        cluster.client.expect(Check::FanOut, holds, || format!("trade {id} follows {previous}"));
        previous = id;
    }
    cluster.client.expect(Check::FanOut, previous == last, || {
        format!("it ends with trade {previous}, and the log with trade {last}")
    });
    Ok(())
}
