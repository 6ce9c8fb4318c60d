//! Gives related paths exactly the highs and lows of their candles. A bot can act only between steps, so
//! symbols that follow each other closely keep their relation there, and deviate only inside a step.

use super::relations::Model;
use super::returns::{Path, extreme, stretch_wick};
use crate::path::walk::{MOVES, STEPS};

/// A relation is kept exactly if its residual is at most this share of the range.
const TIGHT_SHARE: f32 = 0.1;
/// The most rounds in which the relations and the ranges are enforced in turn.
const ROUNDS_MAX: usize = 200;
/// A deviation from a relation that is too small to trade.
const TOLERANCE: f32 = 0.000_001;

pub(super) fn fit(models: &[Model], paths: &mut [Path]) {
    for end in (1..STEPS).map(|step| step * MOVES) {
        let shifts = shifts_into_ranges(models, &Vec::from_iter(paths.iter().map(|it| it[end])));
        for (path, shift) in paths.iter_mut().zip(shifts).filter(|it| it.1 != 0.0) {
            for (at, point) in path[end - MOVES..end + MOVES].iter_mut().enumerate() {
                *point += shift * (MOVES - at.abs_diff(MOVES)) as f32 / MOVES as f32;
            }
        }
    }
    for (model, path) in models.iter().zip(paths) {
        reach(path, 1.0, model.candle.high);
        reach(path, -1.0, -model.candle.low);
    }
}

/// Returns for each point the shift after which it lies in its candle's range, and all tight relations hold.
fn shifts_into_ranges(models: &[Model], points: &[f32]) -> Vec<f32> {
    let is_tight = |it: &Model| {
        !it.references.is_empty() && it.residual <= TIGHT_SHARE * it.candle.expected_range
    };
    let mut shifts = vec![0.0; models.len()];
    for _ in 0..ROUNDS_MAX {
        for (at, model) in models.iter().enumerate().filter(|it| is_tight(it.1)) {
            let references = || model.references.iter();
            let deviation = shifts[at] - references().map(|it| it.1 * shifts[it.0]).sum::<f32>();
            let share = deviation / (1.0 + references().map(|it| it.1 * it.1).sum::<f32>());
            shifts[at] -= share;
            references().for_each(|it| shifts[it.0] += it.1 * share);
        }
        let mut has_moved = false;
        for ((model, point), shift) in models.iter().zip(points).zip(&mut shifts) {
            let inside = shift.clamp(model.candle.low - point, model.candle.high - point);
            has_moved |= (inside - *shift).abs() > TOLERANCE;
            *shift = inside;
        }
        if !has_moved {
            break;
        }
    }
    shifts
}

/// Stretches steps so that the path has this [`extreme`]. The ends of the steps stay.
fn reach(path: &mut Path, direction: f32, wanted: f32) {
    let points_of = |step: usize| step * MOVES..=(step + 1) * MOVES;
    let extremes: [f32; STEPS] = std::array::from_fn(|it| extreme(&path[points_of(it)], direction));
    let farthest = extreme(&extremes, 1.0);
    for (step, found) in extremes.into_iter().enumerate() {
        if found > wanted || found == farthest {
            stretch_wick(
                &mut path[points_of(step)],
                direction,
                (found, wanted - (farthest - found)),
            );
        }
    }
}
