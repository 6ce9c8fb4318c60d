//! Tests of snapshot transfer. The nodes remove old segments, and a node whose log ends before the others'
//! logs begin receives a snapshot and then works like any other.

use std::fs;
use std::os::unix::fs::FileExt;

use harness::cluster::{
    begin, cluster_status, copy_key, is_ready, leader, peer_addresses, setting, start_all, three,
};
use harness::retention::{ORDERS, fill_an_order, trade, with_node_3_far_behind};
use inspect::replay::Outcome;
use serde_json::Value;
use store::LogKind;
use store::segment;
use test_support::until;

use super::child::{Server, Setting};
use super::http::Http;

/// The message of a node that cannot catch up from the log.
const TRANSFER_MESSAGE: &str = "a snapshot is fetched";

/// The outcome of replaying the log from the oldest remaining snapshot.
fn outcome(setting: &Setting, end: u64) -> Outcome {
    let mut report = Vec::new();
    let is_intact = inspect::verify::verify(&setting.data(), &mut report).unwrap();
    assert!(is_intact, "{}", String::from_utf8_lossy(&report));
    inspect::replay::replay(&setting.data(), end, true, &mut Vec::new()).unwrap()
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
