//! The market updates of small handwritten captures, each with a case that the real ones lack.

use std::path::PathBuf;

use feed::update::{Change, Listing};
use harness::checked_book::follow;
use protocol::{Price, SCALE};
use recordings::captures::updates::{Kind, listings};

fn written(files: &[(&str, &str)]) -> (tempfile::TempDir, Vec<PathBuf>) {
    let folder = tempfile::tempdir().unwrap();
    let paths = Vec::from_iter(files.iter().map(|(name, _)| folder.path().join(name)));
    paths.iter().zip(files).for_each(|(path, (_, text))| std::fs::write(path, text).unwrap());
    (folder, paths)
}

/// `error` is a part of the expected error, or empty if none is expected.
#[track_caller]
fn check(kind: Kind, files: &[(&str, &str)], expected: &[&str], error: &str) {
    let ((_folder, paths), mut updates) = (written(files), Vec::new());
    let played = listings(kind, &paths).and_then(|listings| {
        follow(kind, &paths, &listings, |update, _| {
            let words = Vec::from_iter(update.changes.iter().map(word)).join(" ");
            updates.push(format!("{} {words}", listings[update.listing].symbol));
        })
    });
    let found = played.err().map(|it| format!("{it:#}")).unwrap_or_default();
    assert!(found.contains(error) && found.is_empty() == error.is_empty(), "{found}");
    assert_eq!(updates, expected);
}

fn word(change: &Change) -> String {
    match change {
        Change::Candle(_)
        | Change::Waypoint { .. }
        | Change::Gap
        | Change::Volume { .. }
        | Change::Depth { .. }
        | Change::Tick { .. }
        | Change::Mark { .. }
        | Change::MarkCandle(_)
        | Change::FundingRate { .. } => {
            panic!("{change:?} in a capture")
        }
        Change::Snapshot => "whole".to_owned(),
        Change::Lost { reason } => reason.clone(),
        Change::Level { price, quantity, .. } => {
            format!("{}@{}", quantity.0 / SCALE, price.0 / SCALE)
        }
        Change::Trade { quantity, .. } => format!("trade:{}", quantity.0 / SCALE),
        Change::Add { order, quantity, .. } => format!("add{order}:{}", quantity.0 / SCALE),
        Change::Reduce { order, left } => format!("left{order}:{}", left.0 / SCALE),
        Change::Fill { order, quantity } => format!("fill{order}:{}", quantity.0 / SCALE),
    }
}

#[track_caller]
fn check_mbo(rows: &str, expected: &[&str], error: &str) {
    let rows = Vec::from_iter(rows.split_whitespace()).join("\n");
    let text = format!("ts_recv,symbol,action,side,price,size,order_id,flags\n{rows}");
    check(Kind::Mbo, &[("a.csv", &text)], expected, error);
}

#[test]
fn the_order_behind_an_iceberg_keeps_its_priority() {
    let rows = "1,X,A,B,9.0,2,7,0 1,X,A,B,9.0,3,8,128
                2,X,T,A,9.0,5,9,0 2,X,F,B,9.0,5,7,0 2,X,C,B,9.0,2,7,128 3,X,M,B,9.0,1,8,128";
    check_mbo(rows, &["X whole add1:2 add2:3", "X fill1:2 trade:3", "X left2:1"], "");
}

#[test]
fn an_order_that_grows_loses_its_priority_and_a_crossed_book_is_lost() {
    let rows = "1,X,A,B,9.0,2,7,128 2,X,M,B,9.0,3,7,128 3,X,A,A,8.0,1,8,128 4,X,C,A,8.0,1,8,128";
    check_mbo(
        rows,
        &["X whole add1:2", "X left1:0 add2:3", "X the book is crossed", "X whole add2:3"],
        "",
    );
}

#[test]
fn instruments_of_one_export_have_their_own_events_and_spreads_are_left_out() {
    let rows = "1,X,A,B,9.0,2,7,0 1,Y,A,A,8.0,4,7,128 1,X-Y,A,B,-1.0,1,5,128 1,X,N,N,,0,0,128";
    check_mbo(rows, &["Y whole add1:4", "X whole add1:2"], "");
    check_mbo("1,X-Y,A,B,-1.0,1,5,128", &[], "a.csv: line 2: price `-1.0`");
}

#[test]
fn jitter_holds_the_clock_and_a_jump_back_ends_the_recording() {
    let rows = "9000000000,X,A,B,9.0,2,7,128 8000000000,X,C,B,9.0,1,7,128 0,X,C,B,9.0,1,7,128";
    check_mbo(
        rows,
        &["X whole add1:2", "X left1:1"],
        "a.csv: line 4: the clock jumps back by 9000 ms",
    );
    let order = r#"order_created {"price":"9","amount":"2","id":7,"order_type":0}"#;
    let files = [("ethusd.log", &*format!("9000 {order}")), ("b.log", &format!("1 {order}"))];
    check(Kind::Bitstamp, &files, &["ETHUSD whole add1:2"], "b.log: line 1: the clock jumps back");
}

const MESSAGES: &str = "A_2012-06-21_message_1.csv";
const ROWS: &str = "A_2012-06-21_orderbook_1.csv";

