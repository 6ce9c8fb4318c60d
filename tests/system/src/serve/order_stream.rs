//! Tests of the stream `<symbol>@orders` and its snapshot on a server: transports, restarts and saved views.

use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use bus::DataDir;
use gateway_core::state::ORDER_BOOKS_UNUSED_MAX;
use harness::cluster;
use harness::order_stream::{Gap, LocalBook};
use marketdata::orders::FIRST_NEW_ID;
use protocol::Side;
use serde_json::{Value, json};
use store::{Disk, Snapshots};
use test_support::until;

use super::api::{now_ms, rows};
use super::child::{Server, Setting};
use super::events::Events;
use super::http::Http;
use super::socket::Socket;

const SYMBOL: &str = "LTCUSDT";
const STREAM: &str = "ltcusdt@orders";

fn snapshot(server: &Server) -> Value {
    Http::new(&server.http).get("/api/v3/depth/orders?symbol=LTCUSDT").ok()
}

/// Leaves an order at `price` and, behind it, the second part of an iceberg, which has a new id.
fn trade(server: &Server, price: &str) {
    let (mut buyer, mut seller) = (server.trader("demo-a"), server.trader("demo-b"));
    let order = [("symbol", SYMBOL), ("side", "BUY"), ("type", "LIMIT"), ("timeInForce", "GTC")];
    let iceberg = [("price", price), ("quantity", "7"), ("icebergQty", "1")];
    buyer.call("POST", "/api/v3/order", &[&order[..], &iceberg].concat()).ok();
    buyer.limit(SYMBOL, "BUY", "2", price).ok();
    seller.limit(SYMBOL, "SELL", "1.5", price).ok();
}

/// Applies messages until the book has reached the server's, and compares them.
#[track_caller]
fn catch_up(book: &mut LocalBook, server: &Server, mut next: impl FnMut() -> Value) {
    let snapshot = snapshot(server);
    while book.sequence() < snapshot["lastUpdateId"].as_u64() {
        book.apply(&next()).unwrap();
    }
    book.assert_equals(&snapshot);
}

/// A subscription that is in place when this returns.
fn subscribe(server: &Server) -> Socket {
    let mut socket = Socket::open(&server.ws, "/ws");
    socket.send(json!({ "id": 1, "method": "SUBSCRIBE", "params": [STREAM] }).to_string());
    assert_eq!(socket.next(), json!({ "result": null, "id": 1 }));
    socket
}

#[test]
fn every_transport_has_the_same_book() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").assuming_load().start();
    let mut subscribed = subscribe(&server);
    let mut combined = Socket::open(&server.ws, &format!("/stream?streams={STREAM}"));
    combined.send(json!({ "id": 1, "method": "LIST_SUBSCRIPTIONS" }).to_string());
    assert_eq!(combined.next()["result"], json!([STREAM]));
    let mut events = Events::open(&server.http, STREAM, None);
    let (mut last_id, empty) = (events.next().id, snapshot(&server));
    trade(&server, "90");
    // The reader of events resumes after each message.
    let resumed = || {
        events = Events::open(&server.http, STREAM, Some(&last_id));
        assert_eq!(events.next().event, "");
        let event = events.next();
        last_id = event.id;
        serde_json::from_str::<Value>(&event.data).unwrap()["data"].take()
    };
    catch_up(&mut LocalBook::of(&empty), &server, resumed);
    catch_up(&mut LocalBook::of(&empty), &server, || subscribed.next());
    catch_up(&mut LocalBook::of(&empty), &server, || combined.next()["data"].take());
    let book =
        Socket::open(&server.ws, "/ws-api/v3").ok("depth.orders", &json!({ "symbol": SYMBOL }));
    assert_eq!(book, snapshot(&server));
    let shown: Vec<_> = rows(&book["bids"]).iter().map(|row| &row[1]).collect();
    assert_eq!(shown, ["1.50000000", "1.00000000"]);
    let mut http = Http::new(&server.http);
    assert_eq!(http.get("/api/v3/depth/orders?symbol=NONE").rejection(), (400, -1121));
    assert!(http.get("/metrics").text.contains("\noutcry_order_books_wrong 0"));
}

