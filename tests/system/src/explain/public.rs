//! Places random orders on each kind of book, and compares every explanation with what a client saw.

mod claims;
mod client;
mod markets;

use std::collections::BTreeSet;
use std::process::Command;

use protocol::random::Random;
use protocol::{OrderId, Side};
use serde_json::Value;

use super::{Log, Writer, decimal, steps};
use client::{Client, SeenOrder};
use markets::{Product, RandomMarket, Source};

const COMMANDS: u64 = 110;

#[test]
fn explanations_agree_with_books_of_real_orders() {
    check(Product::Spot, Source::None, &["best ask", "better level", "others traded", "it got"]);
    check(Product::Futures, Source::None, &["best bid", "others traded"]);
    check(Product::Stock, Source::None, &["it got", "is worse", "stop price", "halted"]);
}

#[test]
fn explanations_agree_with_mirrored_books() {
    check(Product::Spot, Source::Book, &["best ask", "ahead of it", "showed only"]);
    check(Product::Futures, Source::Book, &["best ask", "ahead of it"]);
}

#[test]
fn explanations_agree_with_recorded_trades() {
    check(Product::Spot, Source::Trades, &["best ask", "must pass through", "showed only"]);
    check(Product::Futures, Source::Trades, &["best bid", "must pass through"]);
    check(Product::Stock, Source::Trades, &["best bid", "must pass through", "auction ended"]);
}

#[test]
fn explanations_agree_with_recorded_candles() {
    check(Product::Spot, Source::Candles, &["best ask", "price passed", "better level"]);
    check(Product::Futures, Source::Candles, &["best bid", "price passed"]);
    check(Product::Stock, Source::Candles, &["best ask", "auction ended"]);
}

#[test]
fn explanations_agree_with_generated_prices() {
    check(Product::Spot, Source::Generated, &["best ask", "must pass through"]);
    check(Product::Futures, Source::Generated, &["best bid", "must pass through"]);
    check(Product::Stock, Source::Generated, &["best ask", "auction ended"]);
}

/// Checks all orders of a few random markets. Their explanations must contain each of the `phrases`, so that the
/// markets are known to reach those cases. The short form needs only the first.
fn check(product: Product, source: Source, phrases: &[&str]) {
    let seeds = if test_support::is_soak() { 30 } else { test_support::short_or_long(1, 3) };
    let mut all = BTreeSet::new();
    for seed in 1..=seeds {
        let mut market = RandomMarket::new(product, source, Random::new(seed));
        let mut writer = Writer::begun();
        let mut client = Client::new();
        writer.send(&market.setup());
        for _ in 0..COMMANDS {
            client.read(&writer.events);
            writer.send(&market.next(&client.open_orders()));
        }
        client.read(&writer.events);
        let log = writer.finish();
        for (id, order) in &client.orders {
            let trail = explained(&log, *id);
            let context = format!("{product:?} on {source:?}, seed {seed}: {trail:#}");
            check_figures(&trail, order, &client, &context);
            all.extend(claims::check(&trail, order, &client, &context));
        }
    }
    let expected = test_support::short_or_long(&phrases[..1], phrases);
    for phrase in expected {
        let is_said = all.iter().any(|sentence| sentence.contains(phrase));
        assert!(is_said, "{product:?} on {source:?} never says `{phrase}`");
    }
}

fn explained(log: &Log, order: OrderId) -> Value {
    let mut command = Command::new(env!("CARGO_BIN_EXE_outcry"));
    command.args(["explain", "--json"]).arg(&log.data).arg(order.to_string());
    let output = command.output().unwrap();
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    serde_json::from_slice::<Value>(&output.stdout).unwrap()["orders"][0].take()
}

fn check_figures(trail: &Value, order: &SeenOrder, client: &Client, context: &str) {
    assert_eq!(decimal(&trail["cumulativeQuantity"]), order.filled, "{context}");
    let view = client.view_at_end(order);
    let market = &trail["market"];
    let best = view.levels(order.side.opposite()).first().copied().unwrap_or_default();
    let shown = (decimal(&market["bestOpposite"]), decimal(&market["bestOppositeQuantity"]));
    assert_eq!(shown, best, "{context}");
    assert_eq!(decimal(&market["withinLimit"]), view.within(order.side, order.limit), "{context}");
    assert_eq!(market["instrumentStatus"], view.status.as_str(), "{context}");

    assert_eq!(market["trades"], order.trades.len(), "{context}");
    assert_eq!(decimal(&market["lowest"]), order.extreme(Side::Buy), "{context}");
    assert_eq!(decimal(&market["highest"]), order.extreme(Side::Sell), "{context}");
    assert_eq!(decimal(&market["tradedAtPrice"]), order.traded_at_limit(), "{context}");
    assert_eq!(decimal(&market["tradedThrough"]), order.traded_through(), "{context}");

    let rests = steps(trail, "rests").into_iter().filter(|step| step["place"].is_number());
    let places = rests.map(|step| (step, &client.views[&step["at"]["sequence"].as_u64().unwrap()]));
    for (place, view) in places.chain(trail["place"].is_object().then_some((&trail["place"], view)))
    {
        let price = decimal(&place["price"]);
        let better = view.better(order.side, price);
        assert_eq!(place["betterLevels"], better.len(), "{context}");
        let quantity: i128 = better.iter().map(|(_, quantity)| quantity).sum();
        assert_eq!(decimal(&place["betterQuantity"]), quantity, "{context}");
        // The depth of an auction is only what its uncross would leave.
        if !view.is_collecting {
            let level = view.levels(order.side).iter().find(|(at, _)| *at == price).unwrap();
            let synthetic = &place["syntheticQuantity"];
            let synthetic = if synthetic.is_null() { 0 } else { decimal(synthetic) };
            assert!(decimal(&place["ahead"]) + synthetic < level.1, "{context}");
        }
    }

    let auctions = steps(trail, "uncross");
    assert_eq!(auctions.len(), order.auctions.len(), "{context}");
    for (step, auction) in auctions.iter().zip(&order.auctions) {
        assert_eq!(decimal(&step["price"]), auction.price, "{context}");
        assert_eq!(decimal(&step["quantity"]), auction.quantity, "{context}");
    }
    if !steps(trail, "closed").is_empty() {
        let last = trail["steps"].as_array().unwrap().last().unwrap();
        assert_eq!(last["what"], "closed", "{context}");
    }
}
