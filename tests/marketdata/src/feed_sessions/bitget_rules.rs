//! Bitget's rules for sequence numbers, snapshot depths and subscriptions.

use super::{Harness, bitget};
use feed::bitget::{Bitget, Channel, Product, Version};
use feed::session::SessionOptions;
use protocol::Side;
use protocol::feed::{FeedChannel, FeedState};

#[test]
fn only_the_first_update_may_overlap_the_snapshot() {
    for (previous, sequence, state, book) in [
        (10, 15, FeedState::Synced, "2@99/1@101"),
        (7, 15, FeedState::Synced, "2@99/1@101"),
        (7, 10, FeedState::Synced, "1@99/1@101"),
        (11, 15, FeedState::Resyncing, "1@99/1@101"),
    ] {
        let mut harness = Harness::bitget();
        harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
        harness.text(bitget("update", previous, sequence, 0, "2@99/"));
        assert_eq!((harness.state(), harness.book().as_str()), (state, book), "{previous}");
        harness.text(bitget("update", sequence, 20, 0, "3@99/"));
        assert_eq!(harness.state(), state);
        harness.text(bitget("update", 18, 25, 0, "4@99/"));
        assert_eq!(harness.state(), FeedState::Resyncing);
    }
}

fn v2_spot(action: &str, sequence: u64, millisecond: u64) -> String {
    let time = 1_700_000_000_000 + millisecond;
    format!(
        r#"{{"action":"{action}","arg":{{"instType":"SPOT","channel":"books","instId":"BTCUSDT"}},"data":[{{"asks":[["101","1"]],"bids":[["99","{sequence}"]],"seq":{sequence},"ts":"{time}"}}]}}"#
    )
}

#[test]
fn a_sequence_that_falls_is_subscribed_to_again_and_a_repeat_is_not() {
    #[track_caller]
    fn check(updates: &[(u64, u64)], has_fallen: bool) {
        let venue = Bitget::new(Version::V2, Product::Spot, Channel::Books);
        let mut harness = Harness::new(venue, SessionOptions::default());
        harness.text(v2_spot("snapshot", 100, 1));
        harness.text(v2_spot("update", 110, 5));
        for &(sequence, millisecond) in updates {
            assert_eq!(harness.state(), FeedState::Synced);
            harness.text(v2_spot("update", sequence, millisecond));
        }
        assert_eq!(harness.state() == FeedState::Resyncing, has_fallen);
        assert_eq!(harness.sent().iter().any(|it| it.contains("unsubscribe")), has_fallen);
        harness.text(v2_spot("snapshot", 20, 10));
        harness.text(v2_spot("update", 21, 11));
        assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "21@99/1@101"));
    }
    check(&[(5, 6)], true);
    check(&[(5, 5), (6, 5), (7, 5), (8, 5), (9, 5)], true);
    check(&[(101, 2), (102, 2), (103, 3), (104, 3), (105, 4), (110, 5), (111, 6)], false);
}

#[test]
fn a_subscription_without_a_snapshot_is_down_until_one_comes() {
    let mut harness = Harness::bitget();
    harness.later(9);
    assert_eq!(harness.state(), FeedState::Buffering);
    assert!(harness.session.wake_ns() <= harness.now + super::SECOND);
    harness.later(1);
    assert_eq!(harness.state(), FeedState::Down);
    assert!(harness.source().reason().ends_with("check the symbol's name at the venue"));
    harness.text("pong");
    harness.later(50);
    assert!(harness.sent().iter().any(|it| it.contains("unsubscribe")));
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    harness.later(11);
    assert_eq!(harness.state(), FeedState::Synced);
}

/// A synced live book, and an update of it under another name.
fn book_and_renamed_update() -> (Harness, String) {
    let venue = Bitget::new(Version::V3, Product::Spot, Channel::Books);
    let live = SessionOptions::live(60 * super::SECOND);
    let mut harness = Harness::new(venue, SessionOptions { known_levels_min: 0, ..live });
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    assert_eq!(harness.state(), FeedState::Synced);
    (harness, bitget("update", 10, 11, 0, "2@99/").replace("BTCUSDT", "XBTUSDT"))
}

#[test]
fn a_renamed_book_is_stale_at_once_and_then_down() {
    let (mut harness, renamed) = book_and_renamed_update();
    harness.text(&renamed);
    assert_eq!(harness.state(), FeedState::Stale);
    assert!(harness.last_note().contains("XBTUSDT"), "{}", harness.last_note());
    harness.later(1);
    assert_eq!(harness.state(), FeedState::Resyncing);
    assert_eq!(harness.source().reason(), "the venue may have renamed the symbol");
    harness.later(10);
    assert_eq!(harness.state(), FeedState::Down);
}

#[test]
fn a_book_beside_a_renamed_one_is_synced_from_its_next_update_on() {
    let (mut harness, renamed) = book_and_renamed_update();
    harness.text(&renamed);
    harness.text(bitget("update", 10, 11, 0, "3@99/"));
    harness.text(&renamed);
    harness.later(2);
    assert_eq!((harness.state(), harness.book().as_str()), (FeedState::Synced, "3@99/1@101"));
}

