//! The scenarios of `soak cluster`. They run in rounds; a round has each once, in a seeded order.

use std::fs::File;
use std::os::unix::fs::FileExt;
use std::path::Path;
use std::thread;
use std::time::Duration;

use anyhow::{Context, Result};
use drill::FakeClock;
use serde_json::{Value, json};

use crate::checks::{ISOLATION_NOTICED_MS, LATE_MS};
use crate::client::{NODES, NOT_FOUND, NewOrder};
use crate::cluster::{Background, Cluster, Fault, TIMEOUT_MS};
use crate::event_source::EventSource;
use crate::history::{Disconnect, Order, Outcome, Span};
use crate::probes::{
    self, Decision, SEGMENT_ORDERS, check_and_renew_report, last_sequence, place_many,
    remove_log_up_to, victim_and_source,
};
use crate::record::{Ms, seconds};
use crate::standby::Standby;
use crate::verdicts::Check;
use crate::workload::SUBSCRIBE;
use crate::{branch_actions, hanging_node, node_actions};

type Scenario = fn(&mut Cluster) -> Result<()>;

const SCENARIOS: [(&str, Scenario); 20] = [
    ("hanging node", hanging_node::run),
    ("long partition", long_partition),
    ("paused successor", paused_successor),
    ("long absence", long_absence),
    ("wiped disk", wiped_disk),
    ("damaged segment", damaged_segment),
    ("wrong clock", wrong_clock),
    ("abandoned revert", abandoned_revert),
    ("slow follower", slow_follower),
    ("restart of all nodes", restart_all),
    ("random faults", random_faults),
    ("backup", node_actions::backup),
    ("renamed folder", node_actions::rename),
    ("replaced machine", node_actions::replace_machine),
    ("changed retention", node_actions::change_retention),
    ("restore", branch_actions::restore),
    ("fork", branch_actions::fork),
    ("copied folder", branch_actions::copy),
    ("skipped command", branch_actions::skip),
    ("full disk", branch_actions::fill_disk),
];

/// More commands than a revert sends at a time.
const REVERTED_ORDERS: usize = 300;
const DAMAGE_OFFSET: u64 = 40_000;
/// Whether the log is still there depends on its size, and so on the speed of the machine.
const DAMAGE_SETUPS_MAX: usize = 5;
const DAY_S: i64 = 86_400;

/// Runs scenarios for `length`, and for at least one complete round.
pub(crate) fn run(cluster: &mut Cluster, standby: &mut Standby, length: Duration) -> Result<()> {
    let end = cluster.client.now() + length.as_millis() as Ms;
    for round in 0.. {
        for (name, scenario) in cluster.shuffled(SCENARIOS) {
            if round > 0 && cluster.client.now() > end {
                return Ok(());
            }
            println!("{:>9}  {name}", seconds(cluster.client.now()));
            cluster.client.record.write("scenario", 0, &json!(name));
            standby.inject_fault(cluster);
            scenario(cluster).and_then(|()| cluster.recover()).context(name)?;
            standby.recover(cluster).context(name)?;
            let [node, ..] = cluster.shuffled(NODES);
            probes::check_decisions(cluster, node)?;
            probes::check_disconnect(cluster, node)?;
        }
    }
    Ok(())
}

/// Repeats one scenario for `length`.
pub(crate) fn repeat(cluster: &mut Cluster, name: &str, length: Duration) -> Result<()> {
    let names = SCENARIOS.map(|(known, _)| known).join(", ");
    let found = SCENARIOS.iter().find(|(known, _)| *known == name);
    let (_, scenario) = found.with_context(|| format!("--only takes one of these: {names}"))?;
    let end = cluster.client.now() + length.as_millis() as Ms;
    while cluster.client.now() < end {
        println!("{:>9}  {name}", seconds(cluster.client.now()));
        scenario(cluster)?;
        cluster.recover()?;
    }
    Ok(())
}

