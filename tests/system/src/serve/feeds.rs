//! Tests of serving a feed's data about other venues. The feed log appears and disappears. It is written by
//! this process while the server reads it, or by the server itself.

use std::path::Path;
use std::time::{SystemTime, UNIX_EPOCH};

use feed::log::{FeedLog, FeedLogOptions};
use protocol::feed::*;
use protocol::{FeedEvent, FeedState, SCALE, Side, Text};
use serde_json::{Value, json};
use test_support::until;

use super::child::{Process, Server, Setting, closed_address};
use super::events::Events;
use super::http::Http;
use super::socket::Socket;

/// Disables rate limits, because on a slow machine these tests poll more often than a client may.
fn unlimited(setting: Setting) -> Setting {
    setting.set("server.rate_limits", "false")
}

fn now_ns() -> u64 {
    let since = SystemTime::now().duration_since(UNIX_EPOCH).unwrap();
    u64::try_from(since.as_nanos()).unwrap()
}

/// A feed log that the test writes itself.
struct ManualFeed(FeedLog);

impl ManualFeed {
    fn begin(data: &Path) -> ManualFeed {
        let options = FeedLogOptions { segment_bytes: 1 << 20, log_bytes: 2 << 20 };
        ManualFeed(FeedLog::open(data, &options, now_ns()).unwrap())
    }

    fn write(&mut self, events: &[FeedEvent]) {
        events.iter().for_each(|event| self.0.append(event));
        self.0.publish(now_ns()).unwrap();
    }

    /// Repeats `attempt` until it succeeds, and keeps the feed alive meanwhile.
    #[track_caller]
    fn until<T>(&mut self, mut attempt: impl FnMut() -> Result<T, Value>) -> T {
        until("the server has read the feed log", || {
            self.0.publish(now_ns()).unwrap();
            attempt()
        })
    }
}

fn defined(source: u32, venue: &str, symbol: &str) -> FeedEvent {
    FeedSourceDefined {
        source,
        venue: Text::new(venue).unwrap(),
        market: Text::new("spot").unwrap(),
        symbol: Text::new(symbol).unwrap(),
        price_scale: 8,
        quantity_scale: 8,
        depth_max: 1_000,
    }
    .into()
}

fn status(source: u32, state: FeedState) -> FeedEvent {
    let (reason, messages, gaps, resyncs, dropped, lag_ns) = (Text::EMPTY, 1, 0, 0, 0, 0);
    FeedStatusChanged { source, state, reason, messages, gaps, resyncs, dropped, lag_ns }.into()
}

/// A message of the venue, with levels in integer units.
fn message(source: u32, update: u64, levels: &[(Side, u64, u64)]) -> Vec<FeedEvent> {
    let level = |&(side, price, quantity): &(Side, u64, u64)| {
        let (price, quantity) = (price * SCALE, u128::from(quantity * SCALE));
        FeedLevelChanged { source, side, price, quantity }.into()
    };
    let mut events: Vec<FeedEvent> = levels.iter().map(level).collect();
    let now = now_ns();
    events.push(FeedBookCommitted { source, update, event_ns: now, receive_ns: now }.into());
    events
}

fn state_of(http: &mut Http, venue: &str) -> String {
    let response = http.get(&format!("/feed/v1/status?venue={venue}"));
    match response.status {
        200 => response.json()["sources"][0]["state"].as_str().unwrap().to_owned(),
        status => format!("{status} {}", response.text),
    }
}

fn is(found: &str, wanted: &str) -> Result<(), Value> {
    if found == wanted { Ok(()) } else { Err(json!(found)) }
}