#[test]
fn what_rested_unseen_is_one_order_however_it_is_taken_and_damage_comes_last() {
    let rows = (ROWS, "200,1,100,9\n200,1,100,8\n200,1,100,6\n200,1,100,6");
    for (last, error) in
        [("x", "line 4: 1 columns"), ("1,5,0,1,100,1", "line 4: the clock jumps back")]
    {
        let messages = format!("8,1,7,4,100,1\n9,4,1,1,100,1\n9,4,2,2,100,1\n{last}");
        let expected = ["A whole add1:5 add2:4 add3:1", "A fill1:1 fill1:2"];
        check(Kind::Lobster, &[rows, (MESSAGES, &messages)], &expected, error);
    }
}

#[test]
fn shares_are_merged_by_time_and_a_halt_loses_the_book() {
    let (row, hidden) = ("200,1,100,9\n", "3,5,0,1,100,1");
    let files = [
        ("A_2012-06-22_message_1.csv", hidden),
        ("A_2012-06-22_orderbook_1.csv", row),
        (MESSAGES, "1,5,0,1,100,1\n2,7,0,0,-1,-1\n4,7,0,0,1,-1"),
        (ROWS, &row.repeat(3)),
        ("B_2012-06-21_message_1.csv", hidden),
        ("B_2012-06-21_orderbook_1.csv", row),
    ];
    let snapshot = "A whole add1:9 add2:1";
    check(
        Kind::Lobster,
        &files,
        &[snapshot, "A trading is halted", "B whole add1:9 add2:1", snapshot, snapshot],
        "",
    );
    check(Kind::Lobster, &files[1..], &[], "name its message file too");
    check(
        Kind::Lobster,
        &[("message.csv", hidden), ("orderbook.csv", row)],
        &[],
        "no date in the name",
    );
}

const SNAPSHOT: &str = r#"10: {"symbol":"X","lastUpdateId":1,"bids":[["9","1"]],"asks":[]}"#;

fn update(second: u64, id: u64, price: &str) -> String {
    format!(
        r#"{second}: {{"e":"depthUpdate","s":"X","U":{id},"u":{id},"b":[["{price}","2"]],"a":[]}}"#
    )
}

#[test]
fn a_feeds_error_comes_after_its_good_updates() {
    let too_fine = "X down: 13 decimal places, and a book has at most 12";
    for (last, lost, error) in [
        (update(1, 3, "7"), None, "a: line 3: the clock jumps back"),
        ("garbage".to_owned(), None, "a: line 3: of no known format"),
        (update(12, 3, "7.0000000000001"), Some(too_fine), "a: line 3: X: 13 decimal places"),
        (update(12, 4, "7"), Some("X resyncing: gap: expected 3, found 4"), ""),
    ] {
        let text = format!("{SNAPSHOT}\n{}\n{last}\n", update(11, 2, "8"));
        let expected = Vec::from_iter(["X whole 1@9", "X 2@8"].into_iter().chain(lost));
        check(Kind::Feed, &[("a", &text)], &expected, error);
    }
    check(Kind::Feed, &[("a", &update(1, 1, "7"))], &[], "a: holds no book");
    check(Kind::Feed, &[("a", SNAPSHOT), ("b", "{")], &[], "b: no complete response");
}

#[test]
fn a_recording_describes_its_symbols_and_some_of_them_can_be_played() {
    let filter = r#"{"filterType":"PRICE_FILTER","tickSize":"0.5"}"#;
    let response = format!(
        r#"{{"symbols":[{{"symbol":"X","baseAsset":"B","quoteAsset":"Q","filters":[{filter}]}}]}}"#
    );
    let large = SNAPSHOT.replace('X', "Y").replace(r#""1""#, r#""1000000000000""#);
    let text = format!("1 #answer 0 200 - http://a/exchangeInfo {response}\n{SNAPSHOT}\n{large}");
    let (_folder, paths) = written(&[("a", &text)]);
    let [x, y] = <[Listing; 2]>::try_from(listings(Kind::Feed, &paths).unwrap()).unwrap();
    assert_eq!((&*x.base, x.tick, x.exchange_info.is_some()), ("B", Price(SCALE / 2), true));
    assert_eq!((y.multiplier, y.price), (100, Price(900 * SCALE)));
    let books = follow(Kind::Feed, &paths, &[y], |_, _| ()).unwrap();
    assert_eq!(books[0].levels[0], [(900 * SCALE, 10_000_000_000 * SCALE)]);
}

#[test]
fn a_trade_keeps_the_quantity_that_the_book_does_not_show() {
    let rows = "1,X,A,A,9.0,2,7,128
                2,X,T,B,9.0,10,8,0 2,X,F,A,9.0,10,7,0 2,X,C,A,9.0,2,7,128 3,X,T,N,8.0,4,0,128";
    check_mbo(rows, &["X whole add1:2", "X fill1:2 trade:8", "X trade:4"], "");
}

#[test]
fn a_later_snapshot_of_bitstamp_brings_deeper_levels_and_removes_missing_ones() {
    let log = r#"1430438404518 order_book {"bids": [["9", "1"], ["8", "2"]], "asks": []}
1430438405518 order_book {"bids": [["8", "2"], ["7", "3"]], "asks": []}"#;
    check(
        Kind::Bitstamp,
        &[("a.log", log)],
        &["BTCUSD whole add2:2 add1:1", "BTCUSD left1:0 add3:3"],
        "",
    );
}
