//! Tests that nothing public depends on the part of a recording that is later than the clock.

use std::collections::BTreeMap;
use std::path::Path;

use serde_json::{Value, json};

use super::past::{MINUTE, START, write_klines};
use crate::serve::api::{rows, units};
use crate::serve::child::{Server, Setting};
use crate::serve::http::{Http, Reply, rest};
use crate::serve::socket::Socket;

/// The index of the first candle in which the two recordings differ.
const FORK: u64 = 30;
const STREAMS: &str = "@trade @aggTrade @bookTicker @depth @depth20@100ms @kline_1s @kline_1m \
    @kline_1d@+08:00 @miniTicker @ticker @ticker_1h @avgPrice @referencePrice @auction @mirror @obi \
    @orders @consolidated !miniTicker@arr !ticker@arr !ticker_1d@arr !bookTicker !state";
/// Routes that describe the process, not the market.
const OPERATIONAL: [&str; 8] = [
    "/stream/sse",
    "/public/stream/sse",
    "/market/stream/sse",
    "/healthz",
    "/readyz",
    "/metrics",
    "/openapi.yaml",
    "/asyncapi.yaml",
];
const WEB_UI_ROUTES: [&str; 5] =
    ["clock", "instruments", "accounts", "accounts/demo-a", "accounts/demo-a/performance"];
/// Fields that may be later than the clock: the end of a period, and the clock's own `to` and `next`.
const ENDS: [&str; 5] = ["closeTime", "T", "nextFundingTime", "to", "next"];

/// From the fork on, BTCUSDT is at this level, and ETHUSDT begins.
fn playing(folder: &Path, level: u64) -> Server {
    let candle = |index: u64| {
        let open = index % 5 + if index < FORK { 1_000 } else { level };
        (index, [open, open + 9, open - 8, open + 1, open / 7])
    };
    let btc = write_klines(&folder.join("BTCUSDT-1m.csv"), MINUTE, (0..40).map(candle));
    let eth = write_klines(&folder.join("ETHUSDT-1m.csv"), MINUTE, (FORK..40).map(candle));
    let flags = ["--lockstep", "--from", "2024-03-01T00:27:20", "--market", &btc, &eth];
    Setting::demo(folder).with(&flags).set("server.rate_limits", "false").start()
}

/// The responses of every GET route in the API's description that needs no credentials.
fn public_responses(server: &Server) -> BTreeMap<String, Value> {
    let mut http = Http::new(&server.http);
    let description = crate::description::parsed(&http.get("/openapi.yaml").text);
    let mut responses = BTreeMap::new();
    for (path, route) in description["paths"].as_object().unwrap() {
        let is_public = route["get"].is_object() && route["get"]["security"].is_null();
        if !is_public || path.starts_with("/admin") || OPERATIONAL.contains(&path.as_str()) {
            continue;
        }
        for symbol in ["BTCUSDT", "ETHUSDT"] {
            let parameters = route["get"]["parameters"].as_array().into_iter().flatten();
            let query = parameters.filter_map(|it| match it["name"].as_str()? {
                "symbol" => Some(format!("symbol={symbol}")),
                "interval" => Some("interval=1m".to_owned()),
                "endTime" => Some(format!("endTime={}", START + 99 * MINUTE)),
                "fromId" if it["required"] == true => Some("fromId=1".to_owned()),
                _ => None,
            });
            let target = format!("{path}?{}", query.collect::<Vec<_>>().join("&"));
            responses.insert(target.clone(), http.get(&target).json());
        }
    }
    responses.insert(
        "clock".to_owned(),
        Socket::open(&server.ws, "/ws-api/v3").ok("clock.status", &json!({})),
    );
    assert!(responses.len() > 40, "{:?}", responses.keys());
    responses
}

/// The responses of the admin routes that the web UI's token may read and that show the market.
fn web_ui_responses(server: &Server) -> impl Iterator<Item = (String, Value)> {
    let output = server.process.output();
    let token = output.lines().find_map(|line| Some(line.split_once("/#token=")?.1)).unwrap();
    let web_ui = rest(&server.http).with_token(token);
    WEB_UI_ROUTES.into_iter().map(move |route| {
        let target = format!("/admin/v1/{route}");
        let response = Reply::of(web_ui.get(&target)).ok();
        (target, response)
    })
}