#[test]
fn a_local_book_continues_across_kills_and_restarts() {
    let folder = tempfile::tempdir().unwrap();
    let from_log = Setting::quiet(folder.path(), "");
    let from_saved = from_log.clone().set("history.replay_bytes_max", "0");
    let mut server = from_log.start();
    let mut book = LocalBook::of(&snapshot(&server));
    let restarts =
        [(true, &from_log), (false, &from_saved), (true, &from_saved), (true, &from_log)];
    for (round, (is_killed, setting)) in restarts.into_iter().enumerate() {
        let mut socket = subscribe(&server);
        trade(&server, &(90 + round).to_string());
        catch_up(&mut book, &server, || socket.next());
        drop(socket);
        if is_killed {
            server.process.kill()
        } else {
            server.stop()
        }
        server = setting.start();
        book.assert_equals(&snapshot(&server));
    }
    assert_eq!(book.rows(Side::Buy).iter().filter(|row| row.0 >= FIRST_NEW_ID).count(), 4);
}

/// Empties the order-by-order books in the saved views. Returns the engine's snapshots.
fn remove_saved_books(data: &Path) -> Vec<std::path::PathBuf> {
    assert!(marketdata::orders::OrderBooks::load(&[]).is_err(), "empty books count as missing");
    let (folders, node) = DataDir::existing(data).unwrap();
    let files = Snapshots::open(Arc::new(Disk), &folders.views, node.identity).unwrap();
    for sequence in files.list().unwrap() {
        let (facts, bytes) = files.read(sequence).unwrap();
        // The books are the fifth part, and each part up to them begins with its length.
        let end_of = |start: usize| {
            start + 8 + u64::from_le_bytes(*bytes[start..].first_chunk().unwrap()) as usize
        };
        let books = (0..4).fold(0, |start, _| end_of(start));
        files.write(&facts, &[&bytes[..books], &[0; 8], &bytes[end_of(books)..]].concat()).unwrap();
    }
    let mut snapshots: Vec<_> =
        fs::read_dir(&folders.snapshots).unwrap().map(|it| it.unwrap().path()).collect();
    snapshots.sort();
    snapshots
}

#[test]
fn saved_views_without_the_books_open_whole() {
    // The engine's snapshot of the same command is there, or only an earlier one, or none.
    for snapshots_removed in [0, 1, usize::MAX] {
        let folder = tempfile::tempdir().unwrap();
        let setting = Setting::quiet(folder.path(), "").set("history.replay_bytes_max", "0");
        let trades =
            |server: &Server| Http::new(&server.http).get("/api/v3/trades?symbol=LTCUSDT").ok();
        let queue = |server: &Server| {
            LocalBook::of(&snapshot(server))
                .rows(Side::Buy)
                .iter()
                .map(|it| (it.1, it.2))
                .collect::<Vec<_>>()
        };
        let mut before = None;
        for price in ["90", "91"] {
            let server = setting.start();
            trade(&server, price);
            before = Some((trades(&server), queue(&server)));
            server.stop();
        }
        let snapshots = remove_saved_books(&setting.data());
        snapshots.iter().rev().take(snapshots_removed).for_each(|it| fs::remove_file(it).unwrap());
        let server = setting.start();
        assert_eq!(Some((trades(&server), queue(&server))), before, "{snapshots_removed}");
        let (mut socket, mut book) = (subscribe(&server), LocalBook::of(&snapshot(&server)));
        server.trader("demo-b").limit(SYMBOL, "SELL", "12", "90").ok();
        catch_up(&mut book, &server, || socket.next());
    }
}

#[test]
fn fault_rules_drop_messages_and_delay_the_snapshot() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("faults.enabled", "true").start();
    let mut buyer = server.trader("demo-a");
    let rule = json!({ "on": "stream:*@orders", "do": "drop", "times": 1 });
    server.admin("PUT", "faults/drop", &rule).ok();
    let (mut socket, empty) = (subscribe(&server), snapshot(&server));
    server.admin("PUT", "faults/lag", &json!({ "on": "query", "do": "lag", "by": "60s" })).ok();
    buyer.limit(SYMBOL, "BUY", "1", "90").ok();
    buyer.limit(SYMBOL, "BUY", "1", "91").ok();
    assert_eq!(LocalBook::of(&empty).apply(&socket.next()), Err(Gap));
    assert_eq!(snapshot(&server), empty);
    server.admin("DELETE", "faults/lag", &Value::Null).ok();
    assert_eq!(rows(&snapshot(&server)["bids"]).len(), 2);
}

