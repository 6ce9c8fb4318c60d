//! Tests of WebSocket clients that send invalid input or do not read. Each gets a response or is
//! disconnected, and no other client is affected.

use std::io::Write;
use std::thread;
use std::time::{Duration, Instant};

use sdk::Message;
use serde_json::{Value, json};
use test_support::{TIMEOUT, until};

use super::api::now_ms;
use super::child::{Server, Setting};
use super::futures_streams::subscribed;
use super::http::Reply;
use super::raw::{connect, read_head};
use super::socket::{ReadResult, Socket};

#[test]
fn the_websocket_api_responds_to_any_input() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    ids_come_back_as_they_went(&mut socket);
    let mut check = |text: &str, id: Value, code: i64| {
        socket.send(text);
        let response = socket.next();
        assert_eq!(
            (&response["id"], &response["error"]["code"]),
            (&id, &json!(code)),
            "{text}: {response}"
        );
        assert!(response["status"].as_u64().is_some_and(|it| it >= 400), "{response}");
    };
    let nested = format!("{{\"id\":1,\"method\":\"ping\",\"params\":{}}}", "[".repeat(30_000));
    for garbage in
        ["", " ", "hello", "{", "[", "[]", "7", "null", "\"ping\"", "{\"id\":1,}", &nested]
    {
        check(garbage, Value::Null, -1135);
    }
    for id in
        ["1.5", "true", "[1]", "{}", "99999999999999999999", &format!("\"{}\"", "x".repeat(37))]
    {
        check(&format!("{{\"id\":{id},\"method\":\"ping\"}}"), Value::Null, -1100);
    }
    check(r#"{"id":2}"#, json!(2), -1102);
    check(r#"{"id":3,"method":"nothing.at.all"}"#, json!(3), -1020);
    check(r#"{"id":"a","method":"sor.order.place"}"#, json!("a"), -1020);
    check(r#"{"id":4,"method":"ping","params":[1]}"#, json!(4), -1101);
    check(r#"{"id":5,"method":"ping","params":{"x":1}}"#, json!(5), -1101);
    check(r#"{"id":6,"method":"session.status","params":{"x":1}}"#, json!(6), -1101);
    check(r#"{"id":6,"method":"depth","params":{}}"#, json!(6), -1102);
    check(r#"{"id":7,"method":"depth","params":{"symbol":"NOTHING"}}"#, json!(7), -1121);
    check(r#"{"id":8,"method":"depth","params":{"symbol":"A","symbol":"B"}}"#, json!(8), -1101);
    check(r#"{"id":9,"method":"depth","params":{"symbol":{"a":1}}}"#, json!(9), -1100);
    check(r#"{"id":10,"method":"account.status","params":{"timestamp":1}}"#, json!(10), -1102);
    check(r#"{"id":11,"method":"userDataStream.subscribe"}"#, json!(11), -1002);
    check(r#"{"id":12,"method":"session.logon","params":{"apiKey":"x"}}"#, json!(12), -1102);
    let unknown =
        r#"{"apiKey":"x","signature":"x","timestamp":"#.to_owned() + &now_ms().to_string();
    let logon = format!("{{\"id\":13,\"method\":\"session.logon\",\"params\":{unknown}}}}}");
    check(&logon, json!(13), -2015);
    socket.ok("ping", &json!({}));
    socket.try_send(Message::binary(vec![0, 159, 146, 150])).unwrap();
    assert_eq!(socket.until_closed().1, 1003);
    trades_over_it(&server);
    too_long_is_the_end(&server);
    the_upgrade_request_is_case_insensitive(&server);
    server.stop();
}

fn ids_come_back_as_they_went(socket: &mut Socket) {
    for id in [
        json!(1),
        json!(-7),
        json!(i64::MAX),
        json!("x"),
        json!("é-\"quoted\""),
        json!(""),
        Value::Null,
    ] {
        for _ in 0..2 {
            socket.send(json!({ "id": id, "method": "v3/time" }).to_string());
            let response = socket.next();
            assert_eq!((&response["id"], &response["status"]), (&id, &json!(200)), "{response}");
            assert!(response["rateLimits"].is_array(), "{response}");
        }
    }
    socket.send(r#"{"method":"ping","params":{"returnRateLimits":false}}"#);
    assert_eq!(socket.next(), json!({ "id": null, "status": 200, "result": {} }));
}

/// Trades with numbers as JSON numbers and as strings, both with signed requests and after a logon.
fn trades_over_it(server: &Server) {
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let mut socket = server.logged_on(&key);
    let order = json!({
        "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": 1, "price": "90.00", "timestamp": now_ms(), "recvWindow": 60_000,
    });
    let placed = socket.ok("order.place", &order);
    assert_eq!(placed["status"], "NEW");
    let id = placed["orderId"].to_string();
    let mut other = Socket::open(&server.ws, "/ws-api/v3");
    let timestamp = now_ms().to_string();
    let named = [
        ("symbol", "LTCUSDT"),
        ("orderId", &*id),
        ("apiKey", &*key.key),
        ("timestamp", &*timestamp),
    ];
    let signature = key.sign(&named);
    let mut parameters: serde_json::Map<String, Value> =
        named.iter().map(|(name, value)| ((*name).to_owned(), json!(value))).collect();
    parameters.insert("signature".into(), json!(signature));
    let parameters = Value::Object(parameters);
    assert_eq!(other.ok("order.status", &parameters)["orderId"], placed["orderId"]);
    assert_eq!(other.ok("order.cancel", &parameters)["status"], "CANCELED");
    let canceled = other.call("order.cancel", &parameters);
    assert_eq!((&canceled["status"], &canceled["error"]["code"]), (&json!(400), &json!(-2011)));
    let stale = json!({ "symbol": "LTCUSDT", "orderId": id, "timestamp": now_ms() - 10_000 });
    assert_eq!(socket.call("order.status", &stale)["error"]["code"], -1021);
}

fn the_upgrade_request_is_case_insensitive(server: &Server) {
    let request_upgrade = |path: &str, upgrade: &str, version: &str| -> Reply {
        let host = server.http.trim_start_matches("http://");
        let mut stream = connect(host).unwrap();
        let text = format!(
            "GET {path} HTTP/1.1\r\nhOsT: {host}\r\nCONNECTION: keep-alive, UPGRADE\r\n\
             uPGRADE: {upgrade}\r\nSEC-WEBSOCKET-VERSION: {version}\r\n\
             sec-websocket-key: dGhlIHNhbXBsZSBub25jZQ==\r\n\
             Sec-WebSocket-Extensions: permessage-deflate\r\n\r\n"
        );
        stream.get_mut().write_all(text.as_bytes()).unwrap();
        read_head(&mut stream).unwrap()
    };
    for path in ["/ws-api/v3", "/ws", "/ws/ltcusdt@trade", "/stream?streams=ltcusdt@trade"] {
        let opened = request_upgrade(path, "WebSocket", "13");
        let accept = opened.header("sec-websocket-accept");
        assert_eq!((opened.status, accept), (101, Some("s3pPLMBiTxaQ9kYGzzhZRbK+xOo=")), "{path}");
        assert_eq!(opened.header("sec-websocket-extensions"), None, "{path}");
        let rejected = request_upgrade(path, "websocket", "8");
        let version = rejected.header("sec-websocket-version");
        assert_eq!((rejected.status, version), (426, Some("13")), "{path}");
        assert_eq!(request_upgrade(path, "h2c", "13").status, 426, "{path}");
    }
}

/// A message above the size limit closes the connection that sent it.
fn too_long_is_the_end(server: &Server) {
    let mut bystander = Socket::open(&server.ws, "/ws-api/v3");
    for path in ["/ws-api/v3", "/ws/ltcusdt@trade", "/stream"] {
        let mut socket = Socket::open(&server.ws, path);
        let text = format!("{{\"id\":1,\"method\":\"ping\",\"x\":\"{}\"}}", "x".repeat(100_000));
        // The connection may be closed before everything is sent.
        let _ = socket.try_send(Message::text(text));
        let ended = socket.next_within(TIMEOUT);
        assert!(matches!(ended, ReadResult::Closed(..)), "{path}: {ended:?}");
        bystander.ok("ping", &json!({}));
    }
}

#[test]
fn streams_respond_to_any_input() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut table = PacedClient { server, socket: None, sent: 0 };
    for garbage in ["", "hello", "{", "[", "{\"id\":1,}"] {
        table.check(garbage, 3, Value::Null);
    }
    for wrong in ["7", "[]", "{}", r#"{"method":"SUBSCRIBE"}"#] {
        table.check(wrong, 2, Value::Null);
    }
    table.check(r#"{"method":"SUBSCRIBE","id":1}"#, 2, json!(1));
    table.check(r#"{"method":"SUBSCRIBE","params":"x","id":"a"}"#, 2, json!("a"));
    table.check(r#"{"method":"SUBSCRIBE","params":["a b"],"id":-2}"#, 2, json!(-2));
    table.check(r#"{"method":"DANCE","params":[],"id":null}"#, 2, Value::Null);
    table.check(r#"{"method":"SET_PROPERTY","params":["fast",true],"id":5}"#, 0, json!(5));
    table.check(r#"{"method":"SET_PROPERTY","params":["combined",1],"id":6}"#, 1, json!(6));
    names_are_listed(&table.server);
    a_quiet_venue_still_sends_what_is_due(&table.server);
    too_many_messages_are_the_end(&table.server);
    table.server.stop();
}

/// A client that stays within the message rate limit by using one connection after another.
struct PacedClient {
    server: Server,
    socket: Option<Socket>,
    sent: usize,
}

impl PacedClient {
    #[track_caller]
    fn check(&mut self, text: &str, code: u64, id: Value) {
        if self.sent.is_multiple_of(4) {
            self.socket = Some(Socket::open(&self.server.ws, "/stream?streams=ltcusdt@trade"));
        }
        self.sent += 1;
        let socket = self.socket.as_mut().unwrap();
        socket.send(text);
        let response = socket.next();
        assert_eq!(
            (&response["error"]["code"], &response["id"]),
            (&json!(code), &id),
            "{text}: {response}"
        );
        assert_eq!(response["code"], response["error"]["code"]);
        assert!(response["stream"].is_null(), "wrapped: {response}");
    }
}

fn names_are_listed(server: &Server) {
    let mut socket = Socket::open(&server.ws, "/ws/ltcusdt@trade/0/btcusdt@depth5@100ms");
    socket.send(r#"{"method":"SUBSCRIBE","params":["ethusdt@kline_1m"],"id":"b"}"#);
    assert_eq!(socket.find(|it| it["id"] == "b"), json!({ "result": null, "id": "b" }));
    socket.send(r#"{"method":"UNSUBSCRIBE","params":["ltcusdt@trade","no@trade"],"id":1}"#);
    assert_eq!(socket.find(|it| it["id"] == 1)["result"], Value::Null);
    socket.send(r#"{"method":"LIST_SUBSCRIPTIONS","id":1}"#);
    let listed = socket.find(|it| it["id"] == 1 && it["result"].is_array());
    let names = listed["result"].as_array().unwrap();
    assert!(names.contains(&json!("btcusdt@depth5@100ms")), "{listed}");
    assert!(names.contains(&json!("ethusdt@kline_1m")), "{listed}");
    assert!(!names.contains(&json!("ltcusdt@trade")), "{listed}");
    socket.try_send(Message::binary(vec![1, 2, 3])).unwrap();
    assert_eq!(socket.find(|it| it["error"].is_object())["error"]["code"], 3);
}

/// Scheduled messages arrive even if nothing happens afterwards.
fn a_quiet_venue_still_sends_what_is_due(server: &Server) {
    let mut trader = server.trader("demo-a");
    let mut socket = subscribed(&server.ws, "/ws/ltcusdt@depth@100ms");
    trader.limit("LTCUSDT", "BUY", "1", "90").ok();
    let update = socket.next();
    assert_eq!(
        (&update["e"], &update["b"]),
        (&json!("depthUpdate"), &json!([["90.00000000", "1.00000000"]]))
    );
    trader.call("DELETE", "/api/v3/openOrders", &[("symbol", "LTCUSDT")]).ok();
    assert_eq!(socket.next()["b"], json!([["90.00000000", "0.00000000"]]));
}

fn too_many_messages_are_the_end(server: &Server) {
    let mut patient = Socket::open(&server.ws, "/ws/ltcusdt@trade");
    let began = Instant::now();
    let mut hasty = Socket::open(&server.ws, "/ws/ltcusdt@trade");
    for id in 0..12 {
        let text = format!("{{\"method\":\"LIST_SUBSCRIPTIONS\",\"id\":{id}}}");
        if hasty.try_send(Message::text(text)).is_err() {
            break;
        }
    }
    let (responses, code, reason) = hasty.until_closed();
    assert_eq!((code, &*reason), (1008, "Too many requests"));
    let seconds_begun = began.elapsed().as_secs() as usize + 1;
    assert!(
        (5..=5 * seconds_begun).contains(&responses.len()),
        "five a second are allowed: {responses:?}"
    );
    patient.send(r#"{"method":"LIST_SUBSCRIPTIONS","id":1}"#);
    assert_eq!(patient.next()["result"], json!(["ltcusdt@trade"]));
}

/// Open connections, as the operator sees them.
fn connections(server: &Server) -> u64 {
    server.admin("GET", "state", &Value::Null).ok()["connections"].as_u64().unwrap()
}

#[test]
fn who_does_not_read_is_cut_off_and_nobody_else_notices() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    // Only the full queue can end the connection. A server that waited for it would respond to no order.
    let setting = setting.set("server.pong_timeout_ms", "3600000");
    let server = setting.set("server.outbox_bytes_max", "65536").start();
    full_queue(&server);
    server.stop();
}

#[test]
fn a_client_that_neither_sends_nor_reads_is_cut_off() {
    test_support::with_growing_timeout(Duration::from_secs(5), check_clients_that_do_not_read);
}

fn check_clients_that_do_not_read(timeout: Duration) {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let setting = setting.set("server.stream_messages_per_second", "0");
    let setting = setting
        .set("server.ping_interval_ms", "500")
        .set("server.pong_timeout_ms", &timeout.as_millis().to_string());
    let server = setting.start();
    let mut bystander = Socket::open(&server.ws, "/ws-api/v3");
    thread::scope(|scope| {
        let clients = scope.spawn(|| {
            send_without_reading(&server, "/ws/ltcusdt@trade", |id| {
                format!("{{\"method\":\"LIST_SUBSCRIPTIONS\",\"id\":{id}}}")
            });
            send_without_reading(&server, "/ws-api/v3", |id| {
                format!("{{\"id\":{id},\"method\":\"exchangeInfo\"}}")
            });
        });
        // It must respond to pings all the time.
        until("both clients are disconnected", || {
            bystander.ok("ping", &json!({}));
            clients.is_finished()
        });
    });
    bystander.ok("ping", &json!({}));
    server.stop();
}

/// Unread user data fills the subscriber's queue.
fn full_queue(server: &Server) {
    const ORDERS_MAX: usize = 40_000;
    let key = server.key("demo-a", &["TRADE", "USER_DATA", "UNLIMITED"]);
    let mut listener = server.logged_on(&key);
    listener.ok("userDataStream.subscribe", &json!({}));
    let mut trader = server.logged_on(&key);
    let open = connections(server);

    for count in 0.. {
        assert!(count < ORDERS_MAX, "still connected");
        if count % 100 == 0 && connections(server) < open {
            break;
        }
        let order = json!({
            "symbol": "LTCUSDT", "side": "BUY", "type": "LIMIT", "timeInForce": "IOC",
            "quantity": "1", "price": "90", "timestamp": now_ms(), "recvWindow": 60_000,
        });

        trader.ok("order.place", &order);
    }

    let (_, code, _) = listener.until_closed();
    assert!(matches!(code, 0 | 1008), "{code}");
}

/// A client that sends requests and never reads, so that its responses fill the socket buffers.
fn send_without_reading(server: &Server, path: &str, request: impl Fn(u64) -> String) {
    let before = connections(server);
    let mut socket = match path {
        // With a rate limit, the responses would soon be short error messages.
        "/ws-api/v3" => server.logged_on(&server.key("demo-a", &["USER_DATA", "UNLIMITED"])),
        _ => Socket::open(&server.ws, path),
    };
    if path.starts_with("/ws/") {
        let names = (0..1_000).map(|it| format!("\"ltcusdt@nothing{it}\"")).collect::<Vec<_>>();
        let params = names.join(",");
        socket.send(format!("{{\"method\":\"SUBSCRIBE\",\"params\":[{params}],\"id\":1}}"));
    }
    socket.set_write_timeout(Duration::from_millis(200));
    for id in 0..50_000 {
        // The server has stopped reading, because its own output is not read.
        if socket.try_send(Message::text(request(id))).is_err() {
            break;
        }
    }
    until(&format!("{path} is disconnected"), || connections(server) == before);
}
