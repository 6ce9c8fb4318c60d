//! Tests of what an operator may do wrong. `cargo xtask soak cluster` has more such actions, under load.

use std::fs;

use drill::Rule;
use harness::cluster::{copy_key, is_ready, start_all, three, three_with_proxies};
use outcry::copies;
use sdk::{ReservedPort, Signal};
use serde_json::json;
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, Setting, output};
use super::http::Http;

const SYMBOL: &str = "LTCUSDT";

#[track_caller]
fn wait_for(server: &Server, path: &str, text: &str) {
    until(text, || Http::new(&server.http).get(path).text.contains(text));
}

fn trade(server: &Server, price: &str, count: usize) -> Trader {
    let [mut buyer, mut seller] = ["demo-a", "demo-b"].map(|it| server.trader(it));
    for _ in 0..count {
        seller.limit(SYMBOL, "SELL", "1", price).ok();
        buyer.limit(SYMBOL, "BUY", "1", price).ok();
    }
    buyer
}

/// The number of fills, or the text of the error.
fn fills(trader: &mut Trader) -> Result<usize, String> {
    let reply = trader.call("GET", "/api/v3/myTrades", &[("symbol", SYMBOL)]);
    if reply.status == 200 { Ok(rows(&reply.json()).len()) } else { Err(reply.text) }
}

#[test]
fn a_history_database_that_outlives_a_restore_is_not_served() {
    let folder = tempfile::tempdir().unwrap();
    let (backup, url) =
        (folder.path().join("backup"), format!("sqlite:{}/history.db", folder.path().display()));
    let setting = Setting::quiet(folder.path(), "")
        .set("report.enabled", "true")
        .set("report.url", &url)
        .set("history.fills", "2");
    let server = setting.start();
    output(|out| copies::backup(&setting.data(), &backup, out)).unwrap();
    let mut buyer = trade(&server, "100", 5);
    until("five fills", || fills(&mut buyer) == Ok(5));
    server.stop();
    fs::remove_dir_all(setting.data()).unwrap();
    output(|out| copies::restore(&backup, &setting.data(), out)).unwrap();
    let server = setting.start();
    assert!(fills(&mut trade(&server, "101", 9)).is_err());
    wait_for(&server, "/readyz", "as after a restore");
    server.stop();
    let verified = super::child::command(&["verify", "--database", &url])
        .arg(setting.data())
        .output()
        .unwrap();
    assert_eq!(verified.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&verified.stdout).contains("as after a restore"));
}

#[test]
fn a_node_without_the_history_database_returns_no_shorter_history() {
    let folder = tempfile::tempdir().unwrap();
    let has_report = |it: &Setting| it.data().ends_with("1/data").to_string();
    let (_, servers) = three(folder.path(), |it| {
        it.clone().set("report.enabled", &has_report(&it)).set("history.fills", "2")
    });
    let mut buyer = trade(&servers[0], "100", 5);
    until("five fills", || fills(&mut buyer) == Ok(5));
    let mut elsewhere = servers[1].trader("demo-a");
    until("an error", || fills(&mut elsewhere).is_err_and(|it| it.contains("has its database")));
}

#[test]
fn no_order_is_acknowledged_while_the_data_folder_is_missing() {
    let folder = tempfile::tempdir().unwrap();
    let (setting, moved) = (Setting::quiet(folder.path(), ""), folder.path().join("moved"));
    let server = setting.start();
    let mut trader = server.trader("demo-a");
    fs::rename(setting.data(), &moved).unwrap();
    wait_for(&server, "/readyz", "deleted or moved");
    wait_for(&server, "/metrics", "\noutcry_data_missing 1");
    assert_eq!(trader.limit(SYMBOL, "BUY", "1", "90").rejection(), (503, -1008));
    fs::rename(&moved, setting.data()).unwrap();
    until("an order", || trader.limit(SYMBOL, "BUY", "1", "90").status == 200);
}

#[test]
fn a_forced_recovery_reuses_no_id_and_fences_the_old_nodes_when_they_return() {
    let folder = tempfile::tempdir().unwrap();
    let port = ReservedPort::take().unwrap();
    let address = port.address.to_string();
    let (settings, mut servers) = three(folder.path(), |setting| {
        let listen = if setting.data().ends_with("3/data") { address.as_str() } else { "" };
        setting.set("standby.listen", listen)
    });
    let key = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let order_id = |server: &Server| {
        let reply = Trader::new(server, &key).limit(SYMBOL, "BUY", "1", "90");
        reply.json()["orderId"].as_u64()
    };
    let mut alone = servers.pop().unwrap();
    drop(servers);
    let recovered = until("a forced recovery", || {
        let reply = alone.admin("POST", "cluster/recover", &json!({"force": true}));
        (reply.status == 200).then(|| reply.json())
    });
    assert!(recovered["promotion"]["idGap"].as_u64() > Some(0), "{recovered}");
    until("it leads", || is_ready(&alone));
    alone.process.pause();
    let old = start_all(&settings[..2]);
    let lost = until("an order on the old side", || order_id(&old[0]));
    alone.process.signal(Signal::CONT);
    for server in &old {
        wait_for(server, "/readyz", "fenced:");
        assert_eq!(order_id(server), None);
    }
    assert!(until("an order on the new side", || order_id(&alone)) > lost);

    old.into_iter().for_each(Server::stop);
    let data = settings[0].data();
    output(|out| outcry::standby::rejoin(&data, &[address], out)).unwrap();
    let listed = fs::read_to_string(data.join("lost.json")).unwrap();
    assert!(listed.contains(&format!("\"orderId\": {lost},")), "{listed}");
    fs::remove_dir_all(settings[1].data()).unwrap();
    copy_key(&settings[2], &settings[1]);
    let emptied = start_all(&settings[..2]);
    until("all are ready", || emptied.iter().chain([&alone]).all(is_ready));
    until("an order", || order_id(&emptied[0]));
}

#[test]
fn two_forced_recoveries_stop_trading_until_one_is_given_up() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers, links) = three_with_proxies(folder.path(), |setting| setting);
    let key = servers[0].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let given_up = servers.remove(2);
    let kept = servers.remove(0);
    drop(servers);
    links.set(3, Rule::Held, Rule::Held);
    for server in [&kept, &given_up] {
        until("a forced recovery", || {
            server.admin("POST", "cluster/recover", &json!({"force": true})).status == 200
        });
    }
    links.heal();
    for server in [&kept, &given_up] {
        wait_for(server, "/readyz", "split:");
        wait_for(server, "/metrics", "\noutcry_cluster_split 1");
    }
    let mut trader = Trader::new(&kept, &key);
    until("a rejection", || trader.limit(SYMBOL, "BUY", "1", "90").json()["code"] == -1008);
    drop(given_up);
    fs::remove_dir_all(settings[2].data()).unwrap();
    copy_key(&settings[0], &settings[2]);
    let emptied = settings[2].start();
    until("both are ready", || [&kept, &emptied].into_iter().all(is_ready));
    until("an order", || trader.limit(SYMBOL, "BUY", "1", "90").status == 200);
}
