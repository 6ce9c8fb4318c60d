//! Tests of a node that is not current, while the other two trade on.

use std::time::Instant;

use drill::Rule;
use harness::cluster::{is_ready, leader, three, three_with_proxies};
use outcry::copies;
use serde_json::Value;
use test_support::until;

use super::child::{Server, command, output};
use super::events::Events;
use super::http::Http;
use super::socket::Socket;

const TRADES: &str = "/ws/ltcusdt@trade";
const PRICE_QUERIES: [&str; 6] = [
    "/api/v3/ticker/price?symbol=LTCUSDT",
    "/api/v3/depth?symbol=LTCUSDT",
    "/api/v3/klines?symbol=LTCUSDT&interval=1s",
    "/fapi/v1/premiumIndex?symbol=LTCUSDT",
    "/fapi/v1/openInterest?symbol=LTCUSDT",
    "/fapi/v1/indexPriceKlines?pair=LTCUSDT&interval=1m",
];

fn staleness(server: &Server) -> Value {
    Http::new(&server.http).get("/readyz").json()["staleness"].clone()
}

fn trade(server: &Server) {
    server.trader("demo-a").limit("LTCUSDT", "BUY", "1", "100").ok();
    server.trader("demo-b").limit("LTCUSDT", "SELL", "1", "100").ok();
}

fn assert_presents_nothing(server: &Server) {
    assert!(!is_ready(server));
    for query in PRICE_QUERIES {
        assert_eq!(Http::new(&server.http).get(query).rejection(), (503, -1008), "{query}");
    }
    Http::new(&server.http).get("/api/v3/exchangeInfo").ok();
    assert!(Socket::try_open(&server.ws, TRADES).is_err_and(|error| error.starts_with("503")));
    let events = Http::new(&server.http).get("/stream/sse?streams=ltcusdt@trade");
    assert_eq!(events.rejection(), (503, -1008));
}

#[test]
fn a_node_that_is_cut_off_presents_no_market_as_current_until_it_is_back() {
    let folder = tempfile::tempdir().unwrap();
    let (settings, servers, links) = three_with_proxies(folder.path(), |setting| setting);
    let leader = leader(&servers[0]);
    let follower = (leader + 1) % 3;
    let server = &servers[follower];
    trade(&servers[leader]);
    let mut trades = Socket::open(&server.ws, TRADES);
    let mut events = Events::open(&server.http, "ltcusdt@trade", None);
    let mut page = Socket::open(&server.ws, "/stream?streams=!state/ltcusdt@trade");

    links.set(follower + 1, Rule::Held, Rule::Held);
    assert_eq!(trades.until_closed().1, 1013);
    assert_eq!(events.until_end().pop().unwrap().event, "serverShutdown");
    assert_eq!(staleness(server), "cutOff");
    assert_presents_nothing(server);
    page.find(|message| message["data"]["staleness"] == "cutOff");
    let data = settings[follower].data();
    let copy = folder.path().join("copy");
    let backup = command(&["backup"]).args([&data, &copy]).output().unwrap();
    let warning = String::from_utf8_lossy(&backup.stderr);
    assert!(backup.status.success() && warning.contains("is not current"), "{warning}");

    links.heal();
    until("it is ready", || is_ready(server));
    PRICE_QUERIES.iter().for_each(|query| drop(Http::new(&server.http).get(query).ok()));
    trade(&servers[leader]);
    page.find(|message| message["data"]["e"] == "trade");
    let printed = output(|out| copies::backup(&data, &folder.path().join("later"), out)).unwrap();
    assert!(printed.contains("its last command is from 20"), "{printed}");
}

#[test]
fn a_node_that_hears_its_leader_seconds_late_is_behind() {
    let folder = tempfile::tempdir().unwrap();
    let (_, servers, links) = three_with_proxies(folder.path(), |setting| {
        setting.set("cluster.election_timeout_ms", "500")
    });
    let follower = (leader(&servers[0]) + 1) % 3;
    let server = &servers[follower];
    // A sudden delay would be silence, which closes the link.
    let mut began = Instant::now();
    let mut trades = None;
    until("its stream ends because it is behind", || {
        let staleness = staleness(server);
        if staleness == "cutOff" {
            began = Instant::now();
        }
        links.set(follower + 1, Rule::Passes, Rule::Delayed(began.elapsed() / 2));
        if staleness.is_null() && trades.is_none() {
            trades = Socket::try_open(&server.ws, TRADES).ok();
        }
        let closed = trades.take_if(|_| !staleness.is_null()).map(|mut open| open.until_closed());
        closed.is_some_and(|(_, _, reason)| reason.contains("too far behind its cluster"))
    });
    // At the limit itself, each message of the leader makes the node current for a moment.
    let beyond_limit = began.elapsed() * 5 / 4;
    until("it is well behind", || {
        links.set(follower + 1, Rule::Passes, Rule::Delayed(began.elapsed() / 2));
        began.elapsed() > beyond_limit && !staleness(server).is_null()
    });
    assert_presents_nothing(server);
}

#[test]
fn an_ordinary_election_ends_no_stream() {
    let folder = tempfile::tempdir().unwrap();
    let (_, mut servers) = three(folder.path(), |setting| setting);
    let mut killed = servers.remove(leader(&servers[0]));
    let mut trades = Socket::open(&servers[0].ws, TRADES);
    let mut page = Socket::open(&servers[0].ws, "/stream?streams=!state");
    killed.process.kill();
    // The status comes at least once a second, and streams would end within three.
    let began = page.next()["data"]["E"].as_u64().unwrap();
    page.find(|message| message["data"]["E"].as_u64() > Some(began + 3_000));
    trade(&servers[1]);
    assert_eq!(trades.next()["e"], "trade");
    assert!(servers[0].process.output().contains("(leader) is gone: its link ended"));
}
