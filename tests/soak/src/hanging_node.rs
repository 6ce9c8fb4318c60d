//! A node hangs while its clients move to one with slow links. Then it wakes, and reads what they have left behind.

use std::time::Duration;

use anyhow::{Context, Result};
use fix::{msg_type, tag};
use serde_json::json;

use crate::client::{Client, NODES};
use crate::cluster::{Cluster, Fault, TIMEOUT_MS};
use crate::event_source::EventSource;
use crate::fix_trader::Session;
use crate::probes::{cancel_orders, open_session, place_resting};
use crate::verdicts::Check;

/// The accounts that have cancel on disconnect.
const OVER_WEBSOCKET: &str = "stranded";
const OVER_FIX: &str = "marker";
/// The account whose Logon stays unread.
const LOGGING_ON: &str = "session";

pub(crate) fn run(cluster: &mut Cluster) -> Result<()> {
    let [hanging, next, _] = cluster.shuffled(NODES);
    let [delay_ms, ..] = cluster.shuffled([1, 15, 50]);
    let [hang_ms, ..] = cluster.shuffled([500, 2_000, 7_000]);
    let client = cluster.client.clone();
    let mut browser = EventSource::default();
    read_trades(cluster, &mut browser, hanging)?;
    let socket = open_session(cluster, hanging, OVER_WEBSOCKET)?;
    let broker =
        cluster.until("a FIX session", |_| log_on(&client, hanging, OVER_FIX, "|8013=Y"))?;
    place_resting(cluster, hanging, OVER_WEBSOCKET)?;
    place_resting(cluster, hanging, OVER_FIX)?;

    cluster.inject(next, Fault::Slow(Duration::from_millis(delay_ms)))?;
    cluster.inject(hanging, Fault::Paused)?;
    cluster.wait(100)?;
    drop((socket, broker));
    send_logon(&client, hanging, LOGGING_ON, "").context("no connection to the hanging node")?;
    cluster.wait(100)?;
    let mut live = cluster.until("a new FIX session", |_| log_on(&client, next, LOGGING_ON, ""))?;
    let _broker =
        cluster.until("the broker's new session", |_| log_on(&client, next, OVER_FIX, ""))?;
    let mut moved = Vec::new();
    for account in [OVER_WEBSOCKET, OVER_FIX] {
        let old = cluster.until("the old orders", |_| open_orders(&client, next, account))?;
        moved.push((account, old, place_resting(cluster, next, account)?));
    }
    read_trades(cluster, &mut browser, next)?;
    cluster.wait(hang_ms)?;
    // An election on the slow links may have ended the session.
    while !responds(&mut live) {
        live = cluster.until("a live FIX session", |_| log_on(&client, next, LOGGING_ON, ""))?;
    }

    cluster.heal(hanging)?;
    read_trades(cluster, &mut browser, hanging)?;
    cluster.wait_ready(hanging)?;
    cluster.wait(1_000)?;
    client.expect(Check::MovedKeepsSession, responds(&mut live), || {
        format!("the session at node {next} has ended after node {hanging} woke")
    });
    for (account, old, new) in moved {
        let has_no_old = |open: &Vec<u64>| old.iter().all(|order| !open.contains(order));
        let open = cluster
            .within(TIMEOUT_MS, |_| open_orders(&client, next, account).filter(has_no_old))?;
        client.expect(
            Check::MovedKeepsOrders,
            open.is_some_and(|open| open.contains(&new)),
            || {
                let open = open_orders(&client, next, account);
                format!("{account} had {old:?}, placed {new} after its move, and now has {open:?}")
            },
        );
        cancel_orders(cluster, next, account)?;
    }
    Ok(())
}

fn read_trades(cluster: &mut Cluster, browser: &mut EventSource, node: usize) -> Result<()> {
    cluster.until(&format!("trades over HTTP from node {node}"), |cluster| {
        browser.connect(&cluster.client, node)?;
        (0..3).try_for_each(|_| browser.read_trade(&cluster.client))
    })
}

fn send_logon<'a>(
    client: &'a Client,
    node: usize,
    account: &str,
    more: &str,
) -> Option<Session<'a>> {
    let mut session = Session::connect(client, node, 0)?;
    session
        .send(msg_type::LOGON, &[format!("98=0|108=60|141=Y|553={account}|554={account}{more}")]);
    Some(session)
}

fn log_on<'a>(client: &'a Client, node: usize, account: &str, more: &str) -> Option<Session<'a>> {
    let mut session = send_logon(client, node, account, more)?;
    session.find(|message| Some(message.msg_type() == msg_type::LOGON))?.then_some(session)
}

fn responds(session: &mut Session<'_>) -> bool {
    const READS_MAX: usize = 5;
    session.send(msg_type::TEST_REQUEST, &["112=alive".to_owned()]);
    (0..READS_MAX)
        .any(|_| session.find(|message| message.get(tag::TEST_REQ_ID).map(drop)).is_some())
}

fn open_orders(client: &Client, node: usize, account: &str) -> Option<Vec<u64>> {
    let orders = client.signed(node, ("GET", "/api/v3/openOrders"), account, &json!({})).ok()?;
    orders.as_array()?.iter().map(|order| order["orderId"].as_u64()).collect()
}