/// A node is cut off for longer than any command may wait. It holds orders, admin commands, a revert
/// and a cancel on disconnect, and has user streams.
fn long_partition(cluster: &mut Cluster) -> Result<()> {
    let [node, others @ ..] = cluster.shuffled(NODES);
    let session = probes::open_session(cluster, node, "stranded")?;
    probes::place_resting(cluster, node, "stranded")?;
    // A late revert shows by the orders that it cancels.
    probes::place_resting(cluster, node, "marker")?;
    let checkpoint = add_checkpoint(cluster, node)?;
    cluster.until("a user stream", |it| {
        // Gives the workload's stream, which may have just ended, the time to subscribe again.
        it.wait(500).ok()?;
        it.client.connect(node).ok()?.call(SUBSCRIBE, "probe", json!({})).ok()
    })?;
    cluster.inject(node, Fault::Isolated)?;
    let (client, from) = (cluster.client.clone(), cluster.client.now());
    drop(session);
    let closed = client.now();
    client.history().reverts.push((node, client.now()));
    let revert = thread::spawn({
        let (client, path) = (client.clone(), format!("{checkpoint}/revert"));
        move || client.admin(node, "POST", &path, &Value::Null)
    });
    cluster.set_background(Background::All, &others)?;
    cluster.wait_till(from + ISOLATION_NOTICED_MS + 100)?;
    cluster.set_background(Background::None, &[])?;
    probe_isolated(cluster, node);
    cluster.wait_till(from + LATE_MS + 1_500)?;
    // This order precedes in the log whatever the node still holds, and so proves it late.
    expect_trading(cluster, &others)?;
    let order = probes::place_resting(cluster, others[0], "stranded")?;
    client.history().disconnects.push(Disconnect { node, at: closed, order });
    client.history().isolations.push(Span { node, from, to: client.now() });
    if let Ok(response) = revert.join() {
        let claims_success = response.is_ok() && !lists_what_is_left(&response.body);
        client.expect(Check::RevertCompletes, !claims_success, || {
            format!("isolated node {node} answered a revert with {}", response.body)
        });
    }
    cluster.recover()?;
    client.admin(node, "DELETE", &checkpoint, &Value::Null);
    ["stranded", "marker"].into_iter().try_for_each(|it| probes::cancel_orders(cluster, node, it))
}

fn probe_isolated(cluster: &Cluster, node: usize) {
    let client = &cluster.client;
    let statuses = ["/healthz", "/readyz"].map(|path| client.get(node, path).status);
    client.expect(Check::IsolatedNotReady, statuses == [200, 503], || {
        format!("/healthz and /readyz of isolated node {node} answer {statuses:?}")
    });
    EventSource::default().connect(client, node);
    if let Ok(mut socket) = client.connect(node) {
        let call = socket.call(SUBSCRIBE, "probe", json!({})).call;
        client.history().subscriptions.push(call);
    }
}

/// A follower is paused while the leader dies, and then leads. The third node is cut off and holds
/// orders that have long expired by the clock, though not by the last time in the log.
fn paused_successor(cluster: &mut Cluster) -> Result<()> {
    let [leader, successor, isolated] = cluster.shuffled(NODES);
    cluster.make_leader(leader)?;
    cluster.inject(isolated, Fault::Isolated)?;
    cluster.inject(successor, Fault::Paused)?;
    cluster.wait(500)?;
    cluster.inject(leader, Fault::Killed)?;
    cluster.wait(5_000)?;
    cluster.heal(successor)?;
    cluster.wait(300)?;
    cluster.heal(leader)?;
    cluster.wait_ready(leader)?;
    cluster.make_leader(successor)?;
    expect_trading(cluster, &[successor])?;
    cluster.wait(1_000)
}

/// A node returns after the others have removed the part of the log that it lacks.
fn long_absence(cluster: &mut Cluster) -> Result<()> {
    let (node, source) = victim_and_source(cluster);
    cluster.inject(node, Fault::Killed)?;
    cluster.set_background(Background::Delays, &[source, cluster.witness])?;
    expect_trading(cluster, &[source])?;
    let end = last_sequence(cluster, source)?;
    remove_log_up_to(cluster, source, end)?;
    return_by_snapshot(cluster, node, source, end)
}

/// A node gets a new disk after the others have removed the beginning of the log.
fn wiped_disk(cluster: &mut Cluster) -> Result<()> {
    let (node, source) = victim_and_source(cluster);
    remove_log_up_to(cluster, source, 1)?;
    cluster.inject(node, Fault::Killed)?;
    cluster.note("wiped disk", node);
    cluster.wipe(node)?;
    return_by_snapshot(cluster, node, source, 1)
}

/// Starts a node whose log ends at `end` or before, and queries it for orders that it never executed.
fn return_by_snapshot(cluster: &mut Cluster, node: usize, source: usize, end: u64) -> Result<()> {
    cluster.set_background(Background::None, &[])?;
    lead_from_disk(cluster, source)?;
    cluster.heal(node)?;
    cluster.wait_ready(node)?;
    if cluster.node(node).first_sequence() > Some(end + 1) {
        cluster.note("snapshot transfer", node);
        let now = cluster.client.now();
        let orders: Vec<Order> =
            cluster.client.history().recent_orders(now, Outcome::Acknowledged).cloned().collect();
        for order in orders.iter().step_by(orders.len() / 20 + 1) {
            let response = cluster.client.query(node, order);
            cluster.client.expect(
                Check::KnownAfterTransfer,
                response.code() != Some(NOT_FOUND),
                || format!("node {node} is ready and answers -2013 for order {}", order.name),
            );
        }
    }
    check_and_renew_report(cluster, node)
}

