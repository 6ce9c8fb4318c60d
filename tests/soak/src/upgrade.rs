//! The script of `soak upgrade`: a rolling upgrade as docs/operate/upgrade.md describes it.

use std::path::Path;

use anyhow::{Context, Result, ensure};

use crate::client::NODES;
use crate::cluster::Cluster;
use crate::log::{number_after, rules_version};
use crate::probes;
use crate::record::{Ms, seconds};
use crate::verdicts::Check;

/// Trading in each state of the upgrade.
const STEP_MS: Ms = 2_000;
/// The last old node stays down this long. It is still a member, so the rules must wait for it.
const LAST_ABSENCE_MS: Ms = 5_000;
const RULES_DELAY_MAX_MS: Ms = 10_000;
/// The longest time without an acknowledged order. It allows for a busy machine.
const GAP_MAX_MS: Ms = 2_000;

pub(crate) fn run(cluster: &mut Cluster, program: &Path) -> Result<()> {
    let order = cluster.shuffled(NODES);
    let [first, _, last] = order;
    let old_rules = built_rules(cluster, first)?;
    cluster.make_leader(last)?;
    let began = cluster.client.now();
    cluster.wait(STEP_MS)?;
    for node in order {
        println!("{:>9}  upgrade of node {node}", seconds(cluster.client.now()));
        cluster.stop(node)?;
        if node == last {
            cluster.wait(LAST_ABSENCE_MS)?;
            expect_old_rules(cluster, first, old_rules)?;
        }
        cluster.note("upgrade", node);
        cluster.node_mut(node).program = program.to_owned();
        cluster.start_node(node)?;
        cluster.recover()?;
        if node == last {
            expect_new_rules(cluster, old_rules)?;
        }
        // A new node leads old ones, and then an old node leads new ones.
        for leader in [node, last] {
            cluster.make_leader(leader)?;
            cluster.wait(STEP_MS)?;
            probes::check_decisions(cluster, node)?;
            probes::check_disconnect(cluster, node)?;
            if node != last {
                expect_old_rules(cluster, node, old_rules)?;
            }
        }
    }
    expect_no_gap(cluster, began);
    Ok(())
}

/// The newest rules version that the node's binary knows.
fn built_rules(cluster: &Cluster, node: usize) -> Result<u64> {
    let listing = cluster.node(node).tool(&["inspect"])?;
    let line = listing.lines().find(|it| it.starts_with("this build:"));
    line.and_then(|it| number_after("rules", it)).context("`outcry inspect` names no rules version")
}

fn logged_rules(cluster: &Cluster, node: usize) -> Result<u64> {
    let replay = cluster.node(node).tool(&["replay"])?;
    rules_version(&replay).context("`outcry replay` shows no rules version")
}

fn expect_old_rules(cluster: &Cluster, node: usize, old: u64) -> Result<()> {
    let logged = logged_rules(cluster, node)?;
    cluster.client.expect(Check::RulesWait, logged == old, || {
        format!("the log of node {node} has rules {logged}; an old member knows only {old}")
    });
    Ok(())
}

fn expect_new_rules(cluster: &mut Cluster, old: u64) -> Result<()> {
    let (new, began) = (built_rules(cluster, 1)?, cluster.client.now());
    ensure!(new >= old, "--program has rules {new} and --from has {old}: swap them");
    let have_risen = cluster.within(RULES_DELAY_MAX_MS, |it| {
        NODES.iter().all(|node| logged_rules(it, *node).is_ok_and(|it| it == new)).then_some(())
    })?;
    let waited = seconds(cluster.client.now() - began);
    cluster.client.expect(Check::RulesRise, have_risen.is_some(), || {
        format!("not all logs have rules {new} after {waited}")
    });
    if have_risen.is_some() {
        println!("{:>9}  all logs have rules {new}, after {waited}", seconds(cluster.client.now()));
    }
    Ok(())
}

fn expect_no_gap(cluster: &Cluster, began: Ms) {
    let client = &cluster.client;
    let mut times = vec![began, client.now()];
    let history = client.history();
    let acknowledged = history.orders.iter().filter(|it| it.id.is_some());
    times.extend(acknowledged.map(|it| it.call.responded).filter(|it| *it > began));
    drop(history);
    times.sort_unstable();
    let gaps = times.windows(2).map(|pair| (pair[0], pair[1] - pair[0]));
    for (from, gap) in gaps.clone() {
        let failure = || format!("no order was acknowledged for {gap} ms from {}", seconds(from));
        client.add_verdict(Check::NoTradingGap, (gap > GAP_MAX_MS).then(failure).as_deref());
    }
    let longest = gaps.map(|(_, gap)| gap).max().unwrap_or(0);
    println!("{:>9}  the longest time without an order was {longest} ms", seconds(client.now()));
}
