//! Plays the steps that several contracts make at one time in slices (docs/internals/decisions/mirror.md).
//!
//! The engine liquidates positions that share their margin only at a tick. A tick after each slice lets it see the
//! prices inside the step, with all contracts equally far on their way.

use std::collections::BTreeSet;

use feed::update::{Change, MarketUpdate};
use protocol::Price;

/// The length of every step's way.
const WHOLE_WAY: u64 = 1 << 24;
/// The number of slices of equal length. Further ones end where a contract has its high or its low.
const EVEN_SLICES: u64 = 16;

/// A price of a step.
struct Point<'a> {
    price: Price,
    /// How much of the way lies before it.
    position: u64,
    /// Its trade or waypoint, and its mark.
    changes: &'a [Change],
}

/// The way of one contract's price between two times inside a candle.
pub(crate) struct Step<'a> {
    update: &'a MarketUpdate,
    tick: u64,
    points: Vec<Point<'a>>,
    /// The first point that has not been played, and the price that has.
    next: usize,
    price: Price,
}

/// Whether the price moves without jumps in this update.
pub(crate) fn is_step(update: &MarketUpdate) -> bool {
    matches!(update.changes.first(), Some(Change::Waypoint { .. }))
}

impl<'a> Step<'a> {
    pub(crate) fn new(update: &'a MarketUpdate, tick: Price) -> Step<'a> {
        let mut points = Vec::<Point<'a>>::new();
        for changes in update.changes.chunk_by(|_, next| next.price().is_none()) {
            let price = changes[0].price().expect("a step begins with a waypoint");
            let after =
                |last: &Point<'_>| last.position.saturating_add(last.price.0.abs_diff(price.0));
            points.push(Point { price, position: points.last().map_or(0, after), changes });
        }
        let length = points.last().map_or(0, |last| last.position).max(1);
        for point in &mut points {
            let scaled = u128::from(point.position) * u128::from(WHOLE_WAY) / u128::from(length);
            point.position = scaled as u64;
        }
        Step { update, tick: tick.0.max(1), price: points[0].price, points, next: 0 }
    }

    fn extremes(&self) -> impl Iterator<Item = u64> {
        let lowest = self.points.iter().min_by_key(|point| point.price);
        let highest = self.points.iter().max_by_key(|point| point.price);
        lowest.into_iter().chain(highest).map(|point| point.position)
    }

    /// The rest of the way up to this position, unless there is none.
    pub(crate) fn take_until(&mut self, position: u64) -> Option<MarketUpdate> {
        let mut changes = vec![Change::Waypoint { price: self.price }];
        while let Some(point) =
            self.points.get(self.next).filter(|point| point.position <= position)
        {
            changes.extend_from_slice(&point.changes[usize::from(self.next == 0)..]);
            self.price = point.price;
            self.next += 1;
        }
        if let [from, to, ..] = &self.points[self.next - 1..] {
            let between = |first: Price, last: Price, unit: u64| {
                let distance = i128::from(last.0) - i128::from(first.0);
                let part = distance * i128::from(position - from.position)
                    / i128::from(to.position - from.position);
                Price((i128::from(first.0) + part - part % i128::from(unit)) as u64)
            };
            let price = between(from.price, to.price, self.tick);
            if std::mem::replace(&mut self.price, price) != price {
                changes.push(Change::Waypoint { price });
                if let (
                    Some(&Change::Mark { mark: first, .. }),
                    Some(&Change::Mark { mark, index, until }),
                ) = (from.changes.last(), to.changes.last())
                {
                    changes.push(Change::Mark { mark: between(first, mark, 1), index, until });
                }
            }
        }
        let MarketUpdate { listing, time, .. } = *self.update;
        (changes.len() > 1).then_some(MarketUpdate { listing, time, update_id: 0, changes })
    }
}

/// The positions at which the slices end, in order.
pub(crate) fn slice_ends(steps: &[Step<'_>]) -> BTreeSet<u64> {
    let even = (1..=EVEN_SLICES).map(|count| WHOLE_WAY / EVEN_SLICES * count);
    even.chain(steps.iter().flat_map(Step::extremes)).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn update(prices: &[u64]) -> MarketUpdate {
        let changes = prices.iter().map(|price| Change::Waypoint { price: Price(*price) });
        MarketUpdate { changes: changes.collect(), ..MarketUpdate::default() }
    }

    #[test]
    fn alike_steps_stay_together_and_reach_all_their_prices() {
        let updates =
            [update(&[1_000, 400, 900, 800]), update(&[2_000, 1_400, 1_402, 800, 1_800, 1_600])];
        let mut steps = updates.each_ref().map(|update| Step::new(update, Price(1)));
        let mut lowest = [u64::MAX; 2];
        for end in slice_ends(&steps) {
            steps.iter_mut().for_each(|step| drop(step.take_until(end)));
            let prices = steps.each_ref().map(|step| step.price.0);
            assert!((2 * prices[0]).abs_diff(prices[1]) <= 8, "{prices:?}");
            lowest = [0, 1].map(|index| lowest[index].min(prices[index]));
        }
        assert_eq!(lowest, [400, 800]);
        assert_eq!(steps.map(|step| step.price.0), [800, 1_600]);
    }
}
