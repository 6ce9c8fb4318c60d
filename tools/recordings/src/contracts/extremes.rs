//! Decides when a mark reaches the high and the low of its candle (docs/internals/recordings.md).
//!
//! A mark's high differs from the traded high by a *lag*. If only the last high of a candle had one, the mark would
//! show that no higher price follows. So every step gets a lag, drawn from similar steps of earlier candles.

use std::collections::VecDeque;

use protocol::SCALE;
use protocol::random::Random;

/// The number of earlier candles whose lags are kept.
const CANDLES: usize = 256;
/// A lag is that of the most similar of this many random candles.
const COMPARED: usize = 6;
/// The number of lags that are drawn for each step, and of their combinations that are tried.
const CHOICES: usize = 4;
const TRIALS: usize = 16;

/// One step of the traded price. For the low, all prices are negated.
pub(super) struct Step {
    /// The highest trade, plus the basis at the open.
    pub(super) high: i128,
    /// Price differences that a bot knows after this step, and on which the lag may depend.
    pub(super) features: [i128; 3],
}

/// The features and the lag of the highest step of recent candles, in units of 10^-8 of the price.
#[derive(Clone, Default)]
pub(super) struct RecentLags(VecDeque<([i64; 3], i64)>);

impl RecentLags {
    /// Returns the highest mark that each step allows. With the open and the close, the highest of all is `high`.
    pub(super) fn highs(
        &mut self,
        steps: &[Step],
        [open, high, close]: [i128; 3],
        random: &mut Random,
    ) -> Vec<i128> {
        let (scale, price) = (i128::from(SCALE), open.abs().max(1));
        let relative = |it: i128| (it * scale / price).clamp(-scale, scale) as i64;
        let choices = Vec::from_iter(steps.iter().map(|step| {
            let features = step.features.map(relative);
            [(); CHOICES]
                .map(|()| step.high - i128::from(self.draw(features, random)) * price / scale)
        }));
        let highest = |highs: &[i128]| highs.iter().copied().max().unwrap_or(open);
        let trials = (0..TRIALS).map(|_| Vec::from_iter(choices.iter().map(|it| random.pick(it))));
        let nearest = trials.min_by_key(|it| (highest(it).max(open).max(close) - high).abs());
        let mut highs = nearest.unwrap_or_default();
        let (found, is_inside) = (highest(&highs), high > open.max(close));
        for it in highs.iter_mut().filter(|it| **it > high || is_inside && **it == found) {
            *it += high - found;
        }
        if let Some((step, mark)) = steps.iter().zip(&highs).max_by_key(|it| it.0.high) {
            self.0.truncate(CANDLES - 1);
            self.0.push_front((step.features.map(relative), relative(step.high - mark)));
        }
        highs
    }

    fn draw(&self, features: [i64; 3], random: &mut Random) -> i64 {
        let distance =
            |other: [i64; 3]| (0..3).map(|at| features[at].abs_diff(other[at])).sum::<u64>();
        let compared = (0..COMPARED).filter_map(|_| self.0.get(random.place(self.0.len())));
        compared.min_by_key(|it| distance(it.0)).map_or(0, |it| it.1)
    }
}
