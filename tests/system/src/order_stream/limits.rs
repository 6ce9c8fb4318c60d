//! Tests of large commands, of a subscription in the middle of a command, and of a wrong book.

use engine::{Engine, RULES_VERSION};
use harness::order_stream::follower::{Gateway, messages};
use harness::order_stream::local_book::{Gap, LocalBook, number};
use protocol::event::{BookChanged, OrderAccepted};
use protocol::{Event, InstrumentId, OrderId, Sequenced, Side, Stamp};
use story::{SlotTracker, StoryParser};

/// An engine with the symbol XY, and a gateway that follows it.
struct Venue {
    engine: Engine,
    slots: SlotTracker,
    language: StoryParser,
    gateway: Gateway,
}

impl Venue {
    fn new() -> Venue {
        let (slots, language) = (random_log::slots(), StoryParser::new(RULES_VERSION));
        let mut venue = Venue { engine: Engine::new(), slots, language, gateway: Gateway::new() };
        let lines = "genesis;join;instrument XY X/Y;account alice;deposit alice 1000000 X;deposit alice 1000000 Y";
        lines.split(';').for_each(|line| venue.send(line));
        venue
    }

    /// Executes a story line, and returns its events without publishing them.
    fn execute(&mut self, line: &str) -> Vec<Event> {
        let (_, command) = self.slots.resolve(&self.language.parse(line).unwrap().unwrap());
        let (sequence, mut events) = (self.engine.last_sequence().next(), Vec::new());
        self.engine
            .apply_to_vec(&Sequenced { sequence, stamp: Stamp(1), command: &command }, &mut events);
        events.iter().for_each(|event| self.language.observe(event));
        assert!(!events.iter().any(|it| matches!(it, Event::CommandRefused(_))), "{events:?}");
        events
    }

    fn send(&mut self, line: &str) {
        let events = self.execute(line);
        self.gateway.publish(&events);
        self.gateway.end_command();
    }

    fn book(&self) -> LocalBook {
        LocalBook::of(&self.gateway.snapshot("XY", false).unwrap())
    }
}

#[test]
fn a_large_command_is_split_and_every_lost_part_is_noticed() {
    let mut venue = Venue::new();
    let outbox = venue.gateway.subscribe("XY");
    venue.send("status XY OPENING_AUCTION");
    (0..1_000).for_each(|at| venue.send(&format!("alice buy 1 @ {}", 1 + at % 7)));
    let snapshot = venue.gateway.snapshot("XY", false).unwrap();
    assert!(snapshot["isAuction"] == true && snapshot["bids"].as_array().unwrap().is_empty());
    let began = messages(&outbox);
    assert!(began.len() == 1 && began[0]["a"] == true, "{began:?}");
    venue.send("status XY TRADING");
    venue.send("alice sell 1 @ 9");
    let all = messages(&outbox);
    let parts: Vec<_> =
        all.iter().map(|it| (number(&it["r"]), it["c"].as_array().unwrap().len())).collect();
    assert_eq!(parts, [(2, 400), (1, 400), (0, 200), (0, 1)]);
    let mut book = LocalBook::of(&snapshot);
    all.iter().for_each(|message| book.apply(message).unwrap());
    book.assert_equals(&venue.gateway.snapshot("XY", false).unwrap());
    for lost in 0..3 {
        let (mut book, mut received) = (LocalBook::of(&snapshot), all.clone());
        received.remove(lost);
        assert_eq!(received.iter().try_for_each(|message| book.apply(message)), Err(Gap), "{lost}");
    }
}

#[test]
fn a_command_with_too_many_changes_leads_to_a_new_snapshot() {
    let mut venue = Venue::new();
    venue.send("status XY OPENING_AUCTION");
    // The gateway gets copies of one order, which is faster than placing so many.
    let mut events = venue.execute("alice buy 1 @ 5");
    let accepted = events
        .iter()
        .find_map(|it| if let Event::OrderAccepted(it) = it { Some(*it) } else { None });
    let accepted = accepted.unwrap();
    events.extend(
        (1..=100_000).map(|at| OrderAccepted { order: OrderId(100 + at), ..accepted }.into()),
    );
    venue.gateway.publish(&events);
    let (outbox, mut book) = (venue.gateway.subscribe("XY"), venue.book());
    let mut uncross = venue.execute("status XY TRADING");
    uncross.retain(|it| !matches!(it, Event::BookChanged(_)));
    venue.gateway.publish(&uncross);
    venue.send("alice sell 1 @ 9");
    let [marker, next] = &messages(&outbox)[..] else { panic!("not two messages") };
    assert_eq!(book.apply(marker), Err(Gap));
    assert_eq!(next["pu"], marker["u"]);
    assert_eq!(venue.book().rows(Side::Buy).len(), 100_001);
    venue.gateway.shared.options.outbox.bytes_max = 1 << 20;
    assert_eq!(venue.gateway.snapshot("XY", true).unwrap_err().code, -1020);
}

#[test]
fn a_subscriber_never_gets_a_part_of_a_command() {
    let mut sizes = Vec::new();
    for cut in 0.. {
        let mut venue = Venue::new();
        ["alice buy 1 @ 5", "alice buy 1 @ 4"].into_iter().for_each(|line| venue.send(line));
        let (mut book, events) = (venue.book(), venue.execute("alice sell 3 @ 4 stp=none"));
        let Some((before, after)) = events.split_at_checked(cut) else { break };
        venue.gateway.publish(before);
        let outbox = venue.gateway.subscribe("XY");
        venue.gateway.publish(after);
        venue.send("alice buy 1 @ 3");
        let all = messages(&outbox);
        let outcome = all.iter().try_for_each(|message| book.apply(message));
        assert_eq!(outcome, if cut == 0 { Ok(()) } else { Err(Gap) }, "{cut}");
        sizes.push(all.iter().map(|it| it["c"].as_array().unwrap().len()).collect::<Vec<_>>());
    }
    sizes.dedup();
    assert_eq!(sizes, [vec![3, 1], vec![1]]);
}

#[test]
fn a_wrong_book_is_not_published() {
    let mut venue = Venue::new();
    let outbox = venue.gateway.subscribe("XY");
    venue.send("alice buy 1 @ 5");
    assert_eq!(messages(&outbox).len(), 1);
    let mut events = venue.execute("alice buy 1 @ 4");
    for event in &mut events {
        if let Event::BookChanged(it) = event {
            *it = BookChanged { orders: 2, ..*it };
        }
    }
    venue.gateway.publish(&events);
    venue.send("alice buy 1 @ 3");
    assert!(messages(&outbox).is_empty());
    assert!(venue.gateway.views.has_wrong_order_book(InstrumentId(1)));
    let error = venue.gateway.snapshot("XY", false).unwrap_err();
    assert_eq!((error.code, error.status), (-1000, 500));
}