/// A leader serves its newest frames from memory. After a restart it must read its segments.
fn lead_from_disk(cluster: &mut Cluster, node: usize) -> Result<()> {
    cluster.restart(node)?;
    cluster.make_leader(node)
}

/// One bit is wrong in an old segment of the leader, and a returning node needs that segment.
fn damaged_segment(cluster: &mut Cluster) -> Result<()> {
    for _ in 0..DAMAGE_SETUPS_MAX {
        if try_damaged_segment(cluster)? {
            break;
        }
    }
    Ok(())
}

/// Returns false, and damages nothing, if retention has removed the segments that the absent node needs.
fn try_damaged_segment(cluster: &mut Cluster) -> Result<bool> {
    let (behind, damaged) = victim_and_source(cluster);
    // The log is kept for an absent node only while it is small.
    cluster.client.admin(damaged, "POST", "snapshot", &json!({}));
    let end = last_sequence(cluster, behind)?;
    cluster.inject(behind, Fault::Killed)?;
    // Rejected for lack of funds, which takes few events.
    let too_dear = NewOrder { price: u32::MAX, ..NewOrder::immediate("filler") };
    place_many(cluster, damaged, too_dear, 2 * SEGMENT_ORDERS);
    lead_from_disk(cluster, damaged)?;
    let segments = cluster.node(damaged).segments("commands")?;
    let is_needed = cluster.node(damaged).first_sequence().is_some_and(|first| first <= end);
    let segment = segments.iter().nth_back(1).filter(|_| is_needed);
    if let Some(segment) = segment {
        return_to_damage(cluster, behind, damaged, segment)?;
    }
    cluster.recover()?;
    check_and_renew_report(cluster, behind).map(|()| segment.is_some())
}

fn return_to_damage(
    cluster: &mut Cluster,
    behind: usize,
    damaged: usize,
    segment: &Path,
) -> Result<()> {
    let (crashes, good) = (cluster.crashes, read_byte(segment)?);
    cluster.note("damaged segment", damaged);
    write_byte(segment, good ^ 16)?;
    cluster.heal(behind)?;
    cluster.wait(2_500)?;
    expect_trading(cluster, &[cluster.witness])?;
    let is_alive = cluster.crashes == crashes && cluster.node(damaged).panic().is_none();
    cluster.client.expect(Check::DamageStaysLocal, is_alive, || {
        format!("a node panicked or ended after one bit changed in {}", segment.display())
    });
    if is_alive {
        cluster.wait_ready(behind)?;
    }
    // The folder must be intact at the end. The node may have removed or replaced the segment.
    if read_byte(segment).is_ok_and(|it| it == good ^ 16) {
        write_byte(segment, good)?;
    }
    // It may remember the damage until its next start.
    cluster.inject(damaged, Fault::Killed)
}

fn read_byte(segment: &Path) -> Result<u8> {
    let mut byte = [0];
    File::open(segment)?.read_exact_at(&mut byte, DAMAGE_OFFSET)?;
    Ok(byte[0])
}

fn write_byte(segment: &Path, byte: u8) -> Result<()> {
    Ok(File::options().write(true).open(segment)?.write_all_at(&[byte], DAMAGE_OFFSET)?)
}

/// The leader's clock jumps, and the others have short faults meanwhile.
fn wrong_clock(cluster: &mut Cluster) -> Result<()> {
    let [node, others @ ..] = cluster.shuffled(NODES);
    let [offset_s, ..] = cluster.shuffled([DAY_S, DAY_S, 20, -20, -DAY_S]);
    let is_loaded = cluster.node(node).id().is_some_and(platform::faketime::is_loaded_in);
    let Some(clock) = cluster.node(node).clock.clone().filter(|_| is_loaded) else {
        cluster.leave_out("the wrong clock: it needs libfaketime and a dynamically linked binary");
        return Ok(());
    };
    cluster.make_leader(node)?;
    cluster.note(if offset_s > 0 { "clock ahead" } else { "clock behind" }, node);
    clock.set(offset_s)?;
    cluster.wait(2_000)?;
    cluster.set_background(Background::NoRestarts, &others)?;
    cluster.wait(2_000)?;
    cluster.set_background(Background::None, &[])?;
    expect_trading(cluster, &others)?;
    clock.set(0)?;
    cluster.wait(FakeClock::DELAY.as_millis() as Ms)
}

