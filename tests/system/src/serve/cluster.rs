//! Tests of a three-node cluster. Whichever node is killed, no acknowledged order is lost or executed twice,
//! and all three logs are equal.

use std::collections::BTreeMap;
use std::fs;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Mutex, MutexGuard};
use std::thread;
use std::time::Duration;

use core_tests::support::for_each_event;
use drill::Rule;
use harness::cluster::{
    NODES, begin, cluster_status, copy_key, is_ready, leader, peer_addresses, setting,
    three_with_proxies,
};
use node::offline::Folder;
use protocol::event::OrderAccepted;
use sdk::Credentials;
use serde_json::json;
use store::segment::LogKind;
use test_support::{pause, until};

use super::child::{Server, Setting};

/// Clients per node, so that several orders are in flight when it dies.
const CLIENTS: usize = 4;
/// The time under load between two kills.
const KILL_INTERVAL: Duration = Duration::from_millis(300);

/// The state that the clients share: the nodes' addresses and the acknowledged orders.
struct Load {
    bases: Mutex<Vec<String>>,
    /// The ids of the acknowledged orders, by client order id.
    acknowledged: Mutex<BTreeMap<String, u64>>,
    is_over: AtomicBool,
}

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap()
}

impl Load {
    fn acknowledged(&self) -> usize {
        lock(&self.acknowledged).len()
    }

    /// Sends orders to one node, one at a time, until the test is over.
    fn run(&self, node: usize, client: usize, credentials: &Credentials) {
        let is_over = || self.is_over.load(Ordering::Acquire);
        let mut ids = (0..).map(|number| format!("{node}-{client}-{number}"));
        while !is_over() {
            until("the node accepts an order", || {
                is_over() || self.place(node, ids.next().unwrap(), credentials)
            });
        }
    }

    /// Returns whether the order was acknowledged.
    fn place(&self, node: usize, id: String, credentials: &Credentials) -> bool {
        let base = lock(&self.bases)[node].clone();
        let order = [
            ("symbol", "LTCUSDT"),
            ("side", "BUY"),
            ("type", "LIMIT"),
            ("timeInForce", "IOC"),
            ("quantity", "1"),
            ("price", "50"),
            ("newClientOrderId", &id),
        ];
        match sdk::Rest::new(&base).signed(credentials, "POST", "/api/v3/order", &order) {
            Ok(response) if response.status == 200 => {
                let body = response.json().unwrap();
                lock(&self.acknowledged).insert(id, body["orderId"].as_u64().unwrap());
                true
            }
            // The node is down or there is no leader. The outcome is unknown, so the id is not reused.
            Ok(sdk::Response { status: 503 | 504, .. }) | Err(_) => false,
            Ok(rejected) => panic!("node {}: {} {}", node + 1, rejected.status, rejected.text()),
        }
    }
}

#[test]
fn the_death_of_any_node_loses_no_acknowledged_order() {
    let kills = test_support::short_or_long(2, 6);
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    // This test must hold through any election, so it has the default timeout.
    let setting =
        |node| setting(folder.path(), node, &addresses).set("cluster.election_timeout_ms", "auto");
    let settings: Vec<Setting> = (1..=NODES).map(setting).collect();
    begin(&settings);
    let mut servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(is_ready));
    let credentials = servers[2].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let bases = servers.iter().map(|server| server.http.clone()).collect();
    let (acknowledged, is_over) = (Mutex::default(), AtomicBool::new(false));
    let load = Load { bases: Mutex::new(bases), acknowledged, is_over };
    thread::scope(|scope| {
        for client in 0..CLIENTS * NODES {
            let (load, credentials) = (&load, &credentials);
            scope.spawn(move || load.run(client % NODES, client / NODES, credentials));
        }
        for kill in 0..kills {
            pause(KILL_INTERVAL);
            let leader = leader(&servers[kill % NODES]);
            // Usually kill the leader, but a follower in the last round. One round uses a clean stop.
            let dead = if kill == kills - 1 { (leader + 1) % NODES } else { leader };
            let before = load.acknowledged();
            match kill {
                0 => {
                    servers[dead].process.terminate();
                    assert!(servers[dead].process.wait().success());
                }
                _ => servers[dead].process.kill(),
            }
            until("an answer of the others", || load.acknowledged() > before + 50);
            servers[dead] = settings[dead].start();
            lock(&load.bases)[dead] = servers[dead].http.clone();
            until("its return", || servers.iter().all(is_ready));
        }
        load.is_over.store(true, Ordering::Release);
    });
    let end = servers.iter().map(|server| cluster_status(server)["committed"]["sequence"].as_u64());
    let end = end.max().unwrap();
    until("all on all nodes", || {
        servers.iter().all(|server| cluster_status(server)["applied"].as_u64() >= end)
    });
    servers.into_iter().for_each(Server::stop);
    check(&settings, &lock(&load.acknowledged), kills);
}

