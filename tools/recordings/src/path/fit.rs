//! Stretches a random walk so that it has exactly a candle's open, high, low and close.

use feed::update::Candle;
use protocol::Price;

use super::walk::{POINTS, Shape, Walk};
use crate::formats::number::divisor;

/// A candle's prices as numbers of ticks.
pub(super) struct Ticks {
    pub(super) tick: u64,
    pub(super) open: u64,
    pub(super) high: u64,
    pub(super) low: u64,
    pub(super) close: u64,
}

impl Ticks {
    /// A high or low that does not enclose the other prices is widened. A candle with a price between two ticks gets a
    /// finer one.
    pub(super) fn of(candle: &Candle, Price(tick): Price) -> Ticks {
        let finer = |tick: u64, price: &Price| {
            if price.0.is_multiple_of(tick) {
                tick
            } else {
                divisor(tick.into(), price.0.into()) as u64
            }
        };
        let tick = candle.prices.iter().fold(tick.max(1), finer);
        let all @ [open, _, _, close] = candle.prices.map(|price| (price.0 / tick).max(1));
        let (low, high) =
            all.iter().fold((open, open), |(low, high), it| (low.min(*it), high.max(*it)));
        Ticks { tick, open, high, low, close }
    }

    pub(super) fn shape(&self) -> Shape {
        let Ticks { open, high, low, close, .. } = *self;
        match close >= open {
            true => {
                Shape { body: close - open, beyond_close: high - close, beyond_open: open - low }
            }
            false => {
                Shape { body: open - close, beyond_close: close - low, beyond_open: high - open }
            }
        }
    }

    /// The shape in units of the price, which stay the same when the tick changes.
    pub(super) fn prices_shape(&self) -> Shape {
        let Shape { body, beyond_close, beyond_open } = self.shape();
        let [body, beyond_close, beyond_open] =
            [body, beyond_close, beyond_open].map(|size| size * self.tick);
        Shape { body, beyond_close, beyond_open }
    }

    /// Returns the walk's points as prices. The body and each wick are stretched separately.
    pub(super) fn fit(&self, walk: &Walk) -> [Price; POINTS] {
        let (from, to) = (walk.shape(), self.shape());
        let stretch = |from: u64, to: u64| {
            let factor = (u128::from(to) << 32) / u128::from(from.max(1));
            move |size: u64| ((u128::from(size) * factor + (1 << 31)) >> 32) as u64
        };
        let body = stretch(from.body, to.body);
        let beyond_close = stretch(from.beyond_close, to.beyond_close);
        let beyond_open = stretch(from.beyond_open, to.beyond_open);
        // Distances from the end of the wick beyond the open.
        let mut sizes = walk.0.map(|point| match u64::try_from(point) {
            Err(_) => to.beyond_open - beyond_open(point.unsigned_abs().into()),
            Ok(point) if point <= from.body => to.beyond_open + body(point),
            Ok(point) => to.beyond_open + to.body + beyond_close(point - from.body),
        });
        sizes[POINTS - 1] = to.beyond_open + to.body;
        // A walk without a wick cannot be stretched to have one.
        let inner = || 1..POINTS - 1;
        let highest = inner().max_by_key(|at| walk.0[*at]).filter(|_| to.beyond_close > 0);
        let lowest = inner().min_by_key(|at| walk.0[*at]).filter(|_| to.beyond_open > 0);
        highest.into_iter().for_each(|at| sizes[at] = to.range());
        lowest.into_iter().for_each(|at| sizes[at] = 0);
        let rises = self.close >= self.open;
        sizes.map(|size| Price(self.tick * if rises { self.low + size } else { self.high - size }))
    }
}
