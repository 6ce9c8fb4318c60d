//! Tests of snapshot transfer. The nodes remove old segments, and a node whose log ends before the others'
//! logs begin receives a snapshot and then works like any other.

use std::fs;
use std::io::Write;
use std::os::unix::fs::FileExt;
use std::path::Path;

use inspect::replay::Outcome;
use sdk::{Credentials, ReservedPort, Signal};
use serde_json::Value;
use store::LogKind;
use store::segment;
use test_support::until;

use super::api::Trader;
use super::child::{Server, Setting, with_small_disk};
use super::cluster::{
    begin, cluster_status, copy_key, is_ready, leader, peer_addresses, setting, start_all, three,
};
use super::http::{Http, rest};

/// Orders between two snapshots.
const ORDERS: usize = 150;
/// The message of a node that cannot catch up from the log.
const TRANSFER_MESSAGE: &str = "a snapshot is fetched";

/// Trades and takes snapshots on these servers until all their logs have lost their first segment.
pub(super) fn trade_until_the_first_segment_is_removed(servers: &[&Server], settings: &[&Setting]) {
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let begins_at_first = |setting: &&Setting| first_segment(&setting.data()) == 1;
    while settings.iter().any(begins_at_first) {
        trade(servers[0], &credentials);
        for server in servers {
            server.admin("POST", "snapshot", &Value::Null).ok();
        }
    }
}

pub(super) fn trade(server: &Server, credentials: &Credentials) {
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "IOC"),
        ("quantity", "1"),
        ("price", "50"),
    ];
    let mut trader = Trader::new(server, credentials);
    for _ in 0..ORDERS {
        trader.call("POST", "/api/v3/order", &order).ok();
    }
}

pub(super) fn first_segment(data: &Path) -> u64 {
    let log = data.join("log");
    segment::list(&store::Disk, &log, LogKind::Commands).unwrap()[0]
}

/// The outcome of replaying the log from the oldest remaining snapshot.
fn outcome(setting: &Setting, end: u64) -> Outcome {
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&setting.data(), &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
    inspect::replay::replay(&setting.data(), end, true, &mut Vec::new()).unwrap()
}

/// Nodes 1 and 2 run, and have removed the part of the log that node 3 lacks. Also returns the client order id of an
/// order in that part.
fn with_node_3_far_behind(folder: &Path) -> (Vec<Setting>, Vec<Server>, String) {
    let addresses = peer_addresses();
    let small = |node| {
        let setting = setting(folder, node, &addresses).set("log.segment_bytes", "65536");
        setting.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "2")
    };
    let settings: Vec<Setting> = (1..=3).map(small).collect();
    begin(&settings);
    let mut servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));

    let away = servers.pop().unwrap();
    away.stop();
    let filled = fill_an_order(&servers[0]);
    trade_until_the_first_segment_is_removed(
        &servers.iter().collect::<Vec<_>>(),
        &settings.iter().take(2).collect::<Vec<_>>(),
    );
    // A restart drops the frames that they keep in memory for followers.
    servers.into_iter().for_each(Server::stop);
    let servers = start_all(&settings[..2]);
    (settings, servers, filled)
}

#[test]
fn two_nodes_trade_although_one_of_them_needs_a_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers, filled) = with_node_3_far_behind(folder.path());
    let killed = leader(&servers[0]);
    servers.remove(killed).process.kill();
    let late = settings[2].start();
    until("the late node has its vote", || is_ready(&late));
    assert!(late.process.output().contains(TRANSFER_MESSAGE));
    assert_knows(&late, &filled);
    fill_an_order(&late);
}

#[test]
fn a_node_whose_part_of_the_log_was_removed_receives_a_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers, filled) = with_node_3_far_behind(folder.path());
    servers.push(settings[2].start());
    until("the return of one that was away", || servers.iter().all(is_ready));
    assert!(servers[2].process.output().contains(TRANSFER_MESSAGE));
    assert_knows(&servers[2], &filled);

    let emptied = servers.remove(1);
    emptied.stop();
    fs::remove_dir_all(settings[1].data()).unwrap();
    copy_key(&settings[0], &settings[1]);
    servers.insert(1, settings[1].start());
    until("a new disk", || servers.iter().all(is_ready));
    assert!(servers[1].process.output().contains(TRANSFER_MESSAGE));
    assert_knows(&servers[1], &filled);

    stop_and_compare(servers, &settings);
}

