//! Candles and paths as logarithmic returns since the open.

use protocol::Price;

use crate::path::fit::Ticks;
use crate::path::statistics::{Estimate, ONE};
use crate::path::walk::{POINTS, Roughness};

pub(super) type Path = [f32; POINTS];

#[derive(Debug, Clone, Copy)]
pub(super) struct CandleReturns {
    pub(super) high: f32,
    pub(super) low: f32,
    pub(super) close: f32,
    /// The range that a random walk has on average at this candle's volatility.
    pub(super) expected_range: f32,
    /// From 0 if the volatility is constant, to 1 if earlier candles say nothing about it.
    pub(super) variability: f32,
    pub(super) roughness: Roughness,
}

impl CandleReturns {
    pub(super) fn of(ticks: &Ticks, estimate: &Estimate) -> CandleReturns {
        let since_open = |price: u64| libm::log(price as f64 / ticks.open as f64) as f32;
        let [high, low, close] = [ticks.high, ticks.low, ticks.close].map(since_open);
        let [relative_range, certainty] =
            [estimate.relative_range.max(1), estimate.certainty].map(|it| it as f32 / ONE as f32);
        // The estimator of Garman and Klass, scaled to a range.
        let (range, variability) = (high - low, 1.0 - certainty);
        let own = (1.32 * range * range - close * close).sqrt();
        let expected_range =
            libm::powf(own, variability) * libm::powf(range / relative_range, certainty);
        CandleReturns {
            high,
            low,
            close,
            expected_range,
            variability,
            roughness: estimate.roughness,
        }
    }
}

/// Converts a path that fits a candle to prices.
pub(super) fn prices(path: &Path, ticks: &Ticks) -> [Price; POINTS] {
    let price = |it: f32| (ticks.open as f64 * libm::exp(it.into()) + 0.5) as u64;
    let mut counts = path.map(|it| price(it).clamp(ticks.low, ticks.high));
    (counts[0], counts[POINTS - 1]) = (ticks.open, ticks.close);
    // Rounding may have missed an extreme.
    let highest = (1..POINTS - 1).max_by_key(|at| counts[*at]);
    let lowest = (1..POINTS - 1).min_by_key(|at| counts[*at]);
    for (at, extreme) in [(highest, ticks.high), (lowest, ticks.low)] {
        if let Some(at) = at.filter(|_| !counts.contains(&extreme)) {
            counts[at] = extreme;
        }
    }
    counts.map(|it| Price(it * ticks.tick))
}

/// Returns the highest point for the direction 1, and the lowest one negated for -1.
pub(super) fn extreme(points: &[f32], direction: f32) -> f32 {
    points.iter().fold(f32::MIN, |most, it| larger(most, it * direction))
}

/// Unlike `f32::max`, this is a single instruction.
pub(super) fn larger(one: f32, other: f32) -> f32 {
    if one > other { one } else { other }
}

/// Scales the points that lie beyond both ends, so that their [`extreme`] moves from one value to another.
pub(super) fn stretch_wick(points: &mut [f32], direction: f32, (from, to): (f32, f32)) {
    let base = larger(points[0] * direction, points[points.len() - 1] * direction);
    if from > base {
        let growth = (larger(to, base) - from) / (from - base) * direction;
        for point in points {
            *point += larger(*point * direction - base, 0.0) * growth;
        }
    } else if to > base {
        let inner = 1..points.len() - 1;
        let nearest =
            inner.max_by(|a, b| (points[*a] * direction).total_cmp(&(points[*b] * direction)));
        nearest.into_iter().for_each(|at| points[at] = to * direction);
    }
}
