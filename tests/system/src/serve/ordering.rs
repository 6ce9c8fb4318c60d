//! What a response promises holds on every thread of the gateway. These are races, so each is tried many times.

use serde_json::{Value, json};

use super::api::{now_ms, rows};
use super::child::Setting;
use super::socket::Socket;

const TRIES: usize = 100;

fn bid() -> Value {
    json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": "1", "price": "90", "timestamp": now_ms(), "recvWindow": 60_000,
    })
}

#[test]
fn a_cancel_on_disconnect_never_hits_an_order_of_the_next_connection() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("server.rate_limits", "false").start();
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let mut trader = server.trader("demo-a");
    for _ in 0..TRIES {
        let mut socket = Socket::open(&server.ws, "/ws-api/v3?cancelOnDisconnect=true");
        socket.ok("session.logon", &key.signed(json!({ "recvWindow": 60_000 }), now_ms()));
        let order = socket.ok("order.place", &bid());
        let open = trader.get("/api/v3/openOrders", &[]);
        let open_ids = Vec::from_iter(rows(&open).iter().map(|order| &order["orderId"]));
        assert_eq!(open_ids, [&order["orderId"]]);
        // These keep the connection's thread busy, so that it notices the close late.
        (0..50).for_each(|id| socket.send(json!({ "id": id, "method": "time" }).to_string()));
    }
    server.stop();
}

#[test]
fn a_stream_has_the_first_change_after_its_handshake() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("server.rate_limits", "false").start();
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let mut trading = Socket::open(&server.ws, "/ws-api/v3");
    trading.ok("session.logon", &key.signed(json!({ "recvWindow": 60_000 }), now_ms()));
    for orders in 1..=TRIES {
        let mut stream = Socket::open(&server.ws, "/ws/ltcusdt@bookTicker");
        trading.ok("order.place", &bid());
        assert_eq!(stream.next()["B"], format!("{orders}.00000000"));
    }
    server.stop();
}
