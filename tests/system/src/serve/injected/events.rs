//! Rules on user data and market streams, on sockets that were open before the rule.

use serde_json::{Value, json};

use super::support::{SYMBOL, Venue, order};
use crate::serve::child::Setting;
use crate::serve::events::Events;
use crate::serve::socket::Socket;

fn trade(venue: &mut Venue, times: usize) {
    for _ in 0..times {
        venue.truth.limit(SYMBOL, "BUY", "1", "80").ok();
        venue.other.limit(SYMBOL, "SELL", "1", "80").ok();
    }
}

/// The rules and, for four trades, the order in which their ids then arrive, counted from 0.
fn disorders() -> [(Value, &'static [u64]); 4] {
    [
        (json!({ "do": "drop", "nth": 2 }), &[0, 2, 3]),
        (json!({ "do": "repeat", "every": 2 }), &[0, 1, 1, 2, 3, 3]),
        (json!({ "do": "swap", "nth": 2, "hold": "10m" }), &[0, 2, 1, 3]),
        (json!({ "do": "delay", "after": "0ms..200ms" }), &[0, 1, 2, 3]),
    ]
}

/// `next` returns the id of the next trade that the client receives.
fn check_disorders(venue: &mut Venue, on: &str, mut next: impl FnMut() -> u64) {
    trade(venue, 1);
    let mut first = next() + 1;
    for (mut rule, expected) in disorders() {
        rule["on"] = json!(on);
        venue.rule(rule.clone());
        trade(venue, 4);
        let received: Vec<u64> = expected.iter().map(|_| next() - first).collect();
        assert_eq!(received, expected, "{rule}");
        first += 4;
    }
}

#[test]
fn events_are_dropped_repeated_swapped_and_delayed_on_every_transport() {
    let mut venue =
        Venue::with("", |it| Setting::assuming_load(it).set("server.listen_keys", "true"));
    for path in ["/ws/ltcusdt@trade/ltcusdt@depth", "/stream?streams=ltcusdt@trade"] {
        let mut socket = Socket::open(&venue.server.ws, path);
        socket.call("LIST_SUBSCRIPTIONS", &json!([]));
        let id = |it: &Value| it["t"].as_u64().or(it["data"]["t"].as_u64());
        check_disorders(&mut venue, "stream:*@trade", || {
            id(&socket.find(|it| id(it).is_some())).unwrap()
        });
        venue.server.admin("DELETE", "faults", &Value::Null).ok();
    }

    let mut session = venue.subscribed();
    let fill = || session.find(|it| it["event"]["x"] == "TRADE")["event"]["t"].as_u64().unwrap();
    check_fills(&mut venue, fill);
    drop(session);

    let key = [("X-MBX-APIKEY", venue.key.key.as_str())];
    let listen_key = venue.bot.http.request("POST", "/api/v3/userDataStream", &key, "").ok();
    let mut socket = Socket::open(
        &venue.server.ws,
        &format!("/ws/{}", listen_key["listenKey"].as_str().unwrap()),
    );
    socket.call("LIST_SUBSCRIPTIONS", &json!([]));
    check_fills(&mut venue, || socket.find(|it| it["x"] == "TRADE")["t"].as_u64().unwrap());
    drop(socket);

    let mut events = Events::open(&venue.server.http, "ltcusdt@trade", None);
    events.next();
    let data = std::iter::repeat_with(|| events.next().data);
    let mut messages = data.filter_map(|it| serde_json::from_str::<Value>(&it).ok());
    check_disorders(&mut venue, "stream:ltcusdt@trade", || {
        messages.next().unwrap()["data"]["t"].as_u64().unwrap()
    });
}

/// Fills are dropped and repeated like trades. A swapped one would change places with the next order's NEW.
fn check_fills(venue: &mut Venue, mut next: impl FnMut() -> u64) {
    venue.rule(json!({ "on": "user:TRADE", "account": "demo-b", "do": "drop" }));
    trade(venue, 1);
    let mut first = next() + 1;
    for (mut rule, expected) in disorders().into_iter().filter(|it| it.0["do"] != "swap") {
        (rule["on"], rule["account"]) = (json!("user:TRADE"), json!("demo-a"));
        venue.rule(rule.clone());
        trade(venue, 4);
        assert_eq!(expected.iter().map(|_| next() - first).collect::<Vec<_>>(), expected, "{rule}");
        first += 4;
    }
    venue.server.admin("DELETE", "faults", &Value::Null).ok();
}

#[test]
fn a_fill_can_be_reported_before_the_order() {
    let mut venue = Venue::start();
    let mut socket = venue.subscribed();
    venue.other.limit(SYMBOL, "SELL", "1", "80").ok();
    venue.rule(json!({ "on": "user:NEW", "do": "swap" }));
    socket.ok("order.place", &order("a"));
    let mut report =
        || socket.find(|it| it["event"]["e"] == "executionReport")["event"]["x"].take();
    assert_eq!([report(), report()], ["TRADE", "NEW"]);
}

#[test]
fn silence_and_cuts_reach_open_sockets_and_spare_new_ones_and_operators() {
    let mut venue = Venue::start();
    let mut old = venue.subscribed();
    let mut operator =
        venue.server.logged_on(&venue.server.key("demo-a", &["USER_DATA", "UNLIMITED"]));
    operator.ok("userDataStream.subscribe", &json!({}));
    let mut web_ui = Socket::open(&venue.server.ws, "/ws-api/v3?webUi=true");
    venue.rule(json!({ "on": "user", "do": "silence" }));
    let mut new = venue.subscribed();
    trade(&mut venue, 1);
    for socket in [&mut new, &mut operator] {
        socket.find(|it| it["event"]["x"] == "TRADE");
    }
    old.send(r#"{"id":7,"method":"ping"}"#);
    assert_eq!(old.next()["id"], 7, "an event came first");

    let rule = venue.rule(json!({ "on": "connect", "do": "cut", "how": "close", "code": 1008 }));
    assert_eq!((&rule["hit"], &rule["ended"]), (&json!(2), &json!(true)));
    assert_eq!((old.until_closed().1, new.until_closed().1), (1008, 1008));
    for socket in [&mut operator, &mut web_ui, &mut venue.subscribed()] {
        socket.ok("ping", &json!({}));
    }
}

#[test]
fn a_shutdown_rule_tells_open_sockets_to_move_and_closes_them_without_a_cancel() {
    let mut venue = Venue::start();
    let mut old = Socket::open(&venue.server.ws, "/ws-api/v3?cancelOnDisconnect=true");
    let key = venue.server.key("demo-a", &["TRADE", "USER_DATA"]);
    old.ok("session.logon", &key.signed(json!({ "recvWindow": 60_000 }), sdk::unix_us() / 1_000));
    venue.truth.limit(SYMBOL, "BUY", "1", "70").ok();
    let mut stream = Socket::open(&venue.server.ws, "/stream?streams=ltcusdt@trade");
    stream.send(r#"{"id":1,"method":"LIST_SUBSCRIPTIONS"}"#);
    stream.next();

    let rule = venue.rule(json!({ "on": "connect", "do": "shutdown", "hold": "1s" }));
    assert_eq!(rule["hit"], 2);
    assert_eq!(old.next()["event"]["e"], "serverShutdown");
    assert_eq!(stream.next()["stream"], "!serverShutdown");
    let mut new = venue.subscribed();
    assert_eq!((old.until_closed().1, stream.until_closed().1), (1001, 1001));
    venue.other.limit(SYMBOL, "SELL", "1", "70").ok();
    new.find(|message| message["event"]["x"] == "TRADE");
}
