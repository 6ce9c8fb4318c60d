//! Tests of the history from before a mirror began, against views that have seen every trade.

use super::*;

const UNLIMITED: History = History { trades: 10_000, aggregate_trades: 10_000, candles: 100_000 };
const LIMITS: PastLimits = PastLimits { trades: 10_000, candles: 100_000 };

/// Each trade is an aggregate of its own, and has no orders.
fn source_trades(seed: u64, count: u64, gap_ns_max: u64) -> Vec<TimedTrade> {
    let mut steps = random_trades(&mut Random::new(seed), count, gap_ns_max);
    for TimedTrade { trade, .. } in &mut steps {
        trade.aggregate = AggregateTradeId(trade.trade.0);
        trade.quote = notional(trade.price, trade.quantity);
        (trade.maker_order, trade.taker_order) = (OrderId::NONE, OrderId::NONE);
    }
    steps
}

fn past_of(steps: &[TimedTrade], end: Stamp, limits: PastLimits) -> Past {
    let mut builder = PastBuilder::new(limits);
    for TimedTrade { stamp, trade } in steps.iter().filter(|step| step.stamp < end) {
        builder.trade(*stamp, trade.taker_side, trade.price, trade.quantity);
    }
    builder.finish(end)
}

fn having(steps: &[TimedTrade], history: History) -> Market {
    let mut market = market(history);
    apply_all(&mut market, steps);
    market
}

/// Candles and tickers at `now`. Trade ids are left out, because a venue's candles have none.
fn shown(market: &Market, now: Stamp, offsets: &[i32]) -> (Vec<Candle>, Vec<Ticker>) {
    let (views, first_trade, last_trade) = (views(market), TradeId::NONE, TradeId::NONE);
    let (mut candles, mut tickers) = (Vec::new(), Vec::new());
    for &offset in offsets {
        for interval in Interval::ALL {
            candles.extend(views.candles.candles(interval, None, None, 300, now, offset));
        }
        tickers.push(views.trading_day(now, offset));
    }
    tickers.extend([MINUTE_NS, DAY_NS, WINDOW_MAX_NS].map(|window| views.rolling(window, now)));
    let candles = candles.into_iter().map(|it| Candle { first_trade, last_trade, ..it });
    let tickers = tickers.into_iter().map(|it| Ticker { first_trade, last_trade, ..it });
    (candles.collect(), tickers.collect())
}

#[track_caller]
fn assert_same(found: (Vec<Candle>, Vec<Ticker>), expected: (Vec<Candle>, Vec<Ticker>)) {
    found.0.iter().zip(&expected.0).for_each(|(found, expected)| assert_eq!(found, expected));
    assert_eq!((found.0.len(), found.1), (expected.0.len(), expected.1));
}

#[test]
fn a_recorded_past_shows_what_playing_it_would_have_shown() {
    for seed in 0..6 {
        let steps = source_trades(seed, 600, 2 * DAY_NS);
        let end = Stamp(steps[400 + 39 * seed as usize].stamp.0 + seed % 2);
        let (past, later) = steps.split_at(steps.partition_point(|step| step.stamp < end));
        let (whole, now) = (having(&steps, UNLIMITED), steps[599].stamp.max(end));
        let mut joined = having(later, UNLIMITED);
        joined.set_past("BTCUSDT", past_of(past, end, LIMITS));
        assert_same(shown(&joined, now, &OFFSETS), shown(&whole, now, &OFFSETS));
        let [joined_views, whole_views] = [&joined, &whole].map(views);
        assert_eq!(joined_views.trades, whole_views.trades);
        assert_eq!(joined_views.average_price(now), whole_views.average_price(now));
        for (interval, offset) in Interval::ALL.into_iter().zip(OFFSETS.into_iter().cycle()) {
            for span in [(Some(Stamp(0)), None), (None, Some(steps[200].stamp)), (Some(end), None)]
            {
                let [found, expected] = [joined_views, whole_views]
                    .map(|it| it.candles.candles(interval, span.0, span.1, 50, now, offset));
                assert_eq!(found, expected, "seed {seed}, {interval}, {offset}");
            }
        }
        assert_eq!(Market::load(&joined.save(), &Default::default(), UNLIMITED), Ok(joined));
    }
}

#[test]
fn a_venues_candles_replace_the_mirrored_trades_of_their_time() {
    for seed in 0..4 {
        let steps = source_trades(seed, 500, DAY_NS);
        let (whole, now) = (having(&steps, UNLIMITED), steps[499].stamp);
        let end = Interval::Minutes1.open_time(steps[480].stamp, 0);
        // Each interval is requested at another moment, the shortest ones last.
        let intervals = Interval::ALL.into_iter().zip(0..).map(|(interval, at)| {
            let venue = having(&steps[..490 - 2 * at], UNLIMITED);
            (interval, views(&venue).candles.bars_from(interval, Stamp(0)).collect())
        });
        // An earlier run has mirrored some of the same trades.
        let mut mirror = having(&[&steps[100..200], &steps[470..]].concat(), UNLIMITED);
        mirror.set_past("BTCUSDT", Past::of_candles(intervals.collect(), end));
        assert_same(shown(&mirror, now, &[0]), shown(&whole, now, &[0]));
    }
}

