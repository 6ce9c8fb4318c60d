//! Fuzzes market-data snapshots. One that loads must save identically, serve every query and accept the next
//! events.

use std::sync::OnceLock;

use marketdata::{History, Interval, Market, Trades};
use protocol::{Event, InstrumentId, Side, Stamp};
use random_log::{RandomLog, Shape};

use crate::choices::Choices;
use crate::edit::damage_in_place;
use crate::feedback::{note, rule};
use crate::target::Target;

pub const TARGET: Target =
    Target { name: "market", run: market, corpus, words: &[], length_max: 16 };

const STEPS: u64 = 3_000;
const HISTORY: History = History { trades: 12, aggregate_trades: 9, candles: 5 };

/// A snapshot of a market after a long random log, and the events that follow it.
struct Fixture {
    snapshot: Vec<u8>,
    after: Vec<(Event, Stamp)>,
}

fn fixture() -> &'static Fixture {
    static FIXTURE: OnceLock<Fixture> = OnceLock::new();
    FIXTURE.get_or_init(|| {
        let shape = Shape { instruments: 2, accounts: 8, open_orders: 60, ..Shape::default() };
        let (mut market, mut after) = (Market::new(HISTORY), Vec::new());
        RandomLog::new(9, shape).play(STEPS, |sequence, stamp, events| {
            match sequence.0 * 10 < STEPS * 9 {
                true => events.iter().for_each(|event| market.apply(event, stamp)),
                false => after.extend(events.iter().map(|event| (event.clone(), stamp))),
            }
        });
        Fixture { snapshot: market.save(), after }
    })
}

/// A few bytes select the damage that is done to the snapshot.
fn corpus() -> Vec<Vec<u8>> {
    vec![vec![], vec![1, 9, 9, 1, 1], vec![200, 3, 40, 3, 7, 9], vec![77, 1, 30, 4, 2, 2, 9, 9, 2]]
}

pub fn market(data: &[u8]) {
    let mut choices = Choices::new(data);
    let mut bytes = fixture().snapshot.clone();
    while !choices.is_over() {
        damage_in_place(&mut bytes, &mut choices);
    }
    load(&bytes);
    // Also load the raw input, which is usually not a snapshot at all.
    load(data);
}

fn load(bytes: &[u8]) {
    let mut market = match Market::load(bytes, &Default::default(), HISTORY) {
        Ok(market) => market,
        Err(error) => {
            note(rule(&error.to_string()));
            return;
        }
    };
    note(("loaded", market.all_instruments().len(), bytes.len() == fixture().snapshot.len()));
    let saved = market.save();
    let mut again = Market::load(&saved, &Default::default(), HISTORY).expect("what was saved");
    assert!(again == market, "a market became another in its snapshot");
    assert_eq!(again.save(), saved);
    let now = fixture().after.last().map_or(Stamp(0), |(_, stamp)| *stamp);
    run_queries(&market, now);
    for (event, stamp) in &fixture().after {
        market.apply(event, *stamp);
    }
    run_queries(&market, now);
}

/// Runs every query that a gateway makes.
fn run_queries(market: &Market, now: Stamp) {
    for (_, instrument) in (1..=3).filter_map(|id| Some((id, market.instrument(InstrumentId(id))?)))
    {
        for side in [Side::Buy, Side::Sell] {
            let levels = instrument.depth.levels(side).count();
            assert_eq!(levels, instrument.depth.levels_count(side));
            assert_eq!(instrument.depth.best(side).is_some(), levels > 0);
        }
        for interval in Interval::ALL {
            let candles = instrument.candles.candles(interval, None, None, 10, now, 0);
            assert!(candles.len() <= 10);
            assert!(candles.is_sorted_by(|a, b| a.close_stamp < b.open_stamp), "{interval:?}");
            instrument.candles.current(interval, now, 60 * 8);
        }
        check_trades(&instrument.trades);
        instrument.rolling(marketdata::WINDOW_MAX_NS, now);
        instrument.trading_day(now, 0);
        instrument.average_price(now);
        let symbol = instrument.symbol();
        note(market.by_symbol(symbol).is_some());
    }
}

/// The trades must be oldest first, within the limits, and have unique ids.
fn check_trades(trades: &Trades) {
    let rows: Vec<_> = trades.recent(usize::MAX).map(|row| (row.id, row.stamp)).collect();
    let aggregates =
        trades.aggregates_between(None, None, usize::MAX).map(|row| (row.id, row.stamp));
    let aggregates: Vec<_> = aggregates.collect();
    assert!(rows.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1), "{rows:?}");
    assert!(aggregates.is_sorted_by(|a, b| a.0 < b.0 && a.1 <= b.1), "{aggregates:?}");
    let (most, most_aggregates) = (HISTORY.trades, HISTORY.aggregate_trades);
    assert!(rows.len() <= most && aggregates.len() <= most_aggregates);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_snapshot_to_begin_with_is_loaded() {
        let market = Market::load(&fixture().snapshot, &Default::default(), HISTORY).unwrap();
        assert!(market.all_instruments().len() > 0 && !fixture().after.is_empty());
    }
}
