//! Tests of the advice for a newcomer's usual mistakes.

use serde_json::Value;

use super::api::{Trader, now_ms};
use super::child::{Server, Setting, command};
use super::events::Events;
use super::generated_market::steer;
use super::http::Http;

/// Returns the text of the rejection.
#[track_caller]
fn rejection(server: &Server, target: &str) -> String {
    let reply = Http::new(&server.http).request("GET", target, &[("User-Agent", "curl")], "");
    assert!(reply.rejection().0 >= 400, "{target}");
    reply.json()["msg"].as_str().unwrap().to_owned()
}

#[track_caller]
fn assert_has(text: &str, parts: &[&str]) {
    for part in parts {
        assert!(text.contains(part), "{part:?} is not in:\n{text}");
    }
}

#[test]
fn a_wrong_stream_over_http_gets_its_cause_and_is_listed_as_an_error() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let server = setting.start();
    for (target, advice) in [
        ("/stream/sse?streams=BTCUSDT@trade", "lower case: btcusdt"),
        ("/stream/sse?streams=ltcusdt@trade/btcusdt@trades", "Did you mean 'btcusdt@trade'?"),
        ("/market/stream/sse?streams=btcusdt@markprice", "Did you mean 'btcusdt@markPrice'?"),
        ("/market/stream/sse?streams=btcusdt@avgPrice", "Spot streams are at /stream/sse"),
        ("/stream/sse?streams=arbusdt@trade", "exchangeInfo does not list ARBUSDT"),
        ("/stream?streams=btcusdt@trade", "/stream/sse?streams="),
    ] {
        assert_has(&rejection(&server, target), &[advice]);
    }
    Events::open(&server.http, "arbusdt@obi/ltcusdt@obi", None).next();

    let shown = steer(&setting, &["requests", "--once", "--errors"]).unwrap();
    let (requests, problems) = shown.split_once("bot's problems").unwrap();
    let names = ["BTCUSDT@trade", "btcusdt@trades", "arbusdt@trade", "arbusdt@obi"];
    assert_has(requests, &names);
    assert_has(problems, &names);
    assert_has(problems, &["lower case", "did you mean btcusdt@trade?", "--symbols ARBUSDT"]);
    assert_has(problems, &["--feed ARBUSDT"]);
    assert!(!shown.contains("ltcusdt"), "{shown}");
}

#[test]
fn an_unknown_parameter_is_named_and_the_texts_of_binance_stay() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    assert_has(&rejection(&server, "/feed/v1/obi?symbol=BTCUSDT&levels=5"), &["'levels'", "depth"]);
    let of_binance = rejection(&server, "/api/v3/depth?symbol=BTCUSDT&size=5");
    assert!(of_binance.ends_with("but was sent '2'."), "{of_binance}");
    let problems = server.admin("GET", "problems", &Value::Null).ok();
    assert_has(problems[1]["advice"].as_str().unwrap(), &["'size'", "limit"]);
}

#[test]
fn a_wrong_command_line_gets_the_right_one() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::demo(folder.path()).with(&["--no-bots"]);
    let _server = setting.start();
    let error = steer(&setting, &["fault", "add", "timeout"]).unwrap_err();
    let (_, suggested) = error.split_once("did you mean ").unwrap();
    for name in suggested.split_once('?').unwrap().0.split(" or ") {
        steer(&setting, &["fault", "add", name]).unwrap();
    }

    for line in [
        "backtest a.csv python3 bot.py",
        "backtest a.csv python3 -u bot.py",
        "exec python3 bot.py",
        "certify python3 bot.py",
        "drill bot python3 bot.py",
    ] {
        let output = command(&Vec::from_iter(line.split(' '))).output().unwrap();
        assert_has(&String::from_utf8_lossy(&output.stderr), &["`--` is missing"]);
    }
}

#[test]
fn what_binance_would_reject_is_listed_although_it_succeeds() {
    let folder = tempfile::tempdir().unwrap();
    let server = Setting::demo(folder.path()).with(&["--no-bots"]).start();
    let key = server.key("demo-a", &["TRADE", "USER_DATA"]);
    let trader = Trader::new(&server, &key);
    // The request log leaves out the user agent of outcry's own commands.
    let headers = [("User-Agent", "bot"), ("X-MBX-APIKEY", key.key.as_str())];
    for (path, parameters) in
        [("/api/v3/myLatency", &[][..]), ("/fapi/v1/openOrders", &[("reduce_only", "true")])]
    {
        let target = format!("{path}?{}", trader.signed(parameters, now_ms()));
        Http::new(&server.http).request("GET", &target, &headers, "").ok();
    }
    server.logged_on(&key);
    let problems = server.admin("GET", "problems", &Value::Null).ok().to_string();
    assert_has(
        &problems,
        &["rejects the request myLatency", "write reduceOnly", "session.logon with an HMAC key"],
    );
}
