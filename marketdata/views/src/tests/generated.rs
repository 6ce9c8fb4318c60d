//! The candles, tickers and imbalances of a generated market do not depend on what was read before. In these tests
//! the cache holds only a few bars.

use protocol::calendar::{CalendarEntry, TradingCalendar};
use protocol::price_model::{PriceModel, PriceModelSet};
use protocol::synthetic::{SourcePoint, SyntheticBookSet};

use super::*;

/// A market that is played as the gateway and the engine do it, with all its events.
struct Played {
    market: Market,
    events: Vec<(Event, Stamp)>,
    history: PriceModel,
    second: u64,
    played: u64,
    trades: u64,
}

impl Played {
    fn new(seed: u64) -> Played {
        let history = PriceModel {
            seed,
            origin: Stamp(START),
            time: Stamp(START),
            price: Price(100 * SCALE),
            tick: Price(1),
            step: Quantity(1),
            volume_per_second: Quantity(SCALE),
            volatility: SCALE,
            has_book: true,
            ..PriceModel::default()
        };
        let mut played = Played {
            market: market(History::default()),
            events: Vec::new(),
            history: history.in_series(1),
            second: START / SECOND_NS,
            played: 0,
            trades: 0,
        };
        played.set_model(played.history);
        played.play();
        played
    }

    fn now(&self) -> Stamp {
        Stamp(self.second * SECOND_NS + 7)
    }

    fn apply(&mut self, event: impl Into<Event>) {
        let event = event.into();
        self.market.apply(&event, self.now());
        self.events.push((event, self.now()));
    }

    fn set_model(&mut self, model: PriceModel) {
        self.apply(PriceModelSet { instrument: ONE, model, history: self.history });
    }

    fn move_to(&mut self, price: Price) {
        let model = views(&self.market).price_path().unwrap().model_at(self.now());
        self.set_model(PriceModel { price, ..model });
        self.play();
    }

    fn trade(&mut self, price: Price, quantity: Quantity, taker_side: Side) {
        self.trades += 1;
        self.apply(Trade {
            instrument: ONE,
            trade: TradeId(self.trades),
            aggregate: AggregateTradeId(self.trades),
            price,
            quantity,
            quote: notional(price, quantity),
            maker_order: OrderId::NONE,
            taker_order: OrderId::NONE,
            taker_side,
        });
    }

    fn play(&mut self) {
        let path = views(&self.market).price_path().unwrap();
        let points = path.summary(&path.trades(path.missed_seconds(self.played, self.second)));
        for point in &points {
            self.trade(point.price, point.quantity, point.taker);
        }
        let SourcePoint { price, taker, .. } = points[points.len() - 1];
        let book = path.book_shape(self.second, price).around((price, taker), 1, 1);
        let update = UpdateId(self.trades);
        self.apply(SyntheticBookSet { instrument: ONE, update, book: book.with_varied_sizes() });
        self.played = self.second;
    }

    fn open_daily(&mut self, from_hour: u32) {
        let entry =
            |hour: u32, status| CalendarEntry { weekdays: 127, second: hour * 3_600, status };
        let mut entries = TradingCalendar::NONE.entries;
        entries[0] = entry(from_hour, InstrumentStatus::Trading);
        entries[1] = entry(23, InstrumentStatus::Closed);
        self.apply(CalendarSet { instrument: ONE, entries });
    }

    fn restart(&mut self) {
        let saved = self.market.save();
        self.market = Market::load(&saved, &Default::default(), History::default()).unwrap();
    }

    /// A market with the same events, of which nothing is cached.
    fn fresh(&self) -> Market {
        let mut fresh = market(History::default());
        self.events.iter().for_each(|(event, stamp)| fresh.apply(event, *stamp));
        fresh
    }
}

fn candles(market: &Market, interval: Interval, limit: usize, now: Stamp) -> Vec<Candle> {
    views(market).detached_candles(interval, (None, None), limit, now, 0).collect()
}

#[test]
fn each_candle_and_ticker_equals_a_fresh_calculation() {
    let mut random = Random::new(test_support::seed());
    let mut played = Played::new(PriceModel::STOCK | 7);
    for step in 0..300 {
        // The same is read before and after each change. It fits into the cache, unless the limit is high.
        let interval = Interval::ALL[random.place(13)];
        let limit = [3, 40][random.place(2)];
        let window_ns = [5 * MINUTE_NS, DAY_NS][random.place(2)];
        let read = |market: &Market, now: Stamp| {
            let tickers =
                [views(market).rolling(window_ns, now), views(market).trading_day(now, 60)];
            (candles(market, interval, limit, now), tickers, views(market).average_price(now))
        };
        read(&played.market, played.now());
        match random.below(6) {
            0 => played.move_to(Price(random.between(50, 200) * SCALE)),
            1 => played.trade(Price(random.between(50, 200) * SCALE), Quantity(SCALE), Side::Buy),
            2 => played.open_daily(random.below(12) as u32),
            3 => played.restart(),
            _ => {
                let gap_max = [3, 50, 3_000][random.place(3)];
                played.second += random.between(1, gap_max);
                played.play();
            }
        }
        let now = played.now();
        assert_eq!(read(&played.market, now), read(&played.fresh(), now), "step {step}");
    }
}

#[test]
fn an_unread_symbol_has_the_same_seconds_as_one_that_is_read() {
    let mut random = Random::new(test_support::seed());
    let mut markets = [Played::new(7), Played::new(7)];
    let mut histories = [SignalHistory::default(), SignalHistory::default()];
    let last = markets[0].second + 280;
    for second in markets[0].second + 1..=last {
        let change = random.below(80);
        let price = Price(random.between(50, 200) * SCALE);
        for (played, is_read) in markets.iter_mut().zip([true, false]) {
            played.second = second;
            if is_read || second % 60 == 59 || change < 2 || second == last {
                played.play();
            }
            match change {
                0 => played.trade(price, Quantity(SCALE), Side::Sell),
                1 => played.move_to(price),
                2 => played.restart(),
                _ => {}
            }
        }
        // A sample is of any moment of its second, so one of a move may show either book.
        for (history, played) in histories.iter_mut().zip(&markets).filter(|_| change != 1) {
            history.sample_own(&played.market, played.now());
        }
    }
    let [read, unread] = &markets;
    assert!(unread.trades * 3 < read.trades);
    let seconds = |played: &Played, limit| {
        let candles = candles(&played.market, Interval::Seconds1, limit, played.now());
        let no_id = TradeId::NONE;
        let without_ids = |candle| Candle { first_trade: no_id, last_trade: no_id, ..candle };
        Vec::from_iter(candles.into_iter().map(without_ids))
    };
    for limit in [1, 7, 100, 280] {
        assert_eq!(seconds(unread, limit), seconds(read, limit));
    }
    let samples = |index: usize| histories[index].of_own(views(&markets[index].market)).unwrap();
    assert!(samples(0).len() > 250);
    assert_eq!(samples(1), samples(0));
}