#[test]
fn a_feed_that_comes_later_is_served_over_rest_sockets_and_events() {
    let folder = tempfile::tempdir().unwrap();
    let setting = unlimited(Setting::quiet(folder.path(), ""));
    let server = setting.start();
    let mut http = Http::new(&server.http);
    let nothing = json!({"log": "absent", "problem": null, "sources": []});
    assert_eq!(http.get("/feed/v1/status").ok(), nothing);
    assert_eq!(http.get("/feed/v1/book?symbol=XYZUSDT").rejection(), (400, -1121));
    assert_eq!(http.get("/feed/v1/book").rejection(), (400, -1102));
    assert_eq!(http.get("/feed/v1/obi?symbol=BTCUSDT&x=1").rejection(), (400, -1104));
    assert_eq!(http.request("POST", "/feed/v1/obi", &[], "").status, 405);
    let own = http.get("/feed/v1/obi?symbol=BTCUSDT").ok();
    assert_eq!((own.as_array().unwrap().len(), &own[0]["venue"]), (1, &json!("outcry")));

    let mut imbalances = Socket::open(&server.ws, "/ws/xyzusdt@obi");
    let mut together = Socket::open(&server.ws, "/stream?streams=btcusdt@consolidated");
    let mut events = Events::open(&server.http, "xyzusdt@obi", None);
    let mut manual = ManualFeed::begin(&setting.data());
    manual.write(&[
        defined(0, "binance", "BTCUSDT"),
        defined(1, "bitget", "XYZUSDT"),
        status(0, FeedState::Synced),
        status(1, FeedState::Synced),
    ]);
    manual.write(&message(0, 7, &[(Side::Buy, 100, 2), (Side::Sell, 101, 1)]));
    manual.write(&message(1, 9, &[(Side::Buy, 5, 3), (Side::Sell, 6, 1)]));

    let obi = imbalances.find(|it| it["u"] == 9);
    let best = json!({"n": 5, "B": "3.00000000", "A": "1.00000000", "r": "0.500000000000"});
    assert_eq!(obi["i"][0], best);
    let mut consolidated = |update: u64| {
        together.find(|it| {
            let row = &it["data"]["v"][1];
            it["stream"] == "btcusdt@consolidated" && row["v"] == "binance" && row["u"] == update
        })
    };
    let first = consolidated(7);
    assert_eq!(
        first["data"]["b"],
        json!([["100.00000000", "2.00000000", [[1, "2.00000000"]]]]),
        "{first}"
    );
    let event = loop {
        let event = events.next();
        if event.data.contains("\"u\":9") {
            break event;
        }
    };
    let data: Value = serde_json::from_str(&event.data).unwrap();
    assert_eq!(data["data"]["i"], obi["i"]);

    manual.until(|| is(&state_of(&mut http, "binance"), "synced"));
    let book = http.get("/feed/v1/book?symbol=BTCUSDT&venue=binance&limit=5").ok();
    assert_eq!((&book["state"], &book["lastUpdateId"]), (&json!("synced"), &json!(7)));
    let snapshot = http.get("/feed/v1/book?symbol=btcusdt").ok();
    assert_eq!(snapshot["bids"], first["data"]["b"]);

    // A change, and a gap.
    manual.write(&message(0, 8, &[(Side::Buy, 100, 0), (Side::Buy, 99, 4)]));
    let changed = consolidated(8);
    assert_eq!(changed["data"]["b"][0][0], "99.00000000");
    manual.write(&[status(0, FeedState::Resyncing)]);
    manual.until(|| is(&state_of(&mut http, "binance"), "resyncing"));
    assert_eq!(http.get("/feed/v1/book?symbol=BTCUSDT").ok()["bids"], json!([]));
    drop(events);
    server.stop();
}

#[test]
fn a_writer_that_goes_is_missed_and_the_next_one_is_read() {
    let folder = tempfile::tempdir().unwrap();
    let setting = unlimited(Setting::quiet(folder.path(), ""));
    // The feed starts before the exchange, so it is alone in the folder.
    let mut manual = ManualFeed::begin(&setting.data());
    manual.write(&[defined(0, "binance", "BTCUSDT"), status(0, FeedState::Synced)]);
    manual.write(&message(0, 1, &[(Side::Buy, 100, 2)]));
    let server = setting.start();
    let mut http = Http::new(&server.http);
    manual.until(|| is(&state_of(&mut http, "binance"), "synced"));
    drop(manual);
    let down = http.get("/feed/v1/status").ok();
    assert_eq!((&down["log"], &down["sources"][0]["state"]), (&json!("silent"), &json!("down")));

    let mut manual = ManualFeed::begin(&setting.data());
    manual.write(&[defined(0, "bitget", "BTCUSDT"), status(0, FeedState::Synced)]);
    manual.write(&message(0, 1, &[(Side::Sell, 50, 1)]));
    manual.until(|| is(&state_of(&mut http, "bitget"), "synced"));
    assert!(state_of(&mut http, "binance").starts_with("400"));

    // Write more than the log keeps, so that segments are removed while the reader needs them.
    for update in 2..3_000 {
        let price = 50 + update % 20;
        let side = Side::Sell;
        manual.0.append(&status(0, FeedState::Synced));
        manual.write(&message(0, update, &[(side, price, update), (side, price + 20, 1)]));
    }
    manual.until(|| {
        let book = http.get("/feed/v1/book?symbol=BTCUSDT&venue=bitget").ok();
        if book["lastUpdateId"] == 2_999 { Ok(()) } else { Err(book) }
    });
    let written = manual.0.feeds().source(0).unwrap().book().unwrap();
    let best = written.best(Side::Sell).unwrap();
    let book = http.get("/feed/v1/book?symbol=BTCUSDT&venue=bitget").ok();
    let shown = format!("{}.00000000", best.1 / u128::from(SCALE));
    assert_eq!(book["asks"][0][1], json!(shown));
    assert_eq!(book["asks"].as_array().unwrap().len(), written.levels_count(Side::Sell));
    server.stop();
}

