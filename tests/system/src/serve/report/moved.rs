//! Tests a report that continues at another node when the one that it followed is down.

use std::path::Path;

use harness::cluster::{begin, is_ready, leader, peer_addresses, setting};
use history::tables::ORDERS;
use test_support::until;

use super::tables::{check_equal, rows, target};
use crate::serve::child::{Process, Server, Setting};
use crate::serve::http::rest;

const LEADERS: usize = 3;
const ORDERS_EACH: usize = 20;

fn report(setting: &Setting, url: &str, log: &Path) -> Process {
    let data = setting.data();
    Process::start(&["run", "report", "--data", data.to_str().unwrap(), "--database", url], log)
}

#[test]
fn a_report_goes_on_at_another_node() {
    let folder = tempfile::tempdir().unwrap();
    let (log, addresses) = (folder.path().join("report.log"), peer_addresses());
    let url = |name: &str| format!("sqlite:{}", folder.path().join(name).display());
    let settings: Vec<Setting> =
        (1..=3).map(|node| setting(folder.path(), node, &addresses)).collect();
    begin(&settings);
    let mut servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(is_ready));
    let credentials = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let order = [
        ("symbol", "LTCUSDT"),
        ("side", "BUY"),
        ("type", "LIMIT"),
        ("timeInForce", "GTC"),
        ("quantity", "1"),
        ("price", "90"),
    ];
    for round in 1..=LEADERS {
        let leader = leader(&servers[0]);
        let mut process = report(&settings[leader], &url("report.db"), &log);
        for _ in 0..ORDERS_EACH {
            rest(&servers[leader].http)
                .signed(&credentials, "POST", "/api/v3/order", &order)
                .unwrap();
        }
        let has_some = || {
            folder.path().join("report.db").exists()
                && target(&url("report.db")).read(&ORDERS, &mut |_| ()).is_ok()
                && rows(&target(&url("report.db")), &ORDERS).len() > (round - 1) * ORDERS_EACH
        };
        until("rows of this node", has_some);
        servers[leader].process.kill();
        process.kill();
        servers[leader] = settings[leader].start();
        until("its return", || servers.iter().all(is_ready));
    }
    servers.into_iter().for_each(Server::stop);
    // The node that stopped last has the longest log.
    for name in ["report.db", "anew.db"] {
        let mut process = report(&settings[2], &url(name), &log);
        assert!(process.wait().success(), "{}", process.output());
    }
    let (moved, anew) = (target(&url("report.db")), target(&url("anew.db")));
    assert_eq!(rows(&moved, &ORDERS).len(), LEADERS * ORDERS_EACH);
    check_equal(&moved, &anew);
}
