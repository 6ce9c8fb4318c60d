//! Tests of rate limits. Usage is reported, excess requests are rejected, and a client that does not back off
//! is banned until the operator lifts the ban.

use sdk::{Message, tungstenite};
use serde_json::{Value, json};

use super::api::{DAY_MS, Trader, avoid_end_of_window, rows};
use super::child::Setting;
use super::http::Http;
use super::socket::Socket;

const LIMITS: &str = r#"
[[rate_limit]]
kind = "REQUEST_WEIGHT"
interval = "DAY"
count = 1
limit = 200

[[rate_limit]]
kind = "REQUEST_WEIGHT"
interval = "MINUTE"
count = 1
limit = 100000

[[rate_limit]]
kind = "ORDERS"
interval = "SECOND"
count = 10
enabled = false

[[rate_limit]]
kind = "ORDERS"
interval = "DAY"
count = 1
limit = 3
"#;

#[test]
fn too_much_is_rejected_then_banned_and_the_operator_lifts_it() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), LIMITS).start();
    let mut a = Trader::new(&server, &server.key("demo-a", &["TRADE", "USER_DATA"]));
    let mut other = Trader::new(&server, &server.key("demo-b", &["TRADE", "USER_DATA"]));
    let mut free = server.trader("demo-b");
    limits_are_shown(&server.http);

    let account = |trader: &mut Trader| trader.call("GET", "/api/v3/account", &[]);
    for count in 1..=10 {
        let reply = account(&mut a);
        reply.ok();
        let weight = (count * 20).to_string();
        assert_eq!(reply.header("x-mbx-used-weight-1d"), Some(&*weight));
        assert!(reply.header("x-mbx-used-weight-1m").is_some());
    }
    for _ in 0..10 {
        let rejected = account(&mut a);
        assert_eq!(rejected.rejection(), (429, -1003), "{}", rejected.text);
        let seconds: u64 = rejected.header("retry-after").unwrap().parse().unwrap();
        assert!((1..=86_400).contains(&seconds), "{seconds}");
    }
    let banned = account(&mut a);
    assert_eq!(banned.rejection(), (418, -1003), "{}", banned.text);
    assert!(banned.json()["msg"].as_str().unwrap().contains("banned until"), "{}", banned.text);
    assert!(banned.header("retry-after").is_some());
    // Nobody else is affected: other keys, addresses without a key, and keys without limits.
    account(&mut other).ok();
    Http::new(&server.http).get("/api/v3/ping").ok();
    for _ in 0..30 {
        account(&mut free).ok();
    }
    let bans = server.admin("GET", "bans", &Value::Null).ok();
    assert_eq!(rows(&bans).iter().map(|it| &it["client"]).collect::<Vec<_>>(), [&json!(a.key)]);
    assert_eq!(server.admin("DELETE", "bans/nobody", &Value::Null).status, 404);
    server.admin("DELETE", &format!("bans/{}", a.key), &Value::Null).ok();
    account(&mut a).ok();
    assert_eq!(server.admin("GET", "bans", &Value::Null).ok(), json!([]));

    orders_are_counted(&mut other, &mut free);
    over_the_socket_too(&server);
    server.stop();
}

#[test]
fn unsigned_requests_share_the_counter_of_their_address_except_those_of_own_tools() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), LIMITS).start();
    let get = |path, header| {
        Http::new(&server.http).request("GET", path, &[("User-Agent", "bot"), header], "")
    };
    let of_bot = ("Accept", "*/*");
    let of_web_ui = ("Referer", server.http.as_str());
    let connect = |query: &str| {
        let stream = std::net::TcpStream::connect(server.ws.trim_start_matches("ws://")).unwrap();
        tungstenite::client(format!("{}/ws-api/v3{query}", server.ws), stream).is_ok()
    };
    let others_are_served = || {
        get("/api/v3/exchangeInfo", of_web_ui).ok();
        assert!(connect("?webUi=true"));
        Http::new(&server.http).get("/api/v3/exchangeInfo").ok();
        Socket::open(&server.ws, "/ws-api/v3").ok("exchangeInfo", &json!({}));
        let key = server.key("demo-a", &["USER_DATA"]);
        Trader::new(&server, &key).call("GET", "/api/v3/account", &[]).ok();
    };
    others_are_served();
    assert!(connect(""));
    for count in 1..=9 {
        let weight = (2 + count * 20).to_string();
        let reply = get("/api/v3/exchangeInfo", of_bot);
        assert_eq!((reply.status, reply.header("x-mbx-used-weight-1d")), (200, Some(&*weight)));
    }
    assert_eq!(get("/api/v3/account", ("X-MBX-APIKEY", "any")).rejection(), (429, -1003));
    assert!(!connect(""));
    let mut statuses = (0..10).map(|_| get("/api/v3/ping", of_bot).status);
    assert_eq!(statuses.find(|status| *status != 429), Some(418));
    others_are_served();
    // 60 of these use the weight of a minute. The count may restart once in between.
    let mut statuses = (0..121).map(|_| get("/fapi/v1/ticker/24hr", of_bot).status);
    assert_eq!(statuses.find(|status| *status != 200), Some(429));
    server.stop();
}

