//! Tests of the web UI: its files, the permissions of its token, and the operator's event stream.

use std::io::Write;

use serde_json::{Value, json};

use super::api::{Trader, now_ms, rows};
use super::child::{Server, Setting};
use super::http::{Http, Reply, rest};
use super::raw::{connect, read_head};
use super::socket::Socket;

const BROWSER: (&str, &str) = ("Accept", "text/html,application/xhtml+xml,*/*;q=0.8");
const NOTHING: &Value = &Value::Null;

#[test]
fn the_web_ui_is_served_to_browsers_and_its_token_allows_little() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).start();
    let output = server.process.output();
    let link = output.lines().find_map(|line| Some(line.split_once("page  ")?.1)).expect("a link");
    let (address, token) = link.split_once("/#token=").unwrap();
    assert_eq!(address, server.http);
    assert!(output.find(link) < output.find(" serves on "), "the link is not the first line");
    files_are_served(&server, token);
    the_token_opens_no_keys_and_no_money(&server, token);
    let mut operator = Socket::open(&server.ws, "/ws-api/v3");
    rejections_are_published(&server, &mut operator, token);
    owners_get_the_audit_trails_of_their_orders(&server, &mut operator);
    a_halt_is_published(&server, token);
    drop(operator);
    server.stop();
}

fn files_are_served(server: &Server, token: &str) {
    let mut http = Http::new(&server.http);
    let page = http.request("GET", "/", &[BROWSER], "");
    assert_eq!(page.status, 200, "{}", page.text);
    let of_page = |name| page.header(name).unwrap_or_default().to_owned();
    assert_eq!(of_page("content-type"), "text/html; charset=utf-8");
    let host = server.http.trim_start_matches("http://");
    let policy = of_page("content-security-policy");
    assert!(policy.starts_with("default-src 'none'") && policy.contains(host), "{policy}");
    assert!(!policy.contains("unsafe"), "{policy}");
    let mut files = vec![page.text.clone()];
    for name in page.text.split("\"/page/").skip(1).filter_map(|it| it.split('"').next()) {
        if name.ends_with(".woff2") {
            continue;
        }
        let file = http.get(&format!("/page/{name}"));
        assert_eq!(
            (file.status, file.header("access-control-allow-origin")),
            (200, None),
            "{name}"
        );
        let tag = file.header("etag").unwrap().to_owned();
        let again = http.request("GET", &format!("/page/{name}"), &[("If-None-Match", &tag)], "");
        assert_eq!((again.status, again.text.len()), (304, 0), "{name}");
        files.push(file.text);
    }
    assert!(files.len() > 10 && files.iter().all(|text| !text.contains(token)));
    // Requests for JSON and for unknown paths get the API's usual responses.
    let json = http.request("GET", "/", &[("Accept", "application/json")], "");
    assert_eq!(json.rejection(), (404, -1000));
    assert_eq!(http.get("/page/nothing.js").rejection(), (404, -1000));
    assert_eq!(http.get("/page/..%2fCargo.toml").rejection(), (404, -1000));
    assert_eq!(status_for(server, "stranger.example"), 403);
    assert_eq!(status_for(server, "localhost"), 200);
}

/// The status that a request with this `Host` header gets.
fn status_for(server: &Server, host: &str) -> u16 {
    let mut stream = connect(server.http.trim_start_matches("http://")).unwrap();
    let request = format!("GET / HTTP/1.1\r\nHost: {host}\r\nAccept: text/html\r\n\r\n");
    stream.get_mut().write_all(request.as_bytes()).unwrap();
    read_head(&mut stream).unwrap().status
}

/// Calls the admin API with the web UI's token.
fn admin(server: &Server, token: &str, method: &str, path: &str, body: &Value) -> Reply {
    let headers = [("Origin", "http://localhost:3000")];
    let body = if body.is_null() { String::new() } else { body.to_string() };
    let web_ui = rest(&server.http).with_token(token);
    Reply::of(web_ui.request(method, &format!("/admin/v1/{path}"), &headers, &body))
}

fn the_token_opens_no_keys_and_no_money(server: &Server, token: &str) {
    for path in ["state", "accounts", "instruments", "refusals"] {
        let response = admin(server, token, "GET", path, NOTHING);
        assert_eq!((response.status, response.header("access-control-allow-origin")), (200, None));
    }
    assert_eq!(admin(server, token, "GET", "accounts/demo-a", NOTHING).ok()["name"], "demo-a");
    for (method, body) in [("GET", NOTHING), ("POST", &json!({}))] {
        let response = admin(server, token, method, "clock", body);
        assert_eq!(response.json(), server.admin(method, "clock", body).json());
    }
    let gift = json!({ "account": "demo-a", "asset": "USDT", "amount": "1" });
    for (method, path, body) in [
        ("GET", "keys", NOTHING),
        ("GET", "accounts/demo-a/keys", NOTHING),
        ("POST", "instruments/LTCUSDT/delist", &json!({})),
        ("POST", "accounts/demo-a/keys", &json!({})),
        ("POST", "deposits", &gift),
        ("POST", "withdrawals", &gift),
        ("PUT", "kill-switch", &json!({ "engaged": true })),
        // This server is not a demo cluster.
        ("POST", "cluster/kill", &json!({ "node": 1 })),
    ] {
        assert_eq!(admin(server, token, method, path, body).rejection(), (403, -1000), "{path}");
    }
    assert_eq!(admin(server, "another", "GET", "state", NOTHING).rejection(), (401, -1000));
}

