//! Tests of sessions, including faults between the venue and the feed.

mod bitget_rules;
mod idle;
mod reserve;
mod timestamps;
mod updates;

use feed::adapter::{
    Action, CollectingSink, Continuity, Depth, Input, Item, LastUpdate, ParsedMessage, Venue,
};
use feed::binance::Binance;
use feed::bitget::{Bitget, Channel, Product, Version};
use feed::budget::Budget;
use feed::session::{Session, SessionOptions, Source};
use protocol::Side;
use protocol::feed::{FeedEvent, FeedState};
use std::collections::{BTreeMap, HashMap};
use std::sync::Arc;

const SECOND: u64 = 1_000_000_000;
const BEGIN: u64 = 1_700_000_000 * SECOND;

/// A session with one symbol, `BTCUSDT`, and all its output.
struct Harness {
    session: Session,
    out: CollectingSink,
    now: u64,
}

impl Harness {
    fn new(venue: impl Venue + 'static, options: SessionOptions) -> Harness {
        let session = Session::new(Arc::new(venue), &["BTCUSDT".to_owned()], 0, options);
        let mut harness = Harness { session, out: CollectingSink::default(), now: BEGIN };
        harness.session.start(&mut harness.out);
        harness.input(Input::Opened);
        harness
    }

    fn spot() -> Harness {
        let options = SessionOptions { known_levels_min: 0, ..SessionOptions::default() };
        Harness::new(Binance::spot(), options)
    }

    fn usdm() -> Harness {
        let options = SessionOptions { known_levels_min: 0, ..SessionOptions::default() };
        Harness::new(Binance::usdm(), options)
    }

    fn bitget() -> Harness {
        let venue = Bitget::new(Version::V3, Product::Spot, Channel::Books);
        let options = SessionOptions { known_levels_min: 0, ..SessionOptions::default() };
        Harness::new(venue, options)
    }

    fn input(&mut self, input: Input<'_>) {
        self.now += 1_000;
        self.session.input(self.now, input, &mut self.out);
    }

    fn text(&mut self, text: impl AsRef<[u8]>) {
        self.input(Input::Text(text.as_ref()));
    }

    fn later(&mut self, seconds: u64) {
        self.now += seconds * SECOND;
        self.input(Input::Tick);
    }

    fn respond(&mut self, status: u16, retry_after_s: Option<u64>, body: &str) {
        let id = self.source().request().unwrap();
        self.input(Input::Response { id, status, retry_after_s, body: body.as_bytes() });
    }

    fn source(&self) -> &Source {
        self.session.source("BTCUSDT").unwrap()
    }

    fn state(&self) -> FeedState {
        self.source().state()
    }

    /// Formats the book as `bid quantity @ price …/ask …`, in integers.
    fn book(&self) -> String {
        let side = |side| {
            let levels = self.source().book().levels(side);
            let word = |(price, quantity): (u64, u128)| {
                format!("{}@{}", quantity / 100_000_000, price / 100_000_000)
            };
            levels.map(word).collect::<Vec<_>>().join(" ")
        };
        format!("{}/{}", side(Side::Buy), side(Side::Sell))
    }

    fn requests(&self) -> usize {
        self.out.actions.iter().filter(|order| matches!(order, Action::Request { .. })).count()
    }

    fn sent(&self) -> Vec<&str> {
        let texts = self.out.actions.iter().filter_map(|order| match order {
            Action::Send { text } => Some(text.as_str()),
            _ => None,
        });
        texts.collect()
    }

    fn last_note(&self) -> &str {
        self.out.notes.last().map_or("", String::as_str)
    }
}

