//! Subscriptions to a generated symbol whose prices are behind.

use gateway_core::testing::INSTRUMENT;
use protocol::price_model::{PriceModel, PriceModelSet};
use protocol::synthetic::{SyntheticBook, SyntheticBookSet};
use protocol::{Price, Quantity, SCALE, SECOND_NS, Stamp, UpdateId};

use super::*;

const SUBSCRIBE: &str = "35=V|262=a|263=1|264=1|265=1|267=2|269=0|269=2|146=1|55=BTCUSDT|";

/// Plays a price a second after the last command.
fn play(market: &mut TestMarket<MarketData>, price: u64) {
    let book = SyntheticBook {
        bid: Price(price * SCALE),
        ask: Price((price + 1) * SCALE),
        depth: Quantity(1),
        ..SyntheticBook::default()
    };
    let set = SyntheticBookSet { instrument: INSTRUMENT, update: UpdateId(price), book };
    let trade = market.trade(market.views.stamp, Side::Sell, price, 1);
    market.run(SECOND_NS, &[trade.into(), set.into()]);
}

fn market_behind() -> TestMarket<MarketData> {
    let mut market = market();
    let model =
        PriceModel { price: Price(SCALE), time: market.views.stamp, ..PriceModel::default() };
    let set = PriceModelSet { instrument: INSTRUMENT, model, history: PriceModel::default() };
    market.run(0, &[set.into()]);
    play(&mut market, 100);
    market.api.lock().prices_wanted_at = Stamp(market.views.stamp.0 + SECOND_NS);
    market
}

fn send_late_snapshots(market: &TestMarket<MarketData>) {
    let mut api = market.api.lock();
    for snapshot in std::mem::take(&mut api.late_snapshots) {
        api.send_snapshot(snapshot, &market.views.market);
    }
}

#[test]
fn a_subscription_begins_with_the_current_book() {
    let mut market = market_behind();
    let client = Client::new(1, Dialect::Standard);
    assert_eq!(client.ask(&mut market, SUBSCRIBE), [""; 0]);
    play(&mut market, 777);
    send_late_snapshots(&market);
    let texts = client.texts();
    assert!(texts.len() == 1 && texts[0].contains("|270=777"), "{texts:?}");
    play(&mut market, 778);
    assert!(client.texts().concat().contains("|270=778"));
}

#[test]
fn a_subscription_that_ends_while_it_waits_sends_nothing() {
    let mut market = market_behind();
    let client = Client::new(1, Dialect::Standard);
    client.send(&mut market, SUBSCRIBE).unwrap();
    market.api.lock().disconnect(1);
    play(&mut market, 777);
    send_late_snapshots(&market);
    play(&mut market, 778);
    assert_eq!(client.texts(), [""; 0]);
}
