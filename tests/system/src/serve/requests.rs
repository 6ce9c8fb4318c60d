//! Tests of REST requests that are malformed, oversized, unsigned, stale or unknown. Each must get Binance's
//! error code with the right HTTP status, and change nothing.

use std::io::{Read, Write};

use serde_json::{Value, json};

use super::api::{Trader, now_ms};
use super::child::{Server, Setting};
use super::http::{Http, Reply};
use super::raw::{connect, read_head};
use super::socket::Socket;

const ORDER: &str = "/api/v3/order";
/// A good order, as parameters.
const GOOD: &str = "symbol=LTCUSDT&side=BUY&type=LIMIT&timeInForce=GTC&quantity=1&price=90";

/// The way in which a request is signed.
#[derive(Debug, Clone, Copy)]
enum Signature {
    Valid,
    /// With a timestamp that many milliseconds from now.
    At(i64),
    /// With a signature of something else.
    Invalid,
    Missing,
}

struct Fixture {
    server: Server,
    trader: Trader,
}

impl Fixture {
    /// Sends the parameters unchanged, followed by timestamp and signature.
    fn send(&mut self, verb: &str, path: &str, query: &str, signed: Signature) -> Reply {
        let ahead = if let Signature::At(ahead) = signed { ahead } else { 0 };
        let timestamp = now_ms().saturating_add_signed(ahead);
        let separator = if query.is_empty() { "" } else { "&" };
        let payload = format!("{query}{separator}timestamp={timestamp}");
        let signature = match signed {
            Signature::Valid | Signature::At(_) => self.trader.sign(&payload),
            Signature::Invalid => self.trader.sign("something else"),
            Signature::Missing => String::new(),
        };
        let target = match signed {
            Signature::Missing => format!("{path}?{query}"),
            _ => format!("{path}?{payload}&signature={signature}"),
        };
        let key = self.trader.key.clone();
        self.trader.http.request(verb, &target, &[("X-MBX-APIKEY", &key)], "")
    }

    #[track_caller]
    fn check(&mut self, request: (&str, &str, &str), signed: Signature, expected: (u16, i64)) {
        let (verb, path, query) = request;
        let reply = self.send(verb, path, query, signed);
        assert_eq!(reply.rejection(), expected, "{verb} {path}?{query}: {}", reply.text);
    }

    /// A new order with one of the good one's parameters changed.
    #[track_caller]
    fn check_order(&mut self, part: &str, instead: &str, expected: (u16, i64)) {
        assert!(GOOD.contains(part), "{part}");
        let query = GOOD.replace(part, instead);
        self.check(("POST", ORDER, &query), Signature::Valid, expected);
    }
}

#[test]
fn a_response_about_many_symbols_is_complete_and_the_next_one_follows_it() {
    let folder = tempfile::tempdir().unwrap();
    let symbol = |number| {
        let (name, quote) = (format!("S{number}"), "USDT");
        format!("[[instrument]]\nsymbol = '{name}{quote}'\nbase = '{name}'\nquote = '{quote}'\n")
    };
    let more: String = (0..400).map(symbol).collect();
    let server = Setting::quiet(folder.path(), &more).start();
    let count = |list: &Value| list.as_array().unwrap().len();
    let mut http = Http::new(&server.http);
    assert_eq!(count(&http.get("/api/v3/exchangeInfo").ok()["symbols"]), 404);
    assert_eq!(count(&http.get("/api/v3/ticker/24hr").ok()), 404);
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    let methods = ["exchangeInfo", "ticker.24hr", "ping"];
    for method in methods {
        socket.send(json!({ "id": method, "method": method }).to_string());
    }
    let responses = methods.map(|method| {
        let response = socket.next();
        assert_eq!((&response["id"], &response["status"]), (&json!(method), &json!(200)));
        response["result"].clone()
    });
    assert_eq!((count(&responses[0]["symbols"]), count(&responses[1])), (404, 404));
    server.stop();
}