/// `"1@100 2@99"` as JSON levels.
fn levels(words: &str) -> String {
    let pair = |word: &str| {
        let (quantity, price) = word.split_once('@').unwrap();
        format!(r#"["{price}","{quantity}"]"#)
    };
    words.split_whitespace().map(pair).collect::<Vec<_>>().join(",")
}

fn sides(words: &str) -> (String, String) {
    let (bids, asks) = words.split_once('/').unwrap();
    (levels(bids), levels(asks))
}

fn spot(first: u64, last: u64, words: &str) -> String {
    let (bids, asks) = sides(words);
    format!(
        r#"{{"stream":"btcusdt@depth@100ms","data":{{"e":"depthUpdate","E":1,"s":"BTCUSDT","U":{first},"u":{last},"b":[{bids}],"a":[{asks}]}}}}"#
    )
}

fn usdm(first: u64, last: u64, previous: u64, words: &str) -> String {
    let (bids, asks) = sides(words);
    format!(
        r#"{{"e":"depthUpdate","E":1,"T":1,"s":"BTCUSDT","U":{first},"u":{last},"pu":{previous},"b":[{bids}],"a":[{asks}]}}"#
    )
}

fn snapshot(id: u64, words: &str) -> String {
    let (bids, asks) = sides(words);
    format!(r#"{{"lastUpdateId":{id},"bids":[{bids}],"asks":[{asks}]}}"#)
}

/// Builds a message as the v3 documentation shows it; `pseq` and `seq` come as number and as text.
fn bitget(action: &str, previous: u64, sequence: u64, checksum: i64, words: &str) -> String {
    let (bids, asks) = sides(words);
    format!(
        r#"{{"action":"{action}","arg":{{"instType":"spot","topic":"books","symbol":"BTCUSDT"}},"data":[{{"a":[{asks}],"b":[{bids}],"checksum":{checksum},"pseq":{previous},"seq":"{sequence}","ts":"1755937421270"}}],"ts":1755937421337}}"#
    )
}

fn synced() -> Harness {
    let mut harness = Harness::spot();
    harness.text(spot(5, 10, "1@99/"));
    harness.respond(200, None, &snapshot(10, "1@99 1@98/1@101"));
    harness
}

#[test]
fn updates_wait_for_the_snapshot_and_follow_it() {
    let mut harness = Harness::spot();
    assert_eq!(harness.state(), FeedState::Buffering);
    harness.text(spot(5, 8, "9@99/"));
    harness.text(spot(9, 12, "2@99/"));
    harness.text(spot(13, 13, "/3@101"));
    assert_eq!(harness.book(), "/");
    harness.respond(200, None, &snapshot(10, "1@99 1@98/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "2@99 1@98/3@101"));
    let counts = harness.source().counts();
    assert_eq!((counts.stale, counts.applied, counts.before_snapshot), (1, 2, 3));
    assert_eq!(harness.source().first_applied(), Some((9, 12)));
    harness.text(spot(14, 14, "0@98/"));
    assert_eq!(harness.book(), "2@99/3@101");
}

#[track_caller]
fn check_continuity(venue: &dyn Venue, text: &str, update: u64, is_snapshot: bool, expected: &str) {
    let mut read = ParsedMessage::default();
    venue.parse(text.as_bytes(), &mut read).unwrap();
    let Some(Item::Depth(depth)) = read.items.first() else { panic!("no depth: {text}") };
    let found = match venue.continuity(LastUpdate { update, is_snapshot }, depth) {
        Continuity::Next => "next",
        Continuity::Old => "old",
        Continuity::Gap { .. } => "gap",
        Continuity::Restart { .. } => "restart",
    };
    assert_eq!(found, expected, "{text} after {update}, snapshot {is_snapshot}");
}

#[test]
fn what_follows_what_at_each_venue() {
    let venue = Binance::spot();
    for (first, last, after, is_snapshot, expected) in [
        (5, 10, 10, true, "old"),
        (5, 11, 10, true, "next"),
        (11, 12, 10, true, "next"),
        (12, 13, 10, true, "gap"),
        (11, 12, 10, false, "next"),
        (10, 12, 10, false, "next"),
        (12, 12, 10, false, "gap"),
        (5, 10, 10, false, "old"),
    ] {
        check_continuity(&venue, &spot(first, last, "/"), after, is_snapshot, expected);
    }
    let venue = Binance::usdm();
    for (first, last, previous, after, is_snapshot, expected) in [
        (5, 9, 4, 10, true, "old"),
        (5, 10, 4, 10, true, "next"),
        (10, 15, 9, 10, true, "next"),
        (14, 15, 10, 10, true, "next"),
        (14, 15, 11, 10, true, "gap"),
        (14, 15, 10, 10, false, "next"),
        (14, 15, 12, 10, false, "gap"),
        (5, 10, 4, 10, false, "old"),
    ] {
        check_continuity(&venue, &usdm(first, last, previous, "/"), after, is_snapshot, expected);
    }
    let venue = Bitget::new(Version::V3, Product::Spot, Channel::Books);
    for (previous, sequence, expected) in
        [(10, 12, "next"), (11, 12, "gap"), (9, 10, "old"), (0, 12, "restart")]
    {
        check_continuity(
            &venue,
            &bitget("update", previous, sequence, 0, "/"),
            10,
            false,
            expected,
        );
    }
}

#[test]
fn a_lost_update_is_named_and_the_book_stays_until_a_new_snapshot() {
    let mut harness = synced();
    harness.text(spot(13, 14, "7@99/"));
    assert_eq!(harness.last_note(), "gap: expected 11, found 13");
    assert_eq!(harness.state(), FeedState::Resyncing);
    assert_eq!(harness.book(), "1@99 1@98/1@101");
    harness.text(spot(16, 16, "/5@102"));
    assert_eq!(harness.last_note(), "gap: expected 15, found 16");
    assert_eq!((harness.source().counts().gaps, harness.requests()), (2, 2));
    harness.respond(200, None, &snapshot(16, "7@99/1@101 5@102"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "7@99/1@101 5@102"));
}

#[test]
fn a_futures_gap_is_found_by_the_id_before() {
    let mut harness = Harness::usdm();
    harness.text(usdm(5, 10, 4, "2@99/"));
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    harness.text(usdm(20, 25, 10, "3@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "3@99/1@101"));
    harness.text(usdm(40, 45, 30, "4@99/"));
    assert_eq!(harness.last_note(), "gap: expected 25, found 30");
    assert_eq!(harness.book(), "3@99/1@101");
}

#[test]
fn what_comes_twice_changes_nothing_and_is_no_gap() {
    let mut harness = synced();
    harness.text(spot(11, 12, "5@99/"));
    harness.text(spot(11, 12, "5@99/"));
    assert_eq!(harness.last_note(), "repeated update 12");
    harness.text(spot(13, 13, "6@99/"));
    assert_eq!((harness.state(), harness.source().counts().gaps), (FeedState::Synced, 0));
    assert_eq!(harness.book(), "6@99 1@98/1@101");
}

#[test]
fn updates_in_the_wrong_order_are_a_gap_and_then_late() {
    let mut harness = synced();
    harness.text(spot(12, 12, "6@99/"));
    harness.text(spot(11, 11, "5@99/"));
    harness.text(spot(13, 13, "7@99/"));
    assert_eq!((harness.state(), harness.source().counts().gaps), (FeedState::Resyncing, 1));
    harness.respond(200, None, &snapshot(12, "6@99/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "7@99/1@101"));
}

#[test]
fn a_snapshot_that_is_too_old_or_truncated_is_requested_again_later() {
    let mut harness = Harness::spot();
    harness.text(spot(15, 16, "2@99/"));
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    assert_eq!(harness.last_note(), "snapshot 10 does not reach the first kept update 15");
    assert_eq!((harness.state(), harness.requests()), (FeedState::Buffering, 1));
    assert!(harness.session.wake_ns() <= harness.now + SECOND);
    harness.later(1);
    assert_eq!(harness.requests(), 2);
    let integer = snapshot(15, "1@99/1@101");
    harness.respond(200, None, &integer[..integer.len() - 9]);
    assert!(harness.last_note().starts_with("unreadable"), "{}", harness.last_note());
    harness.later(1);
    assert_eq!(harness.requests(), 2);
    harness.later(1);
    harness.respond(200, None, &integer);
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "2@99/1@101"));
}

#[test]
fn a_snapshot_behind_what_was_seen_is_not_taken_though_nothing_is_kept() {
    let options = SessionOptions { known_levels_min: 2, ..SessionOptions::default() };
    let mut harness = Harness::new(Binance::spot().with_snapshot_levels(4), options);
    harness.respond(200, None, &snapshot(10, "1@99 1@98 1@97 1@96/1@101"));
    harness.text(spot(11, 12, "0@99 0@98 0@97/"));
    assert_eq!(harness.source().reason(), "the snapshot is used up");
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Resyncing, "1@96/1@101"));
    harness.respond(200, None, &snapshot(11, "1@99 1@98 1@97 1@96/1@101"));
    assert_eq!(harness.state(), FeedState::Resyncing);
    harness.later(60);
    harness.respond(200, None, &snapshot(12, "1@96 1@95/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "1@96 1@95/1@101"));
}

#[test]
fn garbage_is_counted_and_harms_nothing() {
    let mut harness = synced();
    let integer = spot(11, 11, "5@99/");
    for text in ["", "{", "null", "\u{0}", "{\"e\":\"depthUpdate\"}", &integer[..integer.len() - 3]]
    {
        harness.text(text);
    }
    harness.input(Input::Text(&[0xff; 40]));
    harness.text(spot(11, 11, "1@99/").replace("\"1\"", "\"1e5\""));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "1@99 1@98/1@101"));
    assert!(harness.session.rejected() >= 6, "{}", harness.session.rejected());
    harness.text(integer);
    assert_eq!(harness.book(), "5@99 1@98/1@101");
}

#[test]
fn a_level_that_is_deleted_twice_is_removed_once() {
    let mut harness = synced();
    harness.text(spot(11, 11, "0@98 0@98 0@55/0@200"));
    assert_eq!((harness.book().as_str(), harness.source().counts().absent), ("1@99/1@101", 3));
}

#[test]
fn an_update_that_crosses_the_book_is_taken_back() {
    let mut harness = synced();
    harness.text(spot(11, 11, "4@98 1@101/"));
    assert!(harness.last_note().starts_with("crossed book"), "{}", harness.last_note());
    assert_eq!(
        (harness.state(), harness.book().as_str()),
        (FeedState::Resyncing, "1@99 1@98/1@101")
    );
    harness.respond(200, None, &snapshot(11, "4@98/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "4@98/1@101"));

    let mut harness = Harness::new(Binance::spot(), SessionOptions::replay());
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    harness.text(spot(11, 11, "1@101/"));
    assert_eq!((harness.state(), harness.source().counts().crossed), (FeedState::Synced, 1));
}

#[test]
fn no_request_is_sent_during_retry_after() {
    let mut harness = Harness::spot();
    harness.respond(429, Some(7), "{}");
    harness.later(6);
    assert_eq!(harness.requests(), 1);
    harness.later(1);
    assert_eq!(harness.requests(), 2);
    harness.respond(418, None, r#"{"code":-1003,"msg":"banned"}"#);
    harness.later(119);
    assert_eq!(harness.requests(), 2);
    assert!(harness.source().reason().starts_with("HTTP 418"), "{}", harness.source().reason());
    harness.later(1);
    harness.respond(200, None, &snapshot(10, "1@99/1@101"));
    assert_eq!(harness.state(), FeedState::Synced);
}

#[test]
fn a_session_waits_as_long_as_the_budget_of_all_requests() {
    for (status, retry_after_s) in
        [(429, None), (429, Some(u64::MAX)), (418, None), (503, Some(30))]
    {
        let mut harness = Harness::spot();
        harness.respond(status, retry_after_s, "{}");
        let mut budget = Budget::new(1, SECOND);
        budget.handle_response(harness.now, status, retry_after_s, None);
        harness.later((budget.blocked_until_ns() - harness.now) / SECOND - 1);
        assert_eq!(harness.requests(), 1, "{status} {retry_after_s:?}");
        harness.later(1);
        assert_eq!(harness.requests(), 2, "{status} {retry_after_s:?}");
    }
}

#[test]
fn a_symbol_that_the_venue_does_not_have_is_down_and_tried_seldom() {
    let mut harness = Harness::spot();
    harness.respond(400, None, r#"{"code":-1121,"msg":"Invalid symbol."}"#);
    assert_eq!(harness.state(), FeedState::Down);
    assert!(harness.source().reason().contains("Invalid symbol"), "{}", harness.source().reason());
    harness.later(59);
    assert_eq!(harness.requests(), 1);
    harness.later(1);
    assert_eq!(harness.requests(), 2);
}

#[test]
fn a_request_without_response_is_retried_with_backoff() {
    let mut harness = Harness::spot();
    for wait in [1, 2, 4, 8] {
        let (id, requests) = (harness.source().request().unwrap(), harness.requests());
        harness.input(Input::Failed { id, reason: "timed out" });
        harness.later(wait - 1);
        assert_eq!(harness.requests(), requests);
        harness.later(1);
        assert_eq!(harness.requests(), requests + 1);
    }
    // A late response to an old request changes nothing.
    harness.input(Input::Response { id: 1, status: 200, retry_after_s: None, body: b"{}" });
    assert_eq!(harness.state(), FeedState::Buffering);
}

#[test]
fn a_message_may_come_before_it_was_sent() {
    let mut harness = synced();
    let event_ms = harness.now / 1_000_000 + 1_270;
    harness.text(spot(11, 11, "5@99/").replace("\"E\":1,", &format!("\"E\":{event_ms},")));
    assert!((-1_270_000_000..-1_268_000_000).contains(&harness.source().lag_ns()));
    assert_eq!(harness.state(), FeedState::Synced);
}

#[test]
fn a_lost_connection_keeps_the_book_and_a_new_one_begins_anew() {
    let mut harness = synced();
    harness.input(Input::Closed { reason: "reset by peer" });
    assert_eq!(
        (harness.state(), harness.source().reason()),
        (FeedState::Connecting, "reset by peer")
    );
    assert_eq!(harness.book(), "1@99 1@98/1@101");
    assert!(matches!(harness.out.actions.last(), Some(Action::Connect { .. })));
    harness.input(Input::Opened);
    // A venue that was restarted counts from 1 again.
    harness.text(spot(1, 2, "5@90/"));
    harness.respond(200, None, &snapshot(1, "4@90/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "5@90/1@101"));
}

#[test]
fn a_silent_connection_is_pinged_then_stale_then_closed() {
    let mut harness = synced();
    harness.later(10);
    assert_eq!(harness.out.actions.last(), Some(&Action::Ping));
    harness.input(Input::Ping);
    harness.later(25);
    assert_eq!(
        (harness.state(), harness.source().reason()),
        (FeedState::Stale, "nothing for at least 25 s")
    );
    harness.text(spot(11, 11, "5@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "5@99 1@98/1@101"));
    harness.later(60);
    let cut = Action::Disconnect { reason: "silent for 60 s".into() };
    assert_eq!(harness.out.actions.last(), Some(&cut));
}

#[test]
fn longer_decimals_widen_the_book_and_too_long_ones_are_rejected_clearly() {
    let mut harness = synced();
    harness.text(spot(11, 11, "5@99.000011311/"));
    assert_eq!(harness.source().book().scales().price, 9);
    assert_eq!(harness.source().book().best(Side::Buy), Some((99_000_011_311, 500_000_000)));
    let kinds: Vec<_> = harness.out.changes.iter().rev().take(6).map(FeedEvent::kind).collect();
    let reset = harness.out.changes.iter().rev().take(7).any(|change| {
        matches!(change, FeedEvent::FeedSourceDefined(defined) if defined.price_scale == 9)
    });
    assert!(reset, "{kinds:?}");
    harness.text(spot(12, 12, "5@99.0000000000001/"));
    assert_eq!(harness.state(), FeedState::Down);
    assert!(
        harness.source().reason().starts_with("13 decimal places"),
        "{}",
        harness.source().reason()
    );
}

#[test]
fn all_changes_together_make_the_book() {
    let options = SessionOptions { depth_max: 3, known_levels_min: 0, ..SessionOptions::default() };
    let mut harness = Harness::new(Binance::spot(), options);
    harness.respond(200, None, &snapshot(10, "1@99 1@98 1@97 1@96/1@101"));
    harness.text(spot(11, 11, "2@100 0@99 3@95/1@102 1@103 1@104"));
    harness.text(spot(12, 12, "2@99/0@101"));
    let mut books: [BTreeMap<u64, u128>; 2] = Default::default();
    for change in &harness.out.changes {
        match change {
            FeedEvent::FeedBookReset(_) => books = Default::default(),
            FeedEvent::FeedLevelChanged(level) => {
                let side = &mut books[usize::from(level.side == Side::Sell)];
                match level.quantity {
                    0 => drop(side.remove(&level.price)),
                    quantity => drop(side.insert(level.price, quantity)),
                }
            }
            _ => {}
        }
    }
    let kept = |side| harness.source().book().levels(side).collect::<BTreeMap<_, _>>();
    assert_eq!(books, [kept(Side::Buy), kept(Side::Sell)]);
    assert_eq!(harness.book(), "2@100 2@99 1@98/1@102 1@103");
}

#[test]
fn bitget_follows_the_sequence_and_its_restarts() {
    let mut harness = Harness::bitget();
    assert!(
        harness.sent()[0].contains(r#"{"instType":"spot","topic":"books","symbol":"BTCUSDT"}"#)
    );
    harness.text(
        r#"{"event":"subscribe","arg":{"instType":"spot","topic":"books","symbol":"BTCUSDT"}}"#,
    );
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    harness.text(bitget("update", 10, 15, 0, "2@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "2@99/1@101"));
    harness.text(bitget("update", 16, 17, 0, "3@99/"));
    assert_eq!(harness.last_note(), "gap: expected 15, found 16");
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Resyncing, "2@99/1@101"));
    let sent = harness.sent();
    assert!(
        sent[sent.len() - 2].contains("unsubscribe") && sent[sent.len() - 1].contains("subscribe")
    );
    harness.text(bitget("update", 17, 18, 0, "4@99/"));
    harness.text(bitget("snapshot", 0, 20, 0, "5@99/1@101"));
    harness.text(bitget("update", 20, 21, 0, "6@99/"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "6@99/1@101"));
    harness.text(bitget("update", 0, 3, 0, "7@99/"));
    assert_eq!(harness.last_note(), "the venue restarted its sequence at 3");
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Resyncing, "6@99/1@101"));
}

#[test]
fn a_checksum_is_verified_where_there_is_one() {
    let sum = |text: &str| i64::from(crc32fast::hash(text.as_bytes()).cast_signed());
    let mut harness = Harness::bitget();
    harness.text(bitget("snapshot", 0, 10, sum("99:1:101:1"), "1@99/1@101"));
    harness.text(bitget("update", 10, 11, sum("99:2:101:1"), "2@99/"));
    assert_eq!((harness.state(), harness.source().counts().checksums), (FeedState::Synced, 2));
    let unsigned = i64::from(crc32fast::hash(b"99:2:101:3.0"));
    harness.text(bitget("update", 11, 12, unsigned, "/3.0@101"));
    assert_eq!(harness.state(), FeedState::Synced);
    harness.text(bitget("update", 12, 13, sum("nonsense"), "4@99/"));
    assert!(harness.last_note().starts_with("gap: checksum"), "{}", harness.last_note());
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Resyncing, "2@99/3@101"));
    harness.text(bitget("snapshot", 0, 20, sum("nonsense"), "9@99/1@101"));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Resyncing, "2@99/3@101"));
}

#[test]
fn bitget_v2_and_its_shallow_books_are_read() {
    let venue = Bitget::new(Version::V2, Product::UsdtFutures, Channel::Books5);
    let mut harness = Harness::new(venue, SessionOptions::default());
    assert!(
        harness.sent()[0]
            .contains(r#"{"instType":"USDT-FUTURES","channel":"books5","instId":"BTCUSDT"}"#)
    );
    let message = |sequence: u64, price: u64| {
        format!(
            r#"{{"action":"snapshot","arg":{{"instType":"USDT-FUTURES","channel":"books5","instId":"BTCUSDT"}},"data":[{{"asks":[["101","1"]],"bids":[["{price}","1"]],"checksum":0,"seq":{sequence},"ts":"1695710946294"}}],"ts":1695710946294}}"#
        )
    };
    harness.text(message(1, 99));
    harness.text(message(2, 98));
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "1@98/1@101"));
    harness.text(r#"{"event":"error","arg":{},"code":30001,"msg":"no such channel"}"#);
    assert_eq!(harness.last_note(), "refused: 30001 no such channel");
    harness.text("pong");
    harness.later(25);
    assert_eq!(harness.sent().last(), Some(&"ping"));
}

#[test]
fn an_update_without_its_snapshot_is_a_gap() {
    let mut harness = Harness::bitget();
    harness.text(bitget("update", 9, 10, 0, "1@99/"));
    assert_eq!(harness.last_note(), "gap: no snapshot before 10");
    assert_eq!((harness.state(), harness.source().counts().gaps), (FeedState::Resyncing, 1));
    harness.later(60);
    assert!(harness.sent().iter().filter(|text| text.contains("unsubscribe")).count() >= 2);
}

#[test]
fn trades_that_are_missing_are_counted_by_their_ids() {
    let mut harness = synced();
    for id in [7, 8, 11, 11] {
        harness.text(format!(
            r#"{{"e":"aggTrade","E":1,"s":"BTCUSDT","a":{id},"p":"100.5","q":"1","f":1,"l":1,"T":1,"m":true,"M":true}}"#
        ));
    }
    let counts = harness.source().counts();
    assert_eq!((counts.trades, counts.trades_missed, counts.gaps), (4, 2, 0));
}

#[test]
fn a_trade_outside_the_book_is_not_missed() {
    let mut harness = Harness::usdm();
    for (id, kind) in [(7, "MARKET"), (8, "NA"), (9, "ADL"), (11, "NA"), (12, "MARKET")] {
        harness.text(format!(
            r#"{{"e":"trade","E":1,"s":"BTCUSDT","t":{id},"p":"100","q":"1","X":"{kind}","m":true}}"#
        ));
    }
    let counts = harness.source().counts();
    assert_eq!((counts.trades, counts.trades_missed), (2, 1));
}

/// A venue's true book, and its history by update id.
#[derive(Default)]
struct TrueBook {
    books: [BTreeMap<u64, u64>; 2],
    was: HashMap<u64, [BTreeMap<u64, u64>; 2]>,
    id: u64,
}

impl TrueBook {
    /// Makes some random changes, and returns the update message.
    fn step(&mut self, draw: &mut impl FnMut(u64) -> u64, is_usdm: bool) -> String {
        let previous = self.id;
        let first = previous + 1 + if is_usdm { draw(5) } else { 0 };
        self.id = first + draw(4);
        let mut words = [String::new(), String::new()];
        for _ in 0..1 + draw(4) {
            let side = draw(2) as usize;
            let price = if side == 0 { 100 - draw(12) } else { 101 + draw(12) };
            let quantity = draw(3);
            match quantity {
                0 => drop(self.books[side].remove(&price)),
                _ => drop(self.books[side].insert(price, quantity)),
            }
            words[side] += &format!("{quantity}@{price} ");
        }
        self.was.insert(self.id, self.books.clone());
        let words = words.join("/");
        match is_usdm {
            true => usdm(first, self.id, previous, &words),
            false => spot(first, self.id, &words),
        }
    }

    fn snapshot(&self, id: u64) -> String {
        let side = |side: &BTreeMap<u64, u64>| {
            side.iter().map(|(price, quantity)| format!("{quantity}@{price} ")).collect::<String>()
        };
        let [bids, asks] = &self.was[&id];
        snapshot(id, &format!("{}/{}", side(bids), side(asks)))
    }
}

/// Drops, repeats, delays and corrupts messages and snapshots at random. Every committed book must equal the
/// venue's book at that id.
#[track_caller]
fn check_faults(seed: u64, is_usdm: bool) -> (u64, u64) {
    let mut state = seed;
    let mut draw = move |below: u64| {
        state =
            state.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1_442_695_040_888_963_407);
        (state >> 33) % below
    };
    let mut truth = TrueBook::default();
    let mut harness = if is_usdm { Harness::usdm() } else { Harness::spot() };
    let mut waiting: Vec<String> = Vec::new();
    let mut ids = Vec::new();
    let mut checked = 0;
    for step in 0..3_200_u64 {
        waiting.push(truth.step(&mut draw, is_usdm));
        ids.push(truth.id);
        // Alternate periods have no faults, so that books can resynchronize.
        let fault = if (step / 200).is_multiple_of(2) { draw(30) } else { 30 };
        match fault {
            0 => drop(waiting.pop()),
            1 => waiting.push(waiting[waiting.len() - 1].clone()),
            2 if waiting.len() > 1 => {
                let last = waiting.len() - 1;
                waiting.swap(last - 1, last);
            }
            3 => {
                let text = waiting.pop().unwrap();
                waiting.push(text[..text.len() - 1 - draw(30) as usize].to_owned());
            }
            4 => continue,
            5 => {
                harness.input(Input::Closed { reason: "cut" });
                waiting.clear();
                harness.input(Input::Opened);
            }
            _ => {}
        }
        for text in waiting.drain(..) {
            harness.text(text);
        }
        if harness.source().request().is_some() && draw(3) == 0 {
            let back = if draw(4) == 0 { draw(40) as usize } else { 0 };
            let id = ids[ids.len().saturating_sub(1 + back)];
            let body = truth.snapshot(id);
            match draw(8) {
                0 => harness.respond(503, None, ""),
                1 => harness.respond(200, None, &body[..body.len() - 2 - draw(10) as usize]),
                _ => harness.respond(200, None, &body),
            }
        }
        harness.later(draw(3));
        if let (FeedState::Synced, Some(committed)) =
            (harness.state(), harness.source().committed())
        {
            let unscaled = |side| -> BTreeMap<u64, u64> {
                let levels = harness.source().book().levels(side);
                levels.map(|(p, q)| (p / 100_000_000, (q / 100_000_000) as u64)).collect()
            };
            let book = [unscaled(Side::Buy), unscaled(Side::Sell)];
            assert_eq!(book, truth.was[&committed.update], "seed {seed}, step {step}");
            checked += 1;
        }
    }
    assert_eq!(harness.state(), FeedState::Synced, "seed {seed}: {}", harness.source().reason());
    (checked, harness.source().counts().gaps)
}

#[test]
fn a_committed_book_is_the_venues_whatever_happens_on_the_way() {
    let (mut checked, mut gaps) = (0, 0);
    let seeds = test_support::short_or_long(5, 20);
    for seed in 1..=seeds {
        for is_usdm in [false, true] {
            let (more, gap) = check_faults(seed, is_usdm);
            (checked, gaps) = (checked + more, gaps + gap);
        }
    }
    assert!(checked > 2_000 * seeds && gaps > 25 * seeds, "{checked} books checked, {gaps} gaps");
}

#[test]
fn the_scanner_reads_what_serde_json_reads() {
    let venue = Binance::spot();
    let mut read = ParsedMessage::default();
    let text = spot(11, 12, "5.50@99 0@98/1@101.00000000");
    venue.parse(text.as_bytes(), &mut read).unwrap();
    let json: serde_json::Value = serde_json::from_str(&text).unwrap();
    let Some(Item::Depth(Depth { first, last, bids, asks, .. })) = read.items.first() else {
        panic!("no depth")
    };
    assert_eq!(json["data"]["U"], *first);
    assert_eq!(json["data"]["u"], *last);
    for (range, name) in [(bids, "b"), (asks, "a")] {
        let shown = read.levels(range).iter();
        let shown: Vec<_> =
            shown.map(|it| [it.price.to_string(), it.quantity.to_string()]).collect();
        assert_eq!(json["data"][name], serde_json::json!(shown));
    }
}
