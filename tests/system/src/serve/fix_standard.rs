//! Tests of standard FIX on a running server: resent requests, rejected Logons, and the limits of a key.

use sdk::Credentials;
use serde_json::Value;
use tempfile::TempDir;
use test_support::until;

use super::api::{Trader, now_ms, rows};
use super::child::{Server, Setting};
use super::fix_client::{Client, now, value};

const RESTING: &str = "55=LTCUSDT|54=1|38=1|40=2|44=90|59=1";
const MARKET: &str = "55=LTCUSDT|54=1|38=1|40=1";

pub(super) fn demo() -> (TempDir, Setting) {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]).set("demo.extras", "fix");
    (folder, setting)
}

pub(super) fn session(server: &Server, port: &str, key: &Credentials) -> Client {
    let mut client = Client::standard(server, port, "BOT");
    client.send_logon(key, "141=Y");
    client.expect("35=A");
    client
}

#[test]
fn a_resent_order_executes_once_in_flight_after_a_replace_and_in_a_later_session() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let key = server.demo_key("A");
    server.trader("demo-b").limit("LTCUSDT", "SELL", "9", "100").ok();
    let mut client = session(&server, "FIX_OE", &key);
    let twice =
        ["", "97=Y|"].map(|flag| client.message("D", &format!("{flag}11=a|{MARKET}"), now()));
    client.write(&twice.concat());
    for expected in ["150=0", "150=F", "150=I|39=2"] {
        client.expect(expected);
    }
    client.send("D", &format!("11=b|{RESTING}"));
    client.expect("150=0");
    client.send("G", &format!("11=c|41=b|{}", RESTING.replace("90", "91")));
    client.expect("150=5");
    server.stop();

    let server = setting.start();
    let mut client = session(&server, "FIX_OE", &key);
    for (order, status) in
        [(format!("11=a|{MARKET}"), "150=I|39=2"), (format!("11=b|{RESTING}"), "150=I|39=0|44=91")]
    {
        client.send("D", &format!("97=Y|{order}"));
        client.expect(status);
    }
    // The exchange does not know this session, so it requests all its messages.
    let mut forgotten = Client::standard(&server, "FIX_OE", "OTHER");
    forgotten.sent = 2;
    forgotten.send_logon(&key, "");
    let time = value(&forgotten.expect("35=A"), 52).to_owned();
    forgotten.expect("35=2|7=1");
    forgotten.sent = 0;
    forgotten.send("4", "43=Y|123=Y|36=2");
    forgotten.send("D", &format!("43=Y|122={}|11=a|{MARKET}", &time[..17]));
    forgotten.expect("150=I|39=2");
    let orders = Trader::new(&server, &key).get("/api/v3/allOrders", &[("symbol", "LTCUSDT")]);
    assert_eq!(rows(&orders).len(), 2, "{orders}");
}

#[test]
fn a_rejected_request_shows_the_live_order_and_leaves_it_alone() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let mut client = session(&server, "FIX_OE", &server.demo_key("A"));
    let [first, _] = ["a", "b"].map(|id| {
        client.send("D", &format!("11={id}|{RESTING}"));
        value(&client.expect("150=0"), 37).to_owned()
    });
    client.send("D", &format!("11=a|{RESTING}"));
    client.expect(&format!("150=8|39=0|37={first}"));
    client.send("F", &format!("11=c|41=b|37={first}|55=LTCUSDT|54=1"));
    assert!(client.expect("35=9|39=0").contains("-2039"));
}

#[test]
fn a_status_request_finds_an_old_filled_order_and_tells_an_archived_one_from_an_unknown_one() {
    let (_folder, setting) = demo();
    let server = setting.set("history.closed_orders", "1").start();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "9", "100").ok();
    let mut client = session(&server, "FIX_OE", &server.demo_key("A"));
    client.send("D", &format!("11=entry|{MARKET}"));
    client.expect("150=0");
    client.expect("150=F");
    let [archived, _] = ["a", "b"].map(|name| {
        client.send("D", &format!("11={name}|{RESTING}"));
        client.expect("150=0");
        client.send("F", &format!("11=cancel-{name}|41={name}|55=LTCUSDT|54=1"));
        value(&client.expect("150=4"), 37).to_owned()
    });
    client.send("H", "11=entry|55=LTCUSDT|54=1");
    client.expect("150=I|39=2");
    for (id, text) in [(archived.as_str(), "-2026 "), ("999999", "Unknown order.")] {
        client.send("H", &format!("11=any|37={id}|55=LTCUSDT|54=1"));
        assert!(value(&client.expect("150=I|39=8"), 58).starts_with(text));
    }
}

