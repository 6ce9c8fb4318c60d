//! Tests of single messages: their fields, the order of those, and rejections.

use fix::RejectReason;
use protocol::Side::{Buy, Sell};

use super::super::instruments::FRAGMENT_INSTRUMENTS_MAX;
use super::super::registry::{SNAPSHOT_LEVELS_MAX, SUBSCRIPTIONS_MAX, SYMBOL_SUBSCRIPTIONS_MAX};
use super::*;

const BTC: &str = "146=1|55=BTCUSDT|";
const BOOK: &str = "267=2|269=0|269=1|";
const TRADES: &str = "267=1|269=2|";
const NOTHING: [&str; 0] = [];

fn trade_and_levels(market: &mut TestMarket<MarketData>, levels: &[(Side, u64, i128)]) {
    let time = market.views.stamp;
    let mut events =
        vec![market.trade(time, Buy, 7, 1).into(), market.trade(time, Sell, 5, 2).into()];
    events.extend(levels.iter().map(|it| market.level(it.0, it.1, it.2)));
    market.run(0, &events);
}

/// The messages without the zeros of whole numbers.
fn short(texts: Vec<String>) -> Vec<String> {
    texts.iter().map(|it| it.replace(".00000000|", "|")).collect()
}

#[test]
fn binance_messages_have_the_fields_of_its_dictionary_in_order() {
    let (mut market, client) = (market(), Client::new(1, Dialect::Binance));
    set_levels(&mut market, 0, &[(Buy, 5, 2), (Buy, 4, 1), (Buy, 3, 1), (Sell, 7, 1)]);
    let mut subscribe = |id, depth, types| {
        short(
            client.ask(&mut market, &format!("35=V|262={id}|263=1|264={depth}|266=Y|{BTC}{types}")),
        )
    };
    assert_eq!(subscribe("t", 1, TRADES), NOTHING);
    assert_eq!(
        subscribe("b", 1, BOOK),
        ["35=W|262=b|55=BTCUSDT|25044=4|268=2|269=0|270=5|271=2|269=1|270=7|271=1|"]
    );
    assert_eq!(
        subscribe("d", 2, BOOK),
        [
            "35=W|262=d|55=BTCUSDT|25044=4|268=3|269=0|270=5|271=2|269=0|270=4|271=1|269=1|270=7|271=1|"
        ]
    );
    trade_and_levels(&mut market, &[(Buy, 5, 0), (Sell, 7, 0), (Buy, 4, 6), (Buy, 3, 2)]);
    let time = "60=20240315-06:53:28.839000";
    assert_eq!(
        short(client.texts()),
        [
            &format!(
                "35=X|262=t|268=2|279=0|270=7|271=1|269=2|55=BTCUSDT|{time}|1003=1|2446=1|279=0|270=5|271=2|269=2|{time}|1003=2|2446=2|"
            ),
            "35=X|262=b|268=2|279=2|270=7|269=1|55=BTCUSDT|25044=8|279=1|270=4|271=6|269=0|",
        ]
    );
    // The time is 839 ms past a second.
    set_levels(&mut market, 60, &[]);
    assert_eq!(client.texts(), NOTHING);
    set_levels(&mut market, 1, &[]);
    assert_eq!(
        short(client.texts()),
        [
            "35=X|262=d|268=4|279=2|270=5|269=0|55=BTCUSDT|25043=5|25044=8|279=2|270=7|269=1|279=1|270=4|271=6|269=0|279=0|270=3|271=2|269=0|"
        ]
    );
}

#[test]
fn standard_messages_have_the_fields_of_fix_4_4_in_order() {
    let (mut market, client) = (market(), Client::new(1, Dialect::Standard));
    market.define("ETH");
    set_levels(&mut market, 0, &[(Buy, 5, 2), (Buy, 4, 1)]);
    let request = "35=V|262=a|263=1|264=1|265=1|267=2|269=0|269=2|146=2|55=BTCUSDT|55=ETHUSDT|";
    assert_eq!(
        short(client.ask(&mut market, request)),
        ["35=W|262=a|55=BTCUSDT|268=1|269=0|270=5|271=2|", "35=W|262=a|55=ETHUSDT|268=0|"]
    );
    trade_and_levels(&mut market, &[(Buy, 5, 0), (Sell, 7, 1)]);
    let time = "272=20240315|273=06:53:28.839";
    assert_eq!(
        short(client.texts()),
        [
            &format!(
                "35=X|262=a|268=2|279=0|269=2|278=1|55=BTCUSDT|270=7|271=1|{time}|279=0|269=2|278=2|55=BTCUSDT|270=5|271=2|{time}|"
            ),
            "35=X|262=a|268=2|279=2|269=0|55=BTCUSDT|270=5|279=0|269=0|55=BTCUSDT|270=4|271=1|",
        ]
    );
    assert_eq!(client.ask(&mut market, "35=V|262=a|263=2|"), NOTHING);
    assert_eq!(
        short(client.ask(&mut market, &format!("35=V|262=a|263=0|264=0|267=2|269=1|269=2|{BTC}"))),
        [format!("35=W|262=a|55=BTCUSDT|268=2|269=1|270=7|271=1|269=2|270=5|271=2|{time}|")]
    );
    trade_and_levels(&mut market, &[(Buy, 4, 0), (Sell, 7, 0)]);
    assert_eq!(client.texts(), NOTHING);
}