#[test]
fn a_bad_request_gets_the_venues_code_and_changes_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let trader = server.trader("demo-a");
    let mut fixture = Fixture { server, trader };
    let before = state(&fixture.server);
    unknown_paths_and_verbs(&mut fixture);
    names_and_values(&mut fixture);
    keys_and_signatures(&mut fixture);
    orders_that_are_rejected(&mut fixture);
    too_large(&mut fixture);
    not_http(&fixture.server);
    assert_eq!(fixture.trader.get("/api/v3/openOrders", &[]), json!([]));
    assert_eq!(fixture.trader.get("/api/v3/allOrders", &[("symbol", "LTCUSDT")]), json!([]));
    assert_eq!(state(&fixture.server), before, "something was changed");
    encodings_that_are_good(&mut fixture);
    fixture.server.stop();
}

/// The balances of all accounts, and the ids that the books have assigned.
fn state(server: &Server) -> (Value, Value) {
    let accounts = server.admin("GET", "accounts", &Value::Null).ok();
    (accounts, Http::new(&server.http).get("/api/v3/depth?symbol=LTCUSDT").ok())
}

fn unknown_paths_and_verbs(fixture: &mut Fixture) {
    for path in [
        "/",
        "/api",
        "/api/v3",
        "/api/v3/nothing",
        "/api/v3/order/",
        "/sapi/v1/nothing",
        "/%2e%2e/x",
    ] {
        fixture.check(("GET", path, ""), Signature::Valid, (404, -1000));
    }
    for (verb, path) in [
        ("POST", "/api/v3/time"),
        ("PATCH", ORDER),
        ("PUT", "/api/v3/depth"),
        ("DELETE", "/api/v3/account"),
    ] {
        fixture.check((verb, path, ""), Signature::Valid, (405, -1020));
    }
    let mut http = Http::new(&fixture.server.http);
    let sbe = [("Accept", "application/sbe"), ("X-MBX-SBE", "3:1")];
    assert_eq!(http.request("GET", "/api/v3/time", &sbe, "").sbe()["code"], -1153);
    let both = [("Accept", "application/sbe, application/json")];
    http.request("GET", "/api/v3/time", &both, "").ok();
    let unit = [("X-MBX-TIME-UNIT", "FORTNIGHT")];
    assert_eq!(http.request("GET", "/api/v3/time", &unit, "").rejection(), (400, -1194));
    let unit = [("X-MBX-TIME-UNIT", "microsecond")];
    let time = http.request("GET", "/api/v3/time", &unit, "").ok();
    assert!(time["serverTime"].as_u64().unwrap() > 1_000_000_000_000_000, "{time}");
    assert_eq!(http.get("/ws-api/v3").status, 426);
    let preflight = http.request("OPTIONS", ORDER, &[], "");
    assert_eq!(
        (preflight.status, preflight.header("access-control-allow-origin")),
        (204, Some("*"))
    );
}

fn names_and_values(fixture: &mut Fixture) {
    let mut check = |path: &str, query: &str, expected| {
        fixture.check(("GET", path, query), Signature::Missing, expected);
    };
    check("/api/v3/depth", "", (400, -1102));
    check("/api/v3/depth", "symbol=", (400, -1102));
    check("/api/v3/depth", "symbol=NOTHING", (400, -1121));
    check("/api/v3/depth", "symbol=ltcusdt", (400, -1100));
    check("/api/v3/depth", "symbol=LTC%20USDT", (400, -1100));
    check("/api/v3/depth", "symbol=LTCUSDT&limit=abc", (400, -1100));
    check("/api/v3/depth", "symbol=LTCUSDT&limit=-1", (400, -1100));
    check("/api/v3/depth", "symbol=LTCUSDT&limit=99999999999999999999", (400, -1018));
    check("/api/v3/depth", "symbol=LTCUSDT&x=1", (400, -1104));
    check("/api/v3/depth", "symbol=LTCUSDT&symbol=BTCUSDT", (400, -1101));
    check("/api/v3/depth", "symbol=%", (400, -1100));
    check("/api/v3/depth", "symbol=%FF%FE", (400, -1100));
    check("/api/v3/ping", "x=1", (400, -1101));
    check("/api/v3/depth", "symbol=LTCUSDT&limit=5&x=1&y=1", (400, -1101));
    check("/api/v3/ticker/price", "symbols=%5B%22BTCUSDT%22,%20%22LTCUSDT%22%5D", (400, -1100));
    check("/api/v3/klines", "symbol=LTCUSDT&interval=7m", (400, -1120));
    check("/api/v3/ticker/24hr", "symbol=LTCUSDT&symbols=%5B%22BTCUSDT%22%5D", (400, -1128));
    check("/api/v3/ticker/24hr", "symbols=LTCUSDT", (400, -1100));
    let many: Vec<String> = (0..70).map(|it| format!("p{it}=1")).collect();
    check("/api/v3/depth", &many.join("&"), (400, -1101));
}