#[test]
fn a_snapshot_of_one_gateway_fits_the_stream_of_another() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("history.replay_bytes_max", "0");
    let first = setting.start();
    trade(&first, "90");
    first.stop();
    // The node saves the views this time, and the gateways start from them.
    setting.node().start().stop();
    let _node = setting.node().start();
    let [api, streams] =
        ["api", "streams"].map(|role| setting.gateway(role).with(&["--role", role]).start());
    let (mut socket, mut book) = (subscribe(&streams), LocalBook::of(&snapshot(&api)));
    assert!(book.rows(Side::Buy).iter().any(|row| row.0 >= FIRST_NEW_ID));
    api.trader("demo-b").limit(SYMBOL, "SELL", "3", "90").ok();
    catch_up(&mut book, &api, || socket.next());
}

#[test]
fn all_nodes_send_the_same_messages_across_a_change_of_leader() {
    let folder = tempfile::tempdir().unwrap();
    let (_, mut servers) = cluster::three(folder.path(), |it| it);
    let dead = cluster::leader(&servers[0]);
    let mut leader = servers.remove(dead);
    let mut sockets: Vec<_> = servers.iter().map(subscribe).collect();
    let mut book = LocalBook::of(&snapshot(&servers[0]));
    let mut next = || {
        let message = sockets[0].next();
        assert_eq!(message, sockets[1].next());
        message
    };
    trade(&leader, "90");
    catch_up(&mut book, &leader, &mut next);
    leader.process.kill();
    until("a new leader", || {
        servers.iter().all(|it| cluster::leader(it) != dead && cluster::is_ready(it))
    });
    trade(&servers[0], "91");
    catch_up(&mut book, &servers[0], &mut next);
    assert_eq!(book.rows(Side::Buy).len(), 4);
}

fn send_commands_that_change_no_book(server: &Server) {
    let mut socket =
        sdk::Socket::open(&server.ws, "/ws-api/v3?returnRateLimits=false", Duration::from_secs(60))
            .unwrap();
    socket.logon(&server.key("demo-a", &["TRADE"])).unwrap();
    for _ in 0..=ORDER_BOOKS_UNUSED_MAX / 500 {
        let params = json!({ "symbol": SYMBOL, "orderId": 999, "timestamp": now_ms(), "recvWindow": 60_000 });
        let ids = Vec::from_iter((0..500).map(|_| socket.queue("order.cancel", &params).unwrap()));
        ids.into_iter()
            .for_each(|id| assert_eq!(socket.response(id).unwrap()["error"]["code"], -2011));
    }
}

#[test]
fn books_that_were_dropped_come_back_with_the_same_ids() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("server.rate_limits", "false").start();
    trade(&server, "90");
    let before = snapshot(&server);
    send_commands_that_change_no_book(&server);
    until("the books are dropped", || {
        server.process.output().contains("order-by-order books are unused")
    });
    let mut subscribed = subscribe(&server);
    assert_eq!(snapshot(&server), before);
    trade(&server, "91");
    catch_up(&mut LocalBook::of(&before), &server, || subscribed.next());
}

#[test]
fn a_node_that_returns_after_many_commands_has_the_books_of_the_others() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, mut servers) =
        cluster::three(folder.path(), |setting| setting.set("server.rate_limits", "false"));
    trade(&servers[2], "90");
    send_commands_that_change_no_book(&servers[2]);
    servers[2].process.kill();
    trade(&servers[0], "91");
    servers[2] = settings[2].start();
    assert_eq!(snapshot(&servers[2]), snapshot(&servers[0]));
    assert!(servers[2].process.output().contains("order-by-order books are in use again"));
}
