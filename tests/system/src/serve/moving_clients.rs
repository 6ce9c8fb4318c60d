//! Clients that change nodes. `soak cluster` does the same under load.

use std::time::Duration;

use drill::Rule;
use harness::cluster::{cluster_status, leader, three, three_with_proxies};
use protocol::{SECOND_NS, Stamp};
use sdk::Message;
use serde_json::{Value, json};
use test_support::until;

use super::api::{Trader, rows};
use super::child::{Server, read_env};
use super::fix_client::{Client, now};
use super::socket::Socket;

const SYMBOL: &str = "LTCUSDT";

fn open_prices(trader: &mut Trader) -> Vec<Value> {
    let orders = trader.get("/api/v3/openOrders", &[]);
    rows(&orders).iter().map(|order| order["price"].clone()).collect()
}

/// The indexes of the leader and of a follower.
fn roles(servers: &[Server]) -> (usize, usize) {
    let leader = leader(&servers[0]);
    (leader, (leader + 1) % servers.len())
}

#[test]
fn a_late_cancel_on_disconnect_removes_the_old_orders_and_no_others() {
    let folder = tempfile::tempdir().unwrap();
    let (_settings, servers, links) =
        three_with_proxies(folder.path(), |setting| setting.set("server.rate_limits", "false"));
    let (leader, follower) = roles(&servers);
    let key = servers[follower].key("demo-a", &["TRADE", "USER_DATA"]);
    let mut old = Socket::open(&servers[follower].ws, "/ws-api/v3?cancelOnDisconnect=true");
    old.ok("session.logon", &key.signed(json!({ "recvWindow": 60_000 }), sdk::unix_us() / 1_000));
    let bid = |price: &str| {
        json!({
            "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "1", "price": price,
            "timestamp": sdk::unix_us() / 1_000, "recvWindow": 60_000,
        })
    };
    old.ok("order.place", &bid("70"));

    links.set(follower + 1, Rule::Held, Rule::Held);
    old.send(json!({ "id": 1, "method": "order.place", "params": bid("71") }).to_string());
    old.try_send(Message::Close(None)).unwrap();
    old.until_closed();
    let mut trader = Trader::new(&servers[leader], &key);
    trader.limit(SYMBOL, "BUY", "1", "72").ok();
    links.set(follower + 1, Rule::Passes, Rule::Passes);
    until("only the new order is open", || open_prices(&mut trader) == ["72.00000000"]);
}

#[test]
fn cancel_on_disconnect_in_a_cluster_covers_an_order_with_special_terms() {
    let folder = tempfile::tempdir().unwrap();
    let (_settings, servers) = three(folder.path(), |setting| setting);
    let key = servers[1].key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let mut socket = Socket::open(&servers[1].ws, "/ws-api/v3?cancelOnDisconnect=true");
    let iceberg = json!({
        "symbol": SYMBOL, "side": "BUY", "type": "LIMIT", "timeInForce": "GTC", "quantity": "10", "icebergQty": "2",
        "price": "70", "recvWindow": 60_000,
    });
    socket.ok("order.place", &key.signed(iceberg, sdk::unix_us() / 1_000));
    let mut trader = Trader::new(&servers[1], &key);
    assert_eq!(open_prices(&mut trader), ["70.00000000"]);
    drop(socket);
    until("the iceberg is canceled", || open_prices(&mut trader).is_empty());
}

#[test]
fn a_logon_that_was_sent_before_that_of_the_live_connection_is_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers) =
        three(folder.path(), |setting| setting.set("fix.order_entry", "127.0.0.1:0"));
    for (setting, server) in settings.iter().zip(&mut servers) {
        server.env = read_env(&setting.data().join("exchange.env"));
    }
    let key = servers[0].key("demo-a", &["TRADE", "USER_DATA"]);
    let earlier = Stamp(now().0 - SECOND_NS);
    let mut live = Client::standard(&servers[0], "FIX_OE", "DESK");
    live.send_logon(&key, "141=Y");
    live.expect("35=A");

    let mut abandoned = Client::standard(&servers[1], "FIX_OE", "DESK");
    let logon = abandoned.message(
        "A",
        &format!("98=0|108=30|141=Y|553={}|554={}", key.key, key.secret),
        earlier,
    );
    abandoned.write(&logon);
    abandoned.expect(
        "35=5|58=SendingTime (52) is earlier than that of this session's last Logon. Check your clock, and log on again.",
    );
    abandoned.expect_end();
    live.send("1", "112=alive");
    live.expect("112=alive");
}

#[test]
fn a_stopping_node_sends_the_trades_of_a_quicker_one_before_it_confirms_a_close() {
    let folder = tempfile::tempdir().unwrap();
    let (_settings, mut servers, links) =
        three_with_proxies(folder.path(), |setting| setting.set("server.stop_notice_ms", "30000"));
    let (leader, follower) = roles(&servers);
    let mut old = Socket::open(&servers[follower].ws, "/ws/ltcusdt@trade");
    servers[leader].trader("demo-a").limit(SYMBOL, "BUY", "1", "70").ok();
    let mut seller = servers[leader].trader("demo-b");
    servers[follower].process.terminate();
    assert_eq!(old.next()["e"], "serverShutdown");
    until("the leader knows of the stop", || {
        cluster_status(&servers[leader])["members"][follower]["isStopping"] == true
    });
    let lead = servers[leader].admin("POST", "cluster/leader", &json!({ "node": follower + 1 }));
    assert_eq!(lead.status, 409);

    let slow = Rule::Delayed(Duration::from_millis(50));
    links.set(follower + 1, slow, slow);
    seller.limit(SYMBOL, "SELL", "1", "70").ok();
    old.try_send(Message::Close(None)).unwrap();
    assert_eq!(old.next()["e"], "trade");
    assert_eq!(old.until_closed().1, 1000);
}
