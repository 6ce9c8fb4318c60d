//! Tests that batched orders, held events and more threads change only when a message is written, never its
//! bytes or its order.

use serde_json::{Value, json};

use super::api::{logon_parameters, now_ms};
use super::child::{Server, Setting};
use super::markets::recorded::market;
use super::socket::Socket;

/// A logged-on connection of a demo account, subscribed to its user data.
fn session(server: &Server, account: &str, query: &str) -> Socket {
    let mut socket = Socket::open(&server.ws, &format!("/ws-api/v3{query}"));
    let logon = logon_parameters(&server.demo_key(account), now_ms());
    socket.ok("session.logon", &logon);
    socket.ok("userDataStream.subscribe", &json!({}));
    socket
}

fn send(socket: &mut Socket, id: usize, method: &str, parameters: &Value) {
    let mut parameters = parameters.clone();
    if method != "ping" {
        (parameters["timestamp"], parameters["recvWindow"]) = (now_ms().into(), 60_000.into());
    }
    socket.send(json!({ "id": id, "method": method, "params": parameters }).to_string());
}

/// Sends a request, and keeps every message up to its response.
fn call(socket: &mut Socket, received: &mut Vec<String>, method: &str, parameters: &Value) {
    let id = received.len();
    send(socket, id, method, parameters);
    loop {
        received.push(socket.next_text());
        if received.last().unwrap().starts_with(&format!("{{\"id\":{id},")) {
            return;
        }
    }
}

fn limit(side: &str, quantity: &str, price: &str, more: &Value) -> Value {
    let mut order = json!({
        "symbol": "LTCUSDT", "side": side, "type": "LIMIT", "timeInForce": "GTC",
        "quantity": quantity, "price": price,
    });
    order.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    order
}

/// All messages that two traders receive in a market whose clock is paused.
fn messages(is_under_load: bool) -> [Vec<String>; 2] {
    let folder = tempfile::tempdir().unwrap();
    let setting = market(folder.path(), &["--lockstep", "--own-clock", "--seed", "1"]);
    let setting = setting.set("server.rate_limits", "false");
    let setting =
        if is_under_load { setting.assuming_load() } else { setting.set("threads.orders", "1") };
    let server = setting.start();
    let mut sockets = [session(&server, "A", ""), session(&server, "B", "?timeUnit=MICROSECOND")];
    let mut received = [Vec::new(), Vec::new()];
    let oco = json!({
        "symbol": "LTCUSDT", "side": "SELL", "quantity": "1", "aboveType": "LIMIT_MAKER",
        "abovePrice": "110", "aboveClientOrderId": "above", "belowType": "STOP_LOSS", "belowStopPrice": "90",
    });
    let cancel = |id: &str| json!({ "symbol": "LTCUSDT", "origClientOrderId": id });
    let place = "order.place";
    for (who, method, parameters) in [
        (0, place, limit("SELL", "1", "100", &json!({ "newOrderRespType": "ACK" }))),
        (0, place, limit("SELL", "1", "101", &json!({ "newOrderRespType": "RESULT" }))),
        (
            0,
            place,
            limit("SELL", "3", "102", &json!({ "newClientOrderId": "far", "icebergQty": "1" })),
        ),
        (1, place, limit("BUY", "1.5", "101", &json!({ "newOrderRespType": "FULL" }))),
        (
            1,
            place,
            limit("BUY", "2", "101", &json!({ "timeInForce": "IOC", "returnRateLimits": false })),
        ),
        (0, place, limit("BUY", "1", "102", &json!({ "selfTradePreventionMode": "EXPIRE_TAKER" }))),
        (0, "order.cancel", cancel("far")),
        (0, "order.cancel", cancel("far")),
        (1, "orderList.place.oco", oco),
        (1, "order.cancel", cancel("above")),
        (0, "ping", json!({})),
        (1, "ping", json!({})),
    ] {
        call(&mut sockets[who], &mut received[who], method, &parameters);
    }
    received
}

#[test]
fn clients_get_the_same_bytes_in_the_same_order() {
    let (plain, under_load) = (messages(false), messages(true));
    assert_eq!(plain, under_load);
    let all = plain.concat().concat();
    for part in [
        r#""fills":[{"#,
        "preventedMatches",
        "listStatus",
        r#""x":"CANCELED""#,
        "outboundAccountPosition",
    ] {
        assert!(all.contains(part), "no {part} in {all}");
    }
    assert_eq!(
        all.matches(r#""status":400"#).count(),
        1,
        "only the second cancel is rejected: {all}"
    );
}

#[test]
fn a_held_fill_arrives_although_no_response_follows() {
    let folder = tempfile::tempdir().unwrap();
    for threads in ["1", "2"] {
        let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
        let server =
            setting.set("server.assume_load", "true").set("threads.orders", threads).start();
        let (mut maker, mut taker) = (session(&server, "A", ""), session(&server, "B", ""));
        for _ in 0..20 {
            call(
                &mut maker,
                &mut Vec::new(),
                "order.place",
                &limit("SELL", "0.1", "100", &json!({})),
            );
            call(
                &mut taker,
                &mut Vec::new(),
                "order.place",
                &limit("BUY", "0.1", "100", &json!({})),
            );
            maker.find(|message| message["event"]["X"] == "FILLED");
        }
        server.stop();
    }
}

/// The messages exceed the socket's buffer.
#[test]
fn a_client_that_reads_late_misses_nothing() {
    const ORDERS: usize = 4_000;
    let folder = tempfile::tempdir().unwrap();
    let setting =
        Setting::demo(folder.path()).with(&["--no-bots"]).set("server.rate_limits", "false");
    let server = setting.assuming_load().start();
    let mut socket = session(&server, "A", "");
    let order = limit("BUY", "1", "100", &json!({ "timeInForce": "IOC", "recvWindow": 60_000 }));
    (0..ORDERS).for_each(|id| send(&mut socket, id, "order.place", &order));
    for id in 0..ORDERS {
        let mut executions = Vec::new();
        let response = loop {
            let mut message = socket.next();
            if message.get("id").is_some() {
                break message;
            }
            executions.extend(message["event"].get_mut("x").map(Value::take));
        };
        assert_eq!((&response["id"], &response["status"]), (&json!(id), &json!(200)), "{response}");
        assert_eq!(executions, ["NEW", "EXPIRED"], "order {id}");
    }
}

#[test]
fn one_connection_may_use_the_whole_limit_of_pending_requests() {
    const PENDING_MAX: usize = 40;
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]).set("threads.orders", "4");
    let server = setting.set("server.pending_max", &PENDING_MAX.to_string()).start();
    let mut socket = session(&server, "A", "");
    let timing = json!({ "timeInForce": "IOC", "timestamp": now_ms(), "recvWindow": 60_000 });
    let order = limit("BUY", "1", "100", &timing);
    // In one write, so that all are pending at once. Each is a text frame with a mask of zeros.
    let mut frames = Vec::new();
    for id in 0..PENDING_MAX {
        let request = json!({ "id": id, "method": "order.place", "params": order }).to_string();
        frames.extend([0x81, 0xfe]);
        frames.extend((request.len() as u16).to_be_bytes());
        frames.extend([0; 4]);
        frames.extend(request.bytes());
    }
    socket.send_raw(&frames);
    for _ in 0..PENDING_MAX {
        let response = socket.find(|message| message["id"].is_number());
        assert_eq!(response["status"], 200, "{response}");
    }
}
