//! Tests of the conversion from a venue's bytes to market updates.

use super::*;
use feed::adapter::{Sink, Trade};
use feed::description::Description;
use feed::normalizer::Normalizer;
use feed::update::{Change, Listing, MarketUpdate};

#[derive(Default)]
struct Out(Vec<FeedEvent>, Vec<Trade>);

impl Sink for Out {
    fn change(&mut self, change: FeedEvent) {
        self.0.push(change);
    }

    fn action(&mut self, _action: Action) {}

    fn trade(&mut self, trade: &Trade) {
        self.1.push(*trade);
    }
}

/// A session and a normalizer. Each input returns the resulting updates as text.
struct Pipeline {
    session: Session,
    normalizer: Normalizer,
    now: u64,
}

impl Pipeline {
    fn new(venue: impl Venue + 'static, multiplier: u64, known_levels_min: usize) -> Pipeline {
        let any = Description { tick: 10_000, lot: 10_000, ..Description::default() };
        let any = any.listings(0).next().unwrap();
        let [name, market, symbol] = [venue.name(), "spot", "BTCUSDT"].map(str::to_owned);
        let mut normalizer =
            Normalizer::new(vec![Listing { venue: name, market, symbol, multiplier, ..any }]);
        let options =
            SessionOptions { is_traded: true, known_levels_min, ..SessionOptions::replay() };
        let mut session = Session::new(Arc::new(venue), &["BTCUSDT".to_owned()], 0, options);
        let mut out = Out::default();
        session.start(&mut out);
        normalizer.changes(BEGIN, &out.0, &mut Vec::new());
        let mut pipeline = Pipeline { session, normalizer, now: BEGIN };
        assert_eq!(pipeline.input(Input::Opened), "0 buffering");
        pipeline
    }

    fn synced() -> Pipeline {
        let mut it = Pipeline::new(Binance::spot(), 1, 0);
        assert_eq!(it.snapshot(10, "1@99/1@101"), "10 whole b1@99 s1@101");
        it
    }

    fn input(&mut self, input: Input<'_>) -> String {
        let mut out = Out::default();
        self.session.input(self.now, input, &mut out);
        self.normalized(&out)
    }