#[test]
fn a_request_that_cannot_be_executed_is_rejected_with_its_reason() {
    let check = |dialect, fields: &str, expected: &str| {
        let (mut market, client) = (market(), Client::new(1, dialect));
        client.ask(&mut market, &format!("35=V|262=old|263=1|264=5|{BTC}{BOOK}"));
        let id = if fields.contains("262=") { "" } else { "262=a|" };
        let responses = client.ask(&mut market, &format!("35=V|{id}{fields}"));
        assert!(
            matches!(&responses[..], [it] if it.starts_with("35=Y|262=") && it.contains(expected)),
            "{fields}: {responses:?}"
        );
        assert_eq!(market.api.lock().subscriptions_of(1).count(), 1, "{fields}");
    };
    for (fields, binance, standard) in [
        (format!("262=old|263=1|{BTC}{TRADES}"), "old|281=1|25016=-1190|", "old|281=1|58=-1190 "),
        ("263=2|".into(), "a|25016=-1190|", "a|58=-1190 "),
        (format!("263=1|146=2|55=BTCUSDT|55=BTCUSDT|{TRADES}"), "a|25016=-1189|", "a|58=-1189 "),
        (format!("263=1|{BTC}267=2|269=2|269=2|"), "a|25016=-1189|", "a|58=-1189 "),
        (format!("263=1|{BTC}267=1|269=7|"), "a|25016=-1130|", "a|281=8|"),
        (format!("263=1|264=1|266=N|{BTC}{BOOK}"), "a|25016=-1130|", "a|281=7|"),
        (format!("263=1|264=1|265=2|{BTC}{BOOK}"), "a|25016=-1130|", "a|281=6|"),
    ] {
        check(Dialect::Binance, &fields, binance);
        check(Dialect::Standard, &fields, standard);
    }
    let unknown = format!("263=1|146=2|55=BTCUSDT|55=NONE|{TRADES}");
    check(Dialect::Standard, &unknown, "a|281=0|58=-1121 Invalid symbol.|");
    let responses =
        Client::new(1, Dialect::Binance).ask(&mut market(), &format!("35=V|34=2|262=a|{unknown}"));
    assert_eq!(responses, ["35=3|45=2|372=V|25016=-1121|58=Invalid symbol.|"]);
    check(Dialect::Binance, &format!("263=1|264=1|{BTC}267=1|269=0|"), "a|25016=-1128|");
    check(Dialect::Binance, &format!("263=1|264=0|{BTC}{BOOK}"), "a|25016=-1130|");
    check(Dialect::Binance, &format!("263=1|264=7501|{BTC}{BOOK}"), "a|25016=-1130|");
    check(Dialect::Binance, &format!("263=1|264=9|{BTC}{BOOK}"), "a|281=2|25016=-1191|58=Similar");
}

#[test]
fn a_malformed_request_is_left_to_the_session() {
    let long_id = format!("35=V|262={}|263=2|", "x".repeat(256));
    for (text, tag, reason) in [
        ("35=V|263=2|", 262, RejectReason::RequiredTagMissing),
        (&long_id, 262, RejectReason::ValueIsIncorrect),
        ("35=V|262=a|263=0|", 263, RejectReason::ValueIsIncorrect),
        ("35=V|262=a|263=1|267=1|269=2|", 146, RejectReason::RequiredTagMissing),
        ("35=V|262=a|263=1|146=0|267=1|269=2|", 146, RejectReason::ValueIsIncorrect),
        (
            "35=V|262=a|263=1|146=9|55=BTCUSDT|267=1|269=2|",
            146,
            RejectReason::IncorrectNumInGroupCount,
        ),
        (
            "35=V|262=a|263=1|146=1|55=BTCUSDT|267=2|269=0|269=1|",
            264,
            RejectReason::RequiredTagMissing,
        ),
        (
            "35=V|262=a|263=1|264=-1|146=1|55=BTCUSDT|267=1|269=2|",
            264,
            RejectReason::IncorrectDataFormat,
        ),
        ("35=x|320=a|559=0|", 55, RejectReason::RequiredTagMissing),
        ("35=x|320=a|559=1|", 559, RejectReason::ValueIsIncorrect),
    ] {
        let client = Client::new(1, Dialect::Binance);
        let reject = client.send(&mut market(), text).unwrap_err();
        assert_eq!(
            (reject.tag, reject.reason, client.texts().len()),
            (Some(tag), reason, 0),
            "{text}"
        );
    }
}

