//! Converts the price path of a candle to market updates: one for the open, and one for each step.

use std::cmp::Ordering;
use std::ops::Range;

use feed::update::{Change, MarketUpdate};
use protocol::{MILLISECOND_NS, Price, Quantity, Side, Stamp};

use super::walk::{MOVES, POINTS, STEPS};
use crate::sessions::{length_ns, time_after};

/// The most trades of one candle, unless some exceed the largest quantity: its open, and in each step a new high, a new low and the last price.
pub(crate) const TRADES_MAX: usize = 1 + 3 * STEPS;

/// A point of the path at which there is a trade.
pub(super) struct PathTrade {
    pub(super) point: usize,
    pub(super) taker: Side,
    pub(super) lots: u128,
}

/// `volume_left` is the volume after the first trade.
pub(super) fn updates(
    (listing, lot): (usize, Quantity),
    prices: &[Price; POINTS],
    (trades, volume_left): (Vec<PathTrade>, Quantity),
    (open, close): (Stamp, Stamp),
) -> Vec<MarketUpdate> {
    let add_trade = |trade: PathTrade, changes: &mut Vec<Change>| {
        let (taker, price) = (trade.taker, prices[trade.point]);
        let quantities = split(trade.lots * u128::from(lot.0.max(1)), lot);
        changes.extend(quantities.map(|quantity| Change::Trade { taker, price, quantity }));
    };
    let mut trades = trades.into_iter().peekable();
    let mut add_point = |point: usize, changes: &mut Vec<Change>| match trades
        .next_if(|trade| trade.point == point)
    {
        Some(trade) => add_trade(trade, changes),
        None => changes.push(Change::Waypoint { price: prices[point] }),
    };
    let update = |time, changes| MarketUpdate { listing, time, update_id: 0, changes };
    let mut updates = Vec::with_capacity(STEPS + 1);
    let mut opening = Vec::with_capacity(2);
    add_point(0, &mut opening);
    opening.push(Change::Volume { quantity: volume_left });
    updates.push(update(open, opening));
    for step in 1..=STEPS {
        let first = (step - 1) * MOVES;
        let mut turns = turning_points(&prices[first..=first + MOVES]);
        let mut changes = Vec::with_capacity(turns.count_ones() as usize + 2);
        changes.push(Change::Waypoint { price: prices[first] });
        while turns != 0 {
            add_point(first + turns.trailing_zeros() as usize, &mut changes);
            turns &= turns - 1;
        }
        updates.push(update(step_time(open, close, step as u64), changes));
    }
    trades.for_each(|trade| add_trade(trade, &mut updates[STEPS].changes));
    updates
}

/// Splits a volume into as few quantities as possible, and at least one.
pub(crate) fn split(volume: u128, lot: Quantity) -> impl Iterator<Item = Quantity> {
    let largest = u128::from(Quantity::MAX.0 - Quantity::MAX.0 % lot.0.max(1));
    let rests =
        std::iter::successors(Some(volume), move |rest| (*rest > largest).then(|| rest - largest));
    rests.map(move |rest| Quantity(rest.min(largest) as u64))
}

/// Returns a bit for the last point of a step, and for each one at which the price stops rising or falling.
/// Every trade is at such a point.
fn turning_points(step: &[Price]) -> u64 {
    step.windows(3).zip(1..).fold(1 << MOVES, |bits, (around, point)| {
        let (arrives, leaves) = (around[1].cmp(&around[0]), around[2].cmp(&around[1]));
        bits | u64::from((arrives != Ordering::Equal) & (arrives != leaves)) << point
    })
}

/// The time of a step inside a candle. Steps end at whole milliseconds, so that no clock rounds a trade
/// into the next candle.
pub(crate) fn step_time(open: Stamp, close: Stamp, step: u64) -> Stamp {
    let last = close.0.saturating_sub(open.0) / MILLISECOND_NS;
    Stamp(open.0 + last.min((last + 1) * step / STEPS as u64) * MILLISECOND_NS)
}

/// The same for a candle that trades only in these sessions.
pub(crate) fn step_time_in(sessions: &[Range<Stamp>], step: u64) -> Stamp {
    let close = Stamp(length_ns(sessions.iter().cloned()).saturating_sub(MILLISECOND_NS));
    time_after(sessions, step_time(Stamp(0), close, step).0)
}

/// There is a trade at the open, at the end of each step, and where a step sets a new high or low. None of
/// this depends on later prices.
///
/// Takers buy on a rise and sell on a fall. At an unchanged price they keep their side, so that no price is offered that
/// was only bid. `last` has the price and the side of the trade before, and gets those of the last new one.
pub(super) fn place(prices: &[Price; POINTS], last: &mut (Price, Side)) -> Vec<PathTrade> {
    let mut points = Vec::with_capacity(TRADES_MAX);
    points.push(0);
    let (mut low, mut high) = (prices[0], prices[0]);
    for step in 1..=STEPS {
        let last = step * MOVES;
        let (mut lowest, mut highest) = (last, last);
        for point in last - MOVES + 1..last {
            lowest = if prices[point] < prices[lowest] { point } else { lowest };
            highest = if prices[point] > prices[highest] { point } else { highest };
        }
        points.extend((prices[lowest] < low).then_some(lowest));
        points.extend((prices[highest] > high).then_some(highest));
        points.push(last);
        (low, high) = (low.min(prices[lowest]), high.max(prices[highest]));
    }
    points.sort_unstable();
    points.dedup();
    // The last step needs a trade for the remaining volume of each side.
    if points[points.len() - 2] < POINTS - MOVES {
        points.push(POINTS - 1);
    }
    let trade = |point: usize| {
        let taker = match prices[point].cmp(&last.0) {
            Ordering::Greater => Side::Buy,
            Ordering::Less => Side::Sell,
            Ordering::Equal => last.1,
        };
        *last = (prices[point], taker);
        PathTrade { point, taker, lots: 0 }
    };
    points.into_iter().map(trade).collect()
}
