//! Tests of the audited trader on venues that disconnect.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

use protocol::{Price, Quantity};
use sdk::Credentials;

use super::{AuditEntry, AuditEvent, AuditedTraderOptions, trade};
use load::LoadSymbol;
use test_support::fake_venue::{FakeVenue, QUERIED_ORDER};

fn options(nodes: &[&FakeVenue], file: &Path) -> AuditedTraderOptions {
    let symbol = "BTCUSDT".to_owned();
    AuditedTraderOptions {
        nodes: nodes.iter().map(|venue| venue.ws.clone()).collect(),
        home: 0,
        credentials: Credentials::new("key", "secret"),
        symbol: LoadSymbol { symbol, price: Price(100), tick: Price(1), quantity: Quantity(1) },
        name: "t".to_owned(),
        file: file.to_owned(),
        interval: Duration::from_micros(100),
        epoch: Instant::now(),
        fast_until_us: Arc::default(),
    }
}

#[test]
fn an_order_without_a_response_is_queried_elsewhere_and_never_sent_again() {
    let (first, second) = (FakeVenue::closes_after(5), FakeVenue::start());
    let file = std::env::temp_dir().join(format!("outcry-careful-{}", std::process::id()));
    let options = options(&[&first, &second], &file);
    let stop = AtomicBool::new(false);
    std::thread::scope(|scope| {
        let trader = scope.spawn(|| trade(options, &stop));
        while second.request_count("order.place") < 20 {
            std::thread::yield_now();
        }
        stop.store(true, Ordering::Release);
        trader.join().unwrap().unwrap();
    });
    let text = fs::read_to_string(&file).unwrap();
    fs::remove_file(&file).unwrap();
    let mut orders: BTreeMap<u32, Vec<(usize, AuditEvent)>> = BTreeMap::new();
    for line in text.lines() {
        let note = AuditEntry::parse(line).unwrap_or_else(|| panic!("{line}"));
        orders.entry(note.number).or_default().push((note.node, note.event));
    }
    let unknown = [
        (0, AuditEvent::Sent),
        (0, AuditEvent::Unknown),
        (1, AuditEvent::Accepted { order: QUERIED_ORDER }),
    ];
    assert_eq!(orders[&6], unknown);
    assert!(orders.len() > 20);
    for (number, notes) in orders {
        let sent = notes.iter().filter(|(_, what)| *what == AuditEvent::Sent).count();
        assert_eq!((sent, notes[0].1), (1, AuditEvent::Sent), "{number}: {notes:?}");
        assert!(
            matches!(notes[notes.len() - 1].1, AuditEvent::Accepted { .. }),
            "{number}: {notes:?}"
        );
    }
}
