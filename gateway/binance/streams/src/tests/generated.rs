//! Streams of a generated symbol whose prices are behind.

use gateway_core::state::Views;
use gateway_core::state::publishers::FeedPublisher;
use gateway_core::testing::host;
use protocol::price_model::{PriceModel, PriceModelSet};
use protocol::synthetic::{SyntheticBook, SyntheticBookSet};

use super::*;

const BTCUSDT: InstrumentId = InstrumentId(1);

impl Venue {
    /// BTCUSDT was played at 100 ten seconds ago.
    fn unused(options: &Options) -> Venue {
        let mut venue = Venue::with(options);
        let model = PriceModel { price: Price(SCALE), time: Stamp(BEGIN), ..PriceModel::default() };
        let history = PriceModel::default();
        venue.at(0, &[PriceModelSet { instrument: BTCUSDT, model, history }.into()]);
        venue.play(1, 100);
        venue.at(10_000, &[]);
        venue
    }

    fn play(&mut self, ms: u64, price: u64) {
        let book = SyntheticBook {
            bid: Price(price * SCALE),
            ask: Price((price + 1) * SCALE),
            depth: Quantity(1),
            ..SyntheticBook::default()
        };
        let set = SyntheticBookSet { instrument: BTCUSDT, update: UpdateId(ms), book };
        let events = [self.trade(1, ms, price, 1), set.into()];
        self.at(ms, &events);
    }
}

fn playing() -> Options {
    Options { plays_generated_markets: true, ..Options::default() }
}

#[test]
fn the_first_message_waits_for_current_prices() {
    let names = "depth5@100ms depth20 ticker miniTicker avgPrice obi obi@0ms consolidated";
    for name in names.split(' ') {
        let mut venue = Venue::unused(&playing());
        let client = venue.socket(&[&format!("btcusdt@{name}")]);
        let mut views = Views::new(&playing(), host());
        views.market = venue.market.clone();
        venue.streams.feeds_began(&views);
        for ms in [10_100, 11_000, 12_000] {
            venue.at(ms, &[]);
        }
        assert_eq!(client.messages(), Vec::<Value>::new(), "{name}");
        venue.play(12_150, 777);
        venue.at(13_000, &[]);
        let price = if name == "avgPrice" { "438.5" } else { "777.0" };
        let texts = client.texts();
        assert!(texts.len() == 1 && texts[0].contains(price), "{name}: {texts:?}");
    }
}

#[test]
fn the_candles_that_close_during_the_wait_come_with_the_prices() {
    let mut venue = Venue::unused(&playing());
    let client = venue.socket(&["btcusdt@kline_1s"]);
    for ms in [10_100, 11_000, 12_000] {
        venue.at(ms, &[]);
    }
    assert_eq!(client.messages(), Vec::<Value>::new());
    venue.play(12_150, 777);
    venue.at(13_000, &[]);
    let seconds = Vec::from_iter(
        client
            .messages()
            .iter()
            .map(|message| (message["k"]["t"].as_u64().unwrap() - BEGIN / MS) / 1_000),
    );
    assert_eq!(seconds, [10, 11, 12]);
}

#[test]
fn a_book_that_nobody_plays_is_sent_as_it_is() {
    let mut venue = Venue::unused(&Options::default());
    let client = venue.socket(&["btcusdt@depth5@100ms"]);
    venue.at(10_100, &[]);
    assert_eq!(client.one()["bids"][0][0], "100.00000000");
}

#[test]
fn a_change_of_a_level_does_not_wait_for_prices() {
    let mut venue = Venue::unused(&playing());
    let client = venue.socket(&["btcusdt@depth@100ms"]);
    let change = venue.book(1, Side::Buy, 90, 1);
    venue.at(10_050, &[change]);
    venue.at(10_100, &[]);
    assert_eq!(client.one()["b"][0][0], "90.00000000");
}
