//! Trades until retention has removed the start of a log.

use std::path::Path;

use sdk::Credentials;
use serde_json::Value;
use store::LogKind;
use store::segment;
use test_support::until;

use crate::api::Trader;
use crate::child::{Server, Setting};
use crate::cluster::{begin, is_ready, peer_addresses, setting, start_all};

/// Orders between two snapshots.
pub const ORDERS: usize = 150;

/// Trades and takes snapshots on these servers until all their logs have lost their first segment.
pub fn trade_until_the_first_segment_is_removed(servers: &[&Server], settings: &[&Setting]) {
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let begins_at_first = |setting: &&Setting| first_segment(&setting.data()) == 1;
    while settings.iter().any(begins_at_first) {
        trade(servers[0], &credentials);
        for server in servers {
            server.admin("POST", "snapshot", &Value::Null).ok();
        }
    }
}

pub fn trade(server: &Server, credentials: &Credentials) {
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

pub fn first_segment(data: &Path) -> u64 {
    let log = data.join("log");
    segment::list(&store::Disk, &log, LogKind::Commands).unwrap()[0]
}

/// Nodes 1 and 2 run, and have removed the part of the log that node 3 lacks. Also returns the client order id of an
/// order in that part.
pub fn with_node_3_far_behind(folder: &Path) -> (Vec<Setting>, Vec<Server>, String) {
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

/// Returns the client order id of an order of `demo-b`.
pub fn fill_an_order(server: &Server) -> String {
    let order = server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "100").ok();
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "100").ok();
    order["clientOrderId"].as_str().unwrap().to_owned()
}