#[test]
fn a_rejected_logon_is_logged_and_leaves_the_live_session_alone() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let key = server.demo_key("A");
    let mut live = session(&server, "FIX_OE", &key);
    live.send("D", &format!("11=a|{RESTING}"));
    live.expect("150=0");
    for (key, reason) in
        [(&Credentials::new(&key.key, "outdated-secret"), "has failed"), (&key, "too low")]
    {
        let mut second = Client::standard(&server, "FIX_OE", "BOT");
        second.send_logon(key, "8013=Y");
        second.expect("35=5");
        second.expect_end();
        until("a log line", || {
            server.process.output().lines().any(|it| it.contains("BOT") && it.contains(reason))
        });
    }
    assert!(!server.process.output().contains("outdated-secret"));
    live.send("H", "11=a|55=LTCUSDT|54=1");
    live.expect("150=I|39=0");

    (live.sent, live.received) = (0, 0);
    live.send_logon(&key, "141=Y");
    live.expect("35=A|141=Y");
    live.send("5", "");
    live.expect("35=5");
    until("a log line", || server.process.output().contains("the client has logged out"));
}

#[test]
fn a_message_that_is_too_long_is_not_requested_again() {
    let (_folder, setting) = demo();
    let server = setting.set("server.request_bytes_max", "1024").start();
    let key = server.demo_key("A");
    let mut client = session(&server, "FIX_OE", &key);
    client.send("1", &format!("112={}", "x".repeat(1_100)));
    client.expect("35=3|45=2");
    client.expect("35=5");
    let mut next = Client::standard(&server, "FIX_OE", "BOT");
    (next.sent, next.received) = (client.sent, client.received);
    next.send_logon(&key, "");
    next.expect("35=A");
    next.send("1", "112=a");
    next.expect("35=0|112=a");
}

#[test]
fn permissions_and_the_deletion_of_a_key_hold() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let key = server.key("demo-a", &["TRADE"]);
    let mut client = session(&server, "FIX_OE", &key);
    client.send("AF", "584=all|585=7");
    assert!(client.expect("35=j").contains("-2015"));
    let market_data = session(&server, "FIX_MD", &key);
    server.admin("DELETE", &format!("keys/{}", key.key), &Value::Null).ok();
    for mut client in [client, market_data] {
        client.expect("35=5");
    }
}

#[test]
fn after_the_reset_time_a_session_starts_at_one_without_old_reports() {
    let (_folder, setting) = demo();
    let server = setting.start();
    let key = server.demo_key("A");
    let mut client = session(&server, "FIX_OE", &key);
    client.send("D", &format!("11=a|{RESTING}"));
    client.expect("150=0");
    server.stop();
    let end_s = now_ms() / 1_000 + 1;
    let end = format!("{:02}:{:02}:{:02}", end_s / 3_600 % 24, end_s / 60 % 60, end_s % 60);
    until("the next day", || now_ms() > end_s * 1_000);
    let server = setting.set("fix.reset_time", &end).start();
    let mut client = Client::standard(&server, "FIX_OE", "BOT");
    // QuickFIX has used number 1 for a Logon that it never sent.
    client.sent = 1;
    client.send_logon(&key, "");
    client.expect("35=A|34=1");
    client.expect("35=2|7=1");
    client.sent = 0;
    client.send("4", "43=Y|123=Y|36=3");
    client.sent = 2;
    client.send("H", "11=a|55=LTCUSDT|54=1");
    client.expect("34=3|150=I|39=0");
}
