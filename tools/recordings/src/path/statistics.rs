//! Moving averages over a listing's candles, which tell how volatile and how rough its price is.

use super::walk::{MOVES, Roughness, Shape};

/// Averages and ratios are fixed-point numbers with this unit.
pub(super) const ONE: u128 = 1 << 28;
/// The numbers of candles over which the range is averaged. The average that has predicted best is used.
const WINDOWS: [u128; 3] = [64, 12, 3];
/// The number of candles over which ratios are averaged.
const LONG: u128 = 2_048;
/// Before the first candles, the ratios are those of a plain random walk. They count as this many candles.
const ASSUMED: u128 = 16;
/// The numbers of candles after which the roughness is estimated. Each new one needs a library of walks.
const FIRST_ESTIMATES: [u64; 2] = [48, 160];
const ESTIMATE_INTERVAL: u64 = 512;
/// The mean distance of a random walk's range from the mean range, in thousandths of the latter.
const WALK_DEVIATION: u128 = 240;
/// Its mean body, in the same unit.
const WALK_BODY_SHARE: u128 = 519;
/// The mean body of the walks of each roughness, in thousandths of their mean range.
pub(super) const BODY_SHARES: [(Roughness, u128); 13] = [
    (rough(1, 16), 628),
    (rough(2, 16), 587),
    (rough(3, 16), 570),
    (rough(4, 16), 560),
    (rough(6, 16), 548),
    (rough(10, 16), 537),
    (rough(16, 16), 528),
    (rough(32, 16), 519),
    (rough(32, 17), 511),
    (rough(32, 18), 502),
    (rough(32, 20), 485),
    (rough(32, 24), 453),
    (rough(32, 30), 410),
];

const fn rough(moves: usize, stretch: i32) -> Roughness {
    Roughness { moves, stretch }
}

/// What is known about the walk that has formed a candle.
pub(super) struct Estimate {
    pub(super) roughness: Roughness,
    /// The candle's range as a multiple of the mean range.
    pub(super) relative_range: u128,
    /// The probability that this tells something about the path, and not only about a change of volatility.
    pub(super) certainty: u128,
}

/// The average of all values so far, or of about the last `window`.
#[derive(Debug, Clone, Copy, Default)]
pub(super) struct Average {
    pub(super) mean: u128,
    count: u128,
}

impl Average {
    pub(super) fn add(&mut self, value: u128, window: u128) {
        self.count = window.min(self.count + 1);
        self.mean = (self.mean * (self.count - 1) + value) / self.count;
    }
}

#[derive(Debug)]
pub(super) struct Statistics {
    /// For each window: the mean range, and the mean distance of the next range from it, relative to it.
    ranges: [(Average, Average); WINDOWS.len()],
    /// These are relative to the mean range at their time.
    relative_range: Average,
    body: Average,
    candles: u64,
    roughness: Roughness,
}

impl Default for Statistics {
    fn default() -> Statistics {
        let assumed =
            |thousandths: u128| Average { mean: thousandths * ONE / 1_000, count: ASSUMED };
        Statistics {
            ranges: [(Average::default(), assumed(WALK_DEVIATION)); WINDOWS.len()],
            relative_range: assumed(1_000),
            body: assumed(WALK_BODY_SHARE),
            candles: 0,
            roughness: rough(MOVES, 16),
        }
    }
}

impl Statistics {
    pub(super) fn add(&mut self, shape: Shape) -> Estimate {
        let range = u128::from(shape.range()) * ONE;
        let relative_to = |mean: Average| match mean.mean {
            0 => ONE,
            mean => (range * ONE / mean).min(4 * ONE),
        };
        let best = self.ranges.iter().min_by_key(|it| it.1.mean).unwrap_or(&self.ranges[0]);
        let (relative_range, deviation) = (relative_to(best.0), best.1.mean);
        for ((mean, deviation), window) in self.ranges.iter_mut().zip(WINDOWS) {
            deviation.add(relative_to(*mean).abs_diff(ONE), LONG);
            mean.add(range, window);
        }
        if range > 0 {
            self.relative_range.add(relative_range, LONG);
            self.body.add(relative_range * u128::from(shape.body) / (range / ONE), LONG);
        }
        let share = self.body.mean * 1_000 / self.relative_range.mean.max(1);
        self.candles += 1;
        if FIRST_ESTIMATES.contains(&self.candles) || self.candles.is_multiple_of(ESTIMATE_INTERVAL)
        {
            let nearest = BODY_SHARES.iter().min_by_key(|it| it.1.abs_diff(share));
            self.roughness = nearest.map_or(self.roughness, |it| it.0);
        }
        // Ranges that vary more than those of a random walk show that the volatility itself varies.
        let usual = WALK_DEVIATION + share.saturating_sub(WALK_BODY_SHARE) * 3 / 5;
        let steady = (usual * ONE * ONE / 1_000 / deviation.max(1)).min(ONE);
        Estimate { roughness: self.roughness, relative_range, certainty: steady * steady / ONE }
    }
}
