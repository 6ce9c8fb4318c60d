//! Tests of `/readyz`: the problems that it lists, and which of them make the node not ready.

use harness::cluster::{begin, is_ready, peer_addresses, setting};
use rustix::process::{Pid, Resource, Rlimit, getrlimit, prlimit};
use serde_json::{Value, json};
use test_support::until;

use super::child::{Server, Setting, closed_address};
use super::http::Http;

fn readiness(server: &Server) -> (u16, Value) {
    let reply = Http::new(&server.http).get("/readyz");
    (reply.status, reply.json())
}

#[test]
fn a_feed_that_is_down_is_reported_and_the_node_stays_ready() {
    let folder = tempfile::tempdir().unwrap();
    let closed = closed_address();
    let setting = Setting::quiet(folder.path(), "")
        .set("feed.sources", "binance:BTCUSDT")
        .set("feed.ws_urls", &format!("binance=ws://{closed}"))
        .set("feed.rest_urls", &format!("binance=http://{closed}"));
    let server = setting.start();
    until("the feed is told", || !readiness(&server).1["problems"].is_null());
    let (status, body) = readiness(&server);
    assert_eq!((status, &body["state"]), (200, &json!("ready")), "{body}");
    let problem = body["problems"][0].as_str().unwrap();
    assert!(problem.starts_with("feed: binance spot BTCUSDT is "), "{body}");
}

#[test]
fn a_node_without_a_majority_says_so() {
    let folder = tempfile::tempdir().unwrap();
    let addresses = peer_addresses();
    let settings: Vec<Setting> =
        (1..=3).map(|node| setting(folder.path(), node, &addresses)).collect();
    begin(&settings);
    let mut servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(is_ready));
    servers.drain(1..).for_each(|mut server| server.process.kill());
    let (mut status, mut body) = (0, Value::Null);
    until("nobody leads", || {
        (status, body) = readiness(&servers[0]);
        body["state"].as_str().unwrap().starts_with("no majority: ")
    });
    assert_eq!(status, 503, "{body}");
    assert_eq!(body["problems"][0], body["state"]);
}

#[test]
fn without_file_descriptors_it_trades_on_and_names_the_cause() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("log.segment_bytes", "65536").start();
    let (mut trader, mut probe) = (server.trader("demo-a"), Http::new(&server.http));
    trader.limit("LTCUSDT", "BUY", "1", "90").ok();
    probe.get("/readyz").ok();
    let pid = server.process.id();
    let open = std::fs::read_dir(format!("/proc/{pid}/fd")).unwrap().count() as u64;
    let limit = Rlimit { current: Some(open + 5), ..getrlimit(Resource::Nofile) };
    prlimit(Pid::from_raw(pid as i32), Resource::Nofile, limit).unwrap();
    let address = server.http.trim_start_matches("http://");
    let _crowd: Vec<_> = (0..40).map(|_| std::net::TcpStream::connect(address).unwrap()).collect();
    until("it is told", || {
        probe.get("/readyz").json()["problems"].to_string().contains("file descriptors")
    });
    // Enough for several segments of both logs.
    for _ in 0..400 {
        let order = trader.limit("LTCUSDT", "BUY", "1", "90").ok()["orderId"].to_string();
        trader.call("DELETE", "/api/v3/order", &[("symbol", "LTCUSDT"), ("orderId", &order)]).ok();
    }
    assert!(!server.process.output().contains("disk"), "{}", server.process.output());
}

#[test]
fn wrong_tokens_are_logged_and_a_short_one_gives_a_warning() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").set("admin.token", "short").start();
    assert_eq!(server.admin("GET", "state", &Value::Null).status, 401);
    let output = server.process.output();
    assert!(
        output.contains("admin.token has fewer than")
            && output.contains("wrong admin token came from 127.0.0.1"),
        "{output}"
    );
    assert!(!output.contains(&server.token), "{output}");
}