fn keys_and_signatures(fixture: &mut Fixture) {
    let account = ("GET", "/api/v3/account", "");
    fixture.check(account, Signature::Invalid, (400, -1022));
    fixture.check(account, Signature::Missing, (400, -1102));
    fixture.check(account, Signature::At(-6_000), (400, -1021));
    fixture.check(account, Signature::At(5_000), (400, -1021));
    fixture.check(("GET", "/api/v3/account", "recvWindow=60001"), Signature::Valid, (400, -1102));
    fixture.check(("GET", "/api/v3/account", "recvWindow=abc"), Signature::Valid, (400, -1100));
    fixture.check(("POST", ORDER, GOOD), Signature::Invalid, (400, -1022));
    fixture.check(("POST", ORDER, GOOD), Signature::At(-60_000), (400, -1021));
    fixture.check(
        ("DELETE", ORDER, "symbol=LTCUSDT&orderId=1"),
        Signature::At(-60_000),
        (400, -1021),
    );
    let good = std::mem::replace(&mut fixture.trader.key, "x".repeat(64));
    fixture.check(account, Signature::Valid, (401, -2015));
    for wrong in ["", "two words", &"x".repeat(65)] {
        wrong.clone_into(&mut fixture.trader.key);
        fixture.check(account, Signature::Valid, (401, -2014));
    }
    fixture.trader.key = good;
    let target = format!("/api/v3/account?{}", fixture.trader.signed(&[], now_ms()));
    let no_header = fixture.trader.http.get(&target);
    assert_eq!(no_header.rejection(), (401, -2014));
    for (permission, path, verb, query) in
        [("USER_DATA", ORDER, "POST", GOOD), ("TRADE", "/api/v3/account", "GET", "")]
    {
        let key = fixture.server.key("demo-b", &[permission]);
        let half = Trader::new(&fixture.server, &key);
        let original = std::mem::replace(&mut fixture.trader, half);
        fixture.check((verb, path, query), Signature::Valid, (401, -2015));
        fixture.trader = original;
    }
}

fn orders_that_are_rejected(fixture: &mut Fixture) {
    for name in ["symbol=LTCUSDT&", "side=BUY&", "type=LIMIT&"] {
        fixture.check_order(name, "", (400, -1102));
    }
    for (name, code) in [("timeInForce=GTC&", -1102), ("quantity=1&", -1102), ("&price=90", -1102)]
    {
        fixture.check_order(name, "", (400, code));
    }
    fixture.check_order("LTCUSDT", "LTCUSDC", (400, -1121));
    fixture.check_order("BUY", "HOLD", (400, -1117));
    fixture.check_order("LIMIT", "MAYBE", (400, -1116));
    fixture.check_order("GTC", "ABC", (400, -1115));
    fixture.check_order("price=90", "price=1e2", (400, -1100));
    fixture.check_order("price=90", "price=-90", (400, -1100));
    fixture.check_order("price=90", "price=90.000000001", (400, -1111));
    fixture.check_order("price=90", "price=99999999999999", (400, -1018));
    fixture.check_order("price=90", "price=0", (400, -1013));
    fixture.check_order("price=90", "price=90.005", (400, -1013));
    fixture.check_order("price=90", "price=1", (400, -1013));
    fixture.check_order("quantity=1", "quantity=0", (400, -1013));
    fixture.check_order("quantity=1", "quantity=0.0005", (400, -1013));
    fixture.check_order("quantity=1", "quantity=0.01", (400, -1013));
    fixture.check_order("quantity=1", "quantity=800000", (400, -1013));
    let poor = GOOD.replace("BUY", "SELL").replace("quantity=1", "quantity=30000");
    fixture.check(("POST", ORDER, &poor), Signature::Valid, (400, -2010));
    fixture.check_order("price=90", "price=90&icebergQty=1.5", (400, -1013));
    fixture.check_order("price=90", "price=90&newClientOrderId=%C3%A9", (400, -1100));
    let long = format!("price=90&newClientOrderId={}", "x".repeat(37));
    fixture.check_order("price=90", &long, (400, -1100));
    fixture.check_order("price=90", "price=90&unknown=1", (400, -1104));
    fixture.check_order("price=90", "price=90&price=90", (400, -1101));
    let one = "symbol=LTCUSDT&orderId=123456";
    fixture.check(("GET", ORDER, one), Signature::Valid, (400, -2013));
    fixture.check(("DELETE", ORDER, one), Signature::Valid, (400, -2011));
    fixture.check(("DELETE", ORDER, "symbol=LTCUSDT"), Signature::Valid, (400, -1102));
    fixture.check(
        ("DELETE", "/api/v3/openOrders", "symbol=LTCUSDT"),
        Signature::Valid,
        (400, -2011),
    );
}

