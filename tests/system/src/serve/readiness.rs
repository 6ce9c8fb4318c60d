//! `/readyz`: what is wrong, in words; whether it is grave enough to turn clients away.

use serde_json::{Value, json};

use super::child::{Server, Setting};
use super::cluster::{begin, is_ready, places, setting, until};
use super::http::Http;

fn readiness(server: &Server) -> (u16, Value) {
    let reply = Http::new(&server.http).get("/readyz");
    (reply.status, reply.json())
}

#[test]
fn a_feed_that_is_down_is_told_and_turns_nobody_away() {
    let folder = tempfile::tempdir().unwrap();
    // Nobody listens on a port that was free a moment ago.
    let free = std::net::TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap();
    let setting = Setting::quiet(folder.path(), "")
        .set("feed.sources", "binance:BTCUSDT")
        .set("feed.ws_urls", &format!("binance=ws://{free}"))
        .set("feed.rest_urls", &format!("binance=http://{free}"));
    let server = setting.start();
    until("the feed is told", || !readiness(&server).1["problems"].is_null());
    let (status, told) = readiness(&server);
    assert_eq!((status, &told["state"]), (200, &json!("ready")), "{told}");
    let problem = told["problems"][0].as_str().unwrap();
    assert!(problem.starts_with("feed: binance spot BTCUSDT is "), "{told}");
}

#[test]
fn a_node_without_a_majority_says_so() {
    let folder = tempfile::tempdir().unwrap();
    let places = places(60);
    let settings: Vec<Setting> =
        (1..=3).map(|node| setting(folder.path(), node, &places)).collect();
    begin(&settings);
    let mut servers: Vec<Server> = settings.iter().map(Setting::start).collect();
    until("three votes", || servers.iter().all(is_ready));
    servers.drain(1..).for_each(|mut server| server.process.kill());
    until("nobody leads", || readiness(&servers[0]).0 == 503);
    let (_, told) = readiness(&servers[0]);
    assert!(told["state"].as_str().unwrap().starts_with("no majority: "), "{told}");
    assert_eq!(told["problems"][0], told["state"]);
}
