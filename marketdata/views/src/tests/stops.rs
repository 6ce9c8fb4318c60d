//! Tests of the market data of an instrument that is stopped or delisted.

use super::*;

fn minute(number: u64) -> Stamp {
    Stamp(START + number * MINUTE_NS + SECOND_NS)
}

fn set_status(market: &mut Market, status: InstrumentStatus, at: u64) {
    market.apply(&InstrumentStatusSet { instrument: ONE, status }.into(), minute(at));
}

/// Has one trade in minute 1, and enters the status in minute 3.
fn stopped(status: InstrumentStatus) -> Market {
    let mut market = market(History::default());
    market.apply(&random_trades(&mut Random::new(1), 1, 1)[0].trade.into(), minute(1));
    set_status(&mut market, status, 3);
    market
}

/// Returns the numbers of the minutes that have a candle.
fn minutes(market: &Market, start: Option<u64>, limit: usize, now: u64) -> Vec<u64> {
    let (interval, start) = (Interval::parse("1m").unwrap(), start.map(minute));
    let candles = views(market).candles.candles(interval, start, None, limit, minute(now), 0);
    candles.iter().map(|candle| (candle.open_stamp.0 - START) / MINUTE_NS).collect()
}

#[test]
fn a_stop_leaves_a_gap_that_pages_skip_and_that_is_saved() {
    use InstrumentStatus::*;
    for status in [Halt, Break, CancelOnly, Closed] {
        let mut market = stopped(status);
        assert_eq!(minutes(&market, None, 10, 5_000), [1, 2, 3]);
        market = Market::load(&market.save(), &Default::default(), History::default()).unwrap();
        assert_eq!(minutes(&market, None, 2, 5_000), [2, 3]);
        set_status(&mut market, Trading, 6_000);
        market = Market::load(&market.save(), &Default::default(), History::default()).unwrap();
        assert_eq!(minutes(&market, None, 10, 6_001), [1, 2, 3, 6_000, 6_001]);
        assert_eq!(minutes(&market, None, 3, 6_001), [3, 6_000, 6_001]);
        assert_eq!(minutes(&market, Some(2), 2, 6_001), [3, 6_000]);
        assert_eq!(minutes(&market, Some(100), 1, 6_001), [6_000]);
    }
    assert_eq!(minutes(&stopped(OpeningAuction), None, 10, 5), [1, 2, 3, 4, 5]);
}

#[test]
fn tickers_keep_the_values_of_the_moment_of_the_stop() {
    let mut market = stopped(InstrumentStatus::Halt);
    let ticker = |market: &Market, now| views(market).rolling(DAY_NS, minute(now));
    assert_eq!(ticker(&market, 5_000), ticker(&market, 3));
    assert_eq!(ticker(&market, 5_000).trades, 1);
    set_status(&mut market, InstrumentStatus::Trading, 6_000);
    assert_eq!(ticker(&market, 6_000).trades, 0);
}

#[test]
fn a_delisted_instrument_has_no_price_until_it_is_listed_again() {
    let mut market = stopped(InstrumentStatus::Break);
    let price = views(&market).ticker_price();
    market.apply(&InstrumentDelisted { instrument: ONE }.into(), minute(3));
    market = Market::load(&market.save(), &Default::default(), History::default()).unwrap();
    assert_eq!(views(&market).ticker_price(), None);
    assert_eq!(views(&market).rolling(DAY_NS, minute(4)).last, Price(0));
    set_status(&mut market, InstrumentStatus::Trading, 5);
    assert!(price.is_some() && views(&market).ticker_price() == price);
}
