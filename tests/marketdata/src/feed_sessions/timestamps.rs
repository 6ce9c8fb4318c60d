//! Wrong timestamps, steps of a clock, and updates that are really late.

use feed::adapter::Input;
use feed::binance::Binance;
use feed::session::SessionOptions;
use protocol::MILLISECOND_NS;
use protocol::feed::FeedState;

use super::{Harness, SECOND, snapshot, spot};

/// A synced book that may be two seconds late, with an update every 100 ms.
struct Stream {
    harness: Harness,
    update: u64,
}

impl Stream {
    fn new(has_venue_clock: bool) -> Stream {
        let mut harness = Harness::new(Binance::spot(), SessionOptions::live(2 * SECOND));
        if has_venue_clock {
            harness.input(Input::VenueTime { sent_ns: harness.now, venue_ns: harness.now });
        }
        harness.respond(200, None, &snapshot(1, "1@99/1@101"));
        let mut stream = Stream { harness, update: 1 };
        assert_eq!(stream.updates(5, 0), [FeedState::Synced]);
        stream
    }

    fn stamp(&self, ahead_ms: i64) -> u64 {
        (self.harness.now / MILLISECOND_NS).saturating_add_signed(ahead_ms)
    }

    /// Returns the states that the book has after these updates, without repeats.
    fn updates(&mut self, count: usize, ahead_ms: i64) -> Vec<FeedState> {
        let mut states = Vec::new();
        for _ in 0..count {
            self.harness.now += 100 * MILLISECOND_NS;
            self.update += 1;
            let stamp = format!(r#""E":{}"#, self.stamp(ahead_ms));
            self.harness.text(spot(self.update, self.update, "2@99/").replace(r#""E":1"#, &stamp));
            states.push(self.harness.state());
        }
        states.dedup();
        states
    }

    fn trade(&mut self, ahead_ms: i64) {
        let stamp = self.stamp(ahead_ms);
        self.harness.text(format!(
            r#"{{"e":"aggTrade","E":{stamp},"s":"BTCUSDT","a":1,"p":"100","q":"1","m":true}}"#
        ));
    }
}

#[test]
fn one_wrong_timestamp_leaves_the_book_synced() {
    for has_venue_clock in [true, false] {
        for ahead_ms in [2_500, 86_400_000, -2_500, -86_400_000] {
            let mut stream = Stream::new(has_venue_clock);
            stream.trade(ahead_ms);
            let mut states = stream.updates(30, 0);
            states.extend(stream.updates(1, ahead_ms));
            states.extend(stream.updates(30, 0));
            assert_eq!(states, [FeedState::Synced; 3], "{has_venue_clock} {ahead_ms}");
        }
    }
}

#[test]
fn trades_that_are_always_ahead_leave_the_book_synced() {
    let mut stream = Stream::new(true);
    for _ in 0..30 {
        stream.trade(2_500);
        assert_eq!(stream.updates(1, 0), [FeedState::Synced]);
    }
}

#[test]
fn lateness_is_noticed_after_a_clock_has_stepped_forward() {
    for has_venue_clock in [true, false] {
        let mut stream = Stream::new(has_venue_clock);
        assert_eq!(stream.updates(15, 60_000), [FeedState::Synced]);
        stream.harness.now += 3 * SECOND;
        assert_eq!(stream.updates(5, 57_000), [FeedState::Stale]);
    }
}

#[test]
fn a_timestamp_that_is_ahead_does_not_end_lateness() {
    let mut stream = Stream::new(true);
    stream.harness.now += 3 * SECOND;
    let states = [-3_000, 2_500, -3_000].map(|ahead_ms| stream.updates(1, ahead_ms));
    assert_eq!(states.concat(), [FeedState::Stale; 3]);
}