#[test]
fn subscriptions_are_limited_for_each_connection() {
    let mut market = market();
    (0..SUBSCRIPTIONS_MAX).for_each(|number| market.define(&format!("C{number}")));
    let symbols: String =
        (0..SUBSCRIPTIONS_MAX).map(|number| format!("55=C{number}USDT|")).collect();
    let all = format!("35=V|262=all|263=1|146={SUBSCRIPTIONS_MAX}|{symbols}{TRADES}");
    let one = |id: usize| format!("35=V|262={id}|263=1|264=0|{BTC}{TRADES}");
    let (full, other) = (Client::new(1, Dialect::Binance), Client::new(2, Dialect::Standard));
    assert_eq!(full.ask(&mut market, &all), NOTHING);
    assert!(full.ask(&mut market, &one(0))[0].contains("|281=2|25016=-1191|58=Too many"));
    for id in 0..=SYMBOL_SUBSCRIPTIONS_MAX {
        let is_rejected = other.ask(&mut market, &one(id))[0].contains("|281=2|");
        assert_eq!(is_rejected, id == SYMBOL_SUBSCRIPTIONS_MAX);
    }
    market.api.lock().disconnect(1);
    let count = |connection| market.api.lock().subscriptions_of(connection).count();
    assert_eq!([1, 2].map(count), [0, SYMBOL_SUBSCRIPTIONS_MAX]);
}

#[test]
fn a_snapshot_with_too_many_levels_is_rejected() {
    let (mut market, client) = (market(), Client::new(1, Dialect::Standard));
    let levels: Vec<_> = (0..=SNAPSHOT_LEVELS_MAX as u64).map(|it| (Buy, it + 1, 1)).collect();
    set_levels(&mut market, 0, &levels);
    let mut ask = |depth| {
        client.ask(&mut market, &format!("35=V|262=a|263=0|264={depth}|{BOOK}{BTC}")).remove(0)
    };
    assert!(ask(0).starts_with("35=Y|262=a|281=2|58=-1191 The snapshots would have 50001 levels"));
    assert!(ask(SNAPSHOT_LEVELS_MAX).starts_with("35=W|262=a|55=BTCUSDT|268=50000|"));
}

#[test]
fn instruments_are_listed_in_each_dialect() {
    let mut market = market();
    let (binance, standard) = (Client::new(1, Dialect::Binance), Client::new(2, Dialect::Standard));
    let mut ask =
        |client: &Client, fields| client.ask(&mut market, &format!("35=x|34=7|320=a|{fields}"));
    assert_eq!(ask(&binance, "559=0|55=BTCUSDT|"), ["35=y|320=a|146=1|55=BTCUSDT|15=USDT|"]);
    assert_eq!(
        ask(&binance, "559=0|55=NONE|"),
        ["35=3|45=7|372=x|25016=-1121|58=Invalid symbol.|"]
    );
    assert_eq!(
        ask(&standard, "559=4|"),
        ["35=y|320=a|322=3|560=0|393=1|893=Y|146=1|55=BTCUSDT|15=USDT|"]
    );
    assert_eq!(ask(&standard, "559=0|55=NONE|"), ["35=y|320=a|322=4|560=2|393=0|893=Y|"]);
    assert_eq!(ask(&standard, "559=2|"), ["35=y|320=a|322=5|560=1|393=0|893=Y|"]);
    (0..FRAGMENT_INSTRUMENTS_MAX).for_each(|number| market.define(&format!("C{number}")));
    let fragments = standard.ask(&mut market, "35=x|320=a|559=4|");
    assert!(fragments[0].contains("|393=101|893=N|146=100|55=BTCUSDT|"), "{fragments:?}");
    assert_eq!(fragments[1..], ["35=y|320=a|322=6|560=0|393=101|893=Y|146=1|55=C99USDT|15=USDT|"]);
}
