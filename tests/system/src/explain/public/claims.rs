//! Checks what the sentences of an explanation claim.

use protocol::{Amount, CloseReason, Side};
use serde_json::Value;

use super::client::{Client, SeenAuction, SeenOrder, View, is_better};
use super::steps;

/// Checks the reasons and the steps of auctions, and returns these sentences.
pub(super) fn check(
    trail: &Value,
    order: &SeenOrder,
    client: &Client,
    context: &str,
) -> Vec<String> {
    let text = |value: &Value| value.as_str().unwrap().to_owned();
    let mut sentences: Vec<_> =
        trail["whyNotFilled"].as_array().unwrap().iter().map(text).collect();
    assert_eq!(sentences.is_empty(), trail["status"] == "FILLED", "{context}");
    let view = client.view_at_end(order);
    for sentence in &sentences {
        let context = format!("`{sentence}` in {context}");
        check_book(sentence, order, view, &context);
        check_trades(sentence, order, &context);
    }
    if let Some(reason) = trail["reason"].as_str().and_then(CloseReason::parse) {
        assert!(sentences[0].starts_with(reason.text()), "{context}");
    } else if let Some(obstacle) = view.status.obstacle().filter(|_| !sentences.is_empty()) {
        assert_eq!(sentences[0], obstacle, "{context}");
    }
    let is_for_auction = trail["timeInForce"] == "OPG" || trail["timeInForce"] == "CLS";
    if trail["place"].is_object() && (view.status.is_auction() || is_for_auction) {
        assert!(sentences[1].starts_with("it waits for the auction's end"), "{context}");
        assert!(sentences.iter().all(|sentence| !sentence.contains("synthetic")), "{context}");
    } else if trail["place"].is_object() {
        check_rule(&sentences, order, view, context);
    }
    for (step, auction) in steps(trail, "uncross").iter().zip(&order.auctions) {
        sentences.push(text(&step["text"]));
        check_auction(&text(&step["text"]), order.side, auction, context);
    }
    sentences
}

/// The number that follows one of these phrases, if the sentence has one.
fn number_after(sentence: &str, phrases: &[&str]) -> Option<i128> {
    let (_, rest) = phrases.iter().find_map(|phrase| sentence.split_once(phrase))?;
    Amount::parse(rest.split([' ', ',', ';', ':']).next()?).ok().map(|amount| amount.0)
}

fn check_book(sentence: &str, order: &SeenOrder, view: &View, context: &str) {
    let best = view.levels(order.side.opposite()).first().map(|(price, _)| *price);
    let within = view.within(order.side, order.limit);
    if let Some(price) = number_after(sentence, &["ask is ", "ask was ", "bid is ", "bid was "]) {
        assert_eq!(Some(price), best, "{context}");
        // Otherwise a resting order would have traded with it.
        let is_within = sentence.contains("within its limit");
        assert!(!is_within || sentence.contains(": "), "{context}");
        assert!(!view.status.is_auction(), "{context}");
    }
    if sentence.contains(" no ask") || sentence.contains(" no bid") {
        assert_eq!(best, None, "{context}");
    }
    if let Some(limit) = number_after(sentence, &["above its limit of ", "below its limit of "]) {
        assert_eq!((limit, within), (order.limit, 0), "{context}");
    }
    if let Some(quantity) = number_after(sentence, &["showed only "]) {
        assert_eq!(quantity, within, "{context}");
    }
    if let Some(quantity) = number_after(sentence, &["the book shows ", "the book showed "]) {
        let better = view.better(order.side, order.limit);
        assert_eq!(
            quantity,
            better.iter().map(|(_, quantity)| quantity).sum::<i128>(),
            "{context}"
        );
        assert!(sentence.contains(&format!(" in {} better level", better.len())), "{context}");
    }
}

fn check_trades(sentence: &str, order: &SeenOrder, context: &str) {
    for (phrase, side) in [("the lowest trade ", Side::Buy), ("the highest trade ", Side::Sell)] {
        if sentence.contains(phrase) {
            let price = Amount::parse(sentence.rsplit(' ').next().unwrap()).unwrap();
            assert_eq!(price.0, order.extreme(side), "{context}");
        }
    }
    if sentence.contains("nothing else traded") {
        assert!(order.trades.is_empty(), "{context}");
    }
    if sentence.contains("never traded at") || sentence.contains("nobody else traded at") {
        assert!(is_better(order.side, order.extreme(order.side), order.limit), "{context}");
        assert!(order.filled == 0 || sentence.contains("nobody else"), "{context}");
    }
    if let Some(quantity) = number_after(sentence, &["others traded "]) {
        assert_eq!(quantity, order.traded_at_limit(), "{context}");
        let through = number_after(sentence, &[" and "]).unwrap_or(0);
        assert_eq!(through, order.traded_through(), "{context}");
    }
    if let Some(stop) = number_after(sentence, &["no trade reached its stop price "]) {
        let is_short_of_stop = |price| is_better(order.side, stop, price);
        assert_eq!(stop, order.stop, "{context}");
        assert!(order.trades.iter().all(|trade| is_short_of_stop(trade.price)), "{context}");
    }
}

/// An order that the source has reached without filling it is told the rule, and told it first.
fn check_rule(sentences: &[String], order: &SeenOrder, view: &View, context: &str) {
    let of_source = order.trades.iter().filter(|trade| trade.is_of_source);
    let prices: Vec<_> = of_source.map(|trade| trade.price).collect();
    let first = &sentences[usize::from(view.status.obstacle().is_some())];
    let is_passed = prices.iter().any(|price| is_better(order.side, order.limit, *price));
    assert_eq!(first.contains("the price passed its limit"), is_passed, "{context}");
    if !is_passed && prices.contains(&order.limit) {
        assert!(first.contains("must pass through its limit"), "{context}");
    }
}

fn check_auction(sentence: &str, side: Side, auction: &SeenAuction, context: &str) {
    if auction.price == 0 {
        return assert!(sentence.ends_with("without a trade"), "{context}");
    }
    assert_eq!(number_after(sentence, &["it got "]).unwrap_or(0), auction.filled, "{context}");
    let is_worse = auction.limit != 0 && is_better(side, auction.price, auction.limit);
    assert_eq!(sentence.contains("is worse"), is_worse, "{context}");
}
