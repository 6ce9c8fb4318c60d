//! The memory of both ends of a snapshot transfer with a long history.

use std::fs;

use harness::api::Trader;
use harness::child::{Process, Server, Setting};
use harness::cluster::{ELECTION_TIMEOUT_MS, copy_key, peer_addresses};
use harness::http::rest;
use harness::long_history::{SYMBOL, Traders, VENUE};
use harness::retention::trade_until_the_first_segment_is_removed;
use harness::sites::Sites;
use sdk::ReservedPort;
use serde_json::Value;
use test_support::until;

const OLDEST_FILL: [(&str, &str); 3] = [("symbol", SYMBOL), ("fromId", "0"), ("limit", "1")];

#[test]
fn neither_end_holds_the_history_in_memory() {
    if anonymous_bytes(std::process::id()).is_none() {
        return test_support::skip("/proc", "it shows the memory of a process");
    }
    let sites = Sites::new(3);
    let addresses = peer_addresses().join(",");
    let member = |node: usize| {
        let setting = sites.setting_with(node, VENUE).set("cluster.node", &node.to_string());
        setting
            .set("cluster.nodes", &addresses)
            .set("cluster.election_timeout_ms", ELECTION_TIMEOUT_MS)
    };
    let source = member(1);
    make_history(&source);
    let history_bytes = history_bytes(&source);
    assert!(history_bytes > 80 << 20, "{history_bytes}");
    let sender = source.start();
    let key = sender.key("long-buyer", &["USER_DATA"]);
    let oldest_fill = |server: &Server| {
        Trader::new(server, &key).call("GET", "/api/v3/myTrades", &OLDEST_FILL).json()
    };
    let expected = until("the sender's oldest fill", || {
        Some(oldest_fill(&sender)).filter(|fills| fills[0].is_object())
    });
    let bytes_max = anonymous_bytes(sender.process.id()).unwrap() + history_bytes / 2;

    let standby =
        sites.setting_with(3, VENUE).set("standby.of", &sites.addresses(3, &[1]).join(","));
    for setting in [standby, member(2)] {
        let port = ReservedPort::take().unwrap();
        let setting = setting.listening_at(&port);
        copy_key(&source, &setting);
        let process = setting.spawn();
        let peaks = peaks_until_it_serves(&sender.process, &process, &port);
        assert!(peaks.iter().all(|peak| *peak < bytes_max), "{peaks:?} of {bytes_max}");
        assert!(!setting.data().join("fetched").exists());
        let receiver = setting.started(process);
        until("the oldest fill", || oldest_fill(&receiver) == expected);
    }
}

/// The log loses its beginning, so that only a snapshot can start another node.
fn make_history(setting: &Setting) {
    let short = setting.clone().set("log.segment_bytes", "65536");
    let short = short.set("limits.retention_bytes_max", "65536").set("limits.snapshots_kept", "1");
    short.begin_cluster();
    let server = short.start();
    trade_until_the_first_segment_is_removed(&[&server], &[&short]);
    server.stop();
    let server = setting.clone().set("log.durability", "async").start();
    Traders::of(&server).fill_thousands(500);
    server.admin("POST", "snapshot", &Value::Null).ok();
    server.stop();
}

fn history_bytes(setting: &Setting) -> u64 {
    let files = fs::read_dir(setting.data().join("views")).unwrap().map(Result::unwrap);
    let history = files.filter(|file| file.file_name().to_string_lossy().starts_with("history-"));
    history.map(|file| file.metadata().unwrap().len()).sum()
}

fn peaks_until_it_serves(sender: &Process, receiver: &Process, port: &ReservedPort) -> [u64; 2] {
    let mut peaks = [0; 2];
    until("the receiver serves from the snapshot", || {
        for (peak, process) in peaks.iter_mut().zip([sender, receiver]) {
            *peak = anonymous_bytes(process.id()).unwrap().max(*peak);
        }
        if !receiver.output().contains("the snapshot's history is installed") {
            return false;
        }
        let response = rest(&format!("http://{}", port.address)).request("GET", "/readyz", &[], "");
        // A standby never becomes ready for orders.
        response.is_ok_and(|response| {
            response.status == 200
                || String::from_utf8_lossy(&response.body).contains("it serves reads")
        })
    });
    peaks
}

/// Resident memory without mapped files.
fn anonymous_bytes(process: u32) -> Option<u64> {
    let status = fs::read_to_string(format!("/proc/{process}/status")).ok()?;
    let line = status.lines().find_map(|line| line.strip_prefix("RssAnon:"))?;
    Some(line.split_whitespace().next()?.parse::<u64>().ok()? << 10)
}