    /// A snapshot that was not requested, as a recording has them.
    fn offer(&mut self, update: u64, book: &str) -> String {
        let (mut out, (bids, asks)) = (Out::default(), sides(book));
        let body = format!(r#"{{"lastUpdateId":{update},"bids":[{bids}],"asks":[{asks}]}}"#);
        self.session.offer(self.now, "BTCUSDT", body.as_bytes(), &mut out);
        self.normalized(&out)
    }

    fn normalized(&mut self, out: &Out) -> String {
        let mut updates = Vec::new();
        self.normalizer.changes(self.now, &out.0, &mut updates);
        out.1.iter().for_each(|trade| self.normalizer.trade(trade, &mut updates));
        updates.iter().map(words).collect::<Vec<_>>().join("; ")
    }

    fn text(&mut self, text: &str) -> String {
        self.input(Input::Text(text.as_bytes()))
    }

    fn update(&mut self, id: u64, book: &str) -> String {
        self.text(&spot(id, id, book))
    }

    fn snapshot(&mut self, update: u64, book: &str) -> String {
        let (id, (bids, asks)) = (self.session.sources()[0].request().unwrap(), sides(book));
        let body = format!(r#"{{"lastUpdateId":{update},"bids":[{bids}],"asks":[{asks}]}}"#);
        self.input(Input::Response { id, status: 200, retry_after_s: None, body: body.as_bytes() })
    }

    fn trade(&mut self, event: &str, id: u64) -> String {
        self.text(&format!(
            r#"{{"e":"{event}","s":"BTCUSDT","a":{id},"t":{id},"p":"99","q":"{id}","m":true}}"#
        ))
    }
}

fn words(step: &MarketUpdate) -> String {
    let short = |number: &dyn ToString| {
        number.to_string().trim_end_matches('0').trim_end_matches('.').to_owned()
    };
    let letter = |side: &Side| if *side == Side::Buy { 'b' } else { 's' };
    let word = |change: &Change| match change {
        Change::Snapshot => " whole".to_owned(),
        Change::Lost { reason } => format!(" {reason}"),
        Change::Level { side, price, quantity } => {
            format!(" {}{}@{}", letter(side), short(quantity), short(price))
        }
        Change::Trade { taker, price, quantity } => {
            format!(" trade {}{}@{}", letter(taker), short(quantity), short(price))
        }
        other => panic!("{other:?}"),
    };
    format!("{}{}", step.update_id, step.changes.iter().map(word).collect::<String>())
}

#[test]
fn an_update_is_emitted_once_with_its_removals_first() {
    let mut it = Pipeline::synced();
    assert_eq!(it.update(11, "1@99 5@101 2@101/0@101 3@102"), "11 s0@101 b2@101 s3@102");
    assert_eq!(it.update(11, "7@99/"), "");
    assert_eq!(it.text(&spot(12, 12, "7@99/").replace("BTC", "ETH")), "");
    assert_eq!(it.update(12, "1@99/"), "12");
}

#[test]
fn after_a_gap_only_the_newest_book_is_shown() {
    let mut it = Pipeline::synced();
    assert_eq!(it.update(12, "2@99/"), "0 resyncing: gap: expected 11, found 12");
    assert_eq!(it.update(13, "3@99/") + &it.trade("trade", 1), "");
    assert_eq!(it.snapshot(11, "9@99/1@102"), "13 whole b3@99 s1@102");
}

#[test]
fn a_book_that_has_run_past_its_snapshot_is_in_no_update() {
    let mut it = Pipeline::new(Binance::spot().with_snapshot_levels(2), 1, 1);
    it.update(11, "0@99 0@98 1@50/");
    assert_eq!(it.snapshot(10, "1@99 1@98/1@101"), "0 resyncing: the snapshot is used up");
}

#[test]
fn a_book_is_lost_as_long_as_it_is_crossed_or_does_not_fit() {
    for (quantity, price, reason) in [
        ("1", "101", "0 the book is crossed"),
        ("1", "0.000000001", "0 the price 0.000000001 does not fit"),
        ("1", "0", "0 the price 0.00000000 does not fit"),
        ("100000000000", "5", "0 the quantity at 5.00000000 does not fit"),
    ] {
        let mut it = Pipeline::synced();
        assert_eq!(it.update(11, &format!("{quantity}@{price}/")), reason);
        assert_eq!(it.update(12, "2@99/"), "");
        assert_eq!(it.update(13, &format!("0@{price}/")), "13 whole b2@99 s1@101");
    }
}

#[test]
fn scales_that_a_rejected_update_has_widened_are_published() {
    let mut it = Pipeline::synced();
    let rejected = it.update(11, "1@0.000000001/1@100000000000");
    assert_eq!(rejected, "0 down: the number is too large for its scale");
    it.input(Input::Closed { reason: "cut" });
    it.input(Input::Opened);
    assert_eq!(it.snapshot(12, "1@99/"), "12 whole b1@99");
}

#[test]
fn a_multiplier_makes_room_for_fine_prices_and_large_quantities() {
    let mut it = Pipeline::new(Binance::spot(), 1_000, 0);
    assert_eq!(it.snapshot(1, "100000000000@0.000011311/"), "1 whole b100000000@0.011311");
}

#[test]
fn an_unreadable_message_loses_the_book_until_it_is_shown_to_be_right() {
    let mut it = Pipeline::synced();
    assert_eq!(it.input(Input::Secondary(b"{")), "");
    assert_eq!(it.text("{"), "0 stale: a message could not be read");
    assert_eq!(it.input(Input::Ping), "");
    assert_eq!(it.update(11, "2@99/"), "11 whole b2@99 s1@101");
    it.now += 2 * SECOND;
    assert_eq!(it.input(Input::Tick), "");
    it.text("{");
    it.now += SECOND;
    assert_eq!(it.session.wake_ns(), it.now);
    assert_eq!(it.input(Input::Tick), "0 resyncing: a message could not be read");
    assert_eq!(it.snapshot(12, "3@99/"), "12 whole b3@99");
}

#[test]
fn a_stale_book_does_not_come_back_with_the_message_that_shows_a_gap() {
    let mut it = Pipeline::synced();
    it.now += 30 * SECOND;
    assert_eq!(it.input(Input::Tick), "0 stale: nothing for at least 30 s");
    assert_eq!(it.update(12, "/"), "0 resyncing: gap: expected 11, found 12");
}

#[test]
fn a_trade_is_emitted_once_until_the_venue_may_restart_its_ids() {
    let mut it = Pipeline::synced();
    assert_eq!(it.trade("trade", 7), "0 trade s7@99");
    assert_eq!(it.trade("trade", 7) + &it.trade("aggTrade", 3), "");
    assert_eq!(it.trade("trade", 6), "0 trade s6@99");
    assert_eq!(it.input(Input::Closed { reason: "cut" }), "0 connecting: cut");
    it.input(Input::Opened);
    it.snapshot(1, "/");
    assert_eq!(it.trade("trade", 7), "0 trade s7@99");
}

#[test]
fn a_trade_that_came_while_the_book_was_lost_is_not_emitted_later() {
    let mut pipeline = Pipeline::synced();
    assert_eq!(pipeline.trade("trade", 7), "0 trade s7@99");
    assert!(pipeline.update(20, "1@99/").starts_with("0 resyncing"));
    assert_eq!(pipeline.trade("trade", 8), "");
    pipeline.offer(20, "1@99/1@101");
    assert_eq!(pipeline.trade("trade", 9), "0 trade s9@99");
    assert_eq!(pipeline.trade("trade", 8), "");
}

#[test]
fn bitgets_new_trades_are_emitted_oldest_first_and_its_old_ones_never() {
    let mut it = Pipeline::new(Bitget::new(Version::V2, Product::Spot, Channel::Books), 1, 0);
    let mut send = |action: &str, channel: &str, data: &str| {
        it.text(&format!(r#"{{"action":"{action}","arg":{{"channel":"{channel}","instId":"BTCUSDT"}},"data":[{data}]}}"#))
    };
    assert_eq!(send("snapshot", "books", r#"{"bids":[],"asks":[],"seq":5}"#), "5 whole");
    let trade =
        |id| format!(r#"{{"ts":"1","price":"9","size":"{id}","side":"buy","tradeId":"{id}"}}"#);
    assert_eq!(send("snapshot", "trade", &trade(1)), "");
    assert_eq!(send("update", "trade", &[3, 2].map(trade).join(",")), "0 trade b2@9; 0 trade b3@9");
}

#[test]
fn a_later_snapshot_brings_deeper_levels_without_undoing_newer_updates() {
    let mut it = Pipeline::synced();
    assert_eq!(it.update(11, "2@99/"), "11 b2@99");
    assert_eq!(it.update(12, "0@98 5@97/"), "12 b5@97");
    assert_eq!(it.offer(11, "2@99 3@98 4@97 6@96/1@101 7@102"), "12 b6@96 s7@102");
    // One that is ahead of the stream waits for it, and one from before the kept updates is not used.
    assert_eq!(it.offer(14, "2@99 5@97/1@101 7@102 8@103"), "");
    assert_eq!(it.update(13, "/"), "13");
    assert_eq!(it.text(&spot(14, 15, "/9@101")), "15 s9@101 s8@103");
    assert_eq!(it.offer(5, "1@99 1@90/1@101"), "");
    assert_eq!(it.update(16, "0@96/"), "16 b0@96");
}