#[test]
fn stored_candles_are_used_where_a_venues_history_does_not_reach() {
    let steps = source_trades(2, 300, DAY_NS / 24);
    let (whole, now) = (having(&steps, UNLIMITED), steps[299].stamp);
    let bars = |from| views(&whole).candles.bars_from(Interval::Minutes1, from);
    let minute = |at: usize| Interval::Minutes1.open_time(steps[at].stamp, 0);
    let past =
        Past::of_candles(vec![(Interval::Minutes1, bars(minute(100)).collect())], minute(250));
    let mut mirror = having(&steps, UNLIMITED);
    mirror.set_past("BTCUSDT", past);
    let page = |start| {
        views(&mirror).candles.older_page(Interval::Minutes15, (Some(start), None), 999, now, 0)
    };
    assert!(page(minute(200)).is_none());
    let (page, first) = (page(Stamp(0)).unwrap(), Some(steps[0].stamp));
    let (from, until) = page.missing(first).unwrap();
    let stored = bars(from).take_while(|bar| bar.open_stamp < until).collect();
    let expected =
        views(&whole).candles.candles(Interval::Minutes15, Some(Stamp(0)), None, 999, now, 0);
    assert_eq!(page.whole(first, None, stored), expected);
}

#[test]
fn beyond_its_limits_a_past_has_only_the_longer_intervals() {
    let steps = source_trades(1, 2_000, DAY_NS / 24);
    let (whole, end) = (having(&steps, UNLIMITED), Stamp(steps[1_999].stamp.0 + 1));
    let mut limited = market(UNLIMITED);
    limited.set_past("BTCUSDT", past_of(&steps, end, PastLimits { trades: 7, candles: 50 }));
    assert_eq!(views(&limited).trades.first().map(|it| it.id), Some(TradeId(1_994)));
    let first = |market, interval| {
        views(market).candles.candles(interval, Some(Stamp(0)), None, 1, end, 0)[0].open_stamp
    };
    assert!(first(&limited, Interval::Seconds1) > steps[1_700].stamp);
    assert_eq!(first(&limited, Interval::Hours4), first(&whole, Interval::Hours4));
}

#[test]
fn a_gap_in_a_recorded_past_has_no_candles() {
    let minute = |count: u64| Stamp(START + count * MINUTE_NS);
    let mut builder = PastBuilder::new(LIMITS);
    builder.trade(minute(0), Side::Buy, Price(5), Quantity(1));
    builder.interrupt(minute(1));
    builder.trade(minute(60), Side::Buy, Price(7), Quantity(1));
    let mut market = market(UNLIMITED);
    market.set_past("BTCUSDT", builder.finish(minute(62)));
    let candles = views(&market).candles.candles(Interval::Minutes1, None, None, 99, minute(62), 0);
    let found: Vec<_> = candles.iter().map(|it| (it.open_stamp, it.close.0)).collect();
    assert_eq!(found, [(0, 5), (1, 5), (60, 7), (61, 7), (62, 7)].map(|it| (minute(it.0), it.1)));
}

#[test]
fn saved_candles_of_three_days_move_to_binances_days() {
    let steps = source_trades(3, 200, 2 * DAY_NS);
    let now = steps[199].stamp;
    let whole = having(&steps, UNLIMITED);
    let source = &views(&whole).candles;
    let days = Vec::from_iter(source.bars_from(Interval::Days1, Stamp(0)));
    let old_open = |bar: &Bar| Stamp(bar.open_stamp.0 / (3 * DAY_NS) * (3 * DAY_NS));
    let expected = source.candles(Interval::Days3, None, None, 999, now, 0);
    for kept in [7, 8, 9, 999] {
        let history = History { candles: kept, ..UNLIMITED };
        let mut old = market(history);
        let candles = &mut old.instruments[0].candles;
        for period in days.chunk_by(|day, next| old_open(day) == old_open(next)) {
            let merged = Bar::merged(period.iter().copied()).unwrap();
            let bar = Bar { open_stamp: old_open(&merged), ..merged };
            assert!(candles.restore_bar(Interval::Days3 as u8, bar));
            assert!(period.iter().all(|day| candles.restore_bar(Interval::Days1 as u8, *day)));
        }
        let loaded = Market::load(&old.save(), &Default::default(), history).unwrap();
        let found = views(&loaded).candles.candles(Interval::Days3, None, None, 999, now, 0);
        assert!(found.len() >= 2 && expected.ends_with(&found), "{kept}");
        assert_eq!(found.len() == expected.len(), kept == 999);
    }
}

#[test]
fn a_series_that_arrives_late_keeps_the_mirrored_trades() {
    let steps = source_trades(4, 300, MINUTE_NS);
    let whole = having(&steps, UNLIMITED);
    let end = Interval::Minutes1.open_time(steps[10].stamp, 0);
    let past = |intervals: &[Interval]| {
        let bars = |interval| views(&whole).candles.bars_from(interval, Stamp(0)).collect();
        Past::of_candles(
            intervals.iter().map(|&interval| (interval, bars(interval))).collect(),
            end,
        )
    };
    let mut mirror = having(&steps[..20], History { candles: 30, ..UNLIMITED });
    mirror.set_past("BTCUSDT", past(&[Interval::Minutes1]));
    apply_all(&mut mirror, &steps[20..]);
    mirror.set_past("BTCUSDT", past(&[Interval::Minutes1, Interval::Hours1]));
    let volume = |market| views(market).rolling(WINDOW_MAX_NS, steps[299].stamp).volume;
    assert_eq!(volume(&mirror), volume(&whole));
}

#[test]
fn a_new_symbol_of_a_venue_has_its_first_candle_while_that_is_open() {
    let steps = source_trades(5, 20, MINUTE_NS);
    let whole = having(&steps, UNLIMITED);
    let end = Interval::Seconds1.next_open(steps[19].stamp, 0);
    let bars = |interval| (interval, views(&whole).candles.bars_from(interval, Stamp(0)).collect());
    let mut mirror = market(UNLIMITED);
    mirror.set_past("BTCUSDT", Past::of_candles(Interval::ALL.map(bars).into(), end));
    assert_eq!(shown(&mirror, end, &[0]).0, shown(&whole, end, &[0]).0);
}