/// Fails if a time after `now` occurs anywhere in the value, and removes what is measured in real time.
#[track_caller]
fn check_times(value: &mut Value, now: u64, source: &str) {
    match value {
        Value::Number(number) => {
            let is_later = number.as_u64().is_some_and(|it| (now + 1..2 * START).contains(&it));
            assert!(!is_later, "{source} has the time {number} at {now}");
        }
        Value::Array(items) => {
            // The seventh item of a candle is its end.
            let is_candle = items.len() == 12 && items[0].is_u64();
            let items = items.iter_mut().enumerate().filter(|it| !is_candle || it.0 != 6);
            items.for_each(|(_, item)| check_times(item, now, source));
        }
        Value::Object(fields) => {
            fields.remove("delayNs");
            let fields = fields.iter_mut().filter(|it| !ENDS.contains(&it.0.as_str()));
            fields.for_each(|(_, field)| check_times(field, now, source));
        }
        _ => {}
    }
}

/// Returns what the server shows publicly until the last millisecond before the fork.
fn shown_before_the_fork(server: &Server) -> Vec<(String, Value)> {
    let streams = STREAMS.split(' ').flat_map(|name| match name.starts_with('!') {
        true => vec![name.to_owned()],
        false => vec![format!("btcusdt{name}"), format!("ethusdt{name}")],
    });
    let mut socket = Socket::open(&server.ws, "/stream");
    assert!(socket.call("SUBSCRIBE", &json!(streams.collect::<Vec<_>>()))["error"].is_null());
    let mut shown = Vec::new();
    for now in [27 * MINUTE + 20_000, 28 * MINUTE + 17_000, FORK * MINUTE - 1].map(|it| START + it)
    {
        server.admin("POST", "clock", &json!({"action": "run", "until": now})).ok();
        let mut all = public_responses(server);
        all.extend(web_ui_responses(server));
        let candles = &all
            [&format!("/api/v3/klines?symbol=BTCUSDT&interval=1m&endTime={}", START + 99 * MINUTE)];
        check_open_candle(candles, &all["/api/v3/trades?symbol=BTCUSDT"]);
        all.iter_mut().for_each(|(target, response)| check_times(response, now, target));
        shown.extend(all);
        socket.send(json!({"id": 999, "method": "LIST_SUBSCRIPTIONS"}).to_string());
        for mut message in std::iter::repeat_with(|| socket.next()).take_while(|it| it["id"] != 999)
        {
            let stream = message["stream"].as_str().unwrap().to_owned();
            if stream == "!state" {
                check_times(&mut message["data"]["clock"], now, &stream);
            } else if !["@mirror", "@obi", "@consolidated"].iter().any(|it| stream.ends_with(it)) {
                check_times(&mut message, now, &stream);
                shown.push((stream, message));
            }
        }
    }
    shown
}

/// The open candle must consist of the trades so far.
fn check_open_candle(candles: &Value, trades: &Value) {
    let open = rows(candles).last().unwrap();
    let within = rows(trades).iter().filter(|trade| trade["time"].as_u64() >= open[0].as_u64());
    let prices: Vec<i128> = within.clone().map(|trade| units(&trade["price"])).collect();
    let (high, low) = (prices.iter().max(), prices.iter().min());
    let volume: i128 = within.map(|trade| units(&trade["qty"])).sum();
    let expected = [prices.first(), high, low, prices.last(), Some(&volume)].map(|it| *it.unwrap());
    assert_eq!([1, 2, 3, 4, 5].map(|at| units(&open[at])), expected);
}

#[test]
fn recordings_that_differ_only_after_the_clock_look_the_same() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let rising = shown_before_the_fork(&playing(folders[0].path(), 1_700));
    let falling = shown_before_the_fork(&playing(folders[1].path(), 1_100));
    assert!(rising.iter().filter(|it| it.0 == "btcusdt@kline_1m").count() > 2);
    for (one, other) in rising.iter().zip(&falling) {
        assert_eq!(one, other);
    }
    assert_eq!(rising.len(), falling.len());
}