#[test]
fn a_snapshot_is_cut_at_the_depth_that_it_declares() {
    let venue = Bitget::new(Version::V3, Product::Spot, Channel::Books);
    let mut harness = Harness::new(venue, SessionOptions::default());
    let snapshot = bitget("snapshot", 0, 10, 0, "1@99 1@98/1@101");
    harness.text(snapshot.replace(r#""pseq""#, r#""maxDepth":"2","pseq""#));
    harness.text(bitget("update", 10, 11, 0, "2@99/"));
    let known = [Side::Buy, Side::Sell].map(|side| harness.source().book().known_levels(side));
    assert_eq!((harness.state(), known), (FeedState::Synced, [Some(2), None]));
    harness.text(bitget("update", 11, 12, 0, "0@99 0@98/"));
    assert_eq!(harness.source().reason(), "the snapshot is used up");
}

/// A book whose window has the bids 99 to 96 and the asks 101 to 104.
fn window_of_four() -> Harness {
    let venue = Bitget::new(Version::V3, Product::Spot, Channel::Books);
    let mut harness = Harness::new(venue, SessionOptions::default());
    let snapshot = bitget("snapshot", 0, 10, 0, "1@99 1@98 1@97 1@96/1@101 1@102 1@103 1@104");
    harness.text(snapshot.replace(r#""pseq""#, r#""maxDepth":"4","pseq""#));
    harness
}

/// The whole prices down to which the bids and the asks are known.
fn known_to(harness: &Harness) -> [u64; 2] {
    let book = harness.source().book();
    [Side::Buy, Side::Sell].map(|side| book.known_to(side).unwrap() / protocol::SCALE)
}

#[test]
fn the_known_levels_move_with_the_window() {
    let mut harness = window_of_four();
    for step in 0..20 {
        let [bid, ask] = [100 + step, 101 + step];
        let levels = format!("1@{bid} 0@{}/0@{ask} 1@{}", bid - 4, ask + 4);
        harness.text(bitget("update", 10 + step, 11 + step, 0, &levels));
        assert_eq!((harness.state(), known_to(&harness)), (FeedState::Synced, [bid - 3, ask + 4]));
    }
}

#[test]
fn a_change_from_outside_the_window_makes_no_level_known() {
    let mut harness = window_of_four();
    harness.text(bitget("update", 10, 11, 0, "1@50/"));
    harness.text(bitget("update", 11, 12, 0, "0@99/0@101 1@200"));
    assert_eq!(known_to(&harness), [96, 104]);
}

#[test]
fn a_gap_between_trade_ids_is_no_missed_trade() {
    let mut harness = Harness::bitget();
    for id in [1_000, 5_096] {
        harness.text(format!(
            r#"{{"action":"update","arg":{{"channel":"trade","instId":"BTCUSDT"}},"data":[{{"tradeId":"{id}","price":"100","size":"1","side":"buy"}}]}}"#
        ));
    }
    let counts = harness.source().counts();
    assert_eq!((counts.trades, counts.trades_missed), (2, 0));
}

#[test]
fn rejected_trades_are_down_until_they_come() {
    let trades = |harness: &Harness| {
        let mut channels = harness.session.channels(harness.now);
        let trades = channels.find(|channel| channel.channel == FeedChannel::Trades).unwrap();
        (trades.state, trades.reason.to_string())
    };
    let argument = r#""arg":{"instType":"spot","topic":"publicTrade","symbol":"BTCUSDT"}"#;
    let mut harness = Harness::bitget();
    harness.text(format!(r#"{{"event":"error",{argument},"code":30001,"msg":"no"}}"#));
    harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
    assert_eq!(harness.state(), FeedState::Synced);
    assert_eq!(trades(&harness), (FeedState::Down, "30001 no".to_owned()));
    harness.text(format!(r#"{{"action":"snapshot",{argument},"data":[]}}"#));
    assert_eq!(trades(&harness), (FeedState::Synced, String::new()));
}

#[test]
fn an_error_reaches_the_symbol_and_the_channel_that_its_text_names() {
    for (text, book, trades) in [
        (
            r#"{"instType":"spot","symbol":"BTCUSDT","topic":"books"}"#,
            FeedState::Down,
            FeedState::Down,
        ),
        (r#"{"symbol": "BTCUSDT", "topic": "publicTrade"}"#, FeedState::Synced, FeedState::Down),
        (r#"{"symbol":"NOPEUSDT","topic":"books"}"#, FeedState::Synced, FeedState::Synced),
        ("instType:SPOT,channel:books,instId:BTCUSDT", FeedState::Down, FeedState::Down),
    ] {
        let mut harness = Harness::bitget();
        harness.text(bitget("snapshot", 0, 10, 0, "1@99/1@101"));
        let escaped = text.replace('"', "\\\"");
        harness
            .text(format!(r#"{{"event":"error","code":30001,"msg":"{escaped} doesn't exist"}}"#));
        let states = harness.session.channels(harness.now).map(|channel| channel.state);
        assert_eq!(Vec::from_iter(states), [book, trades], "{text}");
    }
}
