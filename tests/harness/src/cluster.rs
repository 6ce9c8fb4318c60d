//! Starts clusters of three nodes, and asks them for their status.

use std::fs;
use std::path::Path;

use drill::Links;
use sdk::ReservedPort;
use serde_json::Value;
use test_support::until;

use crate::child::{Server, Setting};
use crate::http::Http;

pub const NODES: usize = 3;

/// With the default of 100 ms a busy machine causes elections. The end of a process starts one at once anyway.
pub const ELECTION_TIMEOUT_MS: &str = "2000";

/// The addresses on which the nodes listen for each other. Their ports stay reserved until the tests end.
pub fn peer_addresses() -> Vec<String> {
    let ports: Vec<_> = (0..NODES).map(|_| ReservedPort::take().unwrap()).collect();
    ports.leak().iter().map(|port| port.address.to_string()).collect()
}

pub fn setting(folder: &Path, node: usize, addresses: &[String]) -> Setting {
    let folder = folder.join(node.to_string());
    fs::create_dir_all(&folder).unwrap();
    let setting = Setting::quiet(&folder, "").set("cluster.node", &node.to_string());
    setting
        .set("cluster.nodes", &addresses.join(","))
        .set("cluster.election_timeout_ms", ELECTION_TIMEOUT_MS)
}

/// Creates an empty data folder with the secret key of another.
pub fn copy_key(from: &Setting, to: &Setting) {
    sdk::cluster::copy_secret(&from.data(), &to.data()).unwrap();
}

/// Bootstraps a cluster in the first node's folder, which the others may join.
pub fn begin(settings: &[Setting]) {
    settings[0].begin_cluster();
    settings.iter().skip(1).for_each(|joins| copy_key(&settings[0], joins));
}

/// Starts three nodes and waits until they are ready.
pub fn three(folder: &Path, change: impl Fn(Setting) -> Setting) -> (Vec<Setting>, Vec<Server>) {
    let addresses = peer_addresses();
    let settings: Vec<Setting> =
        (1..=NODES).map(|node| change(setting(folder, node, &addresses))).collect();
    begin(&settings);
    let servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    (settings, servers)
}

/// Like [`three`], with links that the test can hold or delay.
pub fn three_with_proxies(
    folder: &Path,
    change: impl Fn(Setting) -> Setting,
) -> (Vec<Setting>, Vec<Server>, Links) {
    let addresses = peer_addresses();
    let sockets = Vec::from_iter(addresses.iter().map(|address| address.parse().unwrap()));
    let links = Links::open(&sockets).unwrap();
    let settings = Vec::from_iter((1..=NODES).map(|node| {
        let mut peers = [1, 2, 3].map(|peer| links.proxy_address(node, peer));
        peers[node - 1].clone_from(&addresses[node - 1]);
        change(setting(folder, node, &peers))
    }));
    begin(&settings);
    let servers = start_all(&settings);
    until("three votes", || servers.iter().all(is_ready));
    (settings, servers, links)
}

/// Starts all at once, because no node serves without a majority.
pub fn start_all(settings: &[Setting]) -> Vec<Server> {
    let processes: Vec<_> = settings.iter().map(Setting::spawn).collect();
    settings.iter().zip(processes).map(|(setting, process)| setting.started(process)).collect()
}

pub fn is_ready(server: &Server) -> bool {
    Http::new(&server.http).get("/readyz").status == 200
}

pub fn cluster_status(server: &Server) -> Value {
    server.admin("GET", "cluster", &Value::Null).ok()
}

/// The index of the leader, once this node knows one.
#[track_caller]
pub fn leader(server: &Server) -> usize {
    until("a leader", || cluster_status(server)["leader"].as_u64()) as usize - 1
}