fn too_large(fixture: &mut Fixture) {
    let large = "x".repeat(100_000);
    let key = fixture.trader.key.clone();
    let header = [("X-MBX-APIKEY", &*key)];
    let reply = fixture.trader.http.request("POST", ORDER, &header, &large);
    assert_eq!((reply.status, reply.rejection().0), (413, 413));
    // Any layer of the server may be the one that rejects it.
    let host = fixture.server.http.trim_start_matches("http://");
    let request = format!("GET {ORDER}?x={} HTTP/1.1\r\nHost: {host}\r\n\r\n", &large[..70_000]);
    let mut stream = connect(host).unwrap();
    // The server may respond before all of it is written.
    let _ = stream.get_mut().write_all(request.as_bytes());
    let reply = read_head(&mut stream).unwrap();
    assert!(matches!(reply.status, 400 | 414 | 431), "{}", reply.status);
    for (length, status) in [(32_000, 200), (33_000, 431)] {
        let header = [("X-Padding", &large[..length])];
        let reply = Http::new(&fixture.server.http).request("GET", "/api/v3/ping", &header, "");
        assert_eq!(reply.status, status, "{length} bytes of headers");
    }
    // The next request works normally.
    fixture.trader.get("/api/v3/account", &[]);
}

/// Bytes that are not HTTP get a response or a closed connection, and affect nobody else.
fn not_http(server: &Server) {
    let host = server.http.trim_start_matches("http://");
    for bytes in [
        &b"\x16\x03\x01\x02\x00"[..],
        b"GET\r\n\r\n",
        b"GET / HTTP/1.1\r\n\xFF\xFE: 1\r\n\r\n",
        b"\0\0\0\0\r\n\r\n",
    ] {
        let mut stream = connect(host).unwrap();
        // The server may have hung up before all of it was written.
        let _ = stream.get_mut().write_all(bytes);
        let _ = stream.get_mut().shutdown(std::net::Shutdown::Write);
        let mut response = Vec::new();
        let _ = stream.read_to_end(&mut response);
        assert!(!response.starts_with(b"HTTP/1.1 200"), "{}", String::from_utf8_lossy(&response));
    }
    Http::new(&server.http).get("/api/v3/ping").ok();
}

/// Parameters in the query, in the body, and in both.
fn encodings_that_are_good(fixture: &mut Fixture) {
    let key = fixture.trader.key.clone();
    let headers = [("X-MBX-APIKEY", &*key), ("Content-Type", "application/x-www-form-urlencoded")];
    let query = GOOD.split_at(GOOD.find("&quantity").unwrap());
    let (first, second) = (query.0, query.1.trim_start_matches('&'));
    for (before, behind) in [(GOOD, ""), ("", GOOD), (first, second)] {
        let tail = format!("timestamp={}&recvWindow=50000.5", now_ms());
        let behind = [behind, &tail].into_iter().filter(|it| !it.is_empty());
        let behind = behind.collect::<Vec<_>>().join("&");
        let signature = fixture.trader.sign(&format!("{before}{behind}"));
        let body = format!("{behind}&signature={signature}");
        let target = format!("{ORDER}?{before}");
        let placed = fixture.trader.http.request("POST", &target, &headers, &body).ok();
        assert_eq!(placed["status"], "NEW");
    }
    let canceled =
        fixture.trader.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCUSDT")]).ok();
    assert_eq!(canceled.as_array().map(Vec::len), Some(3));
}
