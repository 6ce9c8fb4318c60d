//! Tests of clients that misbehave, by accident or not. Each is throttled or disconnected, and no other
//! client on the machine is locked out.

use std::io::{ErrorKind, Read, Write};
use std::net::TcpStream;
use std::time::Duration;

use sdk::Message;
use serde_json::{Value, json};
use test_support::until;

use super::api::{DAY_MS, Trader, avoid_end_of_window, now_ms};
use super::child::{Server, Setting};
use super::http::{Http, Reply};
use super::raw::{connect, read_head};
use super::socket::Socket;

const LIMITS: &str = r#"
[[rate_limit]]
kind = "REQUEST_WEIGHT"
interval = "DAY"
limit = 200
"#;
/// More than the limit of invalid requests.
const MANY: usize = 1_100;

fn host(server: &Server) -> &str {
    server.http.trim_start_matches("http://")
}

/// Whether the server has closed the connection. Anything that it sent before is ignored.
fn is_ended(stream: &mut TcpStream) -> bool {
    stream.set_nonblocking(true).unwrap();
    loop {
        match stream.read(&mut [0; 4096]) {
            Ok(0) => return true,
            Ok(_) => {}
            Err(error) => return error.kind() != ErrorKind::WouldBlock,
        }
    }
}

#[test]
fn partial_requests_lose_their_connections_and_health_has_its_own() {
    test_support::with_growing_timeout(Duration::from_secs(4), check_partial_requests);
}

fn check_partial_requests(timeout: Duration) {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("server.sockets_max", "20");
    let server = setting.set("server.idle_timeout_ms", &timeout.as_millis().to_string()).start();
    let halves = [
        "GET /api/v3/time HTTP/1.1\r\nX: ",
        "POST /api/v3/order HTTP/1.1\r\nHost: x\r\nContent-Length: 60000\r\n\r\n",
    ];
    let mut half: Vec<TcpStream> = halves
        .iter()
        .cycle()
        .take(20)
        .map(|text| {
            let mut stream = TcpStream::connect(host(&server)).unwrap();
            stream.write_all(text.as_bytes()).unwrap();
            stream
        })
        .collect();
    // A client beyond the connection limit gets an error response, and the health check always works.
    let rejected = Http::new(&server.http).get("/api/v3/time");
    assert_eq!(rejected.rejection(), (503, -1034));
    assert_eq!(rejected.header("connection"), Some("close"));
    for path in ["/healthz", "/readyz"] {
        Http::new(&server.http).get(path).ok();
    }
    server.admin("GET", "state", &Value::Null).ok();
    until("all connections are closed", || {
        // Trickling in a few bytes does not keep the connections open.
        half.retain_mut(|stream| stream.write_all(b"a").is_ok() && !is_ended(stream));
        half.is_empty()
    });
    Http::new(&server.http).get("/api/v3/time").ok();
    server.stop();
}

#[test]
fn a_body_that_ends_early_is_no_body() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut stream = connect(host(&server)).unwrap();
    let text = "POST /api/v3/order?symbol=LTCUSDT HTTP/1.1\r\nHost: x\r\nX-MBX-APIKEY: x\r\n\
                Transfer-Encoding: chunked\r\n\r\n5\r\nside=\r\nnothing\r\n";
    stream.get_mut().write_all(text.as_bytes()).unwrap();
    let mut rejection = String::new();
    stream.read_to_string(&mut rejection).unwrap();
    assert!(
        rejection.starts_with("HTTP/1.1 400 ") && rejection.contains("cannot be read"),
        "{rejection}"
    );
    server.stop();
}

#[test]
fn a_message_that_is_begun_has_to_end() {
    test_support::with_growing_timeout(Duration::from_secs(2), check_begun_messages);
}

fn check_begun_messages(timeout: Duration) {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "")
        .set("server.idle_timeout_ms", &timeout.as_millis().to_string());
    let setting = setting.set("server.ping_interval_ms", "500");
    let server = setting.start();
    let mut patient = Socket::open(&server.ws, "/ws-api/v3");
    for path in ["/ws-api/v3", "/ws/ltcusdt@trade"] {
        let mut socket = Socket::open(&server.ws, path);
        socket.send_raw(&[0x01, 0x81, 0, 0, 0, 0, b'{']);
        let (_, code, reason) = socket.until_closed();
        assert_eq!(code, 1008, "{path}: {reason}");
    }
    patient.ok("ping", &json!({}));
    server.stop();
}