fn limits_are_shown(base: &str) {
    let info = Http::new(base).get("/api/v3/exchangeInfo").ok();
    let limits = rows(&info["rateLimits"]);
    let is_there = |kind: &str, interval: &str, number: u64, limit: u64| {
        let expected = json!({
            "rateLimitType": kind, "interval": interval, "intervalNum": number, "limit": limit,
        });
        assert!(limits.contains(&expected), "no {expected}: {limits:?}");
    };
    is_there("REQUEST_WEIGHT", "DAY", 1, 200);
    is_there("ORDERS", "DAY", 1, 3);
    let is_off = |it: &&Value| it["rateLimitType"] == "ORDERS" && it["interval"] == "SECOND";
    assert_eq!(limits.iter().find(is_off), None);
}

fn orders_are_counted(trader: &mut Trader, free: &mut Trader) {
    for count in 1..=3 {
        let placed = trader.limit("LTCUSDT", "BUY", "1", "90");
        placed.ok();
        assert_eq!(placed.header("x-mbx-order-count-1d"), Some(&*count.to_string()));
    }
    let rejected = trader.limit("LTCUSDT", "BUY", "1", "90");
    assert_eq!(rejected.rejection(), (429, -1015), "{}", rejected.text);
    let text = "Too many orders placed without trading; current limit is 3 non-trading orders per \
                1 DAY. Unable to place new orders until trades occur or window resets.";
    assert_eq!(rejected.json()["msg"], text);
    // A rejected order and a cancel do not count.
    let canceled = trader.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCUSDT")]).ok();
    assert_eq!(rows(&canceled).len(), 3);
    let counts = trader.get("/api/v3/rateLimit/order", &[]);
    assert_eq!((rows(&counts).len(), &counts[0]["count"]), (1, &json!(3)));
    for _ in 0..5 {
        free.limit("LTCUSDT", "BUY", "1", "90").ok();
    }
}

fn over_the_socket_too(server: &super::child::Server) {
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    let responses = (0..200).map(|_| socket.call("exchangeInfo", &json!({})));
    let rejected =
        responses.into_iter().find(|response| response["status"] != 200).expect("a refusal");
    assert_eq!((&rejected["status"], &rejected["error"]["code"]), (&json!(429), &json!(-1003)));
    assert!(rejected["error"]["data"]["retryAfter"].is_u64(), "{rejected}");
    // That blocks no other connection of a tool, with or without a key.
    Socket::open(&server.ws, "/ws-api/v3").ok("ping", &json!({}));
    Http::new(&server.http).get("/api/v3/exchangeInfo").ok();
    let mut known = server.logged_on(&server.key("demo-b", &["USER_DATA"]));
    known.ok("account.status", &json!({ "timestamp": super::api::now_ms(), "recvWindow": 60_000 }));
    // A client that keeps sending is disconnected.
    for id in 0..2_000 {
        let request = json!({ "id": id, "method": "ping" }).to_string();
        if socket.try_send(Message::text(request)).is_err() {
            break;
        }
    }
    let (rejections, code, reason) = socket.until_closed();
    assert!(rejections.iter().all(|response| response["status"] == 429), "{rejections:?}");
    assert!(matches!(code, 0 | 1008), "{code} {reason}");
}

#[test]
fn connections_and_streams_have_their_limits() {
    avoid_end_of_window(5 * 60_000);
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let setting = setting.set("server.connects_per_five_minutes", "8");
    let setting = setting.set("server.connections_max", "3").set("server.streams_max", "4");
    let server = setting.start();
    let mut open: Vec<Socket> = (0..3).map(|_| Socket::open(&server.ws, "/ws")).collect();
    let rejected = Socket::try_open(&server.ws, "/ws").err().unwrap();
    assert!(rejected.starts_with("503") && rejected.contains("-1034"), "{rejected}");
    let names: Vec<String> = (1..=5).map(|it| format!("\"ltcusdt@depth{it}\"")).collect();
    let subscribe = |names: &[String]| {
        format!("{{\"method\":\"SUBSCRIBE\",\"params\":[{}],\"id\":1}}", names.join(","))
    };
    open[0].send(subscribe(&names[..4]));
    assert_eq!(open[0].next(), json!({ "result": null, "id": 1 }));
    open[0].send(subscribe(&names));
    let (responses, code, _) = open[0].until_closed();
    let error = json!({ "code": 4, "msg": "Too many subscriptions" });
    assert_eq!((&responses[0]["error"], &responses[0]["id"], code), (&error, &json!(1), 1008));
    open.clear();
    // Four attempts were counted. The server notices only gradually that the three connections are closed.
    let mut rejections = Vec::new();
    for _ in 0..6 {
        rejections.extend(Socket::try_open(&server.ws, "/ws-api/v3").err());
    }
    let last = rejections.last().expect("more than eight attempts");
    assert!(last.starts_with("429") && last.contains("-1034"), "{last}");
    server.stop();
}