/// The caller of a revert leaves after its first step, which cancels all orders.
fn abandoned_revert(cluster: &mut Cluster) -> Result<()> {
    let [node, leader, _] = cluster.shuffled(NODES);
    place_many(cluster, node, NewOrder::resting("resting"), REVERTED_ORDERS);
    // Its response shows that the node has executed those before it.
    probes::place_resting(cluster, node, "resting")?;
    let resting =
        cluster.until("the open orders", |it| probes::open_orders(it, node, "resting"))?;
    let checkpoint = add_checkpoint(cluster, node)?;
    probes::cancel_orders(cluster, node, "resting")?;
    probes::place_resting(cluster, leader, "marker")?;
    cluster.make_leader(leader)?;
    cluster.inject(node, Fault::Slow(Duration::from_millis(50)))?;
    let client = cluster.client.clone();
    client.history().reverts.push((node, client.now()));
    let caller = client.admin_without_waiting(node, &format!("{checkpoint}/revert"))?;
    let has_begun =
        |it: &mut Cluster| probes::open_orders(it, leader, "marker").filter(|it| *it == 0);
    cluster.until("the first step of a revert", has_begun)?;
    drop(caller);
    cluster.note("abandoned revert", node);
    let is_complete = cluster.within(2 * LATE_MS, |it| {
        let symbols = client.admin_get(node, "instruments").ok()?;
        let is_halted = symbols.as_array()?.iter().any(|it| it["status"] == "HALT");
        (is_halted && probes::open_orders(it, node, "resting")? == resting).then_some(())
    })?;
    let revert_status = last_revert(&client.admin_get(node, "checkpoints").body, &checkpoint);
    client.expect(
        Check::RevertCompletes,
        is_complete.is_some() || lists_what_is_left(&revert_status),
        || {
            let open = probes::open_orders(cluster, node, "resting").unwrap_or(0);
            format!(
                "its caller left; {open} of {resting} orders are back, and lastRevert is {revert_status}"
            )
        },
    );
    cluster.heal(node)?;
    // An incomplete revert may leave the market open.
    Decision::Halt.make(cluster)?;
    client.admin(node, "DELETE", &checkpoint, &Value::Null);
    probes::cancel_orders(cluster, node, "resting")
}

/// Returns the checkpoint's path in the admin API.
fn add_checkpoint(cluster: &mut Cluster, node: usize) -> Result<String> {
    let name = format!("c{}", cluster.client.unique());
    let body = json!({ "name": name });
    cluster.until("a checkpoint", |it| it.client.admin(node, "POST", "checkpoints", &body).ok())?;
    Ok(format!("checkpoints/{name}"))
}

fn last_revert(checkpoints: &Value, path: &str) -> Value {
    let is_wanted = |it: &&Value| it["name"].as_str() == path.strip_prefix("checkpoints/");
    let checkpoint = checkpoints.as_array().into_iter().flatten().find(is_wanted);
    checkpoint.map_or(Value::Null, |it| it["lastRevert"].clone())
}

fn lists_what_is_left(revert: &Value) -> bool {
    revert["complete"] == false && revert["left"].as_array().is_some_and(|it| !it.is_empty())
}

/// A follower lags, so that the operator's reads and deleted keys meet old state there.
fn slow_follower(cluster: &mut Cluster) -> Result<()> {
    let [node, leader, _] = cluster.shuffled(NODES);
    cluster.make_leader(leader)?;
    cluster.inject(node, Fault::Slow(Duration::from_millis(50)))?;
    cluster.wait(2_500)
}

/// All nodes are killed at once, and then restarted one at a time.
fn restart_all(cluster: &mut Cluster) -> Result<()> {
    let order = cluster.shuffled(NODES);
    order.into_iter().try_for_each(|node| cluster.inject(node, Fault::Killed))?;
    cluster.recover()?;
    cluster.set_background(Background::Delays, &NODES)?;
    order.into_iter().try_for_each(|node| cluster.restart(node))
}

fn random_faults(cluster: &mut Cluster) -> Result<()> {
    cluster.set_background(Background::All, &NODES)?;
    cluster.wait(7_000)
}

/// One of these nodes accepts an order while the scenario's fault lasts.
fn expect_trading(cluster: &mut Cluster, nodes: &[usize]) -> Result<()> {
    let accepted = cluster.within(TIMEOUT_MS / 2, |it| {
        nodes.iter().find_map(|node| it.client.place(*node, NewOrder::immediate("probe")).0.id)
    })?;
    cluster.client.expect(Check::TradingGoesOn, accepted.is_some(), || {
        format!("nodes {nodes:?} accepted no order for {}", seconds(TIMEOUT_MS / 2))
    });
    Ok(())
}
