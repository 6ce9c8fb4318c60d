//! Tests of the load generator against a fake venue.

use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::Duration;

use protocol::{Price, Quantity};
use sdk::Credentials;

use super::{LoadError, LoadOptions, LoadSymbol, run};
use crate::latency::Percentiles;
use test_support::fake_venue::FakeVenue;

fn options(venue: &FakeVenue) -> LoadOptions {
    let symbol = |symbol: &str| LoadSymbol {
        symbol: symbol.to_owned(),
        price: Price::parse("100").unwrap(),
        tick: Price::parse("0.01").unwrap(),
        quantity: Quantity::parse("1").unwrap(),
    };
    let credentials = ["a", "b"].map(|key| Credentials::new(key, "secret")).to_vec();
    let symbols = vec![symbol("BTCUSDT"), symbol("ETHUSDT")];
    LoadOptions {
        connections: 3,
        rate: 2_000,
        duration: Duration::from_millis(400),
        warm_up: Duration::from_millis(100),
        ..LoadOptions::new(&venue.ws, credentials, symbols)
    }
}

fn never() -> AtomicBool {
    AtomicBool::new(false)
}

#[test]
fn every_order_is_sent_once_and_gets_a_response() {
    for spread in [false, true] {
        let venue = FakeVenue::start();
        let report = run(LoadOptions { spread, ..options(&venue) }, |_| {}, &never()).unwrap();
        assert_eq!((report.sent, report.responses, report.missing_responses), (1_000, 1_000, 0));
        assert_eq!(report.rested + report.canceled + report.traded, 1_000, "{report}");
        assert_eq!(report.latency.count, 800);
        assert_eq!(report.by_symbol.iter().map(|it| it.responses).sum::<u64>(), 800);
        assert!(report.by_symbol.iter().all(|it| it.responses > 0), "{report:?}");
        assert!(report.latency.p50_ns >= report.service.p50_ns);
        assert!(report.rejected.is_empty(), "{report}");
        assert!(report.user_events >= 1_000);
        let orders = venue.request_count("order.place") + venue.request_count("order.cancel");
        assert_eq!(orders, 1_000);
        assert_eq!(venue.request_count("userDataStream.subscribe"), 3);
        assert_eq!(venue.open_orders(), 0);
    }
}

#[test]
fn no_more_orders_are_in_flight_than_allowed() {
    let venue = FakeVenue::start();
    // Far more is due at each wake-up than may be sent.
    let (rate, duration) = (10_000_000, Duration::from_secs(600));
    let options = LoadOptions { rate, duration, in_flight_max: 3, ..options(&venue) };
    let stop = never();
    let on_progress = |progress: &super::Progress| {
        assert!(progress.in_flight <= 3, "{progress:?}");
        stop.store(true, Ordering::Relaxed);
    };
    let report = run(options, on_progress, &stop).unwrap();
    assert!(report.sent >= 3 && report.never_sent > 0 && report.missing_responses == 0, "{report}");
}

#[test]
fn a_stop_ends_the_sending_and_the_responses_are_still_read() {
    let venue = FakeVenue::start();
    let options = LoadOptions { duration: Duration::from_secs(600), ..options(&venue) };
    let stop = never();
    let report = run(options, |_| stop.store(true, Ordering::Relaxed), &stop).unwrap();
    assert!(report.sent >= 1_000 && report.missing_responses == 0, "{report}");
}

#[test]
fn a_single_order_in_a_second_is_no_higher_throughput_than_that() {
    let venue = FakeVenue::start();
    let duration = Duration::from_secs(1);
    let options = LoadOptions { rate: 1, warm_up: Duration::ZERO, duration, ..options(&venue) };
    let report = run(options, |_| {}, &never()).unwrap();
    assert!(report.responses == 1 && report.throughput <= 1, "{report}");
}

#[test]
fn what_does_not_fit_in_flight_waits_and_is_not_forgotten() {
    let venue = FakeVenue::start();
    // Without a warm-up every order is measured, however few a busy machine gets to send.
    let (warm_up, duration) = (Duration::ZERO, Duration::from_millis(500));
    let options = LoadOptions { in_flight_max: 1, warm_up, duration, ..options(&venue) };
    let report = run(options, |_| {}, &never()).unwrap();
    assert_eq!(report.sent + report.never_sent, 1_000, "{report}");
    assert_eq!(report.missing_responses, 0);
    // Latency is never below service time, and it is higher for orders that had to wait.
    let times = |it: &Percentiles| [it.p50_ns, it.p90_ns, it.p99_ns, it.p999_ns, it.max_ns];
    assert!(times(&report.latency) != times(&report.service), "{report}");
}

#[test]
fn the_recorder_has_a_line_for_every_response_before_a_connection_is_lost() {
    let venue = FakeVenue::closes_after(50);
    let recorder = scratch("recorded");
    let options = LoadOptions {
        recorder: Some(recorder.clone()),
        tolerate_disconnect: true,
        ..options(&venue)
    };
    let report = run(options, |_| {}, &never()).unwrap();
    assert!(report.disconnected && report.responses > 0, "{report}");
    let text = std::fs::read_to_string(&recorder).unwrap();
    std::fs::remove_file(&recorder).unwrap();
    assert_eq!(text.lines().count() as u64, report.responses);
    for line in text.lines() {
        let words: Vec<_> = line.split(' ').collect();
        let [_, id, kind, symbol, order_id, client_order_id, status, executed] = words[..] else {
            panic!("{line}");
        };
        assert!(["BTCUSDT", "ETHUSDT"].contains(&symbol), "{line}");
        assert!(order_id.parse::<u64>().is_ok() && executed == "0.00000000", "{line}");
        let (client_order_id_expected, status_expected) = match kind {
            "rest" => (format!("load-1-{id}"), "NEW"),
            "trade" => (format!("load-1-{id}"), "FILLED"),
            "cancel" => ("of-the-order".to_owned(), "CANCELED"),
            _ => panic!("{line}"),
        };
        assert_eq!((client_order_id, status), (&*client_order_id_expected, status_expected));
    }
}

#[test]
fn a_lost_connection_is_an_error_unless_it_is_tolerated() {
    let venue = FakeVenue::closes_after(50);
    let lost = run(options(&venue), |_| {}, &never());
    assert!(matches!(lost, Err(LoadError::Session { .. })), "{lost:?}");
}

#[test]
fn options_that_cannot_work_are_rejected() {
    #[track_caller]
    fn check(change: impl Fn(&mut LoadOptions)) {
        let venue = FakeVenue::start();
        let mut options = options(&venue);
        change(&mut options);
        let rejected = run(options, |_| {}, &never());
        assert!(matches!(rejected, Err(LoadError::Options(_))), "{rejected:?}");
    }
    check(|options| options.credentials.clear());
    check(|options| options.connections = 0);
    check(|options| options.symbols.clear());
    check(|options| options.rate = 0);
    check(|options| options.symbols[0].tick = Price(3));
    check(|options| options.symbols[0].price = Price::parse("0.21").unwrap());
    check(|options| options.in_flight_max = 0);
}

fn scratch(name: &str) -> PathBuf {
    std::env::temp_dir().join(format!("outcry-load-{name}-{}", std::process::id()))
}
