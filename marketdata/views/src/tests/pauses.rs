//! A generated market has candles for the time in which the exchange was stopped.

use generator::PricePath;
use protocol::price_model::{PriceModel, PriceModelSet};

use super::*;

const HOUR_NS: u64 = 60 * MINUTE_NS;
const STOPPED: Stamp = Stamp(START + 90 * SECOND_NS);

/// A market with one trade before a stop of this length, and one after it.
fn stopped_for(length_ns: u64) -> (Market, PricePath, Stamp) {
    let model = PriceModel {
        seed: 7,
        origin: Stamp(START),
        time: Stamp(START + MINUTE_NS),
        price: Price(60_000 * SCALE),
        tick: Price(SCALE / 100),
        step: Quantity(1_000),
        volume_per_second: Quantity(SCALE),
        volatility: SCALE,
        has_book: true,
        ..PriceModel::default()
    };
    let model = model.in_series(1);
    let mut market = market(History::default());
    market.apply(&PriceModelSet { instrument: ONE, model, history: model }.into(), model.time);
    let path = views(&market).price_path().unwrap();
    let now = Stamp(STOPPED.0 + length_ns);
    for (timed, stamp) in random_trades(&mut Random::new(1), 2, 1).iter().zip([STOPPED, now]) {
        market.apply(&Trade { price: path.price(stamp), ..timed.trade }.into(), stamp);
    }
    (market, path, now)
}

fn candles(market: &Market, interval: &str, now: Stamp) -> Vec<Candle> {
    let interval = Interval::parse(interval).unwrap();
    views(market).candles.candles(interval, Some(Stamp(START + HOUR_NS)), None, 1_000, now, 0)
}

#[test]
fn the_candles_of_a_stop_follow_the_generated_prices_and_are_saved() {
    let (mut market, path, now) = stopped_for(14 * HOUR_NS);
    let minutes = candles(&market, "1m", now);
    assert_eq!(minutes.len(), 13 * 60 + 2);
    for minute in &minutes[..minutes.len() - 1] {
        assert_eq!(minute.close, path.price(Stamp(minute.close_stamp.0 + 1)));
        assert!(minute.low < minute.high && minute.volume > Amount::ZERO, "{minute:?}");
    }
    for (hour, parts) in candles(&market, "1h", now).iter().zip(minutes.chunks(60)) {
        assert_eq!((hour.open, hour.close), (parts[0].open, parts[parts.len() - 1].close));
        assert_eq!(Some(hour.high), parts.iter().map(|minute| minute.high).max());
        assert_eq!(hour.volume.0, parts.iter().map(|minute| minute.volume.0).sum::<i128>());
    }
    let loaded = Market::load(&market.save(), &Default::default(), History::default()).unwrap();
    assert_eq!(candles(&loaded, "1m", now), minutes);
}

#[test]
fn the_daily_ticker_includes_a_stop() {
    let (market, _, now) = stopped_for(30 * HOUR_NS);
    let ticker = views(&market).rolling(DAY_NS, now);
    let minute = Interval::parse("1m").unwrap();
    let minutes =
        views(&market).candles.candles(minute, Some(ticker.open_stamp), None, 2_000, now, 0);
    assert_eq!(Some(ticker.low), minutes.iter().map(|minute| minute.low).min());
    assert_eq!(ticker.volume.0, minutes.iter().map(|minute| minute.volume.0).sum::<i128>());
    assert_eq!(ticker.open, minutes[0].open);
}