/// A server whose feed is another server of ours.
fn fed_by(venue: &Server, folder: &Path) -> Setting {
    let setting = unlimited(Setting::quiet(folder, "")).set("feed.sources", "binance:BTCUSDT");
    let setting = setting.set("feed.ws_urls", &format!("binance={}", venue.ws));
    setting.set("feed.rest_urls", &format!("binance={}", venue.http))
}

#[test]
fn a_server_keeps_a_feed_of_its_own_and_shows_the_very_book_of_the_venue() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let venue = unlimited(Setting::demo(folders[0].path())).start();
    let setting = fed_by(&venue, folders[1].path());
    let server = setting.start();
    let (mut there, mut here) = (Http::new(&venue.http), Http::new(&server.http));
    for _ in 0..3 {
        let (book, theirs) = until("both books have the same update id", || {
            let book = here
                .get("/feed/v1/book?symbol=BTCUSDT&venue=binance&market=spot&limit=5000")
                .json();
            let theirs = there.get("/api/v3/depth?symbol=BTCUSDT&limit=5000").ok();
            (book["lastUpdateId"] == theirs["lastUpdateId"]).then_some((book, theirs))
        });
        assert_eq!((&book["bids"], &book["asks"]), (&theirs["bids"], &theirs["asks"]));
    }
    // Nobody else may write the feed log while the server does.
    let options = FeedLogOptions::default();
    let rejected = FeedLog::open(&setting.data(), &options, now_ns()).err().unwrap().to_string();
    assert!(rejected.contains(&server.process.id().to_string()), "{rejected}");
    server.stop();
    venue.stop();
}

#[test]
fn a_server_does_not_begin_a_feed_that_somebody_else_keeps() {
    let folder = tempfile::tempdir().unwrap();
    let setting = Setting::quiet(folder.path(), "").set("feed.sources", "binance:BTCUSDT");
    let setting = setting.set("feed.ws_urls", &format!("binance=ws://{}", closed_address()));
    let setting = setting.set("feed.rest_urls", &format!("binance=http://{}", closed_address()));
    let manual = ManualFeed::begin(&setting.data());
    let mut process = setting.spawn();
    assert!(!process.wait().success());
    let output = process.output();
    assert!(
        output.contains("cannot write the feed's log") && output.contains("feed.sources"),
        "{output}"
    );
    drop(manual);
    // The exchange itself was left as it was.
    let server = setting.start();
    server.stop();
}

/// `outcry feed watch --data`, in a process of its own.
fn watch(venue: &Server, data: &Path, log: &Path) -> Process {
    let (ws, rest) = (venue.ws.as_str(), venue.http.as_str());
    let to = ["--ws-url", ws, "--rest-url", rest, "--data", data.to_str().unwrap(), "--json"];
    let what = ["feed", "watch", "--symbol", "binance:BTCUSDT"];
    Process::start(&[&what[..], &to[..]].concat(), log)
}

#[test]
fn a_feed_in_a_process_of_its_own_is_served_missed_when_killed_and_served_again() {
    let folders = [(); 2].map(|()| tempfile::tempdir().unwrap());
    let venue = Setting::demo(folders[0].path()).start();
    let setting = unlimited(Setting::quiet(folders[1].path(), ""));
    let (server, log) = (setting.start(), folders[1].path().join("watch.log"));
    let mut http = Http::new(&server.http);
    let mut until_state = |state: &str| until(state, || is(&state_of(&mut http, "binance"), state));
    let mut watching = watch(&venue, &setting.data(), &log);
    until_state("synced");
    watching.kill();
    until_state("down");
    let mut watching = watch(&venue, &setting.data(), &log);
    until_state("synced");
    watching.terminate();
    assert!(watching.wait().success());
    until_state("down");
    server.stop();
    venue.stop();
}