/// Checks that every log is intact, has each acknowledged order once, and replays to the same state.
fn check(settings: &[Setting], acknowledged: &BTreeMap<String, u64>, kills: usize) {
    assert!(
        acknowledged.len() > 50 * kills,
        "only {} orders: nothing was tested",
        acknowledged.len()
    );
    let mut ends = Vec::new();
    for data in settings.iter().map(Setting::data) {
        let mut report = Vec::new();
        let is_intact = inspect::verify::verify(&data, &mut report).unwrap();
        assert!(is_intact, "{}", String::from_utf8_lossy(&report));
        let opened = Folder::open(&data).unwrap();
        let (end, mut accepted) = (opened.end(LogKind::Events).unwrap(), BTreeMap::new());
        for_each_event(
            opened.reader(LogKind::Events, store::ReadFrom::Start, end).unwrap(),
            end,
            |view, _, _| {
                if view.is::<OrderAccepted>() {
                    let it = view.decode::<OrderAccepted>().unwrap();
                    let id = it.request.client_order_id.as_str().to_owned();
                    let again = accepted.insert(id, it.order.0);
                    assert_eq!(again, None, "{} was accepted twice", it.request.client_order_id);
                }
            },
        );
        for (id, order) in acknowledged {
            assert_eq!(accepted.get(id), Some(order), "{id} in {}", data.display());
        }
        let outcome = inspect::replay::replay(&data, u64::MAX, true, &mut Vec::new()).unwrap();
        ends.push(outcome.sequence);
    }
    let end = ends.into_iter().min().unwrap();
    let outcome = |setting: &Setting| {
        inspect::replay::replay(&setting.data(), end, true, &mut Vec::new()).unwrap()
    };
    let outcomes: Vec<_> = settings.iter().map(outcome).collect();
    assert!(outcomes.iter().all(|it| *it == outcomes[0]), "{outcomes:?}");
    println!("{} orders, {}", acknowledged.len(), outcomes[0]);
}

#[test]
fn a_node_that_does_not_belong_to_the_others_says_so_in_one_line() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    let first = setting(&folder.path().join("ours"), 1, &addresses);
    first.begin_cluster();
    let server = first.start();
    let reports = |setting: &Setting, line: &str| {
        let mut process = setting.spawn();
        until(line, || process.output().contains(line));
        process.kill();
    };
    let other_key = setting(&folder.path().join("key"), 2, &addresses);
    copy_key(&first, &other_key);
    fs::write(other_key.data().join("secret.key"), [7; 32]).unwrap();
    reports(
        &other_key,
        "outcry: no link to node 1: it does not accept this node: compare secret.key",
    );
    let no_key = setting(&folder.path().join("none"), 2, &addresses);
    reports(&no_key, "secret.key: copy that file from the data folder of another node");
    let outsider = setting(&folder.path().join("alone"), 2, &self::peer_addresses());
    outsider.begin_cluster();
    fs::copy(first.data().join("secret.key"), outsider.data().join("secret.key")).unwrap();
    let other_cluster = outsider.set("cluster.nodes", &addresses.join(","));
    reports(
        &other_cluster,
        "outcry: no link to node 1: it is of another cluster: empty the folder",
    );
    let twin = setting(&folder.path().join("twin"), 1, &addresses);
    copy_key(&first, &twin);
    reports(&twin, "for the other nodes: does node 1 run already?");
    assert_eq!(server.admin("POST", "cluster/leader", &json!({ "node": 2 })).rejection().0, 409);
    server.stop();
}

#[test]
fn more_orders_than_the_ring_holds_wait_and_are_not_rejected() {
    const ORDERS: usize = 1_000;
    let folder = tempfile::tempdir().unwrap();
    let (_, servers, links) =
        three_with_proxies(folder.path(), |setting| setting.set("limits.ring_bytes", "65536"));
    let mut socket = servers[0].logged_on(&servers[0].key("demo-a", &["TRADE", "UNLIMITED"]));
    let delay = Rule::Delayed(Duration::from_millis(200));
    links.set(1, delay, delay);
    let params = json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "IOC", "quantity": "1",
        "price": "50", "newOrderRespType": "ACK", "recvWindow": 60_000, "timestamp": sdk::unix_ms(),
    });
    for id in 0..ORDERS {
        socket.send(json!({ "id": id, "method": "order.place", "params": params }).to_string());
    }
    for _ in 0..ORDERS {
        let response = socket.next();
        assert_eq!(response["status"], 200, "{response}");
    }
}
