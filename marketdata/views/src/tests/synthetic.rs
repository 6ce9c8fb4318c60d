//! Tests of the synthetic history: complete, consistent across intervals, and continued by real trades.

use protocol::instrument::SyntheticHistory;

use super::*;

/// Not on a full second, minute or day.
const END: Stamp = Stamp(START + 13 * 60 * MINUTE_NS + 437 * SECOND_NS + 123);
const LAST: Price = Price(60_000 * SCALE);
const TICK: u64 = SCALE / 100;

fn with_history(seed: u64) -> Market {
    let (step, volume_per_second) = (Quantity(1_000), Quantity(SCALE / 30));
    let history =
        SyntheticHistory { seed, price: LAST, tick: Price(TICK), step, volume_per_second };
    let mut market = market(History::default());
    market.apply(&SyntheticHistorySet { instrument: ONE, until: END, history }.into(), END);
    market
}

fn newest(market: &Market, interval: Interval, now: Stamp, offset: i32) -> Vec<Candle> {
    views(market).candles.candles(interval, None, None, 1_000, now, offset)
}

/// Returns the candles with trades from `start` to `end` as one.
fn merged(market: &Market, interval: Interval, (start, end): (Stamp, Stamp), now: Stamp) -> Candle {
    let parts = views(market).candles.candles(interval, Some(start), Some(end), 20_000, now, 0);
    let merge = |a: Candle, b: Candle| Candle {
        close_stamp: b.close_stamp,
        high: a.high.max(b.high),
        low: a.low.min(b.low),
        close: b.close,
        volume: a.volume + b.volume,
        quote: a.quote + b.quote,
        taker_buy_volume: a.taker_buy_volume + b.taker_buy_volume,
        taker_buy_quote: a.taker_buy_quote + b.taker_buy_quote,
        trades: a.trades + b.trades,
        first_trade: if a.first_trade == TradeId::NONE { b.first_trade } else { a.first_trade },
        last_trade: a.last_trade.max(b.last_trade),
        ..a
    };
    parts.into_iter().filter(|it| it.trades > 0).reduce(merge).unwrap()
}

/// A generated candle values its volume at the mean of its four prices, so quote volumes add up only roughly.
#[track_caller]
fn assert_near(actual: Amount, expected: Amount) {
    assert!((actual - expected).0.abs() * 20 <= expected.0, "{actual} {expected}");
}

/// Adds trades in the minutes after the history, and returns a time after them.
fn trade_on(market: &mut Market) -> Stamp {
    let mut trades = random_trades(&mut Random::new(1), 40, MINUTE_NS);
    for (index, it) in (0..).zip(&mut trades) {
        it.stamp = Stamp(END.0 + (2 + index * 5) * SECOND_NS);
    }
    apply_all(market, &trades);
    Stamp(END.0 + 200 * SECOND_NS)
}

#[test]
fn every_interval_up_to_a_day_has_a_thousand_candles_that_end_at_the_last_price() {
    let seeds = if test_support::is_soak() { 4 } else { 1 };
    for seed in 0..seeds {
        let market = with_history(seed);
        assert_eq!(views(&market).ticker_price(), Some(LAST));
        assert_eq!(views(&market).last_price(), None);
        for interval in Interval::ALL {
            let candles = newest(&market, interval, END, 0);
            let length = candles[0].close_stamp.0 - candles[0].open_stamp.0;
            assert!(candles.len() == 1_000 || length > DAY_NS, "{interval:?}");
            assert_eq!(candles.last().unwrap().close, LAST);
            for pair in candles.windows(2) {
                let (it, next) = (pair[0], pair[1]);
                assert_eq!((it.close_stamp.0 + 1, it.close), (next.open_stamp.0, next.open));
                assert!(it.low <= it.open.min(it.close) && it.open.max(it.close) <= it.high);
                assert!([it.open, it.high, it.low].iter().all(|price| price.0 % TICK == 0));
                assert!(it.taker_buy_volume <= it.volume && it.trades > 0, "{it:?}");
                let at = |price: Price| it.volume.0 * i128::from(price.0) / i128::from(SCALE);
                assert!((at(it.low)..=at(it.high)).contains(&it.quote.0), "{it:?}");
            }
        }
    }
}

#[test]
fn short_candles_add_up_to_long_ones_in_every_time_zone_and_across_the_first_trade() {
    let mut market = with_history(7);
    let now = trade_on(&mut market);
    let interval = |name| Interval::parse(name).unwrap();
    let count = if test_support::is_soak() { 7 } else { 2 };
    for (long, short) in [("1m", "1s"), ("1h", "1m"), ("1d", "15m"), ("1w", "5m"), ("1M", "15m")] {
        for offset in OFFSETS {
            for candle in newest(&market, interval(long), now, offset).into_iter().rev().take(count)
            {
                let span = (candle.open_stamp, candle.close_stamp);
                let sum = merged(&market, interval(short), span, now);
                assert_near(sum.quote, candle.quote);
                assert_near(sum.taker_buy_quote, candle.taker_buy_quote);
                let Candle { quote, taker_buy_quote, .. } = candle;
                assert_eq!(
                    Candle {
                        open_stamp: span.0,
                        close_stamp: span.1,
                        quote,
                        taker_buy_quote,
                        ..sum
                    },
                    candle,
                    "{long} {offset}"
                );
            }
        }
    }
}

#[test]
fn tickers_summarize_the_same_candles() {
    let mut market = with_history(7);
    let now = trade_on(&mut market);
    let it = views(&market);
    let rolling = [10 * MINUTE_NS, DAY_NS, 7 * DAY_NS].map(|window| it.rolling(window, now));
    for ticker in rolling.into_iter().chain(OFFSETS.map(|offset| it.trading_day(now, offset))) {
        let sum = merged(&market, Interval::parse("1m").unwrap(), (ticker.open_stamp, now), now);
        assert_eq!(
            (ticker.open, ticker.high, ticker.low, ticker.last),
            (sum.open, sum.high, sum.low, sum.close)
        );
        assert_eq!((ticker.volume, ticker.trades), (sum.volume, sum.trades));
        assert_near(ticker.quote, sum.quote);
    }
}

#[test]
fn the_seed_decides_the_candles_and_they_are_saved() {
    let days = |market: &Market| newest(market, Interval::parse("1d").unwrap(), END, 0);
    let loaded =
        Market::load(&with_history(1).save(), &Default::default(), History::default()).unwrap();
    assert_eq!(days(&loaded), days(&with_history(1)));
    assert_ne!(days(&loaded), days(&with_history(2)));
}