#[test]
fn who_names_a_key_of_somebody_else_spends_nothing_of_his() {
    avoid_end_of_window(DAY_MS);
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), LIMITS).start();
    let mut owner = Trader::new(&server, &server.key("demo-a", &["TRADE", "USER_DATA"]));
    let free = server.key("demo-b", &["TRADE", "USER_DATA", "UNLIMITED"]);
    for key in [owner.key.clone(), free.key.clone(), "nobody".to_owned()] {
        let mut forger = Trader::signing(&server, &key, Box::new(|_| "0".repeat(64)));
        let statuses: Vec<u16> =
            (0..40).map(|_| forger.call("GET", "/api/v3/account", &[]).status).collect();
        assert!(statuses[0] < 429 && statuses[39] == 429, "{key}: {statuses:?}");
    }
    let mut socket = Socket::open(&server.ws, "/ws-api/v3");
    for _ in 0..200 {
        let timestamp = now_ms();
        let wrong = json!({ "apiKey": owner.key, "signature": "x", "timestamp": timestamp });
        assert_ne!(socket.call("session.logon", &wrong)["status"], 200);
    }
    owner.call("GET", "/api/v3/account", &[]).ok();
    assert_eq!(server.admin("GET", "bans", &Value::Null).ok(), json!([]));
    server.stop();
}

#[test]
fn who_sends_nothing_but_nonsense_is_ended() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::quiet(folder.path(), "").start();
    let mut bystander = Socket::open(&server.ws, "/ws-api/v3");
    for request in ["GET /nothing", "OPTIONS /api/v3/order", "PATCH /api/v3/order"] {
        let mut stream = connect(host(&server)).unwrap();
        let text = format!("{request} HTTP/1.1\r\nHost: x\r\n\r\n");
        // The connection may be closed before everything is sent.
        let _ = stream.get_mut().write_all(text.repeat(MANY).as_bytes());
        until(&format!("{request} is disconnected"), || is_ended(stream.get_mut()));
        bystander.ok("ping", &json!({}));
    }
    let pong = Message::Pong(b"x".to_vec().into());
    // Like Binance, the exchange closes at the first binary frame.
    for (message, expected) in
        [(Message::text("{"), 1008), (Message::binary(vec![1]), 1003), (pong, 1008)]
    {
        let mut socket = Socket::open(&server.ws, "/ws-api/v3");
        (0..MANY).find(|_| socket.try_send(message.clone()).is_err());
        let (_, code, reason) = socket.until_closed();
        assert!(code == 0 || code == expected, "{code} {reason}");
        bystander.ok("ping", &json!({}));
    }
    server.stop();
}

#[test]
fn a_client_that_sends_and_never_reads_is_cut_off() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("server.rate_limits", "false");
    let server = setting.start();
    let mut non_reader = TcpStream::connect(host(&server)).unwrap();
    non_reader.set_nonblocking(true).unwrap();
    let request = b"GET /api/v3/exchangeInfo HTTP/1.1\r\nHost: x\r\n\r\n".repeat(100);
    // The responses fill the socket buffers, then the server stops reading, and then it disconnects.
    until("it is disconnected", || {
        non_reader.write(&request).is_err_and(|it| it.kind() != ErrorKind::WouldBlock)
    });
    Http::new(&server.http).get("/api/v3/time").ok();
    server.stop();
}

/// Sends a request as a browser would for a page from `origin`, with this `Host` header.
fn browser_request(server: &Server, target: &str, host_header: &str, origin: &str) -> Reply {
    let mut stream = connect(host(server)).unwrap();
    let text = format!(
        "GET {target} HTTP/1.1\r\nHost: {host_header}\r\nOrigin: {origin}\r\n\
         Authorization: Bearer {}\r\nConnection: upgrade\r\nUpgrade: websocket\r\n\
         Sec-WebSocket-Version: 13\r\nSec-WebSocket-Key: dGhlIHNhbXBsZSBub25jZQ==\r\n\r\n",
        server.token
    );
    stream.get_mut().write_all(text.as_bytes()).unwrap();
    read_head(&mut stream).unwrap()
}

#[test]
fn pages_of_strangers_are_rejected() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "");
    let server = setting.set("server.origins", "https://desk.example").start();
    let own = host(&server).to_owned();
    for (target, good) in [("/ws-api/v3", 101), ("/admin/v1/state", 200)] {
        let check = |host: &str, origin: &str, expected: u16| {
            let status = browser_request(&server, target, host, origin).status;
            assert_eq!(status, expected, "{target} {host} {origin}");
        };
        check(&own, &server.http, good);
        check(&own, "http://localhost:3000", good);
        check(&own, "https://desk.example", good);
        check(&own, "http://evil.example", 403);
        check("evil.example:8080", "http://evil.example:8080", 403);
    }
    assert_eq!(
        browser_request(&server, "/admin/v1/state", "evil.example", "http://localhost").status,
        403
    );
    // A browser's preflight request has no token, and checks whether the page may send one.
    for (origin, expected) in [("https://desk.example", 200), ("http://evil.example", 403)] {
        let mut stream = connect(host(&server)).unwrap();
        let text =
            format!("OPTIONS /admin/v1/state HTTP/1.1\r\nHost: {own}\r\nOrigin: {origin}\r\n\r\n");
        stream.get_mut().write_all(text.as_bytes()).unwrap();
        assert_eq!(read_head(&mut stream).unwrap().status, expected, "{origin}");
    }
    // Market data is for everybody.
    assert_eq!(
        browser_request(&server, "/ws/ltcusdt@trade", &own, "http://evil.example").status,
        101
    );
    server.stop();
}