#[test]
fn readyz_names_a_disk_that_is_too_full_for_the_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let (mut settings, mut servers, _) = with_node_3_far_behind(folder.path());
    let port = ReservedPort::take().unwrap();
    let late = settings.remove(2).listening_at(&port);
    let Some(mut launcher) = with_small_disk(&late.data(), 32) else { return };
    let old_data = folder.path().join("old");
    fs::rename(late.data(), &old_data).unwrap();
    fs::create_dir(late.data()).unwrap();
    launcher.args(["sh", "-c", r#"cp -a "$0"/. "$1" && shift && exec "$@""#]);
    launcher.arg(&old_data).arg(late.data());

    // The disk is filled after the node has opened its logs, and before it learns that it is behind.
    servers.iter_mut().for_each(|server| server.process.pause());
    let process = late.spawn_with(&mut launcher);
    // The node closes its port for a moment when it finds that it is behind, so any request can fail.
    let says = |words: &str| {
        let response = rest(&format!("http://{}", port.address)).request("GET", "/readyz", &[], "");
        response.is_ok_and(|response| String::from_utf8_lossy(&response.body).contains(words))
    };
    until("the node runs alone", || says("no majority"));
    let filler = format!("/proc/{}/root{}/filler", process.id(), late.data().display());
    let mut file = fs::File::create(&filler).unwrap();
    let bytes = vec![1; 33 << 20];
    file.write_all(&bytes).unwrap_err();
    servers.iter_mut().for_each(|server| server.process.signal(Signal::CONT));
    until("the cause", || {
        // The node frees some space when it removes a file that it could not finish.
        file.write_all(&bytes).unwrap_err();
        says("a fetched snapshot cannot be saved")
    });
    drop(file);
    fs::remove_file(&filler).unwrap();
    until("the node is ready", || says(r#""state":"ready""#));
}

/// Returns the client order id of an order of `demo-b`.
fn fill_an_order(server: &Server) -> String {
    let order = server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "100").ok();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "100").ok();
    order["clientOrderId"].as_str().unwrap().to_owned()
}

fn assert_knows(server: &Server, filled: &str) {
    let mut owner = server.trader("demo-b");
    let order = |name| [("symbol", "LTCUSDT"), ("origClientOrderId", name)];
    assert_eq!(owner.get("/api/v3/order", &order(filled))["status"], "FILLED");
    until("a final not found", || {
        owner.call("GET", "/api/v3/order", &order("never")).rejection() == (400, -2013)
    });
}

#[test]
fn a_damaged_old_segment_of_the_leader_stops_no_trading() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers) = three(folder.path(), |it| it.set("log.segment_bytes", "65536"));
    let filled = fill_an_order(&servers[0]);
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let segments = |setting: &Setting| {
        segment::list(&store::Disk, &setting.data().join("log"), LogKind::Commands).unwrap()
    };
    while segments(&settings[0]).len() < 4 {
        trade(&servers[0], &credentials);
    }
    servers.into_iter().for_each(Server::stop);
    let mut servers = start_all(&settings[..2]);
    for setting in &settings[..2] {
        let path = setting.data().join("log/commands-00000000000000000002.seg");
        fs::File::options()
            .write(true)
            .open(path)
            .unwrap()
            .write_all_at(&[0xff; 64], 20_000)
            .unwrap();
    }
    fs::remove_dir_all(settings[2].data()).unwrap();
    copy_key(&settings[0], &settings[2]);
    servers.push(settings[2].start());
    until("the new node is ready", || servers.iter().all(is_ready));
    assert_knows(&servers[2], &filled);
    trade(&servers[0], &credentials);
    let warns = |server: &Server| {
        Http::new(&server.http).get("/readyz").json().to_string().contains("damaged")
    };
    until("a node reports the damage", || servers.iter().any(warns));
}

/// Stops all nodes at the same end of the log. Their logs must replay to the same state.
fn stop_and_compare(servers: Vec<Server>, settings: &[Setting]) {
    let end = cluster_status(&servers[0])["committed"]["sequence"].as_u64().unwrap();
    until("all on all nodes", || {
        servers.iter().all(|server| cluster_status(server)["applied"].as_u64() >= Some(end))
    });
    servers.into_iter().for_each(Server::stop);
    let last = |setting: &Setting| outcome(setting, u64::MAX).sequence;
    let end = settings.iter().map(last).min().unwrap();
    let outcomes: Vec<Outcome> = settings.iter().map(|setting| outcome(setting, end)).collect();
    assert!(outcomes.iter().all(|it| *it == outcomes[0]), "{outcomes:?}");
}

#[test]
fn nodes_whose_logs_lay_in_memory_go_on_from_the_newest_snapshot_of_any() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    let in_memory = |node| setting(folder.path(), node, &addresses).set("log.durability", "memory");
    let settings: Vec<Setting> = (1..=3).map(in_memory).collect();
    begin(&settings);
    let mut servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    for (server, setting) in servers.iter().zip(&settings) {
        trade(server, &credentials);
        server.admin("POST", "snapshot", &Value::Null).ok();
        let is_taken = |name: &str| name.starts_with("snapshot-");
        until("a snapshot", || {
            let names = fs::read_dir(setting.data().join("snapshots")).unwrap();
            names.flatten().any(|it| it.file_name().to_str().is_some_and(is_taken))
        });
    }
    let kept = (ORDERS * servers.len()) as u64;
    // Simulate a power cut, which loses everything in memory.
    servers.iter_mut().for_each(|server| server.process.kill());
    for setting in &settings {
        fs::remove_dir_all(setting.shared_memory()).unwrap();
        fs::create_dir(setting.shared_memory()).unwrap();
    }
    let servers = start_all(&settings);
    until("all are back", || servers.iter().all(is_ready));
    let has_all = |server| cluster_status(server)["applied"].as_u64() >= Some(kept);
    until("the newest snapshot's commands", || servers.iter().all(has_all));
    stop_and_compare(servers, &settings);
}