fn rejections_are_published(server: &Server, operator: &mut Socket, token: &str) {
    let rejected = operator.call("console.logon", &json!({ "token": "x", "account": "demo-a" }));
    assert_eq!(rejected["status"], 401, "{rejected}");
    let rejected = operator.call("console.logon", &json!({ "token": token, "account": "nobody" }));
    assert_eq!(rejected["status"], 404, "{rejected}");
    operator.ok("console.logon", &json!({ "token": token, "account": "demo-a" }));
    let mut bot = Trader::new(server, &server.demo_key("B"));
    let event = |operator: &mut Socket, name: &str| {
        let published = operator.find(|it| it["event"]["asked"]["clientOrderId"] == name);
        published["event"].clone()
    };
    let order = |name, price| {
        let given = [("quantity", "1"), ("price", price), ("newClientOrderId", name)];
        let kind =
            [("symbol", "LTCUSDT"), ("side", "BUY"), ("type", "LIMIT"), ("timeInForce", "GTC")];
        [&kind[..], &given].concat()
    };
    // One order is rejected by the engine, and then one by the gateway.
    assert_eq!(bot.call("POST", "/api/v3/order", &order("cheap", "0.01")).status, 400);
    let published = event(operator, "cheap");
    let is = |name: &str| published[name].as_str().unwrap_or_default();
    assert_eq!((is("e"), is("account"), is("method")), ("refusal", "demo-b", "order.place"));
    assert_eq!(
        (&published["asked"]["symbol"], &published["code"]),
        (&json!("LTCUSDT"), &json!(-1013))
    );
    assert!(published["check"].is_string() && published["msg"].is_string(), "{published}");
    assert!(is("text").starts_with("the price is too far from the market"), "{published}");
    assert_eq!(bot.call("POST", "/api/v3/order", &order("odd", "abc")).status, 400);
    let odd = event(operator, "odd");
    assert_eq!((&odd["asked"]["price"], &odd["check"]), (&json!("abc"), NOTHING));

    let kept = |account: &str| {
        let path = format!("refusals?account={account}");
        admin(server, token, "GET", &path, NOTHING).ok()
    };
    let names: Vec<Value> =
        rows(&kept("demo-b")).iter().map(|it| it["asked"]["clientOrderId"].clone()).collect();
    assert_eq!(names, ["odd", "cheap"]);
    assert_eq!(kept("demo-a"), json!([]));
    assert_eq!(admin(server, token, "GET", "refusals?acount=x", NOTHING).status, 400);
    // Its audit trail shows the values that were compared.
    let trail = admin(server, token, "GET", "orders/cheap/life", NOTHING).ok();
    assert_eq!(trail["orders"][0]["status"], "REFUSED", "{trail}");
    assert_eq!(trail["orders"][0]["checks"]["failed"]["text"], published["text"]);
    assert_eq!(admin(server, token, "GET", "orders/never-sent/life", NOTHING).status, 404);
}

fn owners_get_the_audit_trails_of_their_orders(server: &Server, operator: &mut Socket) {
    let order = json!({
        "symbol": "LTCUSDT", "side": "SELL", "type": "LIMIT", "timeInForce": "GTC",
        "quantity": "1", "price": "101", "timestamp": now_ms(), "recvWindow": 60_000,
    });
    let placed = operator.ok("order.place", &order);
    let query =
        json!({ "orderId": placed["orderId"], "timestamp": now_ms(), "recvWindow": 60_000 });
    let trail = operator.ok("order.life", &query);
    assert_eq!(trail["orders"][0]["account"], "demo-a", "{trail}");
    let mut other = server.logged_on(&server.demo_key("B"));
    let rejected = other.call(
        "order.life",
        &json!({ "orderId": placed["orderId"], "timestamp": now_ms(), "recvWindow": 60_000 }),
    );
    assert_eq!(rejected["error"]["code"], -2013, "{rejected}");
}

fn a_halt_is_published(server: &Server, token: &str) {
    let mut state = Socket::open(&server.ws, "/ws/!state");
    let first = state.next();
    assert!(first["sequence"].as_u64() > Some(0) && first["statuses"] == json!([]), "{first}");
    let status = |status| {
        let body = json!({ "status": status });
        admin(server, token, "PUT", "instruments/LTCUSDT/status", &body).ok();
    };
    status("HALT");
    let halted = json!([{ "symbol": "LTCUSDT", "status": "HALT" }]);
    state.find(|it| it["statuses"] == halted);
    status("TRADING");
    state.find(|it| it["statuses"] == json!([]));
}
