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
    signals: SignalHistory,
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
            signals: SignalHistory::default(),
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
        self.signals.command_began(self.now());
        if matches!(event, Event::SyntheticBookSet(_) | Event::BookChanged(_)) {
            self.signals.before_change(&self.market, ONE, self.now());
        }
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
        let tick = path.model().tick.0;
        let book = path.book_shape(self.second, price).around((price, taker), tick, 1);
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

    fn set_tick(&mut self, tick: Price) {
        let Instrument { base, quote, mut definition, .. } = *views(&self.market);
        definition.filters.price.tick = tick;
        self.apply(InstrumentDefined { instrument: ONE, base, quote, definition });
    }

    /// Plays the last second of each minute, as for a symbol that nobody reads.
    fn idle_for_minutes(&mut self, minutes: u64) {
        for _ in 0..minutes {
            self.second = (self.second + 1) / 60 * 60 + 59;
            self.play();
        }
    }

    fn samples(&self) -> Vec<SignalSample> {
        self.signals.of_own(views(&self.market), self.now(), true).unwrap().into()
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
fn a_reader_without_trade_lists_has_the_same_minutes_after_summaries() {
    let mut played = Played::new(7);
    played.idle_for_minutes(5);
    let mut reader = market(History::default().without_trade_lists());
    played.events.iter().for_each(|(event, stamp)| reader.apply(event, *stamp));
    let minutes = |market| candles(market, Interval::Minutes1, 5, played.now());
    assert_eq!(minutes(&played.market)[4].trades, 60);
    assert_eq!(minutes(&reader), minutes(&played.market));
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
    }
    let [read, unread] = &markets;
    assert!(unread.trades * 3 < read.trades);
    let seconds = |played: &Played, limit| {
        without_ids(candles(&played.market, Interval::Seconds1, limit, played.now()))
    };
    for limit in [1, 7, 100, 280] {
        assert_eq!(seconds(unread, limit), seconds(read, limit));
    }
    assert_eq!(read.samples().len(), 281);
    assert_eq!(unread.samples(), read.samples());
    let minutes =
        |played: &Played| without_ids(candles(&played.market, Interval::Minutes1, 5, played.now()));
    assert_eq!(minutes(unread), minutes(read));
}

fn without_ids(candles: Vec<Candle>) -> Vec<Candle> {
    let no_id = TradeId::NONE;
    let without_ids = |candle| Candle { first_trade: no_id, last_trade: no_id, ..candle };
    candles.into_iter().map(without_ids).collect()
}

#[test]
fn the_seconds_of_an_unread_symbol_add_up_to_its_minute() {
    let mut played = Played::new(7);
    played.idle_for_minutes(2);
    played.trade(Price(100 * SCALE), Quantity(SCALE), Side::Buy);
    let totals = |interval, limit| {
        let candles = candles(&played.market, interval, limit, played.now());
        let sum = |part: fn(&Candle) -> i128| candles.iter().map(part).sum::<i128>();
        [
            sum(|candle| candle.trades.into()),
            sum(|candle| candle.volume.0),
            sum(|candle| candle.quote.0),
            sum(|candle| candle.taker_buy_volume.0),
            sum(|candle| candle.taker_buy_quote.0),
        ]
    };
    assert_eq!(totals(Interval::Seconds1, 60)[0], 61);
    assert_eq!(totals(Interval::Minutes1, 1), totals(Interval::Seconds1, 60));
}

#[test]
fn a_new_tick_size_leaves_the_past_seconds_as_they_were() {
    let mut played = Played::new(7);
    let minute_until = |played: &Played, end: Stamp| {
        let instrument = views(&played.market);
        Vec::from_iter(instrument.detached_candles(
            Interval::Seconds1,
            (None, Some(end)),
            59,
            end,
            0,
        ))
    };
    let mut minutes = Vec::new();
    for tick in [1_000, 100_000, 10] {
        played.idle_for_minutes(1);
        let end = Stamp(played.now().0 - SECOND_NS);
        minutes.push((end, minute_until(&played, end)));
        played.set_tick(Price(tick));
        played.restart();
        if tick == 100_000 {
            played.move_to(Price(120 * SCALE));
        }
    }
    for (end, seconds) in minutes {
        assert!(seconds.iter().all(|candle| candle.trades > 0));
        assert_eq!(minute_until(&played, end), seconds);
    }
}

#[test]
fn a_second_whose_prices_were_not_played_has_no_sample() {
    let mut played = Played::new(7);
    played.idle_for_minutes(1);
    let last_played = played.second;
    played.second += 30;
    let samples = played.samples();
    assert_eq!(samples.len(), 60);
    assert_eq!(samples[59].time.0 / SECOND_NS, last_played);
}

#[test]
fn a_sample_has_the_book_at_the_end_of_its_second() {
    let mut market = market(History::default());
    let mut history = SignalHistory::default();
    history.command_began(Stamp(START));
    let at = |ms: u64| Stamp(START + ms * MILLISECOND_NS);
    let changes = [
        (0, Side::Buy, 90),
        (10, Side::Sell, 110),
        (1_000, Side::Buy, 92),
        (1_999, Side::Buy, 94),
        (4_500, Side::Buy, 96),
    ];
    for (ms, side, price) in changes {
        let change = BookChanged {
            instrument: ONE,
            update: UpdateId(ms),
            side,
            price: Price(price * SCALE),
            quantity: LevelQuantity::new(Amount(1)),
            orders: 1,
        };
        history.before_change(&market, ONE, at(ms));
        market.apply(&change.into(), at(ms));
    }
    let samples = |now_ms| {
        let samples = history.of_own(views(&market), at(now_ms), true).unwrap();
        Vec::from_iter(samples.iter().map(|sample| {
            ((sample.time.0 - START) / MILLISECOND_NS, sample.middle.unwrap() / 10_u128.pow(12))
        }))
    };
    assert_eq!(
        samples(4_600),
        [(999, 100), (1_999, 102), (2_999, 102), (3_999, 102), (4_600, 103)]
    );
    assert_eq!(samples(302_000).len(), 300);
    assert_eq!(samples(302_000)[..2], [(3_999, 102), (4_999, 103)]);
}
